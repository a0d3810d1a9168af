package dev.multipaxos.core;

import static dev.multipaxos.core.Changes.proposeSome;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.QuorumRead;
import dev.multipaxos.core.Message.QuorumReadReply;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests quorum reads, which any node can confirm without the leader ({@code docs/internals/protocol.md} §9). */
class QuorumReadsTest {

    private static boolean isAboutReads(Cluster.Flight flight) {
        return flight.message() instanceof QuorumRead || flight.message() instanceof QuorumReadReply;
    }

    @Test
    void a_follower_confirms_a_read_without_a_leader() {
        Cluster cluster = Cluster.of(1, 2, 3);
        cluster.elect(1);
        proposeSome(cluster, "before");
        cluster.tickAll(5);
        cluster.crash(1);
        cluster.step(3, new Input.QuorumRead(7));
        cluster.deliverAll(QuorumReadsTest::isAboutReads);
        assertThat(cluster.node(3).readyReads).containsEntry(7L, 3L);
    }

    @Test
    void a_read_waits_until_the_slots_that_a_member_has_accepted_are_executed() {
        Cluster cluster = Cluster.of(1, 2, 3);
        cluster.elect(1);
        cluster.severed = flight -> flight.to() == 3 && !isAboutReads(flight);
        cluster.propose(1, "unknown to node 3");
        cluster.settle();
        cluster.step(3, new Input.QuorumRead(7));
        cluster.settle();
        assertThat(cluster.node(3).readyReads).isEmpty();
        cluster.severed = flight -> false;
        cluster.tickAll(10);
        assertThat(cluster.node(3).readyReads).containsEntry(7L, 1L);
    }

    @Test
    void a_read_without_a_quorum_is_refused_within_the_election_timeout() {
        Cluster cluster = Cluster.of(1, 2, 3);
        cluster.elect(1);
        cluster.severed = flight -> flight.to() == 3 || flight.from() == 3;
        cluster.step(3, new Input.QuorumRead(7));
        for (int i = 0; i < cluster.parameters.electionTicks(); i++) {
            cluster.tick(3);
        }
        assertThat(cluster.node(3).refusedReads).containsExactly(7L);
        assertThat(cluster.replica(3).state().memory().quorumReads()).isNull();
    }

    /**
     * Node 1 is the only member up to slot 4, and node 2 is the only member after that slot. Node 9 has only reached
     * slot 3 when it starts the read.
     */
    @Test
    void a_read_needs_a_quorum_of_the_configuration_that_applies_after_the_reported_slot() {
        Parameters parameters = Changes.parameters(4);
        Members members = InitialMembers.members(9, parameters, Configuration.majority(1));
        members.install(3, members.register().after(1, new Value.Reconfigure(7, 0, Configuration.majority(2))));
        ReplicatedLog log = new ReplicatedLog(16, 0);
        Learner learner = new Learner(log, members, Durable.EMPTY);
        List<String> emitted = new ArrayList<>();
        Effects effects = (Effects) Proxy.newProxyInstance(
                Effects.class.getClassLoader(), new Class<?>[] {Effects.class}, (proxy, method, given) -> {
                    emitted.add(method.getName() + " " + given[0] + (given.length > 1 ? " " + given[1] : ""));
                    return null;
                });
        learner.install(3, effects);
        emitted.clear();
        QuorumReads reads = new QuorumReads(9, parameters, members, log, learner);
        reads.onRead(7);
        reads.endTurn(effects);
        reads.onReply(1, new QuorumReadReply(7, 4));
        reads.endTurn(effects);
        assertThat(emitted).as("slot 4 is not executed yet").containsExactly("send 1 QuorumRead[round=7]");

        learner.install(4, effects);
        emitted.clear();
        reads.endTurn(effects);
        assertThat(emitted).containsExactly("send 2 QuorumRead[round=8]");
        reads.onReply(2, new QuorumReadReply(8, 4));
        reads.endTurn(effects);
        assertThat(emitted).containsExactly("send 2 QuorumRead[round=8]", "readReady 7 4");
    }

    @Test
    void a_member_that_has_lost_votes_does_not_respond() {
        Cluster cluster = Cluster.of(1, 2, 3);
        cluster.elect(1);
        cluster.severed = flight -> flight.to() == 3;
        proposeSome(cluster, "on two disks");
        cluster.crash(2);
        cluster.damage(2, record -> record instanceof Record.Accepted vote && vote.slot() == 3);
        cluster.restart(2);
        cluster.severed = flight -> false;
        cluster.step(3, new Input.QuorumRead(7));
        List<Cluster.Flight> question = List.copyOf(cluster.network);
        question.stream().filter(flight -> flight.to() == 2).forEach(cluster::deliver);
        assertThat(cluster.network).noneMatch(flight -> flight.message() instanceof QuorumReadReply);
    }

    @Test
    void a_response_to_a_request_from_before_a_restart_is_ignored() {
        Cluster cluster = Cluster.of(1, 2, 3);
        cluster.elect(1);
        cluster.step(3, new Input.QuorumRead(7));
        cluster.deliverAll(flight -> flight.message() instanceof QuorumRead);
        cluster.crash(3);
        cluster.propose(1, "acknowledged");
        cluster.deliverAll(flight -> flight.to() != 3);
        assertThat(cluster.choices).hasSize(1);
        cluster.restart(3);
        cluster.step(3, new Input.QuorumRead(1 << 20)); // As in the runtime, read tokens are higher after a restart.
        cluster.deliverAll(flight -> flight.message() instanceof QuorumReadReply);
        assertThat(cluster.node(3).readyReads).isEmpty();
    }
}
