package dev.multipaxos.wire.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.HeaderWriter;
import dev.multipaxos.wire.Values;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.PeerProto.PeerHead;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes frames between members. A frame is a head followed by a body. The head is a varint length and a
 * {@code PeerHead} message, which the schema defines. The body is the raw bytes of the values. The body is shared with
 * the journal and with the frames to other members; only the head is encoded per receiver. Stateless and thread-safe.
 */
public final class PeerCodec {
    private static final int CLUSTER = PeerHead.CLUSTER_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_FIXED64;
    private static final int GROUP = PeerHead.GROUP_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int FROM = PeerHead.FROM_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int TO = PeerHead.TO_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int STORAGE_ID = PeerHead.STORAGE_ID_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_FIXED64;
    private static final int BOOT_COUNT = PeerHead.BOOT_COUNT_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int POSITION = PeerHead.POSITION_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;

    /**
     * Kind numbers from this number upwards denote a {@link ControlMessage}. Lower numbers denote protocol messages.
     */
    private static final int FIRST_CONTROL_KIND = PeerHead.FORWARD_FIELD_NUMBER;

    private PeerCodec() {}

    /** Encodes the length-prefixed head of a protocol message's frame. */
    public static Bytes head(Envelope envelope, Message message) {
        HeaderWriter out = begin(envelope);
        MessageWriter.write(message, out);
        return out.finish();
    }

    /**
     * Returns the body of a protocol message's frame.
     *
     * @return for a {@link Message.Accept}, its commands, which are not copied; for a {@link Message.Promise} or {@link
     *     Message.CatchUpReply}, the concatenated commands of all values; otherwise empty
     */
    public static Bytes body(Message message) {
        if (message instanceof Message.Accept accept) {
            return Values.body(accept.value());
        } else if (message instanceof Message.Promise promise) {
            return concatenated(values(promise));
        } else if (message instanceof Message.CatchUpReply reply) {
            return concatenated(reply.values());
        }
        return Bytes.EMPTY;
    }

    /** Encodes the length-prefixed head of a control message's frame. */
    public static Bytes head(Envelope envelope, ControlMessage controlMessage) {
        HeaderWriter out = begin(envelope);
        ControlMessageFields.of(controlMessage).writeTo(out);
        return out.finish();
    }

    /**
     * Returns the body of a control message's frame.
     *
     * @return the commands of a {@link ControlMessage.Forward}, the data of a {@link ControlMessage.SnapshotChunk}, or
     *     the payload of a service request or response, without copying; otherwise empty
     */
    public static Bytes body(ControlMessage controlMessage) {
        if (controlMessage instanceof ControlMessage.Forward forward) {
            return forward.commands();
        } else if (controlMessage instanceof ControlMessage.ServiceRequest request) {
            return request.payload();
        } else if (controlMessage instanceof ControlMessage.ServiceResponse response) {
            return response.payload();
        } else if (controlMessage instanceof ControlMessage.Probe probe) {
            return probe.body();
        }
        return controlMessage instanceof ControlMessage.SnapshotChunk chunk ? chunk.bytes() : Bytes.EMPTY;
    }

