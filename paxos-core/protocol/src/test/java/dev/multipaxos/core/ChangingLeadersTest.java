package dev.multipaxos.core;

import static dev.multipaxos.core.Changes.T;
import static dev.multipaxos.core.Changes.change;
import static dev.multipaxos.core.Changes.cluster;
import static dev.multipaxos.core.Changes.join;
import static dev.multipaxos.core.Changes.members;
import static dev.multipaxos.core.Changes.parameters;
import static dev.multipaxos.core.Changes.requestChange;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.Accepted;
import dev.multipaxos.core.Message.HeartbeatAck;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests two ways in which a leader knows that it may serve a read: its lease, and a round of confirmations from a
 * quorum. The tests cover a membership change ({@code docs/internals/membership.md} §4). Leases last 100 time units,
 * and the leader relies on a lease for 90 units. All clocks stay at 0 unless a test advances them.
 */
class ChangingLeadersTest {
    private static final long LENGTH = 100;
    private static final long USE = 90;

    private static Cluster withLeases(int... founders) {
        Cluster cluster = cluster(parameters(1).withLease(LENGTH, USE), founders);
        cluster.nodes().forEach(node -> cluster.step(node.id, new Input.MayGrantLeases(LENGTH)));
        return cluster;
    }

    /** Nodes 1 and 4 are the new voters. Node 4 has granted no lease, so it could elect another leader. */
    @Test
    void a_lease_ends_when_the_members_that_granted_it_are_removed() {
        Cluster cluster = withLeases(1, 2, 3);
        cluster.elect(1);
        cluster.settle();
        join(cluster, 4);
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(USE);
        cluster.severed = flight -> flight.message() instanceof HeartbeatAck;
        requestChange(cluster, change(cluster, 7, 1, 4));
        for (int i = 0; i < T && cluster.replica(1).register().version() == 0; i++) {
            assertThat(cluster.replica(1).leaseUntil()).isEqualTo(USE);
            cluster.tick(1);
            cluster.settle();
        }
        assertThat(members(cluster, 1)).containsExactly(1, 4);
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(Long.MIN_VALUE);
    }

    /** Node 1 has become the only voter, but node 2 may still serve reads under the lease that node 1 granted. */
    @Test
    void a_node_that_becomes_the_only_voter_waits_for_the_lease_it_granted_to_expire() {
        Cluster cluster = withLeases(1, 2);
        cluster.elect(2);
        cluster.settle();
        cluster.step(2, new Input.Propose(change(cluster, 7, 1)));
        cluster.settle();
        for (int i = 0; i < cluster.parameters.heartbeatTicks(); i++) {
            cluster.tick(1); // Node 1 records which slots are chosen.
            cluster.tick(2);
            cluster.settle();
        }
        assertThat(members(cluster, 1)).containsExactly(1);
        assertThat(cluster.replica(2).leaseUntil()).isEqualTo(USE);
        cluster.crash(1);
        cluster.restart(1);
        cluster.severed = flight -> true;
        cluster.step(1, new Input.AwaitLeases(LENGTH));
        for (int i = 0; i < 8 * T; i++) {
            cluster.tick(1);
        }
        assertThat(cluster.replica(1).isLeader()).isFalse();
        cluster.step(1, new Input.Now(LENGTH));
        cluster.tick(1);
        assertThat(cluster.replica(1).isLeader()).isTrue();
    }

    /**
     * Node 1 proposes a change that makes it the only voter from slot 3 on, and then a command. Nodes 2 and 3 vote for
     * both, but their votes are delayed. Node 1 starts a read, while nodes 2 and 3 elect node 2 and choose the command.
     * When the first votes arrive, node 1 learns that it will be the only voter, but it must not confirm that read
     * alone. It may do so only in a new round, which includes the command.
     */
    @Test
    void a_read_must_be_confirmed_by_the_voters_at_the_start_of_its_round() {
        Cluster cluster = cluster(2, 1, 2, 3);
        cluster.elect(1);
        cluster.settle();
        cluster.step(1, new Input.Propose(change(cluster, 7, 1)));
        List<Cluster.Flight> votesForChange = takeVotes(cluster);
        cluster.propose(1, "acknowledged by 2");
        List<Cluster.Flight> votesForCommand = takeVotes(cluster);
        cluster.severed = flight -> flight.from() == 1 || flight.to() == 1;
        cluster.step(1, new Input.Read(1));
        cluster.elect(2);
        cluster.tickAll(T / 2);
        assertThat(cluster.choices).containsEntry(2L, Cluster.value("acknowledged by 2"));

        cluster.network.addAll(votesForChange);
        cluster.settle();
        assertThat(members(cluster, 1)).containsExactly(1);
        cluster.step(1, new Input.Read(2));
        assertThat(cluster.node(1).readyReads).isEmpty();

        cluster.network.addAll(votesForCommand);
        cluster.settle();
        assertThat(cluster.node(1).readyReads.get(1L)).isGreaterThanOrEqualTo(2);
    }

    /** {@return the votes for the proposals of node 1, which the network loses} */
    private static List<Cluster.Flight> takeVotes(Cluster cluster) {
        cluster.deliverAll(flight -> flight.to() != 1);
        List<Cluster.Flight> votes = cluster.network.stream()
                .filter(flight -> flight.message() instanceof Accepted)
                .toList();
        assertThat(votes).isNotEmpty();
        cluster.network.clear();
        return votes;
    }

    @Test
    void a_round_whose_voters_were_removed_holds_up_no_read() {
        Cluster cluster = cluster(2, 1, 2, 3);
        cluster.elect(1);
        cluster.settle();
        cluster.severed = flight -> flight.message() instanceof Message.HeartbeatAck;
        cluster.step(1, new Input.Read(1));
        cluster.step(1, new Input.Propose(change(cluster, 7, 1)));
        cluster.propose(1, "the last slot of the former members");
        cluster.settle();
        cluster.crash(2);
        cluster.crash(3);

        cluster.step(1, new Input.Read(2));
        cluster.tickAll(T);

        assertThat(cluster.node(1).readyReads).containsOnlyKeys(1L, 2L);
    }
}
