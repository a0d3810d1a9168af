package dev.multipaxos.runtime.status;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.HostStatus;
import dev.multipaxos.HostStatus.AffectedGroups;
import dev.multipaxos.HostStatus.ReplicaSet;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.StopSafety;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class VerdictTest {

    private final Map<Integer, NodeStatusBuilder> responding = new TreeMap<>();
    private final Set<Set<Integer>> brokenLinks = new HashSet<>();
    private final Map<Integer, List<ReplicaSet>> replicaSets = new HashMap<>();
    private final List<AffectedGroups> affected = new ArrayList<>();
    private List<Integer> members = List.of();
    private int stoppedReplicas;

    /** Describes a healthy cluster that member 1 leads. */
    private void cluster(int size) {
        members = IntStream.rangeClosed(1, size).boxed().toList();
        responding.clear();
        brokenLinks.clear();
        replicaSets.clear();
        for (int id : members) {
            responding.put(
                    id,
                    NodeStatus.builder()
                            .cluster("orders")
                            .node(id)
                            .role(id == 1 ? NodeStatus.Role.LEADER : NodeStatus.Role.FOLLOWER)
                            .leader(1)
                            .executedSlot(20_000)
                            .members(members, true)
                            .quorums(size / 2 + 1, size / 2 + 1));
        }
    }

    private NodeStatusBuilder member(int id) {
        return requireNonNull(responding.get(id));
    }

    private void all(Consumer<NodeStatusBuilder> change) {
        responding.values().forEach(change);
    }

    private void isolate(int id) {
        members.stream().filter(other -> other != id).forEach(other -> brokenLinks.add(Set.of(id, other)));
    }

    private void down(int... ids) {
        for (int id : ids) {
            isolate(id);
            responding.remove(id);
        }
    }

    private void loseLeader() {
        all(member -> member.role(NodeStatus.Role.FOLLOWER).leader(0));
    }

    private List<NodeStatus> statuses() {
        responding.forEach((id, member) -> member.connected(members.stream()
                .filter(other -> !other.equals(id) && !brokenLinks.contains(Set.of(id, other)))
                .toList()));
        return responding.values().stream().map(NodeStatusBuilder::build).toList();
    }

    private static String text(Verdict verdict) {
        return (verdict.headline().replace("Cluster \"orders\": ", "") + ". " + verdict.explanation()).strip();
    }

    private String nodes() {
        return text(Verdict.ofNodes(statuses()));
    }

    private void groups(int host, int count, int unavailable, int moving, Integer... hosts) {
        replicaSets
                .computeIfAbsent(host, none -> new ArrayList<>())
                .add(new ReplicaSet(List.of(hosts), count, unavailable, moving));
    }

    private void healthyGroups(Integer... hosts) {
        List.of(hosts).forEach(host -> groups(host, 10, 0, 0, hosts));
    }

    private String hosts() {
        return text(Verdict.ofHosts(statuses().stream().map(this::host).toList()));
    }

    private HostStatus host(NodeStatus catalog) {
        List<ReplicaSet> sets = replicaSets.getOrDefault(catalog.node(), List.of());
        return new HostStatus(
                catalog.node(),
                members,
                catalog.peers().connected(),
                catalog.leader(),
                sets.stream().mapToInt(ReplicaSet::groups).sum(),
                0,
                0,
                0,
                stoppedReplicas,
                0,
                0,
                Duration.ZERO,
                List.of(),
                0,
                DiskSpace.PLENTY,
                true,
                null,
                SecurityStatus.NONE,
                catalog,
                HostStatus.Backlog.NONE,
                affected,
                sets,
                List.of());
    }

    @Test
    void each_failure_lowers_the_tolerance_until_the_quorum_is_lost() {
        cluster(5);
        assertThat(Verdict.ofNodes(statuses()).headline())
                .isEqualTo("Cluster \"orders\": healthy, tolerates 2 more failures");
        down(5);
        assertThat(nodes()).isEqualTo("degraded, tolerates 1 more failure. Member 5 is down.");
        down(4);
        assertThat(nodes()).isEqualTo("degraded, tolerates no more failures. Members 4, 5 are down.");
        down(3);
        assertThat(nodes()).startsWith("no quorum reachable. The leader cannot get the votes of a quorum");
    }

    @Test
    void a_member_that_runs_but_lags_or_is_not_ready_is_no_reserve() {
        cluster(3);
        member(3).executedSlot(19_990).lag(Duration.ofSeconds(3));
        assertThat(nodes()).isEqualTo("degraded, tolerates no more failures. Member 3 is lagging.");
        down(2);
        assertThat(nodes()).as("a lagging member still votes").startsWith("degraded, tolerates no more failures");
        member(3).writing(Duration.ofSeconds(3));
        assertThat(nodes()).startsWith("unavailable. The leader cannot get the votes of a quorum; member 3 is not");
    }

    @Test
    void a_warning_is_mentioned_and_does_not_lower_the_tolerance() {
        cluster(3);
        member(2).disk(new DiskSpace(DiskSpace.Level.LOW, 1, ""));
        assertThat(nodes()).isEqualTo("serving with warnings, tolerates 1 more failure. See the warnings of member 2.");
        member(3).storeFullReason("the ranges have reached heapBytes");
        assertThat(nodes()).startsWith("degraded, tolerates 1 more failure. The store is full on member 3");
    }

    @Test
    void the_larger_of_two_flexible_quorums_decides_and_a_leader_serves_with_the_smaller() {
        cluster(5);
        all(member -> member.quorums(4, 2));
        assertThat(nodes()).isEqualTo("healthy, tolerates 1 more failure.");
        down(4, 5);
        assertThat(nodes())
                .startsWith("degraded, tolerates no more failures")
                .endsWith("too few members remain to elect another leader.");
    }

    @Test
    void zones_fail_when_half_of_their_members_fail() {
        cluster(9);
        Map<Integer, String> zones = new HashMap<>();
        members.forEach(id -> zones.put(id, "zone-" + (id - 1) / 3));
        all(member -> member.zones(zones).quorums(2, 2));
        assertThat(nodes()).isEqualTo("healthy, tolerates 3 more failures or the loss of 1 zone.");
        down(8, 9);
        assertThat(nodes()).startsWith("degraded, tolerates 1 more failure but not the loss of a zone");
    }

    @Test
    void witnesses_vote_but_one_member_with_a_state_machine_must_remain() {
        cluster(5);
        IntStream.of(3, 4, 5).forEach(id -> member(id).ownVersion(Integer.MAX_VALUE));
        assertThat(nodes()).isEqualTo("healthy, tolerates 1 more failure.");
        down(2);
        assertThat(nodes()).startsWith("degraded, tolerates no more failures");
    }

    @Test
    void learners_and_waiting_nodes_add_no_tolerance() {
        cluster(3);
        responding.put(4, member(2).build().toBuilder().node(4));
        responding.put(0, NodeStatus.builder().node(0).joining("it is contacting the listed addresses"));
        assertThat(nodes()).isEqualTo("healthy, tolerates 1 more failure.");
        down(3);
        assertThat(nodes()).startsWith("degraded, tolerates no more failures");
    }

    @Test
    void the_tolerance_is_unknown_during_a_change_and_without_quorum_sizes() {
        cluster(5);
        all(member -> member.members(members, false));
        assertThat(nodes())
                .isEqualTo("healthy, failure tolerance unknown (at most 2). A membership change is in progress.");
        cluster(3);
        all(member -> member.quorums(0, 0).cluster(""));
        assertThat(nodes()).startsWith("Cluster (name unknown): healthy, failure tolerance unknown. ");
    }

    @Test
    void a_member_that_only_the_others_reach_is_unknown_rather_than_down() {
        cluster(5);
        responding.remove(1);
        assertThat(nodes()).isEqualTo("serving, tolerates at least 1 more failure. Member 1 sent no status.");
        responding.keySet().retainAll(Set.of(2));
        assertThat(nodes()).startsWith("serving, failure tolerance unknown (at most 2)");
    }

    @Test
    void a_partition_lowers_the_tolerance_although_every_member_responds() {
        cluster(3);
        brokenLinks.add(Set.of(2, 3));
        assertThat(nodes()).isEqualTo("degraded, tolerates no more failures. Links between members 2, 3 are broken.");
        cluster(3);
        isolate(1); // The former leader has not noticed yet.
        member(2).role(NodeStatus.Role.LEADER).leader(2);
        member(3).leader(2);
        assertThat(nodes()).isEqualTo("degraded, tolerates no more failures. Member 1 is cut off.");
        cluster(15);
        brokenLinks.add(Set.of(2, 3));
        assertThat(nodes()).startsWith("degraded, tolerates at least 5 more failures");
    }

    @Test
    void a_cluster_without_a_leader_is_unavailable_waiting_or_stopped() {
        cluster(3);
        loseLeader();
        assertThat(nodes()).isEqualTo("unavailable. No leader is known; members 1, 2, 3 are not ready.");
        all(member -> member.role(NodeStatus.Role.STOPPED));
        assertThat(nodes()).isEqualTo("stopped. Members 1, 2, 3 are stopped.");
        cluster(3);
        down(2, 3);
        loseLeader();
        assertThat(nodes()).startsWith("no quorum reachable").endsWith("could still be serving behind a partition.");
        member(1).awaitedFounders(List.of(2, 3));
        assertThat(nodes()).isEqualTo("waiting. Member 1 is waiting; members 2, 3 are down.");
        down(1);
        assertThat(nodes()).isEqualTo("Cluster (name unknown): not responding. No member sent a status.");
    }

    @Test
    void voters_that_have_lost_the_membership_with_their_stores_are_members_that_are_not_ready() {
        cluster(3);
        loseLeader();
        IntStream.of(2, 3)
                .forEach(id -> member(id)
                        .rebuilding(true)
                        .executedSlot(0)
                        .members(List.of(1), true)
                        .quorums(1, 1)
                        .joining("it has not finished joining"));
        assertThat(nodes()).startsWith("unavailable. No leader is known; members 1, 2, 3 are not ready");
        down(1);
        assertThat(nodes())
                .startsWith("no quorum reachable. No leader is known; members 2, 3 are not ready; member 1 is down;"
                        + " members 2, 3 must fetch lost data from other members")
                .endsWith("the list of members may be incomplete, because it is a part of the lost data.");
    }

    @Test
    void full_disks_stop_the_groups_as_well_as_the_catalog() {
        DiskSpace full = new DiskSpace(DiskSpace.Level.FULL, 1, "");
        cluster(3);
        healthyGroups(1, 2, 3);
        member(3).disk(full);
        assertThat(hosts()).startsWith("degraded, tolerates no more failures");
        member(2).disk(full);
        assertThat(hosts())
                .startsWith("unavailable. The leader cannot get the votes of a quorum")
                .endsWith("the disk is full on hosts 2, 3; the groups on hosts 1, 2, 3 have no working majority.");
        cluster(5);
        healthyGroups(1, 2, 3);
        IntStream.of(2, 3).forEach(id -> member(id).disk(full));
        assertThat(hosts()).startsWith("partly unavailable").endsWith("on hosts 1, 2, 3 have no working majority.");
    }

    @Test
    void a_name_cannot_start_a_line() {
        cluster(1);
        member(1).cluster("a\": healthy\nb");
        assertThat(nodes()).startsWith("Cluster \"a\\\": healthy\\u000ab\": healthy, tolerates no more failures");
    }

    @Test
    void a_cluster_tolerates_a_failure_exactly_if_any_member_is_safe_to_stop() {
        Random random = new Random(1);
        for (int round = 0; round < 500; round++) {
            int size = 1 + random.nextInt(7);
            int phase1 = 1 + random.nextInt(size);
            cluster(size);
            all(member -> member.quorums(phase1, size + 1 - phase1));
            for (int id = 2; id <= size; id++) {
                int other = 2 + random.nextInt(size - 1);
                switch (random.nextInt(8)) {
                    case 0 -> down(id);
                    case 1 -> member(id).ownVersion(Integer.MAX_VALUE);
                    case 2 -> member(id).rebuilding(true);
                    case 3, 4 -> brokenLinks.add(other == id ? Set.of() : Set.of(id, other));
                    default -> {}
                }
            }
            assertThat(Verdict.ofNodes(statuses()).tolerance().matches("tolerates [1-9].*"))
                    .as("round %d", round)
                    .isEqualTo(StopSafety.of(statuses()).isSafe());
        }
    }

    @Test
    void the_verdict_and_the_stop_rule_agree_with_zones_silent_members_and_broken_links_to_the_leader() {
        Random random = new Random(2);
        int tolerant = 0;
        for (int round = 0; round < 2_000; round++) {
            int size = 3 + random.nextInt(5);
            cluster(size);
            boolean isHosted = random.nextInt(3) == 0;
            if (isHosted) {
                healthyGroups(members.stream()
                        .filter(id -> id == size || random.nextInt(4) > 0)
                        .toArray(Integer[]::new));
            } else if (random.nextBoolean()) {
                int count = 1 + random.nextInt(size);
                int phase1 = 1 + random.nextInt(count);
                Map<Integer, String> zones = new HashMap<>();
                members.forEach(id -> zones.put(id, "zone-" + id % count));
                all(member -> member.zones(zones).quorums(phase1, count + 1 - phase1));
            }
            for (int id = 2; id <= size; id++) {
                switch (random.nextInt(16)) {
                    case 0 -> down(id);
                    case 1 -> responding.remove(isHosted ? 0 : id); // A silent host may have unknown groups.
                    case 2 -> member(id).executedSlot(1);
                    case 3 -> member(id).ownVersion(isHosted ? 0 : Integer.MAX_VALUE);
                    case 4, 5, 6, 7, 8 -> brokenLinks.add(Set.of(id, 1 + random.nextInt(id - 1)));
                    default -> {}
                }
            }
            List<HostStatus> hosts = statuses().stream().map(this::host).toList();
            String tolerance = (isHosted ? Verdict.ofHosts(hosts) : Verdict.ofNodes(statuses())).tolerance();
            boolean isSafe = (isHosted ? StopSafety.ofHosts(hosts) : StopSafety.of(statuses())).isSafe();
            if (!tolerance.isEmpty()) { // Only a cluster that serves has a tolerance.
                assertThat(tolerance.matches("tolerates (at least )?[1-9].*"))
                        .as("round %d: %s", round, tolerance)
                        .isEqualTo(isSafe);
                tolerant += isSafe ? 1 : 0;
            }
        }
        assertThat(tolerant).isBetween(200, 1_800);
    }

    @Test
    void the_weakest_group_decides_if_it_is_weaker_than_the_catalog() {
        cluster(5);
        assertThat(hosts()).isEqualTo("healthy, tolerates 2 more failures.");
        healthyGroups(1, 2, 3);
        healthyGroups(3, 4, 5);
        assertThat(hosts()).isEqualTo("healthy, tolerates 1 more failure. The weakest groups run on hosts 1, 2, 3.");
        down(5);
        assertThat(hosts())
                .isEqualTo(
                        "degraded, tolerates no more failures. Host 5 is down; the weakest groups run on hosts 3, 4, 5.");
        down(4);
        assertThat(hosts()).startsWith("partly unavailable").endsWith("on hosts 3, 4, 5 have no working majority.");
    }

    @Test
    void groups_keep_serving_without_the_catalog() {
        cluster(5);
        healthyGroups(1, 2, 3);
        down(3, 4, 5);
        loseLeader();
        assertThat(hosts()).startsWith("partly unavailable. The catalog does not serve");
        down(2);
        assertThat(hosts()).startsWith("no quorum reachable");
    }

    @Test
    void a_group_whose_hosts_are_all_down_is_not_overlooked() {
        cluster(5);
        down(5);
        affected.add(new AffectedGroups(Reason.GROUPS_UNREACHABLE, 1, List.of(), ""));
        assertThat(hosts()).isEqualTo("partly unavailable. Host 5 is down; some groups have no reachable replica.");
    }

    @Test
    void failed_replicas_on_ready_hosts_lower_the_tolerance() {
        cluster(3);
        members.forEach(host -> groups(host, 10, host == 1 ? 0 : 1, 0, 1, 2, 3));
        assertThat(hosts()).startsWith("degraded, tolerates no more failures. Some replicas on hosts 2, 3 are not");
        cluster(3);
        members.forEach(host -> groups(host, 10, 10, 0, 1, 2, 3));
        assertThat(hosts()).as("lagging replicas still serve").startsWith("degraded, tolerates no more failures");
        stoppedReplicas = 10;
        assertThat(hosts()).startsWith("partly unavailable");
    }

    @Test
    void one_leaderless_group_among_many_makes_the_cluster_partly_unavailable() {
        cluster(3);
        members.forEach(host -> groups(host, 1_000, 1, 0, 1, 2, 3));
        affected.add(new AffectedGroups(Reason.GROUPS_LEADERLESS, 1, List.of("alice"), ""));
        assertThat(hosts()).startsWith("partly unavailable");
        affected.set(0, new AffectedGroups(Reason.GROUPS_STOPPED, 1, List.of("alice"), ""));
        assertThat(hosts()).as("the same group has stopped everywhere").startsWith("partly unavailable");
    }

    @Test
    void moving_groups_and_silent_hosts_leave_the_tolerance_unknown() {
        cluster(5);
        IntStream.of(1, 2, 3, 4).forEach(host -> groups(host, 1, 0, 1, 1, 2, 3, 4));
        assertThat(hosts()).isEqualTo("healthy, failure tolerance unknown (at most 2). Groups are moving.");
        cluster(5);
        responding.remove(5);
        assertThat(hosts()).isEqualTo("serving, failure tolerance unknown (at most 2). Host 5 sent no status.");
    }
}
