package dev.multipaxos.runtime.status;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.StopSafety;
import dev.multipaxos.wire.PeerText;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntUnaryOperator;

/**
 * What an operator needs to know first about a cluster, derived from the statuses that could be collected.
 *
 * @param cluster the cluster's name; empty if no status contains it
 * @param condition whether the cluster serves requests, and how well
 * @param tolerance how many more failures the cluster tolerates, as a phrase; empty unless it serves all requests
 * @param reasons the causes of the condition and of the tolerance, as clauses
 * @param states the state of each member, by id, in ascending order
 */
public record Verdict(
        String cluster, Condition condition, String tolerance, List<String> reasons, Map<Integer, MemberState> states) {

    /** The condition of a cluster. The string form is the phrase that operators see. */
    public enum Condition {
        /** All members are ready, up to date and connected, and report no problem. */
        HEALTHY("healthy"),
        /** As {@link #HEALTHY}, but some members report warnings. */
        WARNINGS("serving with warnings"),
        /** The cluster serves, and no failure is known, but some members have sent no status. */
        UNCONFIRMED("serving"),
        /** The cluster serves, but a member, a replica or a link has failed, or a store is full. */
        DEGRADED("degraded"),
        /** The cluster has not been bootstrapped, or no node that responds has found it. */
        WAITING("waiting"),
        /** The catalog or some groups of a cluster of hosts do not serve, but others do. */
        PARTLY_UNAVAILABLE("partly unavailable"),
        /** The cluster has no leader that can choose values. */
        UNAVAILABLE("unavailable"),
        /** The members that respond do not serve, but the silent ones would be a quorum if they were running. */
        UNREACHABLE("no quorum reachable"),
        /** Every member that responds has stopped, and the others are no quorum. */
        STOPPED("stopped"),
        /** No member has sent a status. */
        SILENT("not responding");

        private final String phrase;

        Condition(String phrase) {
            this.phrase = phrase;
        }

        @Override
        public String toString() {
            return phrase;
        }
    }

    /** {@return the verdict on standalone nodes} The statuses may include those of nodes that are not members. */
    public static Verdict ofNodes(Collection<NodeStatus> statuses) {
        return of(statuses, "member", id -> id);
    }

    /**
     * {@return the verdict on one group of a cluster of hosts}
     *
     * @param hostOf returns the host of a member of the group
     */
    public static Verdict ofGroup(Collection<NodeStatus> statuses, IntUnaryOperator hostOf) {
        return of(statuses, "host", hostOf);
    }

    private static Verdict of(Collection<NodeStatus> statuses, String noun, IntUnaryOperator ids) {
        List<NodeStatus> initialized =
                statuses.stream().filter(Verdict::isInitialized).toList();
        return initialized.isEmpty()
                ? withoutMembers(statuses)
                : new LogAssessment(initialized, NodeStatus::health, StopSafety.of(initialized), noun, ids).verdict();
    }

    /** {@return the verdict on a cluster of hosts} The catalog and the weakest group decide. */
    public static Verdict ofHosts(Collection<HostStatus> statuses) {
        Map<Integer, HostStatus> hosts = new HashMap<>();
        statuses.stream().filter(host -> isInitialized(host.catalog())).forEach(host -> hosts.put(host.host(), host));
        if (hosts.isEmpty()) {
            return withoutMembers(statuses.stream().map(HostStatus::catalog).toList());
        }
        LogAssessment catalog = new LogAssessment(
                hosts.values().stream().map(HostStatus::catalog).toList(),
                member -> Objects.requireNonNull(hosts.get(member.node())).health(),
                StopSafety.ofHosts(hosts.values()),
                "host",
                id -> id);
        return new GroupsAssessment(catalog, hosts).verdict();
    }

    private static boolean isInitialized(NodeStatus status) {
        return status.node() != 0 && !status.membership().members().isEmpty();
    }

    private static Verdict withoutMembers(Collection<NodeStatus> statuses) {
        if (statuses.isEmpty()) {
            return new Verdict("", Condition.SILENT, "", List.of("no member sent a status"), Map.of());
        }
        return new Verdict(
                nameIn(statuses),
                statuses.stream().anyMatch(status -> status.health().isLive()) ? Condition.WAITING : Condition.STOPPED,
                "",
                List.of("no node that responds has bootstrapped or joined the cluster"),
                Map.of());
    }

    static String nameIn(Collection<NodeStatus> statuses) {
        return statuses.stream()
                .map(status -> status.membership().cluster())
                .filter(name -> !name.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** {@return whether the statuses show that a member, a replica or a link has failed, or that a store is full} */
    public boolean reportsFailure() {
        return condition == Condition.DEGRADED
                || condition == Condition.PARTLY_UNAVAILABLE
                || condition == Condition.UNAVAILABLE;
    }

    /** {@return the first line, such as {@code Cluster "orders": healthy, tolerates 1 more failure}} */
    public String headline() {
        return headline(subject(cluster));
    }

    /** {@return the subject of the first line for a cluster's name, which may be empty} */
    public static String subject(String cluster) {
        return "Cluster " + (cluster.isEmpty() ? "(name unknown)" : PeerText.quoted(cluster));
    }

    /** {@return the first line, with another subject than the cluster} */
    public String headline(String subject) {
        return subject + ": " + condition + (tolerance.isEmpty() ? "" : ", " + tolerance);
    }

    /** {@return the reasons as one sentence; empty if there are none} */
    public String explanation() {
        String text = String.join("; ", reasons);
        return text.isEmpty() ? "" : Character.toUpperCase(text.charAt(0)) + text.substring(1) + ".";
    }
}
