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

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests membership changes ({@code docs/internals/membership.md}). A change is settled once the new members hold all
 * earlier slots, so that the removed members are no longer needed. A storage id identifies a data directory, and node n
 * has storage id n × 100.
 */
class ReconfigurationTest {

    @Test
    void a_dead_member_is_replaced_while_no_commands_are_proposed() {
        Cluster cluster = cluster(8, 1, 2, 3);
        cluster.elect(1);
        proposeSome(cluster, "before");
        cluster.crash(3);
        join(cluster, 4);
        requestChange(cluster, change(cluster, 7, 1, 2, 4));
        cluster.tickAll(8 * T);
        for (int node : new int[] {1, 2, 4}) {
            assertThat(members(cluster, node)).containsExactly(1, 2, 4);
            assertThat(cluster.replica(node).register().isSettled()).isTrue();
        }
        cluster.crash(1); // From now on, a quorum needs the new member.
        cluster.tickAll(8 * T);
        proposeSome(cluster, "after");
        cluster.tickAll(T);
        assertThat(cluster.node(4).executed).isEqualTo(cluster.node(2).executed);
        assertThat(cluster.node(4).executed.values()).contains(Cluster.value("before0"), Cluster.value("after2"));
    }

    @Test
    void a_change_waits_for_a_new_member_that_is_down() {
        Cluster cluster = cluster(8, 1, 2, 3);
        cluster.elect(1);
        join(cluster, 4);
        cluster.crash(4);
        requestChange(cluster, change(cluster, 7, 1, 2, 3, 4));
        cluster.tickAll(4 * T);
        assertThat(cluster.replica(1).awaited()).isEqualTo(new Awaited(4, 0));
        assertThat(cluster.choices).isEmpty();
        cluster.restart(4);
        cluster.tickAll(8 * T);
        assertThat(cluster.replica(1).awaited()).isNull();
        assertThat(members(cluster, 4)).containsExactly(1, 2, 3, 4);
    }

    /** If only nodes 1 and 3 were members, no value could be chosen while node 3 is down. */
    @Test
    void a_change_does_not_remove_a_member_that_is_needed_for_a_quorum() {
        Cluster cluster = cluster(8, 1, 2, 3);
        cluster.elect(1);
        cluster.tickAll(T);
        cluster.crash(3);
        requestChange(cluster, change(cluster, 7, 1, 3));
        cluster.tickAll(4 * T);
        assertThat(cluster.replica(1).awaited()).isEqualTo(new Awaited(3, 0));
        proposeSome(cluster, "goes on");
        cluster.restart(3);
        cluster.tickAll(8 * T);
        assertThat(members(cluster, 3)).containsExactly(1, 3);
    }

    @Test
    void a_change_waits_for_a_future_member_that_cannot_store_values() {
        Cluster cluster = cluster(8, 1, 2, 3);
        cluster.elect(1);
        join(cluster, 4);
        Value.Reconfigure replaced = change(cluster, 7, 1, 2, 4);
        cluster.step(1, new Input.Change(replaced, List.of(4)));
        cluster.tickAll(4 * T);
        assertThat(cluster.replica(1).awaited()).isEqualTo(new Awaited(4, 0));
        Value.Reconfigure removed = change(cluster, 8, 1, 3);
        cluster.step(1, new Input.Change(removed, List.of(3)));
        cluster.tickAll(4 * T);
        assertThat(cluster.replica(1).awaited()).isEqualTo(new Awaited(3, 0));
        assertThat(cluster.choices).isEmpty();
        cluster.step(1, new Input.Change(removed, List.of(2))); // The removed member may be unable to store values.
        cluster.tickAll(8 * T);
        assertThat(members(cluster, 3)).containsExactly(1, 3);
    }

