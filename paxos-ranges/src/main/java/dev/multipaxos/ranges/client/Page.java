package dev.multipaxos.ranges.client;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.util.List;
import java.util.Optional;

/**
 * What was read at once, in one range.
 *
 * @param keys these were read
 * @param versions those of them that have values, in their order
 * @param timestamp they were so at this timestamp, and no version can appear at or below it
 * @param newest the highest timestamp of a write or deletion that has made them so
 */
public record Page(Span keys, List<Version> versions, long timestamp, long newest) {

    static Page of(Span asked, Answer answer) {
        return new Page(
                answer.hasRest() ? asked.below(answer.getRest().getKey()) : asked,
                answer.getVersionsList(),
                answer.getTimestamp(),
                answer.getNewest());
    }

    /** {@return the value, if one key was read} */
    public Optional<ByteString> value() {
        return versions.isEmpty()
                ? Optional.empty()
                : Optional.of(versions.get(0).getValue());
    }
}
