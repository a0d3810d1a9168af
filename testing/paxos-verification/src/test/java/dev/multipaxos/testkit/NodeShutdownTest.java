package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests how nodes stop, and that a failed start releases its resources. */
@Timeout(120)
@Isolated("inspects all threads")
class NodeShutdownTest {

    @Test
    void a_node_that_fails_while_handling_an_event_fails_the_requests_queued_after_it() throws Exception {
        CountDownLatch held = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        EventLoopHook eventLoopHook = new EventLoopHook(new LocalNetwork(1).transport(1));
        try (PaxosNode<Long, Long> node = start(eventLoopHook.transport(), new MemoryStorage())) {
            eventLoopHook.runOnLoop(() -> {
                held.countDown();
                try {
                    go.await();
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
            });
            held.await();
            eventLoopHook.runOnLoop(() -> {
                throw new AssertionError("no transport should do that");
            });
            List<CompletableFuture<Long>> calls = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                calls.add(node.propose(1L));
            }
            go.countDown();
            for (CompletableFuture<Long> call : calls) {
                assertThatThrownBy(() -> call.get(20, TimeUnit.SECONDS))
                        .hasCauseInstanceOf(PaxosException.NodeStopped.class)
                        .satisfies(
                                thrown -> assertThat(mayHaveBeenApplied(thrown)).isFalse());
            }
        }
    }

    @Test
    void a_throwing_state_machine_stops_the_node_with_an_error_that_names_the_slot_and_the_cause() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            assertThatThrownBy(() -> node.propose(-1L).join())
                    .hasCauseInstanceOf(PaxosException.NodeStopped.class)
                    .hasMessageContaining("at slot " + (node.status().log().executedSlot() + 1))
                    .hasRootCauseMessage("the counter cannot be decremented");
        }
    }

    @Test
    void close_stops_all_threads_and_fails_pending_requests() {
        Cluster cluster = new Cluster(3);
        PaxosNode<Long, Long> alone = cluster.start(2);
        CompletableFuture<Long> open = alone.propose(1L);
        CompletableFuture<Long> read = alone.read(Consistency.LINEARIZABLE, () -> 1L);
        alone.close();
        alone.close();
        assertThatThrownBy(open::join).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        assertThatThrownBy(read::join).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        assertThatThrownBy(() -> alone.propose(1L).join()).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .noneMatch(name -> name.startsWith("paxos-2-") || name.equals("local-2"));
        assertThat(alone.status().role()).isEqualTo(NodeStatus.Role.STOPPED);
        assertThat(alone.status().failure()).isNull();
    }

    @Test
    void a_read_that_waits_for_the_state_machine_fails_when_the_node_is_closed() throws Exception {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            CountDownLatch busy = new CountDownLatch(1);
            CountDownLatch free = new CountDownLatch(1);
            CompletableFuture<Boolean> slow = node.read(Consistency.LOCAL, () -> {
                busy.countDown();
                try {
                    return free.await(60, TimeUnit.SECONDS);
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
            });
            busy.await();
            CompletableFuture<Long> behind = node.read(Consistency.LOCAL, () -> 1L);
            CompletableFuture<Void> closed = CompletableFuture.runAsync(node::close);
            assertThatThrownBy(behind::join).hasCauseInstanceOf(PaxosException.NodeStopped.class);
            assertThat(closed).isNotDone();
            free.countDown();
            closed.join();
            assertThat(slow).isDone();
        }
    }

    /** A third-party transport that throws from either {@code connect} or {@code close}. */
    private static final class Faulty extends ForwardingTransport {
        private final boolean canConnect;

        Faulty(boolean canConnect) {
            super(new LocalNetwork(1).transport(1));
            this.canConnect = canConnect;
        }

        @Override
        public void connect(int node, String address) {
            if (!canConnect) {
                throw new IllegalArgumentException("cannot connect to " + address);
            }
            super.connect(node, address);
        }

        @Override
        public void close() {
            super.close();
            if (canConnect) {
                throw new IllegalStateException("cannot close");
            }
        }
    }

    private static PaxosNode<Long, Long> start(Transport transport, MemoryStorage disk) {
        return PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=local:1", "2=local:2"))
                .storage(disk)
                .transport(transport)
                .start();
    }

    private static void assertNoThreadsOfNodeOne() {
        assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .noneMatch(name -> name.startsWith("paxos-1-") || name.equals("local-1"));
    }

    @Test
    void a_start_that_fails_at_its_last_step_releases_its_threads_and_storage() {
        MemoryStorage disk = new MemoryStorage();
        assertThatThrownBy(() -> start(new Faulty(false), disk))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("cannot connect to local:2");
        assertNoThreadsOfNodeOne();
        start(new LocalNetwork(1).transport(1), disk).close();
    }

    @Test
    void a_transport_that_throws_on_close_does_not_prevent_shutdown() {
        PaxosNode<Long, Long> node = start(new Faulty(true), new MemoryStorage());
        node.close();
        assertNoThreadsOfNodeOne();
    }

    private static boolean mayHaveBeenApplied(Throwable thrown) {
        assertThat(thrown.getCause()).isInstanceOf(PaxosException.class);
        return thrown.getCause() instanceof PaxosException failure && failure.mayHaveBeenApplied();
    }
}
