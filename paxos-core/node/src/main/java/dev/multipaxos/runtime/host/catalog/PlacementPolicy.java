package dev.multipaxos.runtime.host.catalog;

import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses hosts for the groups that one catalog command creates or moves. The policy first prefers the zone with the
 * fewest replicas of the group, then a reachable host, and then a full host over a witness. Among the remaining hosts,
 * it prefers the host of the group's preferred leader, then a host that already has the group's data, and finally the
 * host with the fewest groups. Fewer than half of a group's replicas are on witnesses, so that every majority includes
 * a replica with a state machine.
 *
 * <p>Every host must make the same choice, because the choice is part of the catalog's state machine. Changing these
 * rules therefore needs a new format of the catalog. Format 1 does not store the hosts' zones and roles.
 * Lists of a group's hosts are in ascending order.
 */
final class PlacementPolicy {

    private final Catalog catalog;
    private final Zones zones;
    private final List<Integer> heard;
    private final Map<Integer, Integer> groups; // Groups per host, including the moves planned by this command.

    PlacementPolicy(Catalog catalog, List<Integer> heard) {
        this.catalog = catalog;
        this.zones = new Zones(catalog);
        this.heard = heard;
        this.groups = catalog.staying();
    }

    Zones zones() {
        return zones;
    }

    private int groupsOn(int host) {
        return groups.getOrDefault(host, 0);
    }

    void plan(List<Integer> from, List<Integer> to) {
        from.forEach(host -> groups.merge(host, -1, Integer::sum));
        to.forEach(host -> groups.merge(host, 1, Integer::sum));
    }

    /** {@return a reachable host that is not in the catalog yet; 0 if there is none} */
    int unannounced() {
        return heard.stream()
                .filter(host -> catalog.host(host) == null)
                .findFirst()
                .orElse(0);
    }

    /** {@return a reachable host that has not reported its zone and role since the upgrade; 0 if there is none} */
    int undescribed() {
        return catalog.hosts().stream()
                .filter(host -> !host.retired() && catalog.isUndescribed(host.id()))
                .map(HostEntry::id)
                .filter(heard::contains)
                .findFirst()
                .orElse(0);
    }

    /**
     * {@return whether some reachable host has yet to register, or has yet to report its zone and role} The result is
     * always false until the catalog has format 2.
     */
    boolean awaitsHosts() {
        return catalog.isUpgraded() && (unannounced() != 0 || undescribed() != 0);
    }

    // ---- choices

    /** {@return the hosts for a new group; fewer than requested if there are not enough} */
    List<Integer> forNew(List<Integer> eligible, int replicas) {
        return choose(List.of(), replicas, eligible, null);
    }

    /** {@return the hosts for a group that is resized to {@code replicas}; fewer if there are not enough hosts} */
    List<Integer> resized(GroupEntry group, int replicas) {
        return replicas < group.hosts().size()
                ? choose(List.of(), replicas, group.hosts(), group)
                : choose(group.hosts(), replicas, hostsFor(group), group);
    }

    /**
     * {@return the hosts for a group that has to leave a host; empty if no other host can take its place} In two cases
     * the group needs no replacement host. First, the replica on that host was still being added to enlarge the group.
     * Second, the group was created with fewer than the default of three replicas and has grown since, so it can return
     * to its initial size. The second case lets a cluster of one or two hosts replace a host by adding the new host
     * first.
     */
    List<Integer> without(GroupEntry group, int host) {
        List<Integer> others = except(group.hosts(), host);
        int size = group.hosts().size();
        List<Integer> hosts = choose(others, size, except(hostsFor(group), host), group);
        if (hosts.size() == size) {
            return hosts;
        }
        hosts = choose(List.of(), others.size(), others, group);
        int least = group.wanted() == GroupEntry.REPLICAS_DEFAULT
                ? Math.min(group.actual(), group.initialMembers().size())
                : group.actual();
        return hosts.size() >= least ? hosts : List.of();
    }

