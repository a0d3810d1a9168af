package dev.multipaxos.transport.netty.server;

import dev.multipaxos.Codec;
import dev.multipaxos.NodeListener;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.node.SteppedNode;
import dev.multipaxos.runtime.state.execution.Stateless;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A standalone node of a {@link MemoryCluster}. */
final class MemoryMember extends MemoryServer {
    private static final class Witness extends CountingMachine implements Stateless {}

    private final class PeerEvents implements NodeListener {
        @Override
        public void peerConnected(int peer) {
            peerEvents.add("reached " + peer);
        }

        @Override
        public void peerDisconnected(int peer) {
            peerEvents.add("lost " + peer);
        }
    }

    final List<String> peerEvents = new ArrayList<>();
    final CountingMachine machine;
    final SteppedNode<String, String> node;
    private boolean isWriting;

    MemoryMember(int id, MemoryCluster.Setup setup) throws IOException {
        super(id, id == setup.witness());
        machine = isWitness ? new Witness() : new CountingMachine();
        MemberOptions options = options(setup);
        node = SteppedNode.start(
                new NodeSettings<>(options, new PeerEvents(), machine, Codec.utf8(), Codec.utf8()), new Wiring() {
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
