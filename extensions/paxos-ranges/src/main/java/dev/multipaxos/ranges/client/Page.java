package dev.multipaxos.ranges.client;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.util.List;
import java.util.Optional;

/**
 * The result of one read from one range.
 *
 * @param keys the span that was read
 * @param versions the current version of each key in the span that has a value, in key order
 * @param timestamp the timestamp of the read; no later write to these keys can have this timestamp or a lower one
 * @param newest the highest timestamp of any write or deletion that the result reflects
 */
public record Page(Span keys, List<Version> versions, long timestamp, long newest) {

    static Page of(Span requested, Response response) {
        return new Page(
                response.hasRest() ? requested.below(response.getRest().getKey()) : requested,
                response.getVersionsList(),
                response.getTimestamp(),
                response.getNewest());
    }

    /** {@return the value, if one key was read} */
    public Optional<ByteString> value() {
        return versions.isEmpty()
                ? Optional.empty()
                : Optional.of(versions.get(0).getValue());
    }
}
