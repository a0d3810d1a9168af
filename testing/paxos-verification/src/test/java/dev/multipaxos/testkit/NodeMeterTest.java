package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.storage.FileStorage;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a meter (the hook that collects metrics) receives a node's events and cannot harm the node. */
@Timeout(120)
class NodeMeterTest {

    /** Records events without their durations. */
    private static final class RecordingMeter implements NodeMeter {
        private final List<String> events = new CopyOnWriteArrayList<>();
        private final AtomicLong commands = new AtomicLong();
        private final AtomicLong forces = new AtomicLong();

        private void recordEvent(String what, long nanos) {
            assertThat(nanos).isNotNegative().isLessThan(Duration.ofMinutes(2).toNanos());
            events.add(what);
        }

        @Override
        public void commandAnswered(long nanos) {
            recordEvent("command", nanos);
        }

        @Override
        public void readAnswered(Consistency consistency, long nanos) {
            recordEvent("read " + consistency, nanos);
        }

        @Override
        public void callFailed(Throwable cause) {
            events.add(cause.getClass().getSimpleName());
        }

        @Override
        public void slotExecuted(long slot, int inSlot, int bytes, long nanos) {
            assertThat(nanos).isNotNegative();
            assertThat(bytes).isGreaterThan(inSlot * Long.BYTES);
            commands.addAndGet(inSlot);
        }

        @Override
        public void journalForced(long nanos) {
            assertThat(nanos).isNotNegative();
            forces.incrementAndGet();
        }

        @Override
        public void snapshotWritten(long bytes, long nanos) {
            assertThat(bytes).isPositive();
            recordEvent("snapshot", nanos);
        }

        @Override
        public void stopped(Throwable cause) {
            events.add("stopped");
        }
    }