    /**
     * {@return the hosts for a group after a repair} A repair adds missing replicas, and moves replicas out of zones
     * that hold too many of them. Only reachable hosts receive replicas. Replicas leave a zone only once every host has
     * a zone, because a host without one may turn out to be in the same zone.
     */
    List<Integer> repaired(GroupEntry group) {
        List<Integer> hosts = group.hosts();
        if ((hosts.size() >= group.wanted() && !zones.isCrowded(hosts))
                || !hosts.stream().allMatch(this::isDescribed)) {
            return hosts;
        }
        List<Integer> eligible = hostsFor(group).stream()
                .filter(host -> group.hosts().contains(host) || (heard.contains(host) && isDescribed(host)))
                .toList();
        hosts = choose(hosts, group.wanted(), eligible, group);
        if (zones.isCrowded(hosts) && zones.hostsWithout().isEmpty()) {
            List<Integer> afresh = choose(List.of(), hosts.size(), eligible, group);
            return afresh.size() == hosts.size() && zones.mostInOne(afresh) < zones.mostInOne(hosts) ? afresh : hosts;
        }
        return hosts;
    }

    /**
     * Like {@link #repaired}, for a repair that nobody has asked for. It leaves a placed group and a moving group
     * alone, and does not repeat a move that has failed.
     */
    List<Integer> repairedAutomatically(GroupEntry group) {
        if (group.isPlaced() || group.isMoving()) {
            return group.hosts();
        }
        List<Integer> hosts = repaired(group);
        return group.failure().exists() && hosts.contains(group.failure().host()) ? group.hosts() : hosts;
    }

    private boolean isDescribed(int host) {
        HostEntry entry = catalog.host(host);
        return entry != null && entry.role() != HostEntry.Role.UNKNOWN;
    }

    /**
     * {@return the hosts for a group after one replica has moved to a host with fewer groups, if there is one} The
     * replica keeps its role (full replica or witness), and does not move to a zone with more replicas of the group.
     */
    List<Integer> evenedOut(GroupEntry group) {
        List<Integer> hosts = group.hosts();
        List<Integer> targets = hostsFor(group.type()).stream()
                .filter(host -> group.on(host) == null && heard.contains(host))
                .toList();
        List<Integer> sources = except(hosts, group.preferred()).stream()
                .sorted(Comparator.comparingInt(host -> -groupsOn(host)))
                .toList();
        for (int from : sources) {
            List<Integer> others = except(hosts, from);
            for (int to : targets) {
                if (groupsOn(from) > groupsOn(to) + 1
                        && catalog.isWitness(from) == catalog.isWitness(to)
                        && zones.shared(to, others) <= zones.shared(from, others)) {
                    return replaced(hosts, from, to);
                }
            }
        }
        return hosts;
    }

    /** {@return the kept hosts, and as many of the candidates as possible, up to a total of {@code size}} */
    private List<Integer> choose(List<Integer> kept, int size, List<Integer> candidates, @Nullable GroupEntry group) {
        for (int total = Math.min(size, kept.size() + candidates.size()); total > kept.size(); total--) {
            List<Integer> hosts = new ArrayList<>(kept);
            Comparator<Integer> order = order(hosts, group);
            for (int left = total - kept.size(); left > 0; left--) {
                boolean takesWitness = witnesses(hosts) < witnessesMax(total);
                candidates.stream()
                        .filter(host -> !hosts.contains(host) && (takesWitness || !catalog.isWitness(host)))
                        .min(order)
                        .ifPresent(hosts::add);
            }
            if (hosts.size() == total) {
                return hosts.stream().sorted().toList();
            }
        }
        return kept;
    }

    private Comparator<Integer> order(List<Integer> chosen, @Nullable GroupEntry group) {
        return Comparator.<Integer>comparingInt(host -> zones.shared(host, chosen))
                .thenComparing(host -> !heard.contains(host))
                .thenComparing(catalog::isWitness)
                .thenComparing(host -> group == null || host != group.preferred())
                .thenComparing(
                        host -> group == null || !group.change().formerHosts().contains(host))
                .thenComparing(host -> group == null || group.on(host) == null)
                .thenComparingInt(this::groupsOn)
                .thenComparingInt(host -> host);
    }

    private long witnesses(List<Integer> hosts) {
        return hosts.stream().filter(catalog::isWitness).count();
    }

    private static int witnessesMax(int replicas) {
        return (replicas - 1) / 2;
    }

    private static List<Integer> except(List<Integer> hosts, int host) {
        return hosts.stream().filter(other -> other != host).toList();
    }

