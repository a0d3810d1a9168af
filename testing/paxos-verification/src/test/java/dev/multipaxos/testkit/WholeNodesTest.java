package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.storage.FileStorage;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class WholeNodesTest {

    @Test
    void a_single_node_executes_commands_and_reads() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            assertThat(node.propose(2L).join()).isEqualTo(2);
            assertThat(node.propose(3L).join()).isEqualTo(5);
            assertThat(node.read(Consistency.LINEARIZABLE, () -> cluster.counter(1).sum)
                            .join())
                    .isEqualTo(5);
            assertThat(node.read(Consistency.LOCAL, () -> cluster.counter(1).sum)
                            .join())
                    .isEqualTo(5);
        }
    }

    @Test
    void the_status_reports_whether_the_storage_supports_direct_reads() {
        try (Cluster cluster = new Cluster(1)) {
            DurableStorage disk = cluster.disk(1);
            assertThat(cluster.start(1, disk).status().storage().readsPastCache())
                    .isTrue();
            cluster.crash(1);
            DurableStorage next = cluster.disk(1);
            DurableStorage cached = (DurableStorage) Proxy.newProxyInstance(
                    DurableStorage.class.getClassLoader(),
                    new Class<?>[] {DurableStorage.class},
                    (proxy, method, arguments) ->
                            method.getName().equals("readsPastCache") ? false : method.invoke(next, arguments));
            assertThat(cluster.start(1, cached).status().storage().readsPastCache())
                    .isFalse();
        }
    }

    @Test
    void every_node_accepts_commands_and_each_command_is_executed_once_on_all_nodes() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            List<CompletableFuture<Long>> calls = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                calls.add(cluster.node(1 + i % 3).propose(1L));
            }
            calls.forEach(CompletableFuture::join);
            for (int id = 1; id <= 3; id++) {
                int node = id;
                assertThat(cluster.node(id)
                                .read(Consistency.LINEARIZABLE, () -> cluster.counter(node).applied)
                                .join())
                        .isEqualTo(300);
            }
        }
    }

    @Test
    void a_new_leader_is_elected_after_a_crash_and_the_old_leader_rejoins_with_its_log() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int leader = cluster.awaitLeader();
            cluster.node(leader).propose(7L).join();
            cluster.crash(leader);
            int next = cluster.awaitLeader();
            assertThat(next).isNotEqualTo(leader);
            assertThat(cluster.node(next).propose(1L).join()).isEqualTo(8);
            cluster.start(leader);
            assertThat(cluster.node(leader)
                            .read(Consistency.LINEARIZABLE, () -> cluster.counter(leader).sum)
                            .join())
                    .isEqualTo(8);
            assertThat(cluster.node(leader).status().storage().bootCount()).isEqualTo(2);
        }
    }

    @Test
    void no_acknowledged_command_is_lost_when_all_nodes_crash() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            for (int i = 0; i < 50; i++) {
                cluster.node(1 + i % 3).propose(1L).join();
            }
            for (int id = 1; id <= 3; id++) {
                cluster.crash(id);
            }
            cluster.startAll();
            assertThat(cluster.node(2)
                            .read(Consistency.LINEARIZABLE, () -> cluster.counter(2).sum)
                            .join())
                    .isEqualTo(50);
            assertThat(cluster.node(1).propose(1L).join()).isEqualTo(51);
        }
    }

    @Test
    void commands_are_executed_exactly_once_despite_lost_frames() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            cluster.awaitLeader();
            cluster.network.lose(0.2);
            List<CompletableFuture<Long>> calls = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                calls.add(cluster.node(1 + i % 3).propose(1L));
            }
            calls.forEach(CompletableFuture::join);
            cluster.network.lose(0);
            assertThat(cluster.node(1)
                            .read(Consistency.LINEARIZABLE, () -> cluster.counter(1).applied)
                            .join())
                    .isEqualTo(200);
        }
    }

    @Test
    void commands_in_flight_are_executed_once_when_the_leader_is_partitioned() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int leader = cluster.awaitLeader();
            int follower = cluster.follower(leader);
            List<CompletableFuture<Long>> calls = new ArrayList<>();
            for (int i = 0; i < 500; i++) {
                calls.add(cluster.node(follower).propose(1L));
                if (i == 250) {
                    for (int other = 1; other <= 3; other++) {
                        if (other != leader) {
                            cluster.network.cut(leader, other);
                        }
                    }
                }
            }
            calls.forEach(CompletableFuture::join);
            cluster.network.mendAll();
            assertThat(cluster.node(leader)
                            .read(Consistency.LINEARIZABLE, () -> cluster.counter(leader).applied)
                            .join())
                    .isEqualTo(500);
        }
    }

    @Test
    void a_read_with_a_null_consistency_fails_only_its_caller() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            assertThatThrownBy(() -> node.read(nullConsistency(), () -> 1L)).isInstanceOf(NullPointerException.class);
            assertThat(node.propose(1L).join()).isEqualTo(1);
        }
    }

    @SuppressWarnings("NullAway") // A caller without null checking can pass null.
    private static Consistency nullConsistency() {
        return null;
    }

    @Test
    @Tag("slow")
    void lease_reads_on_every_member_see_all_acknowledged_writes_across_leader_changes() {
        try (Cluster cluster = new Cluster(3)) {
            cluster.timing = cluster.timing.withLease(cluster.timing.electionTimeout());
            cluster.startAll();
            for (int i = 1; i <= 60; i++) {
                int node = 1 + i % 3;
                cluster.node(node).propose(1L).join();
                int reader = 1 + i % 2;
                assertThat(cluster.node(reader)
                                .read(Consistency.LEASE, () -> cluster.counter(reader).sum)
                                .join())
                        .isEqualTo(i);
            }
            int old = cluster.awaitLeader();
            for (int other = 1; other <= 3; other++) {
                if (other != old) {
                    cluster.network.cut(old, other);
                }
            }
            assertThat(cluster.node(cluster.follower(old)).propose(1L).join())
                    .as("another node is the leader")
                    .isEqualTo(61);
            CompletableFuture<Long> read =
                    cluster.node(old).read(Consistency.LEASE, () -> cluster.counter(old).sum, Duration.ofMillis(400));
            assertThatThrownBy(read::join).hasCauseInstanceOf(PaxosException.Unavailable.class);
            cluster.network.mendAll();
            assertThat(cluster.node(old)
                            .read(Consistency.LEASE, () -> cluster.counter(old).sum)
                            .join())
                    .isEqualTo(61);
            for (int id = 1; id <= 3; id++) {
                cluster.crash(id);
            }
            cluster.startAll(); // Each node waits until any lease that it may have granted has expired.
            assertThat(cluster.node(2).propose(1L).join()).isEqualTo(62);
        }
    }

    @Test
    void a_partitioned_leader_serves_no_linearizable_read() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int leader = cluster.awaitLeader();
            for (int other = 1; other <= 3; other++) {
                if (other != leader) {
                    cluster.network.cut(leader, other);
                }
            }
            CompletableFuture<Long> read = cluster.node(leader)
                    .read(Consistency.LINEARIZABLE, () -> cluster.counter(leader).sum, Duration.ofMillis(400));
            assertThatThrownBy(read::join)
                    .isInstanceOf(CompletionException.class)
                    .hasCauseInstanceOf(PaxosException.Unavailable.class);
            assertThat(cluster.node(leader)
                            .read(Consistency.LOCAL, () -> cluster.counter(leader).sum)
                            .join())
                    .isZero();
        }
    }

    @Test
    void a_timeout_is_a_definite_failure_before_the_command_is_sent_and_an_unknown_outcome_after() {
        try (Cluster cluster = new Cluster(3)) {
            PaxosNode<Long, Long> alone = cluster.start(1);
            CompletableFuture<Long> never = alone.propose(1L, Duration.ofMillis(50));
            assertThatThrownBy(never::join)
                    .hasCauseInstanceOf(PaxosException.Unavailable.class)
                    .satisfies(thrown -> assertThat(mayHaveBeenApplied(thrown)).isFalse());
            cluster.start(2);
            cluster.start(3);
            int leader = cluster.awaitLeader();
            cluster.node(leader).propose(1L).join();
            cluster.disks.values().forEach(MemoryStorage::hold);
            Duration deadline = Duration.ofMillis(50);
            Throwable unknown;
            do { // If the event loop is not scheduled in time, the request times out before it is sent.
                deadline = deadline.multipliedBy(2);
                unknown = failure(cluster.node(leader).propose(1L, deadline));
            } while (unknown.getCause() instanceof PaxosException.Unavailable && deadline.compareTo(Cluster.LONG) < 0);
            assertThat(unknown).hasCauseInstanceOf(PaxosException.OutcomeUnknown.class);
            assertThat(mayHaveBeenApplied(unknown)).isTrue();
        }
    }

    @Test
    void an_overloaded_node_rejects_requests_immediately_and_accepts_them_again_later() {
        try (Cluster cluster = new Cluster(1)) {
            cluster.limits = Limits.defaults().withPendingCalls(10);
            PaxosNode<Long, Long> node = cluster.start(1);
            node.propose(1L).join();
            cluster.disk(1).hold();
            List<CompletableFuture<Long>> taken = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                taken.add(node.propose(1L));
            }
            assertThat(node.propose(1L))
                    .isCompletedExceptionally()
                    .failsWithin(Duration.ZERO)
                    .withThrowableOfType(ExecutionException.class)
                    .withCauseInstanceOf(PaxosException.Overloaded.class);
            cluster.disk(1).release();
            taken.forEach(CompletableFuture::join);
            assertThat(node.propose(1L).join()).isEqualTo(12);
            assertThat(node.status().load().pendingCalls()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_storage_failure_stops_the_node_and_is_reported_as_the_cause(boolean forceOnLoop) throws Exception {
        try (Cluster cluster = new Cluster(1)) {
            cluster.customizer = (id, builder) -> builder.forceOnLoop(forceOnLoop);
            CompletableFuture<Throwable> reported = new CompletableFuture<>();
            cluster.listener = new NodeListener() {
                @Override
                public void stopped(Throwable cause) {
                    reported.complete(cause);
                }
            };
            PaxosNode<Long, Long> node = cluster.start(1);
            node.propose(1L).join();
            cluster.disk(1).fail("the disk is on fire");
            assertThatThrownBy(() -> node.propose(1L).join())
                    .hasCauseInstanceOf(PaxosException.NodeStopped.class)
                    .hasMessageContaining("the disk is on fire");
            assertThat(reported.get(30, TimeUnit.SECONDS)).hasMessageContaining("the disk is on fire");
            assertThat(node.status().role()).isEqualTo(NodeStatus.Role.STOPPED);
            assertThat(node.status().failure()).hasMessageContaining("the disk is on fire");
            assertThatThrownBy(() -> node.propose(1L).join())
                    .hasCauseInstanceOf(PaxosException.NodeStopped.class)
                    .satisfies(thrown -> assertThat(mayHaveBeenApplied(thrown)).isFalse());
        }
    }

    /** The event loop calls fsync itself, without a journal thread. */
    @Test
    void no_acknowledged_command_is_lost_when_the_event_loop_calls_fsync() {
        try (Cluster cluster = new Cluster(3)) {
            cluster.customizer = (id, builder) -> builder.forceOnLoop(true);
            cluster.startAll();
            long answered = 0;
            for (int round = 0; round < 3; round++) {
                int leader = cluster.awaitLeader();
                for (int i = 0; i < 50; i++) {
                    answered = cluster.node(leader).propose(1L).join();
                }
                cluster.crash(leader);
                int next = cluster.awaitLeader();
                PaxosNode<Long, Long> successor = cluster.node(next);
                assertThat(successor
                                .read(Consistency.LINEARIZABLE, () -> cluster.counter(next).sum)
                                .join())
                        .isEqualTo(answered);
                cluster.start(leader);
            }
        }
    }

    @Test
    void an_interrupt_flag_on_the_event_loop_does_not_close_the_journal_file(@TempDir Path directory) {
        EventLoopHook eventLoopHook = new EventLoopHook(new LocalNetwork(1).transport(1));
        try (PaxosNode<Long, Long> node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=local:1"))
                .storage(FileStorage.at(directory))
                .transport(eventLoopHook.transport())
                .forceOnLoop(true)
                .start()) {
            eventLoopHook.runOnLoop(() -> Thread.currentThread().interrupt());
            assertThat(node.propose(7L).join()).isEqualTo(7);
        }
    }

    @Test
    void a_query_that_throws_fails_only_its_caller() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            assertThatThrownBy(() -> node.read(Consistency.LINEARIZABLE, () -> {
                                throw new UnsupportedOperationException("not now");
                            })
                            .join())
                    .hasCauseInstanceOf(UnsupportedOperationException.class);
            assertThat(node.propose(1L).join()).isEqualTo(1);
        }
    }

    @Test
    @Tag("slow")
    void a_follower_that_was_offline_for_long_catches_up_from_the_journal() {
        try (Cluster cluster = new Cluster(3)) {
            cluster.limits = Limits.defaults().withAlpha(8).withRing(16);
            cluster.startAll();
            int there = cluster.awaitLeader();
            int away = cluster.follower(there);
            cluster.crash(away);
            for (int i = 0; i < 500; i++) {
                cluster.node(there).propose(1L).join();
            }
            cluster.start(away);
            assertThat(cluster.node(away)
                            .read(Consistency.LINEARIZABLE, () -> cluster.counter(away).sum)
                            .join())
                    .isEqualTo(500);
        }
    }

    @Test
    void a_node_that_lost_its_disk_is_rejected_by_its_peers() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int follower = cluster.follower(cluster.awaitLeader());
            cluster.node(follower).propose(1L).join();
            cluster.crash(follower);
            cluster.disks.put(follower, new MemoryStorage());
            cluster.start(follower);
            Cluster.await(() -> cluster.node(follower).status().failure() instanceof PaxosException.StorageRefused);
            assertThat(cluster.node(cluster.nodes.keySet().stream()
                                    .filter(id -> id != follower)
                                    .findFirst()
                                    .orElseThrow())
                            .propose(1L)
                            .join())
                    .isEqualTo(2);
        }
    }

    private static Throwable failure(CompletableFuture<?> call) {
        return catchThrowable(call::join);
    }

    private static boolean mayHaveBeenApplied(Throwable thrown) {
        assertThat(thrown.getCause()).isInstanceOf(PaxosException.class);
        return thrown.getCause() instanceof PaxosException failure && failure.mayHaveBeenApplied();
    }
}
