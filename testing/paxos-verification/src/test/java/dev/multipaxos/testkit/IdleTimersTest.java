package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Cluster;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests state machine timers on complete nodes while no commands are proposed. */
@Timeout(120)
class IdleTimersTest {

    /** The node, slot and deadline of a timer that fired. */
    private record FiredTimer(int node, long slot, long deadline) {}

    /**
     * A state machine with a single timer. A command sets the timer to fire after the given number of milliseconds, and
     * returns the caller's session id.
     */
    private final class Alarm implements StateMachine<Long, Long> {
        private final int node;
        private long deadline;

        Alarm(int node) {
            this.node = node;
        }

        @Override
        public Long apply(Context at, Long aheadMillis) {
            deadline = at.logTime().toEpochMilli() + aheadMillis;
            return at.sessionId();
        }

        @Override
        public @Nullable Instant nextTimer() {
            return deadline == 0 ? null : Instant.ofEpochMilli(deadline);
        }

        @Override
        public void onTimer(Context at) {
            fired.add(new FiredTimer(node, at.slot(), deadline));
            deadline = 0;
        }

        @Override
        public Snapshot snapshot() {
            long captured = deadline;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            deadline = new DataInputStream(in).readLong();
        }
    }

    private final BlockingQueue<FiredTimer> fired = new LinkedBlockingQueue<>();
    private final LocalNetwork network = new LocalNetwork(1);
    private final Map<Integer, MemoryStorage> disks = new TreeMap<>();
    private final Map<Integer, PaxosNode<Long, Long>> nodes = new TreeMap<>();

    private void start(int id) {
        nodes.put(
                id,
                PaxosNode.builder(new Alarm(id), Codec.int64(), Codec.int64())
                        .member(id, Membership.of("1=local:1", "2=local:2", "3=local:3"))
                        .storage(disks.computeIfAbsent(id, none -> new MemoryStorage()))
                        .transport(network.transport(id))
                        .start());
    }

    private PaxosNode<Long, Long> node(int id) {
        return requireNonNull(nodes.get(id));
    }

    private void startAll() {
        for (int id = 1; id <= 3; id++) {
            start(id);
        }
    }

    @AfterEach
    void stopAll() {
        nodes.values().forEach(PaxosNode::close);
        nodes.clear();
    }

    private FiredTimer next() throws InterruptedException {
        FiredTimer next = fired.poll(LONG.toSeconds(), TimeUnit.SECONDS);
        assertThat(next).as("a timer fires").isNotNull();
        return next;
    }

    @Test
    void a_timer_fires_in_the_same_slot_on_every_member_of_an_idle_cluster() throws Exception {
        startAll();
        assertThat(node(1).propose(50L, LONG).join())
                .as("the first command has a session")
                .isPositive();
        FiredTimer first = next();
        assertThat(first.deadline()).isPositive();
        for (int others = 2; others > 0; others--) {
            FiredTimer other = next();
            assertThat(other).isEqualTo(new FiredTimer(other.node(), first.slot(), first.deadline()));
        }
        assertThat(fired).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_timer_outlives_a_restart_of_all_members_with_and_without_a_snapshot() throws Exception {
        startAll();
        node(1).propose(2_000L, LONG).join();
        node(2).snapshot().join();
        stopAll();
        disks.replaceAll((id, disk) -> disk.crash());
        fired.clear(); // A timer that has already fired fires again during replay.
        startAll();
        FiredTimer first = next();
        FiredTimer second = next();
        assertThat(second.slot()).isEqualTo(first.slot());
        assertThat(second.deadline()).isEqualTo(first.deadline());
    }

    @Test
    void a_timer_fires_after_a_leader_change() throws Exception {
        startAll();
        Cluster.awaitBootstrapped(node(1), node(2), node(3));
        node(1).propose(1_000L, LONG).join();
        AtomicInteger leader = new AtomicInteger();
        Cluster.await(() -> {
            leader.set(node(1).status().leader());
            return leader.get() != 0;
        });
        requireNonNull(nodes.remove(leader.get())).close();
        long deadline = next().deadline();
        while (fired.size() > 0) {
            assertThat(next().deadline()).isEqualTo(deadline);
        }
    }
}
