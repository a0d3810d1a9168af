package dev.multipaxos.ranges.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;

/**
 * Encodes requests, responses and snapshots. Every request that can be decoded can also be executed, although the
 * result may be a rejection.
 */
public final class Messages {
    /** Precedes the keys in the text of a response. */
    public static final String BEFORE_KEYS = " in the range of ";

    public static final Codec<Request> REQUESTS =
            codec(Request.parser(), "request", request -> request.getKindCase() != Request.KindCase.KIND_NOT_SET);

    public static final Codec<Response> RESPONSES =
            codec(Response.parser(), "answer", response -> response.getStatus() != Status.UNRECOGNIZED);

    /** The format of the directory, and of a range until a command upgrades it. */
    public static final int FORMAT = 1;

    /**
     * The format that adds updates (a transaction's {@code require} and {@code add}), claims (such as key reservations)
     * and batches of requests. It is used only when all hosts can read it.
     */
    public static final int FORMAT_2 = 2;

    /** The library's feature level from which hosts read {@link #FORMAT_2}. */
    public static final int FORMAT_2_LEVEL = 11;

    private Messages() {}

    private static <T extends MessageLite> Codec<T> codec(Parser<T> parser, String what, Predicate<T> isKnown) {
        return new Codec<>() {
            @Override
            public Bytes encode(T message) {
                return Bytes.wrap(message.toByteArray());
            }

            @Override
            public boolean isCheap() {
                return true;
            }

            @Override
            public T decode(Bytes bytes) {
                T message;
                try {
                    message = parser.parseFrom(bytes.array(), bytes.offset(), bytes.length());
                } catch (InvalidProtocolBufferException e) {
                    throw new IllegalArgumentException("not a valid paxos-ranges " + what + ": " + e.getMessage(), e);
                }
                if (!isKnown.test(message)) {
                    throw new IllegalArgumentException(
                            "not a valid paxos-ranges " + what + ", or one from a later version");
                }
                return message;
            }
        };
    }

    public static Response.Builder response(Status status) {
        return Response.newBuilder().setStatus(status);
    }

    public static Response.Builder invalid(String why) {
        return response(Status.INVALID).setText(why);
    }

    /**
     * {@return the text of an invalid response without keys, so that the health may show it} The response itself cannot
     * omit them, because members of all versions must compute the same result.
     */
    public static String textWithoutKeys(Response response) {
        int keys = response.getText().indexOf(BEFORE_KEYS);
        return keys < 0 ? response.getText() : response.getText().substring(0, keys);
    }

    /**
     * {@return a snapshot that consists of the given messages} The caller must not modify the lists of messages
     * afterwards.
     */
    public static Snapshot snapshot(MessageLite head, List<Iterable<? extends MessageLite>> lists) {
        return out -> {
            CodedOutputStream coded = CodedOutputStream.newInstance(out);
            coded.writeMessageNoTag(head);
            for (Iterable<? extends MessageLite> list : lists) {
                for (MessageLite message : list) {
                    coded.writeMessageNoTag(message);
                }
            }
            coded.flush();
        };
    }

    /** Reads the next message of a snapshot. */
    public static <T> T next(CodedInputStream in, Parser<T> parser) throws IOException {
        in.resetSizeCounter();
        return parser.parseFrom(in.readByteArray());
    }

    public static void checkFormat(int format, int highest) throws IOException {
        if (format < FORMAT || format > highest) {
            throw new IOException(
                    "the snapshot has format " + format + ", but this version of paxos-ranges reads formats up to "
                            + highest + ": start the version that wrote it, or a later one");
        }
    }
}
