package dev.multipaxos.core;

import static dev.multipaxos.core.Changes.T;
import static dev.multipaxos.core.Changes.change;
import static dev.multipaxos.core.Changes.cluster;
import static dev.multipaxos.core.Changes.join;
import static dev.multipaxos.core.Changes.leader;
import static dev.multipaxos.core.Changes.members;
import static dev.multipaxos.core.Changes.proposeSome;
import static dev.multipaxos.core.Changes.requestChange;
import static dev.multipaxos.core.Changes.voters;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.Accepted;
import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.Holds;
import dev.multipaxos.core.Message.Promise;
import org.junit.jupiter.api.Test;

/**
 * Tests which members' promises and votes count during a membership change ({@code docs/internals/membership.md} §4).
 * If the wrong configuration were used, each scenario would end with two values in one slot, or without a leader.
 */
class DecidersTest {

    /** Proposes the change immediately, without waiting for the new members to be ready. */
    private static void proposeChange(Cluster cluster, int leader, int... members) {
        cluster.step(leader, new Input.Propose(change(cluster, 7, members)));
        cluster.settle();
    }

    private static void cutOff(Cluster cluster, int node) {
        cluster.severed = flight -> flight.from() == node || flight.to() == node;
        cluster.drop(cluster.severed);
    }

    private static void heal(Cluster cluster) {
        cluster.severed = flight -> false;
    }

    private static boolean isAccept(Cluster.Flight flight, long slot) {
        return flight.message() instanceof Accept accept && accept.slot() == slot;
    }

    private static void tickUntilOpen(Cluster cluster, int leader) {
        for (int i = 0; i < T && cluster.replica(leader).openSlots() == 0; i++) {
            cluster.tick(leader);
            cluster.settle();
        }
    }

    private static void proposeAllThatIsOpen(Cluster cluster, int leader) {
        for (int open = cluster.replica(leader).openSlots(); open > 0; open--) {
            cluster.propose(leader, "open" + open);
        }
    }

    /**
     * The change in slot 1 makes node 4 the only voter, and slot 2 is chosen with node 4's vote. Node 1 campaigns, and
     * its phase 1 finds votes in slots 1 and 3. Node 1 must not propose in slot 2 until it knows which configuration
     * applies to that slot.
     */
    @Test
    void a_recovered_value_beyond_the_window_is_not_proposed_until_the_configuration_for_that_slot_is_known() {
        Cluster cluster = cluster(1, 1, 2, 3);
        cluster.elect(2);
        cluster.settle();
        join(cluster, 4);
        int[] receivers = {0, 1, 4, 3}; // The only receiver of each slot's Accept.
        cluster.severed = flight -> flight.message() instanceof Holds
                || flight.message() instanceof Heartbeat
                || (flight.message() instanceof Accept accept && flight.to() != receivers[(int) accept.slot()]);
        proposeChange(cluster, 2, 4);
        tickUntilOpen(cluster, 2);
        cluster.propose(2, "by 4");
        cluster.settle();
        cluster.propose(2, "never chosen");
        cluster.settle();
        assertThat(cluster.choices).hasSize(2);
        cluster.crash(2);

        cluster.severed = flight -> flight.message() instanceof Accept;
        cluster.elect(1);
        heal(cluster);
        for (int i = 0; i < 2 * cluster.parameters.heartbeatTicks(); i++) {
            cluster.tick(1);
        }
        for (long slot = 3; slot > 0; slot--) {
            long next = slot;
            cluster.deliverAll(flight -> flight.to() == 3 && isAccept(flight, next));
            cluster.deliverAll(flight -> flight.message() instanceof Accepted);
        }
        cluster.tickAll(4 * T);
        assertThat(cluster.node(1).executed).containsEntry(2L, Cluster.value("by 4"));
    }

    /**
     * Slot 3 was chosen with only node 4's vote. Node 1 knows that node 4 is the voter for slot 3, but has promises
     * only from the old members, which decide slot 2.
     */
    @Test
    void a_leader_does_not_propose_to_a_new_configuration_before_the_new_members_have_promised() {
        Cluster cluster = cluster(2, 1, 2, 3);
        cluster.elect(2);
        cluster.settle();
        join(cluster, 4);
        cluster.severed = flight -> flight.message() instanceof Holds
                || flight.message() instanceof Heartbeat
                || (isAccept(flight, 3) && flight.to() != 4);
        proposeChange(cluster, 2, 4);
        tickUntilOpen(cluster, 2);
        cluster.propose(2, "by 4");
        cluster.settle();
        assertThat(cluster.choices).containsEntry(3L, Cluster.value("by 4"));
        assertThat(members(cluster, 1)).containsExactly(4);
        cluster.crash(2);

        cluster.severed = flight -> flight.message() instanceof Accept || flight.from() == 4;
        cluster.elect(1);
        heal(cluster);
        proposeAllThatIsOpen(cluster, 1);
        cluster.tickAll(4 * T);
        assertThat(cluster.node(1).executed).containsEntry(3L, Cluster.value("by 4"));
    }

