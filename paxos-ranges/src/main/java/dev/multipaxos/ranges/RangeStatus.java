package dev.multipaxos.ranges;

import dev.multipaxos.ranges.client.Borders;
import dev.multipaxos.ranges.proto.RangesProto.Route;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.wire.Span;
import java.util.List;
import java.util.Objects;

/**
 * How a range is, as its leader says, or another of its hosts if it has none. Later versions may tell more.
 *
 * @param range its number, which never returns
 * @param start its lowest key for people, as {@code table/key}, in hex where that is no text; empty for the first range
 * @param pinned whether {@link Ranges#split} has put it there
 * @param answers false if none of its hosts has answered; then all that follows is zero or empty
 * @param hosts where it runs, ascending
 * @param leader the host that leads it; 0 if none does, and then it takes no commits
 * @param bytes about how much of the heap it takes on each host, with the versions of the last minute
 * @param calls how many reads and commits it has had since it was opened on the leader's host
 * @param held how many transactions hold keys in it; it counts up to 1,024
 * @param decided how many of its commits other ranges have yet to finish; likewise
 * @param transferring whether it is splitting or merging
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

    static RangeStatus of(Borders.Described described) {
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