    /**
     * Decodes a frame. The commands in a value or in a {@link ControlMessage.Forward} are slices of the frame, not
     * copies. The data of a {@link ControlMessage.SnapshotChunk} is also a slice. Commands are not checked against the
     * layout of {@link Commands}.
     *
     * @param frame an untrusted head and body
     * @param receiver called once, after the entire frame has been validated
     * @throws WireException if the frame is invalid
     */
    public static void decode(Bytes frame, PeerFrames receiver) throws WireException {
        long cluster = 0;
        int group = 0;
        int from = 0;
        int to = 0;
        long storageId = 0;
        long bootCount = 0;
        long position = 0;
        Message message = null;
        ControlMessage controlMessage = null;
        try {
            CodedInputStream in = CodedInputStream.newInstance(frame.array(), frame.offset(), frame.length());
            Body body = Body.afterHeader(frame, in);
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (tag) {
                    case CLUSTER -> cluster = in.readFixed64();
                    case GROUP -> group = in.readInt32();
                    case FROM -> from = in.readInt32();
                    case TO -> to = in.readInt32();
                    case STORAGE_ID -> storageId = in.readFixed64();
                    case BOOT_COUNT -> bootCount = in.readInt64();
                    case POSITION -> position = in.readInt64();
                    default -> {
                        int kind = HeaderFields.kind(tag);
                        if (kind == 0) {
                            HeaderFields.skip(in, tag);
                        } else {
                            if (message != null || controlMessage != null) {
                                throw HeaderFields.bad("a frame with two messages");
                            }
                            if (kind < FIRST_CONTROL_KIND) {
                                message = MessageReader.read(kind, in, body);
                            } else {
                                controlMessage = ControlMessageFields.read(kind, in, body);
                            }
                        }
                    }
                }
            }
            in.checkLastTagWas(0);
            body.end();
            HeaderFields.group(group);
            HeaderFields.node("the sender", from);
            HeaderFields.node("the receiver", to);
            HeaderFields.notNegative("the boot count", bootCount);
            HeaderFields.notNegative("the journal position", position);
        } catch (IOException e) {
            throw HeaderFields.invalid("frame between members", e);
        }
        Envelope envelope = new Envelope(cluster, group, from, to, storageId, bootCount, position);
        if (message != null) {
            receiver.onMessage(envelope, message);
        } else if (controlMessage != null) {
            receiver.onControlMessage(envelope, controlMessage);
        } else {
            throw HeaderFields.bad("a frame without a message");
        }
    }

    /**
     * Reads only the group, sender and receiver of an untrusted frame, without validating the rest.
     *
     * @return an envelope with only those three fields set
     * @throws WireException if the fields cannot be read
     */
    public static Envelope address(Bytes frame) throws WireException {
        int group = 0;
        int from = 0;
        int to = 0;
        try {
            CodedInputStream in = CodedInputStream.newInstance(frame.array(), frame.offset(), frame.length());
            HeaderFields.enterMessage(in);
            while ((group == 0 || from == 0 || to == 0) && !in.isAtEnd()) {
                int tag = in.readTag();
                switch (tag) {
                    case GROUP -> group = in.readInt32();
                    case FROM -> from = in.readInt32();
                    case TO -> to = in.readInt32();
                    default -> HeaderFields.skip(in, tag);
                }
            }
        } catch (IOException e) {
            throw HeaderFields.invalid("frame between members", e);
        }
        return new Envelope(0, group, from, to, 0, 0, 0);
    }

    /** {@return the values of a promise, in the order of its entries} */
    public static List<Value> values(Message.Promise promise) {
        List<Value> values = new ArrayList<>();
        for (Message.Entry entry : promise.entries()) {
            values.add(entry.value());
        }
        return values;
    }

    private static Bytes concatenated(List<Value> values) {
        List<Bytes> bodies = new ArrayList<>();
        for (Value value : values) {
            bodies.add(Values.body(value));
        }
        return HeaderFields.concatenated(bodies);
    }

    /** Starts a {@code PeerHead}. It is encoded by hand because it occurs in every frame. */
    private static HeaderWriter begin(Envelope envelope) {
        HeaderWriter out = new HeaderWriter();
        out.fixed64(PeerHead.CLUSTER_FIELD_NUMBER, envelope.cluster());
        out.int64(PeerHead.GROUP_FIELD_NUMBER, envelope.group());
        out.int64(PeerHead.FROM_FIELD_NUMBER, envelope.from());
        out.int64(PeerHead.TO_FIELD_NUMBER, envelope.to());
        out.fixed64(PeerHead.STORAGE_ID_FIELD_NUMBER, envelope.storageId());
        out.int64(PeerHead.BOOT_COUNT_FIELD_NUMBER, envelope.bootCount());
        out.int64(PeerHead.POSITION_FIELD_NUMBER, envelope.position());
        return out;
    }
}