    /** From slot 5 on, node 1 is the only voter. */
    @Test
    void votes_are_counted_in_the_configuration_that_applies_to_the_slot() {
        Cluster cluster = cluster(4, 1, 2, 3);
        cluster.elect(1);
        cluster.settle();
        cluster.severed = flight -> flight.message() instanceof Accept accept && accept.slot() > 1;
        proposeChange(cluster, 1, 1);
        assertThat(cluster.replica(1).chosenUpTo()).isEqualTo(1);
        heal(cluster);
        cluster.tickAll(2 * T);
        assertThat(cluster.replica(1).register().isSettled()).isTrue();
    }

    /** A joining node starts to receive proposals, and to vote on them, as soon as its addition is requested. */
    @Test
    void the_vote_of_a_node_that_is_not_yet_a_member_does_not_count() {
        Cluster cluster = cluster(8, 1, 2, 3);
        cluster.elect(1);
        cluster.settle();
        join(cluster, 4);
        cluster.severed = flight -> flight.from() == 2 || flight.from() == 3 || flight.message() instanceof Promise;
        requestChange(cluster, change(cluster, 7, 1, 4));
        cluster.propose(1, "by 1 and 4");
        cluster.settle();
        assertThat(cluster.replica(1).votes(1)).isEqualTo(0b1001);
        assertThat(cluster.replica(1).chosenUpTo()).isZero();
    }

    /**
     * Node 1 proposes a change that would make it the only voter, but another value is chosen in the slot of that
     * change.
     */
    @Test
    void a_change_that_is_not_chosen_has_no_effect() {
        Cluster cluster = cluster(1, 1, 2, 3);
        cluster.elect(1);
        cluster.settle();
        cutOff(cluster, 1);
        proposeChange(cluster, 1, 1);
        cluster.elect(2);
        for (int i = 0; i < 3; i++) {
            cluster.propose(2, "chosen" + i);
            cluster.settle();
        }
        heal(cluster);
        cluster.tickAll(T);
        assertThat(cluster.replica(1).chosenUpTo()).isEqualTo(3);
        cutOff(cluster, 1);
        cluster.tickAll(8 * T);
        assertThat(cluster.replica(1).isLeader()).isFalse();
        assertThat(members(cluster, 1)).containsExactly(1, 2, 3);
    }

    @Test
    void a_non_member_does_not_campaign() {
        Cluster cluster = cluster(8, 1, 2, 3);
        cluster.elect(1);
        join(cluster, 4);
        proposeSome(cluster, "known to all");
        cluster.tickAll(T);
        Ballot promised = cluster.replica(4).promised();
        cluster.crash(1);
        for (int i = 0; i < 8 * T; i++) { // Nodes 2 and 3 time out, so they would grant a pre-vote.
            cluster.node(2).driver().handle(new Input.Tick());
            cluster.node(3).driver().handle(new Input.Tick());
            cluster.drop(flight -> flight.from() != 4 && flight.to() != 4);
            cluster.tick(4);
            cluster.deliverAll(flight -> flight.from() == 4 || flight.to() == 4);
        }
        assertThat(cluster.replica(4).promised()).isEqualTo(promised);
        assertThat(cluster.replica(4).isLeader()).isFalse();
    }

    /**
     * Node 4 is the only voter. Its twin, a second process with the same id and another data directory, has also read
     * the log.
     */
    @Test
    void a_second_process_with_the_id_of_the_only_member_does_not_become_leader() {
        Cluster cluster = cluster(8, 1);
        cluster.elect(1);
        join(cluster, 4);
        requestChange(cluster, change(cluster, 7, 4));
        cluster.tickAll(8 * T);
        assertThat(leader(cluster).self()).isEqualTo(4);
        cluster.crash(4);
        cluster.join(4, 401);
        cluster.install(4, 1, cluster.replica(1).chosenUpTo());
        cluster.tickAll(8 * T);
        assertThat(members(cluster, 4)).containsExactly(4);
        assertThat(cluster.replica(4).isLeader()).isFalse();
    }

