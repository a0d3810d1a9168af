package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.storage.FileStorage;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that an application callback can block, throw or close the node without stalling the protocol. */
@Timeout(120)
@SuppressWarnings("FutureReturnValueIgnored") // The tests check only the effects of the callbacks.
@Isolated("inspects all threads")
class CallbacksTest {

    private static final Duration SHORT = Duration.ofMillis(100);

    /** Runs code in the callback of a successful request, on the thread that completes the request. */
    private static <T> CompletableFuture<T> whenAnswered(PaxosNode<Long, Long> node, Callable<T> code) {
        CountDownLatch chained = new CountDownLatch(1);
        CompletableFuture<T> result =
                node.read(Consistency.LOCAL, () -> await(chained)).thenApply(answer -> call(code));
        chained.countDown();
        return result;
    }

    /** Runs code in the callback of a failed request. */
    private static <T> CompletableFuture<T> whenFailed(Cluster cluster, Callable<T> code) {
        cluster.disk(1).hold();
        return whenTimedOut(cluster.node(1), () -> {
            cluster.disk(1).release();
            return call(code);
        });
    }

    /**
     * Runs code in the callback of a request that times out because the node's disk is blocked. If the request fails
     * before the callback is attached, the callback runs on the caller's thread instead of a node's thread. In that
     * case this method tries again with a new request.
     */
    private static <T> CompletableFuture<T> whenTimedOut(PaxosNode<Long, Long> node, Callable<T> code) {
        Thread caller = Thread.currentThread();
        return node.propose(1L, SHORT)
                .handle((answer, failure) -> {
                    assertThat(failure).isInstanceOf(PaxosException.class);
                    return Thread.currentThread().equals(caller)
                            ? whenTimedOut(node, code)
                            : CompletableFuture.completedFuture(call(code));
                })
                .thenCompose(result -> result);
    }

    /**
     * Runs the given code in the callback of a successful request. The code proposes a command and waits for it. If the
     * command times out before it is sent, it is never executed, so this method runs the code again.
     *
     * @return the failure of the command that was sent
     */
    private static Throwable failureAfterSending(PaxosNode<Long, Long> node, Callable<Throwable> code) {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Cluster.await(() -> {
            failure.set(whenAnswered(node, code).join());
            return !(failure.get() instanceof PaxosException.Unavailable);
        });
        return requireNonNull(failure.get());
    }

    private static boolean await(CountDownLatch latch) {
        return call(() -> {
            latch.await();
            return true;
        });
    }

    private static <T> T call(Callable<T> code) {
        try {
            return code.call();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void blocking_on_the_apply_thread_fails_immediately_and_suggests_an_alternative() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            List<Callable<Long>> waits = List.of(
                    () -> node.propose(1L).join(),
                    () -> node.propose(1L).get(),
                    () -> node.propose(1L).get(1, java.util.concurrent.TimeUnit.HOURS),
                    () -> node.propose(1L).thenApply(answer -> answer).join(),
                    () -> node.read(Consistency.LINEARIZABLE, () -> 1L).join(),
                    () -> node.snapshot().join());
            for (Callable<Long> wait : waits) {
                assertThatThrownBy(() -> whenAnswered(node, wait).join())
                        .hasCauseInstanceOf(IllegalStateException.class)
                        .hasMessageContaining("paxos-1-apply")
                        .hasMessageContaining("thenCompose");
            }
            assertThatThrownBy(() -> node.read(Consistency.LOCAL, () -> call(waits.get(0)))
                            .join())
                    .as("in a query")
                    .hasMessageContaining("thenCompose");
            assertThat(node.propose(1L).join()).isEqualTo(6);
        }
    }

