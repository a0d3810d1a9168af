package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.multipaxos.HostStatus.AffectedGroups;
import dev.multipaxos.HostStatus.ReplicaSet;
import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests what is derived from the status of a host (a process that runs many groups): its health, the status as text,
 * and whether the host can be stopped. The catalog is the group that lists all groups.
 */
class HostHealthTest {

    private static final List<Integer> FIRST = List.of(1, 2, 3);

    /** Describes one host of a healthy cluster. The cluster runs 1,000 idle groups on hosts 1 to 3. */
    private static final class Host {
        final NodeStatusBuilder catalog;
        final List<AffectedGroups> affected = new ArrayList<>();
        List<ReplicaSet> sets;
        int leaderless;

        Host(int id, int of) {
            List<Integer> all = IntStream.rangeClosed(1, of).boxed().toList();
            catalog = NodeStatus.builder()
                    .node(id)
                    .leader(1)
                    .members(all, true)
                    .quorums(of / 2 + 1, of / 2 + 1)
                    .connected(all.stream().filter(other -> other != id).toList());
            sets = id <= 3 ? List.of(new ReplicaSet(FIRST, 1_000, 0, 0)) : List.of();
        }

        HostStatus status() {
            NodeStatus node = catalog.build();
            return new HostStatus(
                    node.node(),
                    node.membership().members(),
                    node.peers().connected(),
                    node.leader(),
                    1_000,
                    300,
                    1_000,
                    0,
                    0,
                    0,
                    leaderless,
                    Duration.ZERO,
                    List.of("a b"),
                    node.load().pendingCalls(),
                    node.storage().disk(),
                    true,
                    null,
                    node.security(),
                    node,
                    new HostStatus.Backlog(1, 2, Duration.ofSeconds(3)),
                    affected,
                    sets,
                    List.of());
        }

        List<Reason> reasons() {
            return status().health().problems().stream().map(Problem::reason).toList();
        }
    }

    private final Host host = new Host(1, 3);

    private static List<Host> cluster(int size) {
        return IntStream.rangeClosed(1, size).mapToObj(id -> new Host(id, size)).toList();
    }

    private static StopSafety safety(List<Host> hosts) {
        return StopSafety.ofHosts(hosts.stream().map(Host::status).toList());
    }

    @Test
    void a_host_reports_disk_and_load_problems_as_a_node_does() {
        assertThat(host.reasons()).isEmpty();
        host.catalog
                .disk(new DiskSpace(DiskSpace.Level.FULL, 5, ""))
                .writing(Duration.ofSeconds(1))
                .pendingCalls(9)
                .pendingCallsMax(10);

        assertThat(host.reasons()).containsExactly(Reason.DISK_FULL, Reason.DISK_HANGS, Reason.BUSY);
        assertThat(host.status().health().toString()).startsWith("not ready").doesNotContain("node");
    }

    @Test
    void a_host_without_a_catalog_leader_is_ready_only_while_one_of_its_groups_has_a_leader() {
        host.catalog.connected(List.of(2));
        assertThat(host.reasons()).containsExactly(Reason.HOSTS_UNREACHABLE);

        host.catalog.leader(0).connected(List.of());
        host.leaderless = 999;
        assertThat(host.reasons()).containsExactly(Reason.CATALOG_NO_LEADER);
        assertThat(host.status().health().isReady()).isTrue();

        host.leaderless = 1_000;
        assertThat(host.status().health().toString())
                .startsWith("not ready; no leader is known, and hosts [2, 3] are unreachable");
    }

    @Test
    void many_stopped_groups_are_reported_in_one_warning_with_or_without_their_names() {
        host.affected.add(new AffectedGroups(Reason.GROUPS_STOPPED, 900, List.of("alice", "bob"), "overdrawn"));

        assertThat(host.status().health().toString())
                .startsWith("ready; 900 groups are stopped: \"alice\", \"bob\" and 898 more (the first: overdrawn). ");
        assertThat(host.status().withoutGroupNames().health().toString()).startsWith("ready; 900 groups are stopped. ");
        assertThat(StatusText.write(host.status().withoutGroupNames())).doesNotContain("alice", "overdrawn", "a b");
    }

