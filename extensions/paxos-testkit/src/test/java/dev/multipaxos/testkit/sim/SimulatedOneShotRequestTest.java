package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport.Answer;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests disconnects and one-shot requests (a single request on a connection of its own) in the simulated transport. */
class SimulatedOneShotRequestTest {

    private static final SimulationConfig THREE_NODES = new SimulationConfig(3, 3, List.of());
    private static final long EVENTS = 20_000;

    private final List<String> outcomes = new ArrayList<>();

    private void ask(SimulatedNode asker, String address) {
        ClientMessage question = new ClientMessage.Submit(
                1, Commands.encode(List.of(new Command(Command.Kind.OPEN, 12_345, 0, 0, Bytes.EMPTY))));
        Bytes frame = SimulatedTransport.frame(ClientCodec.head(question), ClientCodec.body(question));
        ask(asker, address, Hello.PROTOCOL_VERSION, frame);
    }

    private void ask(SimulatedNode asker, String address, int protocolVersion, Bytes frame) {
        Bytes hello = HelloCodec.encode(new Hello.Client(protocolVersion, 0, 1));
        asker.transport().ask(address, hello, frame, new Answer() {
            @Override
            public void answered(Bytes answer) {
                outcomes.add("answer: " + answer);
            }

            @Override
            public void failed(String why) {
                outcomes.add(why);
            }
        });
    }

    /** {@return the trace hash of a run in which the given action is executed after 100 ms} */
    private long run(Consumer<NodeSimulation> what) {
        NodeSimulation simulation = new NodeSimulation(7, THREE_NODES, new Registers(), FaultHook.NONE);
        simulation.after(100_000, () -> what.accept(simulation));
        return simulation.run(EVENTS, null).traceHash();
    }

    @Test
    void a_member_responds_and_the_same_seed_gives_the_same_response() {
        long first = run(simulation -> ask(simulation.node(1), "node-2:1"));
        long second = run(simulation -> ask(simulation.node(1), "node-2:1"));
        assertThat(outcomes).hasSize(2).allMatch(text -> text.startsWith("answer: "));
        assertThat(outcomes.get(0)).isEqualTo(outcomes.get(1));
        assertThat(first).isEqualTo(second);
    }

    @Test
    @Tag("slow")
    void a_request_fails_if_the_peer_is_unreachable_or_refuses_the_request_or_does_not_respond() {
        run(simulation -> ask(simulation.node(1), "node-9:1"));
        run(simulation -> ask(simulation.node(1), "node-2:1", 99, Bytes.EMPTY));
        run(simulation -> ask(simulation.node(1), "node-2:1", Hello.PROTOCOL_VERSION, Bytes.utf8("gibberish")));
        assertThat(outcomes).hasSize(3);
        assertThat(outcomes.get(0)).isEqualTo("node-9:1: it cannot be reached");
        assertThat(outcomes.get(1)).startsWith("node-2:1: it refuses: ").contains("99");
        assertThat(outcomes.get(2)).isEqualTo("node-2:1: no answer came within 100000 µs");
    }

    @Test
    void a_pending_request_fails_when_its_node_stops() {
        run(simulation -> {
            ask(simulation.node(1), "node-2:1");
            simulation.node(1).stop();
            simulation.restartLater(simulation.node(1));
        });
        assertThat(outcomes).containsExactly("node-2:1: this node's transport was closed");
    }

    /** The test sends invalid frames, which would fail the run if they were delivered. */
    @Test
    void frames_queued_for_a_node_are_dropped_when_it_is_disconnected() {
        List<Boolean> queued = new ArrayList<>();
        Consumer<NodeSimulation> disconnects = simulation -> {
            SimulatedTransport one = simulation.node(1).transport();
            queued.add(one.send(2, Bytes.EMPTY, Bytes.utf8("gibberish")));
            one.disconnect(2);
            queued.add(one.send(2, Bytes.EMPTY, Bytes.utf8("gibberish")));
            one.flush();
        };
        run(simulation -> {
            disconnects.accept(simulation);
            simulation.after(50_000, () -> simulation.node(1).transport().connect(2, "node-2:1"));
            simulation.after(100_000, () -> {
                disconnects.accept(simulation);
                simulation.node(1).transport().connect(2, "node-2:1");
            });
        });
        assertThat(queued).containsExactly(true, false, true, false);
    }
}