    static List<Integer> replaced(List<Integer> hosts, int from, int to) {
        return Stream.concat(except(hosts, from).stream(), Stream.of(to))
                .sorted()
                .toList();
    }

    // ---- candidates

    /** {@return the hosts that can accept a group of this type; first the reachable ones with the fewest groups} */
    List<Integer> hostsFor(String type) {
        return catalog.hosts().stream()
                .map(HostEntry::id)
                .filter(host -> problem(host, type).isEmpty())
                .sorted(Comparator.<Integer, Boolean>comparing(host -> !heard.contains(host))
                        .thenComparingInt(this::groupsOn))
                .toList();
    }

    /** {@return the hosts that can keep or accept a replica of the group} */
    List<Integer> hostsFor(GroupEntry group) {
        return catalog.hosts().stream()
                .map(HostEntry::id)
                .filter(host -> problem(host, group).isEmpty())
                .toList();
    }

    /** {@return why a replica cannot move to a host that is not one of the group's hosts; empty if it can} */
    String moveProblem(GroupEntry group, int from, int to) {
        String problem = problem(to, group);
        List<Integer> hosts = replaced(group.hosts(), from, to);
        if (!problem.isEmpty() || hosts.equals(group.change().formerHosts())) {
            return problem;
        } else if (witnesses(hosts) > witnessesMax(hosts.size())) {
            return "host " + to + " is a witness, and more than half of the group's replicas must be full replicas";
        }
        return !group.isPlaced() && zones.isCrowded(hosts) && zones.mostInOne(hosts) > zones.mostInOne(group.hosts())
                ? "zone \"" + zones.of(to) + "\" would have " + zones.mostInOne(hosts) + " of its " + hosts.size()
                        + " replicas, so the loss of that zone would stop the group"
                : "";
    }

    /**
     * {@return why a group cannot run on the hosts that the application has named; empty if it can} Their zones are no
     * reason, because the application knows them.
     *
     * @param group null for a new group
     */
    String problem(List<Integer> hosts, String type, @Nullable GroupEntry group) {
        for (int host : hosts) {
            String problem = group == null ? problem(host, type) : problem(host, group);
            if (!problem.isEmpty()) {
                return problem;
            }
        }
        return witnesses(hosts) > witnessesMax(hosts.size())
                ? "hosts " + hosts.stream().filter(catalog::isWitness).toList()
                        + " are witnesses, which must be fewer than half of a group's hosts"
                : "";
    }

    /** In format 1, a group cannot return to a host before it has left that host. */
    private String problem(int id, GroupEntry group) {
        HostEntry host = catalog.host(id);
        if (host == null || host.retired() || group.on(id) == null) {
            return problem(id, group.type());
        }
        return catalog.isUpgraded() ? "" : "the group has not left host " + id + " yet";
    }

    /** {@return why a host cannot accept a group of this type; empty if it can} */
    private String problem(int id, String type) {
        HostEntry host = catalog.host(id);
        if (host == null) {
            return "host " + id + " has never run";
        } else if (host.retired()) {
            return "host " + id + " is retired";
        } else if (!host.isWitness() && !host.types().contains(type)) {
            return "host " + id + " was started without the type \"" + type + "\"";
        }
        return groupsOn(id) < host.groupsMax()
                ? ""
                : "host " + id + " has " + groupsOn(id) + " groups, and takes " + host.groupsMax() + " (groupsMax)";
    }

    /** {@return why the non-retired hosts cannot accept the type, each reason preceded by a semicolon} */
    String problems(String type) {
        List<Integer> hosts = catalog.hosts().stream()
                .filter(host -> !host.retired())
                .map(HostEntry::id)
                .toList();
        List<Integer> witnesses = hosts.stream().filter(catalog::isWitness).toList();
        return hosts.stream()
                        .map(host -> problem(host, type))
                        .filter(problem -> !problem.isEmpty())
                        .map(problem -> "; " + problem)
                        .collect(Collectors.joining())
                + (witnesses.isEmpty()
                        ? ""
                        : "; hosts " + witnesses + " are witnesses, which must be fewer than half of a group's hosts");
    }

    /** {@return the message for a group that cannot get the given number of replicas} */
    String shortage(String group, String type, int replicas, List<Integer> eligible) {
        return group + " needs " + replicas + " hosts, and only " + eligible + " can take it" + problems(type);
    }
}
