package dev.multipaxos.wire.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.proto.MetadataProto;
import dev.multipaxos.wire.stored.StoredCursor;
import java.util.List;

/**
 * The response to a {@link FeedRequest}.
 *
 * @param problem the reason for any outcome except {@code OK}
 * @param commands the executed commands that were read
 * @param nextSlot the slot from which to read next, or the end of the log if nothing was to be read
 * @param nextIndex the index within that slot
 * @param cursors all cursors; empty in the response to a read
 */
public record FeedResponse(
        Outcome outcome,
        String problem,
        List<Executed> commands,
        long nextSlot,
        int nextIndex,
        List<StoredCursor> cursors) {
    private static final long MAGIC = 0x5061786f46656564L;

    /** The outcomes of a request. */
    public enum Outcome {
        OK(0),
        /** The log no longer contains the position. */
        TRUNCATED(1),
        /** The position is after the end of the log. */
        AFTER_END(2),
        /** The request can be retried. An update may have been executed. */
        UNAVAILABLE(3);

        private final int number;

        Outcome(int number) {
            this.number = number;
        }
    }

    /**
     * An encoded command and its position.
     *
     * @param isExact whether the members have decoded it with {@link dev.multipaxos.Codec#decodeExactly}
     */
    public record Executed(long slot, int index, Bytes payload, boolean isExact) {}

    public static FeedResponse failed(Outcome outcome, String problem) {
        return new FeedResponse(outcome, problem, List.of(), 0, 0, List.of());
    }

    public static FeedResponse page(List<Executed> commands, long nextSlot, int nextIndex) {
        return new FeedResponse(Outcome.OK, "", commands, nextSlot, nextIndex, List.of());
    }

    public Bytes encode() {
        MetadataProto.FeedResponse.Builder proto = MetadataProto.FeedResponse.newBuilder()
                .setMagic(MAGIC)
                .setStatus(outcome.number)
                .setProblem(problem)
                .setNextSlot(nextSlot)
                .setNextIndex(nextIndex);
        commands.forEach(command -> proto.addCommands(MetadataProto.FeedCommand.newBuilder()
                .setSlot(command.slot())
                .setIndex(command.index())
                .setExact(command.isExact())
                .setPayload(UnsafeByteOperations.unsafeWrap(
                        command.payload().array(),
                        command.payload().offset(),
                        command.payload().length()))));
        cursors.forEach(cursor -> proto.addCursors(cursor.toProto()));
        return Bytes.wrap(proto.build().toByteArray());
    }

    /** {@return the response; the outcome is {@code UNAVAILABLE} if the bytes are not a known response} */
    public static FeedResponse decode(Bytes bytes) {
        String unknown = "the member's response is not from a change feed: every member needs feature level 10";
        MetadataProto.FeedResponse proto;
        try {
            proto = HeaderFields.parser(MetadataProto.FeedResponse.parser())
                    .parseFrom(bytes.array(), bytes.offset(), bytes.length());
        } catch (InvalidProtocolBufferException e) {
            return failed(Outcome.UNAVAILABLE, unknown);
        }
        for (Outcome outcome : Outcome.values()) {
            if (proto.getMagic() == MAGIC && proto.getStatus() == outcome.number) {
                return new FeedResponse(
                        outcome,
                        PeerText.oneLine(proto.getProblem()),
                        proto.getCommandsList().stream()
                                .map(command -> new Executed(
                                        command.getSlot(),
                                        command.getIndex(),
                                        Bytes.wrap(command.getPayload().toByteArray()),
                                        command.getExact()))
                                .toList(),
                        proto.getNextSlot(),
                        proto.getNextIndex(),
                        proto.getCursorsList().stream().map(StoredCursor::of).toList());
            }
        }
        return failed(Outcome.UNAVAILABLE, unknown);
    }
}