    @Test
    void a_change_waits_for_a_new_member_that_lags_far_behind() {
        Cluster cluster = cluster(8, 1, 2);
        cluster.elect(1);
        for (int i = 0; i < 4; i++) {
            proposeSome(cluster, "long ago" + i);
        }
        cluster.severed = flight -> flight.to() == 4 && flight.message() instanceof Message.CatchUpReply;
        join(cluster, 4);
        requestChange(cluster, change(cluster, 7, 1, 4));
        cluster.tickAll(4 * T);
        assertThat(cluster.replica(1).awaited()).isEqualTo(new Awaited(4, 12));
        cluster.severed = flight -> false;
        cluster.tickAll(4 * T);
        assertThat(members(cluster, 4)).containsExactly(1, 4);
    }

    /** A short log says nothing about the size of the snapshot that the new member may be waiting for. */
    @Test
    void a_change_waits_for_a_new_member_that_has_no_state_however_short_the_log_is() {
        Cluster cluster = cluster(8, 1, 2);
        cluster.elect(1);
        proposeSome(cluster, "import");
        cluster.severed = flight -> flight.to() == 4 && flight.message() instanceof Message.CatchUpReply;
        join(cluster, 4);
        requestChange(cluster, change(cluster, 7, 1, 2, 4));
        cluster.tickAll(4 * T);
        assertThat(cluster.replica(1).awaited()).isEqualTo(new Awaited(4, 3));

        cluster.severed = flight -> false;
        cluster.tickAll(4 * T);
        assertThat(members(cluster, 4)).containsExactly(1, 2, 4);
    }

    /**
     * Until the new members have stored the earlier slots, the only copies of those slots are on the disks of nodes 1
     * and 2.
     */
    @Test
    void a_change_is_settled_when_the_new_members_report_that_they_hold_all_earlier_slots() {
        Cluster cluster = cluster(4, 1, 2);
        cluster.elect(1);
        proposeSome(cluster, "old");
        join(cluster, 3);
        join(cluster, 4);
        cluster.severed = flight -> flight.from() > 2 && flight.message() instanceof Message.Holds;
        requestChange(cluster, change(cluster, 7, 3, 4));
        cluster.tickAll(8 * T);
        assertThat(members(cluster, 1)).containsExactly(3, 4);
        assertThat(cluster.replica(1).register().isSettled()).isFalse();
        cluster.severed = flight -> false;
        cluster.tickAll(8 * T);
        assertThat(cluster.replica(1).register().isSettled()).isTrue();
    }

    /**
     * The members have reported to the leader which slots they have stored, and the leader has dropped all slots from
     * memory. Then the leader crashes.
     */
    @Test
    void members_keep_reporting_the_slots_they_hold_until_a_change_is_settled() {
        Cluster cluster = cluster(4, 1, 2, 3);
        cluster.elect(1);
        join(cluster, 4);
        cluster.severed =
                flight -> flight.message() instanceof Message.Accept accept && accept.value() instanceof Value.Settled;
        requestChange(cluster, change(cluster, 7, 1, 2, 4));
        cluster.tickAll(4 * T);
        Replica next = cluster.replica(2);
        assertThat(next.register().isSettled()).isFalse();
        assertThat(next.clearedUpTo()).isEqualTo(next.register().version() + 3);
        cluster.crash(1);
        cluster.severed = flight -> false;
        cluster.tickAll(16 * T);
        assertThat(cluster.replica(2).register().isSettled()).isTrue();
    }

    @Test
    void all_members_can_be_replaced_in_one_change() {
        Cluster cluster = cluster(8, 1, 2, 3);
        cluster.elect(1);
        proposeSome(cluster, "old");
        for (int node = 4; node <= 6; node++) {
            join(cluster, node);
        }
        requestChange(cluster, change(cluster, 7, 4, 5, 6));
        cluster.tickAll(16 * T);
        for (int node = 1; node <= 3; node++) {
            assertThat(cluster.replica(node).register().isSettled()).isTrue();
            cluster.crash(node);
        }
        cluster.tickAll(4 * T);
        assertThat(leader(cluster).self()).isGreaterThan(3);
        proposeSome(cluster, "new");
        assertThat(cluster.node(5).executed.values()).contains(Cluster.value("old0"), Cluster.value("new0"));
    }

