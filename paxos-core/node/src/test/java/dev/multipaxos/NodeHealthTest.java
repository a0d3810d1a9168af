package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.spi.ClientConnections;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the health report that is derived from a node's status. */
class NodeHealthTest {

    private static NodeStatusBuilder follower() {
        return NodeStatus.builder()
                .node(1)
                .leader(2)
                .members(List.of(1, 2, 3), true)
                .connected(List.of(2, 3));
    }

    private static NodeHealth health(NodeStatusBuilder status) {
        return status.build().health();
    }

    private static Set<Reason> reasons(NodeStatusBuilder status) {
        Set<Reason> reasons = EnumSet.noneOf(Reason.class);
        health(status).problems().forEach(problem -> reasons.add(problem.reason()));
        return reasons;
    }

    @Test
    void a_follower_with_a_leader_is_healthy() {
        assertThat(health(follower())).hasToString("ready");
        assertThat(health(follower()).isLive()).isTrue();
        assertThat(health(follower()).isReady()).isTrue();
        assertThat(reasons(follower().knownUpTo(10_000))).isEmpty();
        assertThat(reasons(follower().writing(Duration.ofMillis(499)))).isEmpty();
        assertThat(reasons(follower().executing(Duration.ofMillis(4_999)))).isEmpty();
    }

    @Test
    void a_node_without_a_leader_reports_the_unreachable_members() {
        NodeHealth health = health(follower().leader(0).connected(List.of()));
        assertThat(health.isLive())
                .as("unreachable peers are no reason to restart this node")
                .isTrue();
        assertThat(health.isReady()).isFalse();
        assertThat(health)
                .hasToString("not ready; no leader is known, and nodes [2, 3] are unreachable. Start those"
                        + " nodes, or check the network and search the log for refused connections");
        assertThat(health(follower().leader(0)).problems().get(0).advice()).contains("compare which peers");
        assertThat(health(follower().leader(0).awaitedFounders(List.of(3))).toString())
                .contains("the node is bootstrapping")
                .contains("[3]")
                .doesNotContain("leader");
    }

    @Test
    void a_stopped_node_reports_only_why_it_stopped() {
        NodeHealth health = health(
                follower().leader(0).role(Role.STOPPED).failure(new IllegalStateException("the disk is on fire")));
        assertThat(health.isLive()).isFalse();
        assertThat(health.isReady()).isFalse();
        assertThat(health.problems()).hasSize(1);
        assertThat(health.toString()).contains("the disk is on fire").contains("restart the process");
        assertThat(health(follower().role(Role.STOPPED)).toString()).contains("the node was closed");
    }

    @Test
    void a_full_nearly_full_or_stalled_disk_is_reported() {
        NodeStatusBuilder full = follower().disk(new DiskSpace(DiskSpace.Level.FULL, 600, "a quota"));
        assertThat(health(full))
                .hasToString("not ready; the disk has only 600 bytes of free space (a quota). Free up space"
                        + " or enlarge the volume; the node recovers automatically");
        NodeStatusBuilder low = follower().disk(new DiskSpace(DiskSpace.Level.LOW, 600));
        assertThat(reasons(low)).containsExactly(Reason.DISK_LOW);
        assertThat(health(low).isReady()).isTrue();
        NodeStatusBuilder hangs = follower().writing(Duration.ofMillis(900));
        assertThat(health(hangs).has(Reason.DISK_HANGS)).isTrue();
        assertThat(health(hangs).isReady()).isFalse();
        assertThat(health(hangs).toString()).contains("900 ms");
    }

    @Test
    void a_node_reports_that_it_is_rebuilding_is_lagging_or_has_a_stalled_state_machine() {
        assertThat(reasons(follower().rebuilding(true))).containsExactly(Reason.REBUILDING);
        assertThat(reasons(follower().knownUpTo(50_000).executedSlot(20_000))).containsExactly(Reason.LAGS);
        assertThat(reasons(follower().knownUpTo(50_000).executing(Duration.ofSeconds(7))))
                .containsExactly(Reason.STATE_MACHINE_HANGS);
        assertThat(health(follower().executing(Duration.ofSeconds(7))).toString())
                .contains("paxos-1-apply");
    }