    @Test
    void a_host_is_live_but_not_ready_once_all_of_its_groups_are_out_of_service() {
        host.affected.add(new AffectedGroups(Reason.GROUPS_STOPPED, 900, List.of(), ""));
        host.affected.add(new AffectedGroups(Reason.GROUPS_HANGING, 1, List.of(), ""));
        host.affected.add(new AffectedGroups(Reason.GROUPS_LEADERLESS, 99, List.of(), ""));
        host.sets = List.of(new ReplicaSet(FIRST, 1_000, 999, 0)); // One group is both stalled and leaderless.
        assertThat(host.status().health().isReady()).isTrue();

        host.sets = List.of(new ReplicaSet(FIRST, 1_000, 1_000, 0));
        assertThat(host.reasons()).first().isEqualTo(Reason.NO_GROUP_SERVES);
        assertThat(host.status().health().isLive()).isTrue();
    }

    /** The same text can also be parsed as a node's status, which yields the status of the host's catalog replica. */
    @Test
    void the_status_of_a_host_survives_a_round_trip_through_text() {
        host.affected.add(new AffectedGroups(Reason.GROUPS_STOPPED, 7, List.of("groups 5", "transfer x"), "why"));
        String text = StatusText.write(host.status());

        assertThat(StatusText.readHost(text + "\nLATER_REASON.count 3")).isEqualTo(host.status());
        assertThat(StatusText.read(text)).isEqualTo(host.status().catalog());
        assertThat(host.status().catalog().toBuilder().build())
                .isEqualTo(host.status().catalog());
        String node = StatusText.write(host.status().catalog());
        assertThat(List.of(StatusText.isHost(text), StatusText.isHost(node))).containsExactly(true, false);
        assertThatIllegalArgumentException().isThrownBy(() -> StatusText.readHost(node));
    }

    @Test
    void any_one_host_can_be_stopped_until_another_host_is_down_or_catching_up() {
        List<Host> hosts = cluster(5);
        assertThat(safety(hosts).isSafe()).isTrue();
        assertThat(safety(hosts.subList(1, 5)).unsafe()).containsOnlyKeys(2, 3);

        hosts.get(0).sets = List.of(new ReplicaSet(FIRST, 1_000, 1, 0));
        assertThat(safety(hosts).unsafe()).containsOnlyKeys(2, 3);
        assertThat(safety(hosts).toString()).contains("replicas on hosts [1] are down or not up to date");

        hosts.get(0).sets = List.of(new ReplicaSet(FIRST, 999, 0, 0));
        assertThat(safety(hosts).unsafe()).containsOnlyKeys(2, 3);
    }

    /**
     * A group depends on a host in three cases: the group's only replica is on that host, the group is moving, or two
     * of the group's hosts are connected only through that host.
     */
    @Test
    void a_host_cannot_be_stopped_while_a_group_depends_on_it() {
        List<Host> hosts = cluster(5);
        hosts.get(4).sets = List.of(new ReplicaSet(List.of(5), 1, 0, 0));
        assertThat(safety(hosts).unsafe()).containsOnlyKeys(5);

        hosts.get(4).sets = List.of(new ReplicaSet(List.of(2, 3, 4, 5), 1, 0, 1));
        assertThat(safety(hosts).unsafe()).containsOnlyKeys(2, 3, 4, 5);

        hosts.get(4).sets = List.of();
        hosts.get(1).catalog.connected(List.of(1, 4, 5));
        hosts.get(2).catalog.connected(List.of(1, 4, 5));
        assertThat(safety(hosts).unsafe()).containsOnlyKeys(1);
    }

    @Test
    void the_replica_counts_of_a_group_survive_a_round_trip_through_text() {
        GroupStatus growing = new GroupStatus(
                "a",
                "t",
                GroupStatus.State.AWAKE,
                List.of(1, 2, 3, 4, 5),
                true,
                1,
                Duration.ZERO,
                7,
                0,
                0,
                Duration.ZERO,
                null,
                3,
                5,
                1L << 40);

        assertThat(StatusText.readGroup(StatusText.write(growing))).isEqualTo(growing);
    }

    @Test
    void a_quotation_mark_in_a_name_does_not_make_one_group_look_like_two() {
        Host host = new Host(1, 3);
        host.affected.add(new AffectedGroups(Reason.GROUPS_STOPPED, 1, List.of("a\", \"b"), "why"));

        assertThat(host.status().health().toString()).contains("\"a\\\", \\\"b\"");
    }
}
