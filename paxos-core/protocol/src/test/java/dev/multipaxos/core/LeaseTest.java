package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.HeartbeatAck;
import dev.multipaxos.core.Message.PreVote;
import dev.multipaxos.core.Message.PreVoteReply;
import dev.multipaxos.core.Message.Prepare;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests leases with clocks that the test sets. Leases last 100 time units, and the leader relies on a lease for 90
 * units.
 */
class LeaseTest {
    private static final long LENGTH = 100;
    private static final long USE = 90;
    private static final long NEVER = Long.MIN_VALUE;

    private static Cluster cluster(Configuration configuration) {
        Cluster cluster = new Cluster(configuration, Parameters.DEFAULT.withLease(LENGTH, USE));
        cluster.nodes().forEach(node -> cluster.step(node.id, new Input.MayGrantLeases(LENGTH)));
        return cluster;
    }

    private static void now(Cluster cluster, int node, long nanos) {
        cluster.step(node, new Input.Now(nanos));
    }

    /** Ticks the leader until it requests leases, and returns the requests, which are still in flight. */
    private static List<Cluster.Flight> requestLeases(Cluster cluster, int leader) {
        cluster.settle();
        while (cluster.network.isEmpty()) {
            cluster.tick(leader);
        }
        return List.copyOf(cluster.network);
    }

    @Test
    void a_leader_measures_its_lease_from_the_time_of_the_request() {
        Cluster cluster = cluster(Configuration.majority(1, 2, 3));
        cluster.elect(1);
        cluster.settle();
        now(cluster, 1, 1_000);
        now(cluster, 2, 50); // Node 2 has a different clock.
        List<Cluster.Flight> asked = requestLeases(cluster, 1);
        now(cluster, 1, 1_040);
        assertThat(cluster.replica(1).leaseUntil())
                .as("the lease from the election at time 0")
                .isEqualTo(USE);
        cluster.deliver(asked.get(0));
        cluster.settle();
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(1_000 + USE);
        assertThat(cluster.replica(2).leaseUntil()).isEqualTo(NEVER);
    }

    @Test
    void with_five_members_the_second_most_recent_grant_determines_the_end_of_the_lease() {
        Cluster cluster = cluster(Configuration.majority(1, 2, 3, 4, 5));
        cluster.elect(1);
        for (int granter = 2; granter <= 4; granter++) {
            int only = granter;
            now(cluster, 1, 10L * granter);
            requestLeases(cluster, 1);
            cluster.drop(flight -> flight.to() != 1 && flight.to() != only);
        }
        cluster.settle();
        assertThat(cluster.replica(1).leaseUntil())
                .as("every quorum includes the leader or one of the nodes that granted at 30 and 40")
                .isEqualTo(30 + USE);
    }

    @Test
    void the_number_of_grants_that_a_lease_needs_depends_on_the_phase_1_quorum_size() {
        Cluster all = cluster(new Configuration(new Quorums(3, 3, 1), 1, 2, 3));
        all.elect(1);
        now(all, 1, 10);
        requestLeases(all, 1);
        all.drop(flight -> flight.to() == 2);
        all.settle();
        assertThat(all.replica(1).leaseUntil()).isEqualTo(10 + USE);

        Cluster one = cluster(new Configuration(new Quorums(3, 1, 3), 1, 2, 3));
        one.elect(1);
        one.settle();
        now(one, 1, 10);
        requestLeases(one, 1);
        one.drop(flight -> flight.to() == 2);
        one.settle();
        assertThat(one.replica(1).leaseUntil())
                .as("the lease from the election")
                .isEqualTo(USE);
        now(one, 1, 20);
        requestLeases(one, 1);
        one.settle();
        assertThat(one.replica(1).leaseUntil()).isEqualTo(20 + USE);
    }

    @Test
    void a_grantor_promises_no_other_candidate_until_the_lease_expires() {
        Cluster cluster = cluster(Configuration.majority(1, 2, 3));
        cluster.elect(1);
        cluster.settle();
        now(cluster, 2, 1_000);
        requestLeases(cluster, 1);
        cluster.settle(); // The lease is granted until 1100.
        Ballot old = cluster.replica(1).ballot();
        Ballot higher = new Ballot(old.round() + 7, 3);
        for (int i = 0; i < Parameters.DEFAULT.electionTicks(); i++) { // Let the election timeout expire.
            cluster.tick(2);
        }
        now(cluster, 2, 1_099);
        cluster.step(2, new Input.Received(3, new Prepare(higher, 1)));
        cluster.step(2, new Input.Received(3, new PreVote(higher, 0)));
        assertThat(cluster.network)
                .extracting(Cluster.Flight::message)
                .singleElement()
                .matches(said -> said instanceof PreVoteReply reply && !reply.granted());
        assertThat(cluster.replica(2).promised()).isEqualTo(old);

        cluster.step(2, new Input.Received(1, new Prepare(new Ballot(old.round() + 1, 1), 1)));
        assertThat(cluster.replica(2).promised())
                .as("the lease holder may raise its ballot")
                .isEqualTo(new Ballot(old.round() + 1, 1));
        now(cluster, 2, 1_100);
        cluster.step(2, new Input.Received(3, new Prepare(higher, 1)));
        assertThat(cluster.replica(2).promised()).isEqualTo(higher);
    }

    @Test
    void a_grantor_does_not_campaign_until_the_lease_expires() {
        Cluster cluster = cluster(Configuration.majority(1, 2, 3));
        cluster.elect(1);
        now(cluster, 2, 1_000);
        requestLeases(cluster, 1);
        cluster.settle();
        for (int i = 0; i < 5 * Parameters.DEFAULT.electionTicks(); i++) {
            cluster.tick(2);
        }
        assertThat(cluster.network).isEmpty();
        now(cluster, 2, 1_100);
        cluster.tick(2);
        assertThat(cluster.network).extracting(Cluster.Flight::message).hasOnlyElementsOfType(PreVote.class);
    }

