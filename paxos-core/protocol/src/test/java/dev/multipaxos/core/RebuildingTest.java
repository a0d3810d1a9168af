package dev.multipaxos.core;

import static dev.multipaxos.core.Cluster.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.CatchUpReply;
import dev.multipaxos.core.Message.CatchUpRequest;
import dev.multipaxos.core.Message.Holds;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests rebuilding, in which a node fetches chosen slots that its own disk has lost. Ten slots are chosen, and node 3
 * has lost the values of slots 4 and 6.
 */
class RebuildingTest {

    private final Cluster cluster = Cluster.of(1, 2, 3);

    @BeforeEach
    void lose() {
        cluster.elect(1);
        cluster.settle();
        for (int i = 1; i <= 10; i++) {
            cluster.propose(1, "v" + i);
        }
        cluster.tickAll(2 * cluster.parameters.heartbeatTicks());
        cluster.crash(3);
        cluster.damage(3, record -> record instanceof Record.Accepted vote && (vote.slot() == 4 || vote.slot() == 6));
        cluster.severed = flight -> flight.to() == 3 && flight.message() instanceof CatchUpReply;
        cluster.restart(3);
    }

    private void heal() {
        cluster.severed = flight -> false;
    }

    @Test
    void execution_stops_at_the_first_lost_slot_but_the_chosen_prefix_is_kept() {
        Replica replica = cluster.replica(3);
        assertThat(replica.isRebuilding()).isTrue();
        assertThat(replica.slotOut()).isEqualTo(4);
        assertThat(replica.chosenUpTo()).isEqualTo(10);
        assertThat(replica.state().durable().entries()).isEmpty();
    }

    @Test
    void lost_values_are_fetched_from_peers_and_executed_in_order_but_not_journaled() {
        heal();
        int before = cluster.node(3).disk.size();
        cluster.tickAll(3 * cluster.parameters.heartbeatTicks());
        assertThat(cluster.replica(3).isRebuilding()).isFalse();
        assertThat(cluster.node(3).executed).isEqualTo(cluster.node(1).executed);
        assertThat(cluster.node(3).disk.subList(before, cluster.node(3).disk.size()))
                .noneMatch(record -> record instanceof Record.Chosen);
    }

    @Test
    void followers_need_a_snapshot_if_only_the_leader_knows_a_choice_and_an_older_vote_for_it_is_corrupt() {
        Cluster group = Cluster.of(1, 2, 3);
        group.elect(1);
        group.settle();
        Ballot first = group.replica(1).ballot();
        group.propose(1, "a");
        group.drop(flight -> true);
        group.crash(1);
        group.restart(1);
        group.severed = flight -> flight.message() instanceof Message.Heartbeat;
        group.elect(1); // Node 1 votes again, and only it learns that the value is chosen.
        group.tickAll(2 * group.parameters.heartbeatTicks());
        group.crash(1);
        group.damage(
                1,
                record ->
                        record instanceof Record.Accepted vote && vote.ballot().equals(first));
        group.restart(1);
        group.severed = flight -> false;
        group.elect(1);
        group.tickAll(group.parameters.electionTicks());
        assertThat(group.node(1).executed).containsEntry(1L, value("a"));
        assertThat(group.node(2).executed).isEmpty();

        group.sendSnapshots();

        assertThat(group.node(2).executed).isEqualTo(group.node(1).executed);
        assertThat(group.node(3).executed).isEqualTo(group.node(1).executed);
    }

    @Test
    void a_rebuilding_node_votes_on_later_slots() {
        cluster.crash(2);
        cluster.propose(1, "more");
        cluster.settle();
        assertThat(cluster.node(1).executed).containsEntry(11L, value("more"));
        assertThat(cluster.replica(3).isRebuilding()).isTrue();
        assertThat(cluster.node(3).executed).hasSize(3);
        heal();
        cluster.tickAll(3 * cluster.parameters.heartbeatTicks());
        assertThat(cluster.node(3).executed).isEqualTo(cluster.node(1).executed);
    }

    @Test
    void memory_stays_bounded_while_the_lost_values_do_not_arrive() {
        Parameters small = new Parameters(64, 128, 5, 25, 1, 250, 500, 1000);
        Cluster tight = new Cluster(Configuration.majority(1, 2, 3), small);
        tight.elect(1);
        tight.settle();
        for (int i = 1; i <= 10; i++) {
            tight.propose(1, "v" + i);
        }
        tight.tickAll(2 * small.heartbeatTicks());
        tight.crash(3);
        tight.damage(3, record -> record instanceof Record.Accepted vote && vote.slot() == 4);
        tight.severed =
                flight -> flight.to() == 3 && flight.message() instanceof CatchUpReply reply && reply.fromSlot() <= 10;
        tight.restart(3);
        String text = "x".repeat(96);
        for (int i = 0; i < 200; i++) {
            tight.propose(1, text + i);
            for (Cluster.Node node : tight.nodes()) {
                tight.tick(node.id);
            }
            tight.settleWithinMemory();
        }
        assertThat(tight.replica(3).isRebuilding()).isTrue();
        // The bound allows for one catch-up response.
        assertThat(tight.replica(3).logBytes()).isLessThanOrEqualTo(500 + 1000 + 8 * 250);
        tight.severed = flight -> false;
        tight.tickAll(10 * small.heartbeatTicks());
        assertThat(tight.node(3).executed).isEqualTo(tight.node(1).executed);
    }

