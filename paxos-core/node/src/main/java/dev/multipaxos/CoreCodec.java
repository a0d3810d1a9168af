package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Record;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import dev.multipaxos.wire.stored.RecordCodec;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the messages and journal records of the {@linkplain dev.multipaxos.core protocol core}, for a program that
 * drives a {@link dev.multipaxos.core.Replica} with its own network and disk. A {@link PaxosNode} does not need this
 * class.
 *
 * <p>Both codecs are thread-safe. Later versions of the library decode what this version encodes. The bytes contain
 * neither their own length nor a checksum, so the network and the disk must delimit them and detect corruption. A
 * decoded object does not share the array of the input, so the caller may reuse that array.
 */
public final class CoreCodec {

    private CoreCodec() {}

    /**
     * {@return the codec of messages} The bytes do not identify the sender or the receiver. {@link Codec#decode} throws
     * an {@link IllegalArgumentException} that describes the problem if the bytes are not a valid message.
     */
    public static Codec<Message> messages() {
        return new Messages();
    }

    /**
     * {@return the codec of journal records} {@link Codec#decode} throws an {@link IllegalArgumentException} that
     * describes the problem if the bytes are not a valid record.
     */
    public static Codec<Record> records() {
        return new Records();
    }

    private static final class Messages implements Codec<Message> {
        /** A frame must name a group and two nodes. The core has no use for them, so they are placeholders. */
        private static final Envelope ENVELOPE = new Envelope(0, 1, 1, 1, 0, 0, 0);

        @Override
        public Bytes encode(Message message) {
            return HeaderFields.concatenated(List.of(PeerCodec.head(ENVELOPE, message), PeerCodec.body(message)));
        }

        @Override
        public Message decode(Bytes bytes) {
            Frame frame = new Frame();
            try {
                PeerCodec.decode(Bytes.wrap(bytes.toArray()), frame);
            } catch (WireException e) {
                throw invalid("message", e.getMessage(), e);
            }
            if (frame.message == null) {
                throw invalid("message", "they are a control message of a PaxosNode or PaxosHost", null);
            }
            return frame.message;
        }
    }

    private static final class Frame implements PeerFrames {
        @Nullable
        Message message;

        @Override
        public void onMessage(Envelope envelope, Message decoded) {
            message = decoded;
        }

        @Override
        public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {}
    }

    /** A storage keeps the kind of a record beside its head and body. Here the kind is the first byte. */
    private static final class Records implements Codec<Record> {
        @Override
        public Bytes encode(Record record) {
            Bytes kind = Bytes.wrap(new byte[] {(byte) RecordCodec.kind(record)});
            return HeaderFields.concatenated(List.of(kind, RecordCodec.head(record), RecordCodec.body(record)));
        }

        @Override
        public Record decode(Bytes bytes) {
            if (bytes.length() == 0) {
                throw invalid("record", "they are empty", null);
            }
            try {
                Bytes copy = Bytes.wrap(bytes.toArray(), 1, bytes.length() - 1);
                return RecordCodec.decode(Byte.toUnsignedInt(bytes.get(0)), copy);
            } catch (WireException e) {
                throw invalid("record", e.getMessage(), e);
            }
        }
    }

    private static IllegalArgumentException invalid(String what, @Nullable String why, @Nullable Throwable cause) {
        return new IllegalArgumentException("the bytes are not a " + what + " of the core: " + why, cause);
    }
}
