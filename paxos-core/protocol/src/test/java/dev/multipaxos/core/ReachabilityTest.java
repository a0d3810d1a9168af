package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.Accepted;
import dev.multipaxos.core.Message.CatchUpReply;
import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.PreVoteReply;
import dev.multipaxos.core.Message.Promise;
import dev.multipaxos.driver.Driver;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that a replica and its driver release values that they no longer need, so that the garbage collector can
 * reclaim those values. The driver connects the replica to the disk and the network.
 */
@Timeout(60)
class ReachabilityTest {

    private static final Ballot FIRST = new Ballot(1, 1);
    private static final Ballot SECOND = new Ballot(2, 3);

    /** A driver whose journal, network and application keep no references to values. */
    private static final class Node implements Driver.Journal, Driver.Network, Driver.Application {
        final Driver driver;
        long appended;
        long executed;
        boolean hangs;

        Node(int... members) {
            driver = new Driver(
                    new Replica(2, Configuration.majority(members), Parameters.DEFAULT, Durable.EMPTY),
                    this,
                    this,
                    this);
        }

        void receive(int from, Message message) {
            driver.handle(new Input.Received(from, message));
            turn();
        }

        void tick(int times) {
            for (int i = 0; i < times; i++) {
                driver.handle(new Input.Tick());
                turn();
            }
        }

        void turn() {
            for (int i = 0; i < 3; i++) { // Completed syncs and executions trigger further effects.
                driver.durable(hangs ? 0 : appended);
                driver.handle(new Input.Executed(executed));
                driver.endTurn();
            }
        }

        @Override
        public void append(Record record, Ballot promised) {
            appended++;
        }

        @Override
        public void sync(long ticket) {}

        @Override
        public void send(int to, Message message) {}

        @Override
        public void flush() {}

        @Override
        public void execute(long slot, Value value) {
            executed = slot;
        }

        @Override
        public void readReady(long token, long slot) {}

        @Override
        public void readRefused(long token) {}

        @Override
        public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {}
    }

    /** {@return a new value of the given size} */
    private static Value.Batch value(int bytes) {
        return new Value.Batch(0, Bytes.wrap(new byte[bytes]));
    }

    private static WeakReference<byte[]> watch(Value.Batch value) {
        return new WeakReference<>(value.commands().array());
    }

    private static WeakReference<byte[]> accept(Node node, Ballot ballot, long slot, int bytes) {
        Value.Batch value = value(bytes);
        node.receive(ballot.node(), new Accept(ballot, slot, value, 0));
        return watch(value);
    }

    @Test
    void a_value_replaced_at_a_higher_ballot_is_released() {
        Node follower = new Node(1, 2, 3);
        WeakReference<byte[]> replaced = accept(follower, FIRST, 1, 100);
        assertThat(follower.driver.replica().logBytes()).isEqualTo(100);
        accept(follower, SECOND, 1, 30);
        assertThat(follower.driver.replica().logBytes()).isEqualTo(30);
        awaitCollection(replaced);
        assertThat(follower.driver.replica().value(1)).isNotNull();
    }

    @Test
    void a_value_with_a_stale_ballot_or_a_slot_too_far_ahead_is_released() {
        Node follower = new Node(1, 2, 3);
        accept(follower, SECOND, 1, 10);
        awaitCollection(accept(follower, FIRST, 2, 100));
        awaitCollection(accept(follower, SECOND, 1_000_000, 100));
        assertThat(follower.driver.replica().logBytes()).isEqualTo(10);
    }

    @Test
    void a_value_replaced_by_a_chosen_value_from_a_peer_is_released() {
        Node follower = new Node(1, 2, 3);
        WeakReference<byte[]> replaced = accept(follower, FIRST, 1, 100);
        follower.receive(1, new CatchUpReply(1, List.of(value(30)), 1));
        assertThat(follower.driver.replica().logBytes()).isEqualTo(30);
        awaitCollection(replaced);
    }

