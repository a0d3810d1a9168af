package dev.multipaxos.runtime.host.catalog;

import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Describes the problems with the placement of groups on hosts, such as too few replicas, or too many replicas in one
 * zone. Each problem is described in one sentence for all affected groups, without their names. A moving group is
 * judged by its destination, because more hosts would not help it.
 *
 * @param problems the descriptions of the problems. The key identifies a problem, and does not depend on which groups
 *     are affected
 * @param isRepairable whether the command {@code Repair} would move a group
 */
public record PlacementSurvey(Map<String, String> problems, boolean isRepairable) {

    /** The key of the problem that groups have fewer replicas than wanted. */
    public static final String TOO_FEW = "replicas";

    public static final PlacementSurvey NONE = new PlacementSurvey(Map.of(), false);

    /** Examines all groups. Only the catalog's apply thread may call this. */
    public static PlacementSurvey of(Catalog catalog, List<Integer> heard) {
        if (!catalog.isUpgraded()) {
            return NONE;
        }
        PlacementPolicy policy = new PlacementPolicy(catalog, heard);
        Zones zones = policy.zones();
        List<GroupEntry> small = new ArrayList<>();
        Map<String, Integer> crowded = new TreeMap<>();
        Map<String, Integer> crowdedPlaced = new TreeMap<>();
        boolean isRepairable = false;
        for (GroupEntry group : catalog.groups()) {
            if (group.ending()) {
                continue;
            }
            List<Integer> hosts = group.hosts();
            isRepairable = isRepairable || !policy.repairedAutomatically(group).equals(hosts);
            if (hosts.size() < group.wanted()) {
                small.add(group);
            }
            if (zones.isCrowded(hosts)) {
                (group.isPlaced() ? crowdedPlaced : crowded).merge(zones.largest(hosts), 1, Integer::sum);
            }
        }
        Map<String, String> problems = new TreeMap<>();
        if (!small.isEmpty()) {
            problems.put(
                    TOO_FEW,
                    count(small.size()) + (small.size() == 1 ? " has" : " have") + " fewer replicas than wanted"
                            + policy.problems(small.get(0).type())
                            + failedHosts(small)
                            + ". Groups grow automatically when enough hosts are reachable");
        }
        crowded.forEach((zone, groups) -> problems.put(
                "zone " + zone,
                "the loss of zone \"" + zone + "\" would stop " + count(groups)
                        + ". Groups move automatically when hosts in more zones can take them"));
        crowdedPlaced.forEach((zone, groups) -> problems.put(
                "placed in zone " + zone,
                "the loss of zone \"" + zone + "\" would stop " + count(groups)
                        + " whose hosts were named. Such a group moves only with setHosts"));
        addHostProblems(catalog, zones, problems);
        return new PlacementSurvey(problems, isRepairable);
    }

    private static String failedHosts(List<GroupEntry> groups) {
        List<Integer> hosts = groups.stream()
                .filter(group -> group.failure().exists())
                .map(group -> group.failure().host())
                .distinct()
                .sorted()
                .toList();
        return hosts.isEmpty()
                ? ""
                : "; new replicas have stopped on hosts " + hosts + ", which get no others until they restart";
    }

    private static void addHostProblems(Catalog catalog, Zones zones, Map<String, String> problems) {
        List<Integer> hosts = catalog.hosts().stream()
                .filter(host -> !host.retired())
                .map(HostEntry::id)
                .toList();
        List<Integer> without = zones.hostsWithout();
        if (!without.isEmpty() && without.size() < hosts.size()) {
            problems.put(
                    "hosts",
                    "hosts " + without + " have no zone, but other hosts have one. Each of them counts"
                            + " as a separate zone: restart them with their zones");
        } else if (zones.isCrowded(hosts)) {
            problems.put(
                    "catalog",
                    "zone \"" + zones.largest(hosts) + "\" has " + zones.mostInOne(hosts) + " of the "
                            + hosts.size()
                            + " hosts. Without that zone, the catalog has no majority, and no group can be"
                            + " created, moved or removed: add hosts in other zones");
        }
    }

    private static String count(int groups) {
        return groups + (groups == 1 ? " group" : " groups");
    }
}