    @Test
    void a_node_sends_prepare_only_after_it_has_finished_rebuilding() {
        cluster.crash(1);
        for (int i = 0; i < 8 * cluster.parameters.electionTicks(); i++) {
            cluster.tick(3);
            cluster.settle();
        }
        assertThat(cluster.replica(3).role()).isEqualTo(Role.CANDIDATE);
        assertThat(cluster.node(2).durablePromise.node()).isEqualTo(1);
        heal();
        cluster.elect(3);
        assertThat(cluster.replica(3).isLeader()).isTrue();
        assertThat(cluster.node(3).executed).isEqualTo(cluster.node(2).executed);
    }

    /**
     * Regression test for seed 156 of {@code RandomSchedulesTest}, which failed when a rebuilding node could still
     * become the leader.
     */
    @Test
    void slots_are_recovered_from_peer_votes_if_only_the_rebuilding_node_knows_that_they_are_chosen() {
        heal();
        cluster.crash(1);
        cluster.crash(2);
        // These nodes never learned that the slots were chosen.
        for (Cluster.Node node : List.of(cluster.node(1), cluster.node(2))) {
            node.disk.removeIf(record -> record instanceof Record.ChosenUpTo);
            cluster.restart(node.id);
        }
        cluster.tickAll(10 * cluster.parameters.electionTicks());
        for (Cluster.Node node : cluster.nodes()) {
            assertThat(node.executed).hasSize(10);
        }
    }

    /**
     * The two disks together hold every slot. Node 1 has lost slots 4 and 8, and node 3 has lost slot 6. Node 1 must
     * serve slot 6 although it lacks slot 4, and node 3 must serve slot 8 although it lacks slot 6.
     */
    @Test
    void two_nodes_that_lost_different_slots_rebuild_from_each_other_while_the_third_is_down() {
        Cluster pair = Cluster.of(1, 2, 3);
        pair.elect(1);
        pair.settle();
        for (int i = 1; i <= 10; i++) {
            pair.propose(1, "v" + i);
        }
        pair.tickAll(2 * pair.parameters.heartbeatTicks());
        pair.nodes().forEach(node -> pair.crash(node.id));
        pair.damage(1, record -> record instanceof Record.Accepted vote && (vote.slot() == 4 || vote.slot() == 8));
        pair.damage(3, record -> record instanceof Record.Accepted vote && vote.slot() == 6);
        pair.restart(1);
        pair.restart(3);
        pair.tickAll(20 * pair.parameters.electionTicks());
        assertThat(List.of(pair.replica(1), pair.replica(3))).noneMatch(Replica::isRebuilding);
        assertThat(pair.replica(1).isLeader() || pair.replica(3).isLeader()).isTrue();
    }

    /**
     * Followers exchange no messages, so node 1 knows which slots the leader has, but not which slots the other
     * follower has. By default, node 1 would therefore fetch only from the leader.
     */
    @Test
    void a_lagging_node_fetches_from_other_peers_a_slot_that_the_leader_has_lost() {
        Cluster late = Cluster.of(1, 2, 3);
        late.elect(2);
        late.settle();
        for (int i = 1; i <= 10; i++) {
            if (i == 4) {
                late.crash(1);
            }
            late.propose(2, "v" + i);
            late.settle();
        }
        late.tickAll(2 * late.parameters.heartbeatTicks());
        late.crash(3);
        late.damage(3, record -> record instanceof Record.Accepted vote && vote.slot() == 6);
        late.restart(3);
        late.tickAll(3 * late.parameters.heartbeatTicks());
        assertThat(late.replica(3).isRebuilding()).isFalse();
        late.crash(2); // As leader, node 2 would not vote for another candidate.
        late.restart(2);
        late.elect(3);
        late.settle();
        late.restart(1);
        late.tickAll(20 * late.parameters.electionTicks());
        assertThat(late.replica(3).isLeader()).isTrue();
        assertThat(late.node(1).executed).isEqualTo(late.node(2).executed);
    }

