package dev.multipaxos.runtime.host.catalog;

import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Chooses hosts for the groups that one catalog command creates or moves. Prefers reachable hosts. Among the reachable
 * hosts, it prefers the hosts that have the fewest groups.
 */
final class PlacementPolicy {

    private final Catalog catalog;
    private final List<Integer> heard;
    private final Map<Integer, Integer> groups; // Groups per host, including the moves planned by this command.

    PlacementPolicy(Catalog catalog, List<Integer> heard) {
        this.catalog = catalog;
        this.heard = heard;
        this.groups = catalog.staying();
    }

    int groupsOn(int host) {
        return groups.getOrDefault(host, 0);
    }

    /** {@return the hosts that can accept a group of this type, best first} */
    List<Integer> hostsFor(String type) {
        return catalog.hosts().stream()
                .map(HostEntry::id)
                .filter(host -> problem(host, type).isEmpty())
                .sorted(Comparator.<Integer, Boolean>comparing(host -> !heard.contains(host))
                        .thenComparingInt(this::groupsOn))
                .toList();
    }

    /** {@return the best host that does not already have a replica of the group; 0 if there is none} */
    int anotherFor(GroupEntry group) {
        if (group.newest().moves() == GroupEntry.Placement.MOVES_MAX) {
            return 0;
        }
        return hostsFor(group.type()).stream()
                .filter(host -> group.on(host) == null)
                .findFirst()
                .orElse(0);
    }

    void plan(int from, int to) {
        groups.merge(from, -1, Integer::sum);
        groups.merge(to, 1, Integer::sum);
    }

    /** {@return why a host cannot accept a group of this type; empty if it can} */
    String problem(int id, String type) {
        HostEntry host = catalog.host(id);
        if (host == null) {
            return "host " + id + " has never run";
        } else if (host.retired()) {
            return "host " + id + " is retired";
        } else if (!host.types().contains(type)) {
            return "host " + id + " was started without the type \"" + type + "\"";
        }
        return groupsOn(id) < host.groupsMax()
                ? ""
                : "host " + id + " has " + groupsOn(id) + " groups, and takes " + host.groupsMax() + " (groupsMax)";
    }

    /** {@return why the non-retired hosts cannot accept the type, each reason preceded by a semicolon} */
    String problems(String type) {
        return catalog.hosts().stream()
                .filter(host -> !host.retired())
                .map(host -> problem(host.id(), type))
                .filter(problem -> !problem.isEmpty())
                .map(problem -> "; " + problem)
                .collect(Collectors.joining());
    }
}
