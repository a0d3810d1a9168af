package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.state.divergence.DivergenceDetector;
import dev.multipaxos.wire.peer.ControlMessage.ReplicaDigest;
import java.util.Set;
import java.util.stream.Collectors;

/** Connects divergence detection to the rest of the node. Owned by the event loop. */
record DivergenceContext(Replica replica, PeerNetwork network, JournalQueue storage, NodeListener listener)
        implements DivergenceDetector.Context {

    @Override
    public Set<Integer> holders() {
        return members().stream().filter(node -> !network.isWitness(node)).collect(Collectors.toSet());
    }

    @Override
    public Set<Integer> members() {
        return replica.register().members().nodes();
    }

    @Override
    public boolean hasHistory() {
        return replica.chosenUpTo() > 0;
    }

    @Override
    public boolean isConnected(int peer) {
        return network.isConnected(peer);
    }

    @Override
    public void send(int peer, ReplicaDigest digest) {
        network.send(peer, digest);
    }

    @Override
    public void broadcast(ReplicaDigest digest) {
        for (int node : network.connected()) {
            if (network.hasAnnounced(node)) {
                network.send(
                        node,
                        network.isWitness(node) ? ReplicaDigest.of(digest.history(), digest.wantsResponse()) : digest);
            }
        }
    }

    @Override
    public void stop(StorageRefused why) {
        storage.refuse(why); // before the node stops, it must durably mark its data directory as unusable
    }

    @Override
    public String replacementAdvice(int member) {
        return network.handshake().advice().replace(member);
    }

    @Override
    public void reportDivergence(String what) {
        listener.divergenceDetected(what);
    }
}
