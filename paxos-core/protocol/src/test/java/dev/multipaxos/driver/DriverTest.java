package dev.multipaxos.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DriverTest {

    private static final Ballot BALLOT = new Ballot(1, 1);

    /** A follower whose fsyncs stay pending until the test reports them as complete. */
    private static final class Follower implements Driver.Journal, Driver.Network, Driver.Application {
        final Driver driver = new Driver(
                new Replica(2, Configuration.majority(1, 2, 3), Parameters.DEFAULT, Durable.EMPTY), this, this, this);
        final List<Message> sent = new ArrayList<>();
        final List<Long> syncs = new ArrayList<>();
        final List<String> flushes = new ArrayList<>();
        int appended;

        void accept(long slot) {
            Value value = new Value.Batch(0, Bytes.utf8("v" + slot));
            driver.handle(new Input.Received(1, new Message.Accept(BALLOT, slot, value, 0)));
        }

        @Override
        public void append(Record record, Ballot promised) {
            appended++;
            assertThat(promised).isEqualTo(BALLOT);
        }

        @Override
        public void sync(long ticket) {
            syncs.add(ticket);
        }

        @Override
        public void send(int to, Message message) {
            sent.add(message);
        }

        @Override
        public void flush() {
            flushes.add(sent.size() + " sent, " + syncs.size() + " syncs");
        }

        @Override
        public void execute(long slot, Value value) {}

        @Override
        public void readReady(long token, long slot) {}

        @Override
        public void readRefused(long token) {}

        @Override
        public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {}
    }

    @Test
    void a_loop_iteration_requests_one_fsync_and_then_sends_all_votes_in_one_message() {
        Follower follower = new Follower();
        follower.accept(1);
        follower.accept(2);
        follower.accept(3);
        follower.driver.endTurn();
        assertThat(follower.syncs).containsExactly((long) follower.appended);
        assertThat(follower.sent).isEmpty();
        follower.driver.durable(follower.appended - 1);
        follower.driver.endTurn();
        assertThat(follower.sent).isEmpty();
        follower.driver.durable(follower.appended);
        follower.driver.endTurn();
        assertThat(follower.sent).hasSize(1).first().isInstanceOf(Message.Accepted.class);
        assertThat(follower.syncs).hasSize(1);
    }

    @Test
    void a_message_that_needs_no_durability_is_sent_immediately() {
        Follower follower = new Follower();
        follower.accept(1);
        follower.driver.handle(new Input.Received(1, new Message.Heartbeat(BALLOT, 0, 0, 0)));
        follower.driver.endTurn();
        assertThat(follower.sent).hasSize(1).first().isInstanceOf(Message.HeartbeatAck.class);
    }

    @Test
    void duplicate_votes_are_queued_only_once_while_the_disk_hangs() {
        Follower follower = new Follower();
        for (int i = 0; i < 1_000; i++) {
            follower.accept(1);
            follower.driver.endTurn();
        }
        assertThat(follower.driver.parked()).isEqualTo(1);
        follower.driver.durable(follower.appended);
        follower.driver.endTurn();
        assertThat(follower.sent).hasSize(1);
    }

    /**
     * Regression test for seed 3000446: a node abandoned one ballot for a new one, and the records of both ballots
     * became durable together. The request for the new ballot was then sent before the request for the abandoned
     * ballot.
     */
    @Test
    void messages_that_waited_for_an_fsync_are_sent_before_later_messages() {
        Follower follower = new Follower();
        follower.accept(1);
        follower.accept(2);
        follower.driver.endTurn();
        follower.driver.durable(follower.appended);
        follower.accept(1); // This is a duplicate, and its vote is already durable.
        follower.driver.endTurn();

        assertThat(follower.sent)
                .extracting(message -> ((Message.Accepted) message).slots().containsAll(2, 2))
                .containsExactly(true, false);
    }

    /**
     * A message waits until a certain number of journal records are durable. In the driver's saved state, that number
     * excludes the records that were already durable.
     */
    @Test
    void messages_that_wait_for_an_fsync_can_be_restored_into_another_driver() {
        Follower first = new Follower();
        first.accept(1);
        first.driver.endTurn();
        first.driver.durable(first.appended);
        first.driver.endTurn();
        assertThat(first.driver.held()).isEqualTo(Driver.Held.NOTHING);
        first.accept(2);
        first.driver.endTurn();
        Driver.Held held = first.driver.held();
        assertThat(held.appended()).isEqualTo(first.appended - 1);
        assertThat(held.syncing()).isEqualTo(held.appended());

        Follower second = new Follower();
        second.driver.restore(held);
        assertThat(second.driver.held()).isEqualTo(held);
        second.driver.endTurn();
        assertThat(second.syncs).isEmpty(); // The fsync was requested before the restore.
        second.driver.durable(held.syncing());
        second.driver.endTurn();
        assertThat(second.sent).hasSize(1).first().isInstanceOf(Message.Accepted.class);
        assertThat(second.driver.held()).isEqualTo(Driver.Held.NOTHING);
    }

    @Test
    void the_network_is_flushed_before_the_fsync_and_again_after_the_vote_is_sent() {
        Follower follower = new Follower();
        follower.accept(1);
        follower.driver.endTurn();
        assertThat(follower.flushes).startsWith("0 sent, 0 syncs");
        follower.driver.durable(follower.appended);
        follower.driver.endTurn();
        assertThat(follower.flushes).endsWith("1 sent, 1 syncs");
    }

    @Test
    void a_leader_whose_own_vote_completes_the_quorum_announces_the_chosen_slot_in_the_same_iteration() {
        Follower ports = new Follower();
        Replica replica = new Replica(1, Configuration.majority(1, 2, 3), Parameters.DEFAULT, Durable.EMPTY);
        Driver leader = new Driver(replica, ports, ports, ports);
        while (ports.sent.isEmpty()) {
            leader.handle(new Input.Tick());
            leader.endTurn();
        }
        leader.handle(new Input.Received(2, new Message.PreVoteReply(BALLOT, true, Ballot.ZERO, 0)));
        leader.durable(ports.appended);
        leader.endTurn();
        leader.handle(new Input.Received(
                2, new Message.Promise(BALLOT, 1, 1, Long.MAX_VALUE, List.of(), 0, 0, List.of(), false)));
        leader.endTurn();
        leader.handle(new Input.Propose(new Value.Batch(0, Bytes.utf8("v1"))));
        leader.endTurn();

        Follower follower = new Follower();
        follower.accept(1);
        follower.driver.durable(follower.appended);
        follower.driver.endTurn();
        leader.handle(new Input.Received(2, follower.sent.get(0)));
        leader.endTurn();
        assertThat(replica.chosenUpTo()).isZero();

        ports.sent.clear();
        leader.durable(ports.appended);
        leader.endTurn();
        assertThat(ports.sent)
                .extracting(message -> ((Message.Heartbeat) message).chosenUpTo())
                .containsExactly(1L, 1L);
    }
}