    @Test
    void a_value_that_every_member_holds_is_released() {
        Node follower = new Node(1, 2, 3);
        WeakReference<byte[]> cleared = accept(follower, FIRST, 1, 100);
        follower.receive(1, new Heartbeat(FIRST, 1, 0, 0));
        follower.tick(20);
        follower.receive(1, new Heartbeat(FIRST, 1, 1, 0));
        assertThat(follower.driver.replica().clearedUpTo()).isEqualTo(1);
        assertThat(follower.driver.replica().logBytes()).isZero();
        awaitCollection(cleared);
    }

    @Test
    void a_value_that_a_snapshot_covers_is_released() {
        Node follower = new Node(1, 2, 3);
        WeakReference<byte[]> below = accept(follower, FIRST, 5, 100);
        follower.driver.handle(new Input.Installed(5));
        follower.turn();
        assertThat(follower.driver.replica().logBytes()).isZero();
        awaitCollection(below);
    }

    /**
     * Elects the candidate, using promises that report two different values for slot 1. Returns weak references to both
     * values. The value with the lower ballot comes first.
     */
    private static List<WeakReference<byte[]>> lead(Node candidate) {
        for (int i = 0; i < 1_000 && candidate.driver.replica().ballot().equals(Ballot.ZERO); i++) {
            candidate.tick(1);
            for (int peer : new int[] {1, 3}) {
                candidate.receive(peer, new PreVoteReply(new Ballot(1, 2), true, Ballot.ZERO, 0));
            }
        }
        Value.Batch lower = value(100);
        Value.Batch higher = value(100);
        Ballot ballot = candidate.driver.replica().ballot();
        promise(candidate, ballot, 1, new Entry(1, FIRST, lower, false));
        promise(candidate, ballot, 3, new Entry(1, new Ballot(1, 3), higher, false));
        assertThat(candidate.driver.replica().isLeader()).isTrue();
        return List.of(watch(lower), watch(higher));
    }

    private static void promise(Node candidate, Ballot ballot, int from, Entry entry) {
        candidate.receive(from, new Promise(ballot, 1, 1, Long.MAX_VALUE, List.of(entry), 0, 0, List.of()));
    }

    @Test
    void values_from_promises_are_released_once_the_slot_is_chosen_and_all_members_have_it() {
        Node leader = new Node(1, 2, 3);
        List<WeakReference<byte[]>> merged = lead(leader);
        Ballot ballot = leader.driver.replica().ballot();
        for (int peer : new int[] {1, 3}) {
            leader.receive(peer, new Accepted(ballot, SlotRanges.of(1, 1), 0));
        }
        assertThat(leader.driver.replica().chosenUpTo()).isEqualTo(1);
        for (int i = 0; i < 10; i++) {
            leader.tick(2);
            leader.receive(1, new Message.Holds(1));
            leader.receive(3, new Message.Holds(1));
            leader.receive(1, new Message.HeartbeatAck(ballot, 1, 0));
        }
        assertThat(leader.driver.replica().isLeader()).isTrue();
        merged.forEach(ReachabilityTest::awaitCollection);
    }

    @Test
    @Tag("long")
    void values_from_promises_are_released_when_the_candidate_steps_down() {
        Node leader = new Node(1, 2, 3);
        List<WeakReference<byte[]>> merged = lead(leader);
        accept(leader, new Ballot(9, 3), 1, 30);
        assertThat(leader.driver.replica().isLeader()).isFalse();
        merged.forEach(ReachabilityTest::awaitCollection);
    }

    @Test
    void a_value_in_a_message_that_waits_for_the_disk_is_released_after_sending() {
        Node follower = new Node(1, 2, 3);
        WeakReference<byte[]> inPromise = accept(follower, FIRST, 1, 100);
        follower.hangs = true;
        follower.receive(3, new Message.Prepare(SECOND, 1)); // The promise carries the value and waits for the disk.
        accept(follower, SECOND, 1, 30);
        follower.hangs = false;
        follower.turn();
        assertThat(follower.driver.held()).isEqualTo(Driver.Held.NOTHING);
        awaitCollection(inPromise);
    }

    private static void awaitCollection(WeakReference<?> watched) {
        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .until(() -> {
                    System.gc();
                    return watched.refersTo(null);
                });
    }
}