    @Test
    void a_voter_that_has_lost_its_membership_with_its_store_is_neither_joining_nor_slow() {
        NodeStatusBuilder lost = NodeStatus.builder()
                .node(2)
                .leader(0)
                .members(List.of(1), true)
                .joining("it has id 2 and has not finished joining")
                .rebuilding(true)
                .chosenUpTo(50_000)
                .knownUpTo(50_000);
        assertThat(reasons(lost)).containsExactly(Reason.NO_LEADER, Reason.REBUILDING);
        assertThat(health(lost).toString()).contains("Start the other members if they are down, keep their");
        assertThat(health(lost.transfers(List.of(new SnapshotTransfer(1, 2, 45_000, 10, 100))))
                        .toString())
                .contains("is receiving a snapshot from node 1 (10 of 100 bytes)");
    }

    @Test
    void a_lagging_node_reports_the_bottleneck_and_how_it_catches_up() {
        assertThat(health(follower().knownUpTo(50_000).chosenUpTo(20_000).executedSlot(20_000))
                        .toString())
                .contains("the node is 30000 slots behind other members, and is catching up from them")
                .contains("the network to this node is too slow");
        assertThat(health(follower()
                                .knownUpTo(50_000)
                                .chosenUpTo(50_000)
                                .executedSlot(20_000)
                                .waitingBytes(700))
                        .toString())
                .contains("The state machine is the bottleneck: 700 bytes are waiting");
        assertThat(health(follower().knownUpTo(50_000).writing(Duration.ofMillis(300)))
                        .toString())
                .contains("The disk is slow");
        assertThat(health(follower()
                                .knownUpTo(50_000)
                                .transfers(List.of(
                                        new SnapshotTransfer(1, 3, 90, 10, 100),
                                        new SnapshotTransfer(2, 1, 45_000, 10, 100))))
                        .toString())
                .contains("is receiving a snapshot from node 2 (10 of 100 bytes)");
    }

    @Test
    void warnings_are_listed_last_and_leave_the_node_ready() {
        NodeStatusBuilder busy = follower().pendingCalls(9_000).pendingCallsMax(10_000);
        assertThat(reasons(busy)).containsExactly(Reason.BUSY);
        assertThat(health(busy).isReady()).isTrue();
        assertThat(reasons(follower().memoryBytes(90).memoryBytesMax(100))).containsExactly(Reason.BUSY);
        assertThat(health(busy.disk(new DiskSpace(DiskSpace.Level.LOW, 1)).executing(Duration.ofSeconds(7)))
                        .problems()
                        .get(0)
                        .reason())
                .isEqualTo(Reason.STATE_MACHINE_HANGS);
    }

    @Test
    void a_node_warns_from_nine_tenths_of_its_limit_on_client_connections() {
        assertThat(reasons(follower().clientConnections(new ClientConnections(899, 1000))))
                .isEmpty();
        assertThat(reasons(follower().clientConnections(new ClientConnections(900, 1000))))
                .containsExactly(Reason.CLIENTS_NEAR_LIMIT);
        assertThat(reasons(follower().clientConnections(new ClientConnections(900, 0))))
                .isEmpty();
        assertThat(reasons(follower().clientConnections(new ClientConnections(900, Integer.MAX_VALUE))))
                .isEmpty();
    }

    @Test
    void a_node_whose_directory_was_refused_is_not_told_to_restart() {
        NodeStatus status = NodeStatus.builder()
                .role(NodeStatus.Role.STOPPED)
                .failure(new PaxosException.StorageRefused(PaxosException.StorageRefused.Reason.DIFFERENT_STATE, "why"))
                .build();

        assertThat(status.health().toString()).contains("A restart alone does not help");
    }
}
