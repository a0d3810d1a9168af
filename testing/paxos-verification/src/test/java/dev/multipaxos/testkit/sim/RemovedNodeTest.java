package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Members;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Replica;
import dev.multipaxos.wire.peer.ControlMessage;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests a node that has missed its removal. It learns of that only from the handshake of a new connection. */
class RemovedNodeTest {
    private static final long WAIT_MICROS = 2_000_000;

    private final NodeSimulation simulation = LongStream.iterate(1, seed -> seed + 1)
            .mapToObj(seed -> new Simulation(seed, SimulationConfig.parse("nodes=3,faults=none,force=NEW_MEMBERS")))
            .filter(run -> run.describe().contains("phase1=2, phase2=2"))
            .map(run -> (NodeSimulation) run.cluster())
            .findFirst()
            .orElseThrow();

    @Test
    void a_removed_node_stops_although_a_joining_node_answers_its_pre_votes() {
        startWithJoiningNode();
        List.of(1, 2).forEach(member -> simulation.network().cut(member, 3));
        removeNode3();
        // Members do not replace a lost connection to a removed node.
        List.of(1, 2).forEach(member -> simulation.node(member).transport().disconnect(3));
        simulation.network().heal();

        await("the removed node stops", simulation.node(3)::isGone);
    }

    @Test
    void a_removed_node_stops_although_a_joining_node_answers_its_catch_up_requests() {
        startWithJoiningNode();
        // Node 3 hears that slots are chosen, but does not get them.
        simulation.network().filter =
                (from, to, frame) -> from != 3 && (to != 3 || SteppedHosts.decoded(frame) instanceof Message.Heartbeat);
        removeNode3();
        // Node 5 never starts, so node 4 receives the log without becoming a member.
        leader().changeMembers(new Members.Request(2, Set.of(), Set.of(4, 5), 3, 3, Duration.ofMinutes(1), null));
        await(
                "the joining node has the log",
                () -> simulation.node(4).replica().register().isRemoved(3));
        Replica behind = simulation.node(3).replica();
        assertThat(behind.knownUpTo()).isGreaterThanOrEqualTo(behind.slotOut());
        // Members that have forgotten a removed node answer only its probes.
        simulation.network().filter = (from, to, frame) ->
                to != 3 || from == 4 || SteppedHosts.decoded(frame) instanceof ControlMessage.Probe;

        await("the removed node stops", simulation.node(3)::isGone);
    }

    private void startWithJoiningNode() {
        simulation.nodes().forEach(SimulatedNode::start);
        SimulatedNode joining = simulation.node(4);
        await("the bootstrap", () -> simulation.frozen().formQuorums(Set.of(1, 2, 3)));
        simulation.changes().join(joining, simulation.node(3));
        await(
                "the joining node is connected",
                () -> joining.group().status().peers().connected().contains(3));
    }

    private void removeNode3() {
        await("a leader", () -> leader().isLeader());
        leader().changeMembers(new Members.Request(1, Set.of(3), Set.of(), 2, 2, Duration.ofSeconds(1), null));
        await(
                "the removal",
                () -> !simulation.frozen().isMember(3) && simulation.frozen().isSettled());
    }

    private SimulatedNode leader() {
        return simulation.node(simulation.node(1).isLeader() ? 1 : 2);
    }

    private void await(String what, BooleanSupplier condition) {
        for (long end = simulation.now() + WAIT_MICROS; !condition.getAsBoolean(); simulation.step()) {
            assertThat(simulation.now()).as("the time until %s", what).isLessThan(end);
        }
    }
}