    /** A change has replaced node 1 with node 2. Node 1 knows about the change, but node 2 does not. */
    @Test
    void a_node_that_may_not_campaign_still_polls_its_peers_so_that_a_leader_is_elected() {
        Cluster cluster = cluster(1, 1);
        cluster.elect(1);
        join(cluster, 2);
        cutOff(cluster, 2);
        proposeChange(cluster, 1, 2);
        assertThat(members(cluster, 1)).containsExactly(2);
        assertThat(members(cluster, 2)).containsExactly(1);
        cluster.tickAll(cluster.parameters.heartbeatTicks()); // Node 1 records which slots are chosen.
        cluster.crash(1);
        cluster.restart(1);
        heal(cluster);
        cluster.tickAll(8 * T);
        assertThat(leader(cluster).self()).isEqualTo(2);
    }

    /**
     * Slot 2 was chosen with only node 4's vote. Node 4 has a twin: a second process with the same id and an empty data
     * directory. The twin sends a promise for node 1's ballot. Only afterwards does node 1 learn from slot 1 which
     * storage id belongs to node 4.
     */
    @Test
    void a_promise_is_discarded_when_the_log_records_a_different_storage_id_for_the_promising_node() {
        Cluster cluster = cluster(1, 1, 2, 3);
        cluster.elect(2);
        cluster.settle();
        Cluster.Node named = join(cluster, 4);
        cluster.severed = flight -> flight.message() instanceof Holds
                || flight.message() instanceof Heartbeat
                || (isAccept(flight, 2) && flight.to() != 4);
        proposeChange(cluster, 2, 4);
        tickUntilOpen(cluster, 2);
        cluster.propose(2, "by 4");
        cluster.settle();
        assertThat(cluster.choices).containsEntry(2L, Cluster.value("by 4"));
        cluster.crash(2);
        cluster.crash(4);

        cluster.join(4, 401);
        cluster.severed = flight -> flight.message() instanceof Accept;
        cluster.elect(1);
        cluster.step(1, new Input.Met(4, 401));
        requestChange(
                cluster,
                new Value.Reconfigure(8, 0, voters(1, 2, 3, 4))); // This makes node 1 send a Prepare to the twin.
        for (int i = 0; i < 2 * cluster.parameters.heartbeatTicks(); i++) {
            cluster.tick(1);
            cluster.settle();
        }
        assertThat(cluster.replica(4).promised()).isEqualTo(cluster.replica(1).ballot());
        cluster.crash(4);
        cluster.put(named);
        cluster.restart(4);
        heal(cluster);
        for (int i = 0; i < 2 * cluster.parameters.heartbeatTicks(); i++) {
            cluster.tick(1);
            cluster.deliverAll(flight -> flight.from() == 3 || flight.to() == 3);
        }
        assertThat(members(cluster, 1)).containsExactly(4);
        proposeAllThatIsOpen(cluster, 1);
        cluster.tickAll(8 * T);
        assertThat(cluster.node(1).executed).containsEntry(2L, Cluster.value("by 4"));
    }

    /**
     * Node 1 has become the only voter. Node 3 learns this from a snapshot. Node 2 does not know it, and would still
     * elect node 3.
     */
    @Test
    void an_installed_snapshot_updates_the_voters() {
        Cluster cluster = cluster(1, 1, 2, 3);
        cluster.elect(1);
        cluster.settle();
        cluster.crash(3);
        proposeChange(cluster, 1, 1);
        cluster.tickAll(2 * T);
        proposeSome(cluster, "by 1");
        cluster.tickAll(T);
        cluster.restart(3);
        cluster.install(3, 1, cluster.replica(1).chosenUpTo());
        assertThat(members(cluster, 3)).containsExactly(1);
        cluster.crash(1);
        cluster.tickAll(8 * T);
        assertThat(cluster.replica(3).isLeader()).isFalse();
    }

    /**
     * Node 1 knows that slot 1 is chosen, but has lost the slot's value. That value is the change that makes node 2 the
     * only voter.
     */
    @Test
    void a_node_that_has_lost_a_chosen_membership_change_does_not_become_leader() {
        Cluster cluster = cluster(1, 1);
        cluster.elect(1);
        join(cluster, 2);
        cutOff(cluster, 2);
        proposeChange(cluster, 1, 2);
        cluster.tickAll(cluster.parameters.heartbeatTicks());
        cluster.crash(1);
        cluster.damage(1, record -> record instanceof Record.Accepted vote && vote.slot() == 1);
        cluster.restart(1);
        cluster.tickAll(8 * T);
        assertThat(cluster.replica(1).chosenUpTo()).isEqualTo(1);
        assertThat(cluster.replica(1).isLeader()).isFalse();
    }
}