    @Test
    void a_single_member_is_replaced_and_the_cluster_then_grows_to_three() {
        Cluster cluster = cluster(8, 1);
        cluster.elect(1);
        proposeSome(cluster, "one");
        join(cluster, 2);
        requestChange(cluster, change(cluster, 7, 2));
        cluster.tickAll(8 * T);
        assertThat(leader(cluster).self()).isEqualTo(2);
        cluster.crash(1);
        join(cluster, 3);
        join(cluster, 4);
        requestChange(cluster, change(cluster, 8, 2, 3, 4));
        cluster.tickAll(8 * T);
        cluster.crash(2);
        cluster.tickAll(8 * T);
        proposeSome(cluster, "three");
        assertThat(cluster.node(3).executed.values()).contains(Cluster.value("one0"), Cluster.value("three0"));
    }

    @Test
    void the_next_leader_completes_a_change_after_the_leader_crashes() {
        Cluster cluster = cluster(8, 1, 2, 3);
        cluster.elect(1);
        cluster.tickAll(T);
        join(cluster, 4);
        requestChange(cluster, change(cluster, 7, 2, 3, 4));
        for (int i = 0; i < 8 * T && cluster.replica(2).register().version() == 0; i++) {
            cluster.tickAll(1);
        }
        cluster.crash(1);
        cluster.tickAll(16 * T);
        assertThat(cluster.replica(4).register().isSettled()).isTrue();
        assertThat(members(cluster, 4)).containsExactly(2, 3, 4);
    }

    /** Covers every case of {@link Register#problem}. */
    @Test
    void only_valid_changes_in_the_log_take_effect() {
        Register founded = Register.founded(Configuration.majority(1, 2, 3));
        Register changed = founded.after(10, new Value.Reconfigure(7, 0, voters(1, 2, 4)));
        assertThat(changed.version()).isEqualTo(10);
        assertThat(changed.at(17, 8)).isEqualTo(founded.members());
        assertThat(changed.at(18, 8)).isEqualTo(voters(1, 2, 4));
        Value.Reconfigure early = new Value.Reconfigure(8, 10, voters(1, 2));
        assertThat(changed.problem(early)).contains("slot 10 was settled");
        assertThat(changed.after(19, new Value.Settled(9))).isEqualTo(changed);
        Register settled = changed.after(20, new Value.Settled(10));
        assertThat(settled.isSettled()).isTrue();
        assertThat(settled.isRemoved(3)).isTrue();
        assertThat(settled.problem(early)).isNull();
        assertThat(settled.problem(new Value.Reconfigure(7, 10, voters(1, 2))))
                .contains("already took effect in slot 10");
        assertThat(settled.problem(new Value.Reconfigure(8, 0, voters(1, 2)))).contains("version 0", "in slot 10");
        assertThat(settled.problem(new Value.Reconfigure(8, 10, voters(1, 3)))).contains("node 3, which was removed");
        Configuration twin = new Configuration(Quorums.majority(1), List.of(new Voter(4, 401)));
        assertThat(settled.problem(new Value.Reconfigure(8, 10, twin))).contains("storage id for node 4 that differs");
        int[] many = IntStream.rangeClosed(1, 64).filter(node -> node != 3).toArray();
        assertThat(settled.problem(new Value.Reconfigure(8, 10, voters(many)))).isNull();
        int[] others = IntStream.rangeClosed(5, 66).toArray();
        assertThat(settled.problem(new Value.Reconfigure(8, 10, voters(others))))
                .contains("65 members");
        assertThat(settled.after(30, new Value.Reconfigure(8, 0, voters(1, 2)))).isEqualTo(settled);
    }