    /**
     * When a command or read completes, only the node that the caller used notifies its meter. In contrast, every node
     * executes slots and calls fsync, so every node's meter sees those events.
     */
    @Test
    void a_meter_sees_only_the_requests_made_on_its_own_node() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(cluster.awaitLeader());
            PaxosNode<Long, Long> other =
                    cluster.node(cluster.follower(node.status().node()));
            node.propose(1L).join(); // Opens the session.
            RecordingMeter recordingMeter = new RecordingMeter();
            RecordingMeter others = new RecordingMeter();
            node.addMeter(recordingMeter);
            other.addMeter(others);
            node.propose(1L).join();
            node.read(Consistency.LINEARIZABLE, () -> 1L).join();
            node.read(Consistency.LOCAL, () -> 1L).join();
            long slot = node.snapshot().join();
            assertThat(recordingMeter.events).containsExactly("command", "read LINEARIZABLE", "read LOCAL", "snapshot");
            assertThat(recordingMeter.commands).hasPositiveValue();
            Cluster.await(() -> other.status().log().executedSlot() >= slot);
            assertThat(others.events).isEmpty();
            assertThat(others.commands).hasPositiveValue();
            Cluster.await(
                    () -> { // Fsyncs are reported when a slot is executed.
                        node.propose(1L).join();
                        return others.forces.get() > 0;
                    });
        }
    }

    @Test
    void a_meter_receives_the_cause_of_each_rejected_or_failed_request() {
        Cluster cluster = new Cluster(1);
        cluster.limits = Limits.defaults().withPendingCalls(1);
        try (cluster) {
            PaxosNode<Long, Long> node = cluster.startAll().node(1);
            node.propose(1L).join();
            RecordingMeter recordingMeter = new RecordingMeter();
            node.addMeter(recordingMeter);
            cluster.disk(1).hold();
            CompletableFuture<Long> open = node.propose(1L);
            assertThatThrownBy(() -> node.propose(1L).join()).hasCauseInstanceOf(PaxosException.Overloaded.class);
            cluster.disk(1).release();
            open.join();
            List<String> expected = new ArrayList<>(List.of("Overloaded", "command"));

            cluster.disk(1).hold();
            Duration deadline = Duration.ofMillis(200);
            Throwable late = catchThrowable(node.propose(1L, deadline)::join);
            // If the event loop is not scheduled in time, the request times out before it is sent.
            while (late.getCause() instanceof PaxosException.Unavailable && deadline.compareTo(Cluster.LONG) < 0) {
                expected.add("Unavailable");
                deadline = deadline.multipliedBy(2);
                late = catchThrowable(node.propose(1L, deadline)::join);
            }
            assertThat(late).hasCauseInstanceOf(PaxosException.OutcomeUnknown.class);
            cluster.disk(1).release();
            assertThatThrownBy(() ->
                            node.read(Consistency.LOCAL, () -> List.of().get(0)).join())
                    .hasCauseInstanceOf(IndexOutOfBoundsException.class);
            node.close();
            assertThatThrownBy(() -> node.propose(1L).join()).hasCauseInstanceOf(PaxosException.NodeStopped.class);
            expected.addAll(List.of("OutcomeUnknown", "ArrayIndexOutOfBoundsException", "NodeStopped"));
            assertThat(recordingMeter.events).containsExactlyElementsOf(expected);
        }
    }

    @Test
    void a_meter_that_always_throws_and_interrupts_does_not_affect_the_node(@TempDir Path directory) {
        NodeMeter bad = (NodeMeter) Proxy.newProxyInstance(
                NodeMeter.class.getClassLoader(), new Class<?>[] {NodeMeter.class}, (proxy, method, arguments) -> {
                    if (method.getDeclaringClass() == Object.class) {
                        return "the bad meter"; // The result of toString().
                    }
                    Thread.currentThread().interrupt(); // If the flag stayed set, file I/O would close the channel.
                    throw new StackOverflowError();
                });
        try (Cluster cluster = new Cluster(1)) {
            PaxosNode<Long, Long> node = cluster.start(1, FileStorage.at(directory));
            node.addMeter(bad);
            for (long sum = 1; sum <= 100; sum++) {
                assertThat(node.propose(1L).join()).isEqualTo(sum);
            }
            assertThat(node.snapshot().join()).isPositive();
            assertThat(node.propose(1L).join()).isEqualTo(101);
            assertThat(node.status().failure()).isNull();
        }
    }

    @Test
    @Tag("slow")
    void a_meter_that_blocks_stalls_neither_the_journal_nor_close() {
        CountDownLatch go = new CountDownLatch(1);
        try (Cluster cluster = new Cluster(3).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(cluster.awaitLeader());
            node.propose(1L).join();
            node.addMeter(new NodeMeter() {
                @Override
                public void journalForced(long nanos) {
                    try {
                        go.await();
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                }
            });
            PaxosNode<Long, Long> other =
                    cluster.node(cluster.follower(node.status().node()));
            for (int i = 0; i < 10; i++) {
                other.propose(1L).join(); // The blocked node remains the leader.
            }
            node.close();
            assertThat(node.status().failure()).isNull();
            go.countDown(); // Unblocks the meter, so that closing the cluster does not wait for it.
        } finally {
            go.countDown();
        }
    }

    @Test
    void a_removed_meter_receives_no_more_events() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            RecordingMeter recordingMeter = new RecordingMeter();
            cluster.node(1).addMeter(recordingMeter);
            cluster.node(1).propose(1L).join();
            cluster.node(1).removeMeter(recordingMeter);
            cluster.node(1).propose(1L).join();
            assertThat(recordingMeter.events).containsExactly("command");
        }
    }

    @Test
    void a_stopping_node_notifies_its_meter_first_and_then_its_listener() {
        List<String> events = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> last = new CompletableFuture<>();
        Cluster cluster = new Cluster(1);
        cluster.listener = new NodeListener() {
            @Override
            public void stopped(Throwable cause) {
                events.add("listener");
                last.complete(null);
            }
        };
        try (cluster) {
            cluster.startAll().node(1).addMeter(new NodeMeter() {
                @Override
                public void stopped(Throwable cause) {
                    events.add("meter");
                }
            });
            assertThatThrownBy(() -> cluster.node(1).propose(-1L).join());
            last.join();
            assertThat(events).containsExactly("meter", "listener");
        }
    }
}