    @Test
    void a_callback_that_waits_indirectly_for_a_request_is_unblocked_when_the_request_times_out() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            node.propose(1L).join(); // Opens the session, so later commands are sent immediately.
            Callable<Throwable> byAllOf = () -> CompletableFuture.allOf(node.propose(1L, SHORT))
                    .handle((answer, failure) -> requireNonNull(failure.getCause()))
                    .join();
            Callable<Throwable> byLatch = () -> {
                CountDownLatch over = new CountDownLatch(1);
                CompletableFuture<Long> call = node.propose(1L, SHORT);
                call.whenComplete((answer, failure) -> over.countDown());
                await(over);
                return call.handle((answer, failure) -> failure).join();
            };
            assertThat(failureAfterSending(node, byAllOf)).isInstanceOf(PaxosException.OutcomeUnknown.class);
            assertThat(failureAfterSending(node, byLatch)).isInstanceOf(PaxosException.OutcomeUnknown.class);
            assertThat(node.propose(1L).join()).isEqualTo(4);
        }
    }

    @Test
    void a_leader_keeps_leading_while_a_callback_blocks_the_apply_thread() {
        try (Cluster cluster = SteadyLeader.start(new Cluster(3))) {
            int leader = cluster.awaitLeader();
            CountDownLatch go = new CountDownLatch(1);
            CompletableFuture<Boolean> held = whenAnswered(cluster.node(leader), () -> await(go));
            for (long i = 1; i <= 20; i++) {
                assertThat(cluster.node(cluster.follower(leader)).propose(1L).join())
                        .isEqualTo(i);
            }
            assertThat(cluster.node(leader).status().isLeader()).isTrue();
            go.countDown();
            assertThat(held.join()).isTrue();
        }
    }

    @Test
    void many_failure_callbacks_can_block_on_new_requests_concurrently() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            cluster.disk(1).hold();
            CountDownLatch all = new CountDownLatch(20);
            List<CompletableFuture<Long>> second = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                second.add(whenTimedOut(node, () -> {
                    all.countDown();
                    await(all); // Waits until all callbacks are running.
                    return node.propose(1L).join();
                }));
            }
            await(all);
            cluster.disk(1).release();
            assertThat(second).allSatisfy(call -> assertThat(call.join()).isPositive());
        }
    }

    @Test
    void a_listener_may_propose_and_wait_for_the_result() {
        try (Cluster cluster = new Cluster(1)) {
            CompletableFuture<PaxosNode<Long, Long>> started = new CompletableFuture<>();
            CompletableFuture<Long> answer = new CompletableFuture<>();
            cluster.listener = new NodeListener() {
                @Override
                public void leaderChanged(int leader) {
                    answer.complete(started.join().propose(7L).join());
                }
            };
            started.complete(cluster.start(1));
            assertThat(answer.join()).isEqualTo(7);
        }
    }

    @Test
    void a_listener_that_throws_an_error_does_not_stop_the_node() {
        try (Cluster cluster = new Cluster(1)) {
            CountDownLatch notified = new CountDownLatch(1);
            cluster.listener = new NodeListener() {
                @Override
                public void leaderChanged(int leader) {
                    notified.countDown();
                    throw new StackOverflowError("of a listener");
                }

                @Override
                public void snapshotTaken(long slot, long bytes) {
                    notified.countDown();
                }
            };
            PaxosNode<Long, Long> node = cluster.start(1);
            await(notified);
            assertThat(node.propose(1L).join()).isEqualTo(1);
        }
    }

    @Test
    void a_result_that_cannot_be_decoded_fails_only_the_caller() {
        Codec<Long> answers = Codec.of(answer -> Codec.int64().encode(answer).toArray(), bytes -> {
            throw new NoClassDefFoundError("of an answer");
        });
        try (PaxosNode<Long, Long> node = PaxosNode.builder(new Counter(), Codec.int64(), answers)
                .member(1, Membership.of("1=local:1"))
                .storage(new MemoryStorage())
                .transport(new LocalNetwork(1).transport(1))
                .start()) {
            for (int i = 0; i < 2; i++) {
                assertThatThrownBy(() -> node.propose(1L).join()).hasCauseInstanceOf(NoClassDefFoundError.class);
            }
            assertThat(node.status().log().executedSlot()).isPositive();
        }
    }

    /** The kinds of callback in which a node runs application code. */
    enum Place {
        QUERY,
        ANSWER,
        FAILURE,
        LISTENER
    }

    private static void in(Place place, Cluster cluster, Consumer<PaxosNode<Long, Long>> code) {
        CompletableFuture<PaxosNode<Long, Long>> started = new CompletableFuture<>();
        if (place == Place.LISTENER) {
            cluster.listener = new NodeListener() {
                @Override
                public void leaderChanged(int leader) {
                    code.accept(started.join());
                }
            };
        }
        PaxosNode<Long, Long> node = cluster.start(1);
        started.complete(node);
        Callable<Boolean> call = () -> {
            code.accept(node);
            return true;
        };
        switch (place) {
            case QUERY -> node.read(Consistency.LOCAL, () -> call(call));
            case ANSWER -> whenAnswered(node, call);
            case FAILURE -> whenFailed(cluster, call);
            case LISTENER -> {}
        }
    }

    @ParameterizedTest
    @EnumSource(Place.class)
    void a_node_can_be_closed_from_any_callback(Place place) {
        try (Cluster cluster = new Cluster(1)) {
            CompletableFuture<Throwable> closed = new CompletableFuture<>();
            in(place, cluster, node -> {
                try {
                    node.close();
                    closed.complete(null);
                } catch (Throwable thrown) {
                    closed.complete(thrown);
                }
            });
            assertThat(closed.join()).isNull();
            PaxosNode<Long, Long> node = cluster.node(1);
            assertThatThrownBy(() -> node.propose(1L).join()).hasCauseInstanceOf(PaxosException.NodeStopped.class);
            node.close(); // Waits for the shutdown to finish.
            assertThat(node.status().role()).isEqualTo(NodeStatus.Role.STOPPED);
            assertThat(Thread.getAllStackTraces().keySet())
                    .extracting(Thread::getName)
                    .noneMatch(name -> name.startsWith("paxos-1-") && !name.endsWith("close"));
        }
    }

    @ParameterizedTest
    @EnumSource(Place.class)
    void close_releases_a_callback_that_waits_for_a_request(Place place) {
        try (Cluster cluster = new Cluster(1)) {
            CountDownLatch waits = new CountDownLatch(1);
            CompletableFuture<Throwable> freed = new CompletableFuture<>();
            in(place, cluster, node -> {
                cluster.disk(1).hold();
                CompletableFuture<?> all = CompletableFuture.allOf(node.propose(1L, Duration.ofDays(1)));
                waits.countDown();
                freed.complete(all.handle((answer, failure) -> failure).join());
            });
            await(waits);
            CompletableFuture<Void> closed = CompletableFuture.runAsync(cluster.node(1)::close);
            assertThat(freed.join()).hasCauseInstanceOf(PaxosException.NodeStopped.class);
            cluster.disk(1).release();
            closed.join();
        }
    }

    /** A state machine that runs the given code when it writes a snapshot. */
    private static final class Writing implements StateMachine<Long, Long> {
        private final Callable<Long> writing;

        Writing(Callable<Long> writing) {
            this.writing = writing;
        }

        @Override
        public Long apply(Context at, Long command) {
            return command;
        }

        @Override
        public Snapshot snapshot() {
            return out -> call(writing);
        }

        @Override
        public void restore(InputStream in) {}
    }

    private static PaxosNode<Long, Long> start(StateMachine<Long, Long> machine, Path directory) {
        return PaxosNode.builder(machine, Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=local:1"))
                .storage(FileStorage.at(directory).withSegmentBytes(1 << 20))
                .transport(new LocalNetwork(1).transport(1))
                .start();
    }

    /** A state machine that closes its node from the given method. */
    private static final class Closing implements StateMachine<Long, Long> {
        private final String where;
        private final CompletableFuture<PaxosNode<Long, Long>> node = new CompletableFuture<>();
        private final CountDownLatch returned = new CountDownLatch(1);

        Closing(String where) {
            this.where = where;
        }

        private void at(String here) {
            if (here.equals(where)) {
                node.join().close();
                returned.countDown();
            }
        }

        @Override
        public Long apply(Context at, Long command) {
            at("apply");
            return command;
        }

        @Override
        public Snapshot snapshot() {
            at("snapshot");
            return out -> at("writeTo");
        }

        @Override
        public void restore(InputStream in) {}
    }

    @ParameterizedTest
    @ValueSource(strings = {"apply", "snapshot", "writeTo"})
    void a_state_machine_may_close_its_node(String where, @TempDir Path directory) {
        Closing machine = new Closing(where);
        PaxosNode<Long, Long> node = start(machine, directory);
        machine.node.complete(node);
        node.propose(1L).thenCompose(answer -> node.snapshot());
        await(machine.returned);
        node.close(); // Waits for the shutdown to finish.
        start(new Closing("nowhere"), directory).close();
    }

    @Test
    void a_snapshot_that_waits_for_another_snapshot_fails_and_the_error_explains_why(@TempDir Path directory) {
        CompletableFuture<PaxosNode<Long, Long>> started = new CompletableFuture<>();
        Writing machine = new Writing(() -> started.join().snapshot().join());
        try (PaxosNode<Long, Long> node = start(machine, directory)) {
            started.complete(node);
            node.propose(1L).join();
            assertThatThrownBy(() -> node.snapshot().join())
                    .hasCauseInstanceOf(PaxosException.SnapshotFailed.class)
                    .rootCause()
                    .hasMessageContaining("paxos-1-snapshot")
                    .hasMessageContaining("thenCompose");
            assertThat(node.propose(2L).join()).isEqualTo(2);
        }
    }

    @Test
    @Tag("slow")
    void a_hung_snapshot_does_not_block_close_but_keeps_the_storage_locked(@TempDir Path directory) {
        CountDownLatch writes = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        PaxosNode<Long, Long> node = start(
                new Writing(() -> {
                    writes.countDown();
                    await(go);
                    return 0L;
                }),
                directory);
        node.propose(1L).join();
        node.snapshot();
        await(writes);
        node.close();
        assertThatThrownBy(() -> start(new Counter(), directory))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining(directory.toString());
        go.countDown();
        Cluster.await(() -> {
            try {
                start(new Counter(), directory).close();
                return true;
            } catch (PaxosException.StartFailed e) {
                return false;
            }
        });
    }

    @Test
    void all_callbacks_use_the_class_loader_of_the_state_machine_as_context_class_loader() throws Exception {
        List<ClassLoader> seen = new ArrayList<>();
        CountDownLatch notified = new CountDownLatch(1);
        try (Cluster cluster = new Cluster(1)) {
            cluster.listener = new NodeListener() {
                @Override
                public void leaderChanged(int leader) {
                    seen.add(Thread.currentThread().getContextClassLoader());
                    notified.countDown();
                }
            };
            Thread starter = new Thread(() -> cluster.start(1));
            starter.setContextClassLoader(ClassLoader.getPlatformClassLoader()); // Mimics the common pool.
            starter.start();
            starter.join();
            await(notified);
            Callable<ClassLoader> loader = () -> Thread.currentThread().getContextClassLoader();
            seen.add(cluster.node(1).read(Consistency.LOCAL, () -> call(loader)).join());
            seen.add(whenFailed(cluster, loader).join());
            assertThat(seen).hasSize(3).containsOnly(Counter.class.getClassLoader());
        }
    }
}
