package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A node whose commands are text. */
class NodeApplication implements Application {

    final PaxosNode<String, String> node;
    private final Supplier<List<String>> lines;

    NodeApplication(StateMachine<String, String> machine, Supplier<List<String>> lines, Setup setup) {
        this.lines = lines;
        node = PaxosNode.builder(machine, Codec.utf8(), Codec.utf8())
                .member(setup.id(), setup.founders())
                .storage(setup.storage())
                .transport(setup.transport())
                .timing(TIMING)
                .retention(RETENTION)
                .start();
    }

    static Application of(History history, Setup setup) {
        return new NodeApplication(history, history::lines, setup);
    }

    static Application withStore(Setup setup) {
        StoredLanes lanes = new StoredLanes(setup.directory().resolve("store"));
        return new NodeApplication(lanes, () -> lines(lanes.text()), setup);
    }

    /** Splits the text of {@link Lanes} into its verdict and one line for each lane. */
    static List<String> lines(String lanes) {
        return List.of(lanes.split(" \\{|, |}"));
    }

    /** Proposes one command alone, and two that can share a slot. */
    @Override
    public void write(int round) {
        String lane = Application.name(round);
        node.propose(Lanes.paddedCommand(lane, 1)).join();
        CompletableFuture.allOf(
                        node.propose(Lanes.paddedCommand(lane, 2)), node.propose(Lanes.paddedCommand(lane + "b", 1)))
                .join();
    }

    @Override
    public List<String> state() {
        return node.read(Consistency.LINEARIZABLE, lines).join();
    }

    @Override
    public void snapshot() {
        node.snapshot().join();
    }

    @Override
    public void remove(int id) {
        node.members().remove(id).future().join();
    }

    @Override
    public void close() {
        node.close();
    }
}
