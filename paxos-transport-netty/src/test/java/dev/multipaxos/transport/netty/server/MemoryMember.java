package dev.multipaxos.transport.netty.server;

import dev.multipaxos.Codec;
import dev.multipaxos.NodeListener;
import dev.multipaxos.runtime.config.MemberOptions;
import dev.multipaxos.runtime.config.NodeSettings;
import dev.multipaxos.runtime.execution.Stateless;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.node.SteppedNode;
import java.io.IOException;

/** A standalone node of a {@link MemoryCluster}. */
final class MemoryMember extends MemoryServer {
    private static final class Witness extends CountingMachine implements Stateless {}

    final CountingMachine machine;
    final SteppedNode<String, String> node;
    private boolean isWriting;

    MemoryMember(int id, MemoryCluster.Setup setup) throws IOException {
        super(id, id == setup.witness());
        machine = isWitness ? new Witness() : new CountingMachine();
        MemberOptions options = options(setup);
        node = SteppedNode.start(
                new NodeSettings<>(options, new NodeListener() {}, machine, Codec.utf8(), Codec.utf8()), new Wiring() {
                    @Override
                    public TimeSource time() {
                        return MemoryMember.this;
                    }
                });
    }

    @Override
    GroupRuntime<String, String> openGroup() {
        return node.group();
    }

    @Override
    boolean runThreads() throws IOException {
        if (node.hasEvents() || nanoTime() >= node.nextTickNanos()) {
            node.turn();
        }
        if (node.hasRecords() && !isWriting) {
            node.write();
            isWriting = isDiskHung;
            if (!isWriting) {
                node.sync();
            }
        }
        node.checkCommands();
        if (node.hasChosen() && beginsToApply()) {
            node.execute(applyNanos == 0 ? Integer.MAX_VALUE : 1);
        }
        if (node.hasCatchUpRequests() && !isDiskHung) {
            node.serveCatchUpRequest();
        }
        if (node.hasCaptured() && !isDiskHung) {
            node.writeSnapshot();
        }
        if (node.hasTransfers() && !isDiskHung) {
            node.transfer();
        }
        return node.hasEvents();
    }
}
