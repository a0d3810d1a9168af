package dev.multipaxos.runtime.cluster.membership;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/**
 * How many failures a set of members survives in the worst case. A negative number means that there is no quorum.
 *
 * @param machines the number of members that may fail
 * @param zones the number of zones that may fail; without zones, each member counts as a zone
 */
public record FaultTolerance(int machines, int zones) {

    /**
     * Computes the tolerance.
     *
     * @param zoneOf returns the zone of a member, or an empty string if quorums count members
     * @param quorum the larger of the two quorum sizes; 0 for a majority
     * @param hasFailed whether a member has already failed
     */
    public static FaultTolerance of(
            Collection<Integer> members, IntFunction<String> zoneOf, int quorum, IntPredicate hasFailed) {
        Map<Object, Integer> sizes = new HashMap<>();
        Map<Object, Integer> failed = new HashMap<>();
        for (int member : members) {
            Object zone = zoneOf.apply(member).isEmpty() ? member : zoneOf.apply(member);
            sizes.merge(zone, 1, Integer::sum);
            failed.merge(zone, hasFailed.test(member) ? 1 : 0, Integer::sum);
        }
        // A zone stops voting when half of its members have failed. This list has the failures that each zone lacks.
        List<Integer> margins = sizes.entrySet().stream()
                .map(zone -> (zone.getValue() + 1) / 2 - failed.getOrDefault(zone.getKey(), 0))
                .filter(margin -> margin > 0)
                .sorted()
                .toList();
        int spareZones = margins.size() - (quorum == 0 ? sizes.size() / 2 + 1 : quorum);
        int fatal = margins.stream()
                .limit(Math.max(0, spareZones + 1))
                .mapToInt(Integer::intValue)
                .sum();
        return new FaultTolerance(fatal - 1, spareZones);
    }

    /** {@return this tolerance, given that one of the members that have a state machine must survive} */
    FaultTolerance withStateMachines(int count) {
        return new FaultTolerance(Math.min(machines, count - 1), zones);
    }
}