    @Test
    void a_sole_member_must_lead_until_the_change_that_adds_members_is_settled() {
        Register alone = Register.founded(Configuration.majority(1));
        assertThat(alone.mustLead(1)).isTrue();
        assertThat(alone.mustLead(2)).isFalse();
        Register grown = alone.after(10, new Value.Reconfigure(7, 0, voters(1, 2, 3)));
        assertThat(grown.isOnly(1)).isFalse();
        assertThat(grown.mustLead(1)).isTrue();
        assertThat(grown.after(20, new Value.Settled(10)).mustLead(1)).isFalse();
        assertThat(grown.after(20, new Value.Settled(10)).mustLead(2)).isFalse();
    }

    @Test
    void the_membership_register_keeps_the_first_change_and_the_most_recent_changes() {
        Register register = Register.founded(Configuration.majority(1, 2, 3));
        for (int i = 1; i <= 70; i++) {
            register = register.after(2L * i, new Value.Reconfigure(i, register.version(), voters(1, 2, 3)));
            register = register.after(2L * i + 1, new Value.Settled(2L * i));
        }
        assertThat(register.changes()).hasSize(Register.CHANGES_MAX);
        assertThat(register.slotOf(70)).isEqualTo(140);
        assertThat(register.slotOf(8)).isEqualTo(16);
        assertThat(register.slotOf(7)).isZero();
        assertThat(register.mayHaveForgotten(14)).isTrue();
        assertThat(register.mayHaveForgotten(16)).isFalse();
        assertThat(register.firstChange()).isEqualTo(1);
        assertThat(register.isOtherThan(1)).isFalse();
        assertThat(register.isOtherThan(2)).isTrue();
        assertThat(register.isOtherThan(0))
                .as("a peer that knows of no change yet")
                .isFalse();
    }

    /**
     * Two processes use node id 4. The log records the storage id of one of them. Messages from the other process must
     * not count as messages from node 4.
     */
    @Test
    void a_second_process_with_the_id_of_a_new_member_does_not_count() {
        Cluster cluster = cluster(8, 1, 2, 3);
        cluster.elect(1);
        Cluster.Node twin = join(cluster, 4);
        twin.storage = 401;
        cluster.restart(4);
        requestChange(cluster, change(cluster, 7, 1, 4));
        cluster.tickAll(4 * T);
        assertThat(cluster.replica(1).awaited()).isEqualTo(new Awaited(4, 0));
        cluster.crash(4);
        join(cluster, 4);
        cluster.tickAll(8 * T);
        assertThat(members(cluster, 1)).containsExactly(1, 4);
        long chosen = cluster.replica(1).chosenUpTo();
        cluster.crash(4);
        cluster.join(4, 401); // Its disk is empty, so it would accept any value.
        cluster.propose(1, "not by a twin");
        cluster.tickAll(4 * T);
        assertThat(cluster.replica(1).chosenUpTo()).isEqualTo(chosen);
    }

    /**
     * Two processes use node id 3. The second process has completed a handshake with the leader. It sends no protocol
     * messages, because a process must first wait until other initial members have durably recorded its storage id.
     */
    @Test
    void the_storage_id_of_an_initial_member_is_that_of_the_process_that_takes_part_in_the_protocol() {
        Cluster cluster = cluster(8, 1, 2, 3);
        cluster.severed = flight -> flight.from() == 3;
        cluster.elect(1);
        cluster.settle();
        cluster.step(1, new Input.Met(3, 301));
        assertThat(cluster.replica(1).storage(3))
                .as("a change must wait until the storage id is known")
                .isZero();
        cluster.severed = flight -> false;
        cluster.tickAll(T);
        assertThat(cluster.replica(1).storage(3)).isEqualTo(300);
        cluster.step(1, new Input.Met(3, 301));
        assertThat(cluster.replica(1).storage(3)).isEqualTo(300);
    }
}
