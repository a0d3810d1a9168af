package dev.multipaxos.ranges;

import dev.multipaxos.ranges.client.RangeAdmin;
import dev.multipaxos.ranges.proto.RangesProto.Route;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.wire.Span;
import java.util.List;
import java.util.Objects;

/**
 * The status of a range (a group that stores a span of keys), as reported by its leader, or by another replica if the
 * range has no leader. Later versions may add components to this record.
 *
 * @param range the range number, which is never reused
 * @param start the lowest key, in the human-readable form {@code table/key}. A key that is not text is shown in hex.
 *     The value is empty for the first range
 * @param pinned whether {@link Ranges#split} set the start key, in which case no automatic merge removes this boundary
 * @param answers false if none of the range's hosts responded; all following components are then zero or empty
 * @param hosts the hosts of the range's replicas, in ascending order
 * @param leader the leader's host; 0 if there is no leader, in which case the range accepts no commits
 * @param bytes the approximate size of each replica, including the versions of values that were written in the last
 *     minute
 * @param calls the number of reads and commits since the range was opened on the leader's host
 * @param held the number of transactions that have locked keys in the range, capped at 1,024
 * @param decided the number of two-phase commits that this range has coordinated and that other ranges have yet to
 *     finish, capped at 1,024
 * @param transferring whether the range is splitting or merging
 */
public record RangeStatus(
        int range,
        String start,
        boolean pinned,
        boolean answers,
        List<Integer> hosts,
        int leader,
        long bytes,
        long calls,
        int held,
        int decided,
        boolean transferring) {

    static RangeStatus of(RangeAdmin.Described described) {
        Route route = described.route();
        Summary summary = Objects.requireNonNullElse(described.summary(), Summary.getDefaultInstance());
        return new RangeStatus(
                route.getRange(),
                Span.show(route.getKeys().getStart()),
                route.getPinned(),
                described.summary() != null,
                List.copyOf(summary.getHostsList()),
                summary.getLeader(),
                summary.getBytes(),
                summary.getCalls(),
                summary.getHoldersCount(),
                summary.getDecisionsCount(),
                summary.getTransferring());
    }
}
