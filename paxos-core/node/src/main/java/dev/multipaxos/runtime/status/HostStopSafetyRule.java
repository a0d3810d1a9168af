package dev.multipaxos.runtime.status;

import dev.multipaxos.HostStatus;
import dev.multipaxos.HostStatus.ReplicaSet;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.StopSafety;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Computes a {@link StopSafety} for hosts. {@link StopSafetyRule} checks the catalog, and this class checks the other
 * groups.
 */
public final class HostStopSafetyRule {

    private final Map<Integer, HostStatus> responses = new TreeMap<>();
    // The hosts' reports about their groups. The outer key is the set of hosts on which those groups run, and the inner
    // key is the reporting host.
    private final Map<List<Integer>, Map<Integer, ReplicaSet>> reports = new LinkedHashMap<>();
    private final Map<Integer, NodeStatus> catalogs = new TreeMap<>();
    private final StopSafety catalog;

    private HostStopSafetyRule(Collection<HostStatus> statuses) {
        statuses.forEach(status -> responses.put(status.host(), status));
        for (HostStatus status : responses.values()) {
            catalogs.put(status.host(), status.catalog());
            for (ReplicaSet set : status.replicaSets()) {
                reports.computeIfAbsent(set.hosts(), hosts -> new HashMap<>()).put(status.host(), set);
            }
        }
        catalog = StopSafetyRule.evaluate(
                catalogs.values(), member -> response(member.node()).health());
    }

    public static StopSafety evaluate(Collection<HostStatus> statuses) {
        return new HostStopSafetyRule(statuses).result();
    }

    private HostStatus response(int host) {
        return Objects.requireNonNull(responses.get(host));
    }

    private StopSafety result() {
        Map<Integer, String> unsafe = new TreeMap<>(catalog.unsafe());
        reports.forEach((hosts, byHost) -> {
            for (int host : hosts) {
                if (catalog.members().contains(host)) {
                    unsafe.computeIfAbsent(host, stopping -> whyUnsafe(stopping, hosts, byHost));
                }
            }
        });
        return new StopSafety(catalog.members(), catalog.unavailable(), unsafe);
    }

    private @Nullable String whyUnsafe(int stopping, List<Integer> hosts, Map<Integer, ReplicaSet> byHost) {
        if (byHost.values().stream().anyMatch(set -> set.moving() > 0)) {
            return "groups are moving between hosts " + hosts;
        }
        int groups = byHost.values().stream().mapToInt(ReplicaSet::groups).max().orElse(0);
        // A host that reports fewer groups than another host has not created all of its replicas yet.
        List<Integer> upToDate = hosts.stream()
                .filter(host -> catalog.members().contains(host)
                        && !catalog.unavailable().containsKey(host))
                .filter(host -> isComplete(byHost.get(host), groups))
                .toList();
        if (Redundancy.ofMajority(hosts, catalogs).whyNeeded(stopping, upToDate) == null) {
            return null;
        }
        List<Integer> others =
                hosts.stream().filter(host -> !upToDate.contains(host)).toList();
        return "groups that run on hosts " + hosts + " would lose their majority"
                + (others.isEmpty() ? "" : ", because replicas on hosts " + others + " are down or not up to date");
    }

    private static boolean isComplete(@Nullable ReplicaSet set, int groups) {
        return set != null && set.groups() == groups && set.unavailable() == 0;
    }
}
