package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.divergence.DivergenceDetector;
import dev.multipaxos.runtime.journal.JournalQueue;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage.ReplicaDigest;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Connects divergence detection to the rest of the node. Owned by the event loop. */
record DivergenceContext(
        Replica replica,
        AddressBook addresses,
        Handshake handshake,
        Supplier<Set<Integer>> connected,
        Outbox outbox,
        JournalQueue storage,
        NodeListener listener)
        implements DivergenceDetector.Context {

    @Override
    public Set<Integer> holders() {
        return replica.register().members().nodes().stream()
                .filter(this::hasState)
                .collect(Collectors.toSet());
    }

    private boolean hasState(int node) {
        return addresses.kind(node) != Contact.Kind.WITNESS;
    }

    @Override
    public void broadcast(ReplicaDigest digest) {
        for (int node : connected.get()) {
            if (hasState(node) && handshake.levels(node).covers(FeatureLevels.COPIES)) {
                outbox.send(node, digest);
            }
        }
    }

    @Override
    public void stop(StorageRefused why) {
        storage.refuse(why); // before the node stops, it must durably mark its data directory as unusable
    }

    @Override
    public String replacementAdvice(int member) {
        return handshake.advice().replace(member);
    }

    @Override
    public void reportDivergence(String what) {
        listener.divergenceDetected(what);
    }
}