    @Test
    void a_restarted_node_votes_but_does_not_promise_until_earlier_grants_have_expired() {
        Cluster cluster = cluster(Configuration.majority(1, 2, 3));
        cluster.elect(1);
        cluster.settle();
        cluster.crash(2);
        cluster.restart(2);
        cluster.step(2, new Input.AwaitLeases(LENGTH));
        Ballot higher = new Ballot(cluster.replica(1).ballot().round() + 7, 3);
        now(cluster, 2, 99);
        cluster.step(2, new Input.Received(3, new Prepare(higher, 1)));
        cluster.step(2, new Input.Received(3, new PreVote(higher, 0)));
        for (int i = 0; i < 5 * Parameters.DEFAULT.electionTicks(); i++) {
            cluster.tick(2);
        }
        assertThat(cluster.network)
                .extracting(Cluster.Flight::message)
                .singleElement()
                .matches(said -> said instanceof PreVoteReply reply && !reply.granted());
        cluster.network.clear();
        cluster.severed = flight -> flight.from() == 3 || flight.to() == 3;
        cluster.propose(1, "a");
        cluster.settle();
        assertThat(cluster.choices).as("chosen by the votes of nodes 1 and 2").hasSize(1);

        now(cluster, 2, 100);
        cluster.step(2, new Input.Received(3, new Prepare(higher, 1)));
        assertThat(cluster.replica(2).promised()).isEqualTo(higher);
    }

    @Test
    void a_node_grants_no_lease_longer_than_its_recorded_limit_and_no_lease_to_a_second_leader() {
        Cluster cluster = cluster(Configuration.majority(1, 2, 3));
        cluster.step(2, new Input.MayGrantLeases(LENGTH - 1));
        cluster.elect(1);
        cluster.settle();
        cluster.step(2, new Input.Received(1, leaseRequest(cluster.replica(1).ballot())));
        assertThat(acks(cluster))
                .containsExactly(new HeartbeatAck(cluster.replica(1).ballot(), 0, 0));
        cluster.network.clear();

        cluster.step(2, new Input.MayGrantLeases(LENGTH));
        cluster.step(2, new Input.Received(1, leaseRequest(cluster.replica(1).ballot())));
        Ballot another = new Ballot(cluster.replica(1).ballot().round() + 1, 3);
        cluster.step(2, new Input.Received(3, leaseRequest(another))); // Other nodes have elected node 3.
        assertThat(acks(cluster))
                .containsExactly(
                        new HeartbeatAck(cluster.replica(1).ballot(), 0, 0, LENGTH, 77),
                        new HeartbeatAck(another, 0, 0));
    }

    private static Heartbeat leaseRequest(Ballot ballot) {
        return new Heartbeat(ballot, 0, 0, 0, LENGTH, 77);
    }

    private static List<Message> acks(Cluster cluster) {
        return cluster.network.stream().map(Cluster.Flight::message).toList();
    }

    @Test
    void a_leader_holds_no_lease_before_recovery_completes_or_after_it_steps_down() {
        Cluster cluster = cluster(Configuration.majority(1, 2, 3));
        cluster.elect(1);
        cluster.severed = flight -> (flight.message() instanceof Message.Accept && flight.to() == 3)
                || flight.message() instanceof Message.Accepted;
        cluster.propose(1, "a"); // Node 2 votes for the value.
        cluster.settle();
        cluster.nodes().forEach(node -> now(cluster, node.id, 1_000));
        cluster.crash(1);
        cluster.severed = flight -> flight.message() instanceof Message.Accept;
        cluster.elect(2);
        cluster.deliverAll(flight -> !(flight.message() instanceof Message.Accept));
        assertThat(cluster.replica(2).isLeader()).isTrue();
        assertThat(cluster.replica(2).leaseUntil())
                .as("node 1's proposal may have been acknowledged")
                .isEqualTo(NEVER);

        cluster.severed = flight -> false;
        cluster.tickAll(2 * Parameters.DEFAULT.heartbeatTicks());
        assertThat(cluster.replica(2).leaseUntil()).isEqualTo(1_000 + USE);
        cluster.step(2, new Input.MayLead(false));
        assertThat(cluster.replica(2).leaseUntil()).isEqualTo(NEVER);
    }

    @Test
    void a_grant_with_a_request_time_in_the_future_is_ignored() {
        Cluster cluster = cluster(Configuration.majority(1, 2, 3));
        cluster.elect(1);
        cluster.settle();
        now(cluster, 1, 50);
        cluster.step(
                1, new Input.Received(2, new HeartbeatAck(cluster.replica(1).ballot(), 0, 0, LENGTH, 51)));
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(USE);
        cluster.step(
                1, new Input.Received(2, new HeartbeatAck(cluster.replica(1).ballot(), 0, 0, LENGTH, 50)));
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(50 + USE);
    }

    @Test
    void granted_and_held_leases_are_part_of_the_replica_state() {
        Cluster cluster = cluster(Configuration.majority(1, 2, 3));
        cluster.elect(1);
        now(cluster, 1, 10);
        now(cluster, 2, 20);
        requestLeases(cluster, 1);
        cluster.settle();
        for (int id = 1; id <= 3; id++) {
            Replica replica = cluster.replica(id);
            Replica restored = Replica.restore(id, cluster.configuration, cluster.parameters, replica.state());
            assertThat(restored.state()).isEqualTo(replica.state());
            assertThat(restored.leaseUntil()).isEqualTo(replica.leaseUntil());
        }
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(10 + USE);
    }
}
