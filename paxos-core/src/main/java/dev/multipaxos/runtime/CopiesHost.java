package dev.multipaxos.runtime;

import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.copies.Copies;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.Edge.CopyDigest;
import dev.multipaxos.wire.Levels;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Connects divergence detection to the rest of the node. Owned by the event loop. */
record CopiesHost(
        Replica replica,
        AddressBook addresses,
        Handshake handshake,
        Supplier<Set<Integer>> connected,
        Outbox outbox,
        JournalJob storage,
        NodeListener listener)
        implements Copies.Host {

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
    public void say(CopyDigest digest) {
        for (int node : connected.get()) {
            if (hasState(node) && handshake.levels(node).covers(Levels.COPIES)) {
                outbox.send(node, digest);
            }
        }
    }

    @Override
    public void stop(StorageRefused why) {
        storage.refuse(why); // the refusal must be durable before the node stops
    }

    @Override
    public void differ(String what) {
        listener.divergenceDetected(what);
    }
}