    /** Node 1 lacks the last chosen slots, node 3 has lost an earlier slot, and node 2 is down. */
    @Test
    void a_lagging_node_and_a_rebuilding_node_catch_up_from_each_other() {
        Cluster pair = Cluster.of(1, 2, 3);
        pair.elect(2);
        pair.settle();
        for (int i = 1; i <= 10; i++) {
            if (i == 6) {
                pair.crash(1);
            }
            pair.propose(2, "v" + i);
            pair.settle();
        }
        pair.tickAll(2 * pair.parameters.heartbeatTicks());
        pair.crash(2);
        pair.crash(3);
        pair.damage(3, record -> record instanceof Record.Accepted vote && vote.slot() == 4);
        pair.restart(1);
        pair.restart(3);
        pair.tickAll(20 * pair.parameters.electionTicks());
        assertThat(pair.replica(3).isRebuilding()).isFalse();
        assertThat(pair.node(1).executed).hasSize(10).isEqualTo(pair.node(3).executed);
    }

    @Test
    void a_rebuilding_node_does_not_serve_slots_that_it_has_lost() {
        cluster.network.clear();
        cluster.step(3, new Input.Received(2, new CatchUpRequest(3, 10)));
        assertThat(cluster.network)
                .filteredOn(flight -> flight.message() instanceof CatchUpReply)
                .allMatch(flight -> ((CatchUpReply) flight.message()).values().size() <= 1);
    }

    @Test
    void a_snapshot_that_covers_lost_slots_shortens_or_ends_rebuilding() {
        cluster.install(3, 1, 5);
        assertThat(cluster.replica(3).slotOut()).isEqualTo(6);
        assertThat(cluster.replica(3).isRebuilding()).isTrue();
        cluster.propose(1, "more");
        cluster.tickAll(cluster.parameters.heartbeatTicks());
        assertThat(cluster.node(3).executed).hasSize(5);
        cluster.install(3, 1, 10);
        assertThat(cluster.replica(3).isRebuilding()).isFalse();
        assertThat(cluster.node(3).executed).isEqualTo(cluster.node(1).executed).hasSize(11);
    }

    /** The node might have no peer, because the snapshot can contain a change that has made it the only member. */
    @Test
    void the_slots_after_a_snapshot_are_read_from_the_local_disk_without_any_peer() {
        cluster.crash(1);
        cluster.crash(2);
        heal();
        cluster.step(3, new Input.Installed(6, null));
        cluster.node(3).lastExecuted = 6;
        cluster.tickAll(3 * cluster.parameters.heartbeatTicks());
        assertThat(cluster.node(3).executed).containsKeys(7L, 8L, 9L, 10L);
        assertThat(cluster.replica(3).isRebuilding()).isFalse();
    }

    /** A node reports which slots it holds durably. Rebuilt slots are not written to the journal. */
    @Test
    void a_node_reports_rebuilt_slots_as_held_only_after_a_snapshot_covers_them() {
        heal();
        cluster.tickAll(3 * cluster.parameters.heartbeatTicks());
        cluster.propose(1, "more");
        cluster.settle();
        assertThat(cluster.replica(3).slotOut()).isEqualTo(12);
        assertThat(reportedHolds()).as("held in the journal").isEqualTo(3);
        cluster.node(3).takeSnapshot();
        cluster.step(3, new Input.Snapshotted(11));
        assertThat(reportedHolds()).as("held in the snapshot").isEqualTo(11);
    }

    private long reportedHolds() {
        for (int i = 0; i < 2 * cluster.parameters.heartbeatTicks(); i++) {
            cluster.tick(3);
        }
        return cluster.network.stream()
                .filter(flight -> flight.from() == 3 && flight.message() instanceof Holds)
                .mapToLong(flight -> ((Holds) flight.message()).upTo())
                .max()
                .orElse(0);
    }

    @Test
    void rebuilding_survives_a_restore_of_the_replica_state_and_starts_again_after_a_crash() {
        heal();
        cluster.tickAll(cluster.parameters.heartbeatTicks());
        for (int i = 0; i < 3; i++) {
            ReplicaState state = cluster.replica(3).state();
            Replica restored = Replica.restore(3, cluster.configuration, cluster.parameters, state);
            assertThat(restored.state()).isEqualTo(state);
            cluster.tickAll(cluster.parameters.heartbeatTicks());
        }
        cluster.crash(3);
        cluster.restart(3);
        assertThat(cluster.replica(3).isRebuilding()).isTrue();
        cluster.tickAll(3 * cluster.parameters.heartbeatTicks());
        assertThat(cluster.node(3).executed).isEqualTo(cluster.node(1).executed);
    }

    @Test
    void the_state_of_a_rebuilding_replica_is_equal_after_a_restore() {
        Parameters quick = new Parameters(8, 16, 1, 2, 0, 1024, 1024, 1024);
        Durable disk = new Durable(Ballot.ZERO, 3, 10, 10, List.of(), List.of());
        Replica replica = new Replica(3, Configuration.majority(1, 2, 3), quick, disk);
        assertThat(replica.isRebuilding()).isTrue();
        assertThat(Replica.restore(3, Configuration.majority(1, 2, 3), quick, replica.state())
                        .state())
                .isEqualTo(replica.state());
    }
}
