package dev.multipaxos.runtime.journal;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.wire.Confirmed;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.Contacts;
import dev.multipaxos.wire.LeaseLimit;
import dev.multipaxos.wire.Pinned;
import dev.multipaxos.wire.RuntimeRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the journal says that touches no slot, and so must be said again before the part of the journal that says it may go: the
 * promise, the mark of the chosen prefix as it was recorded, the last snapshot that was installed, who is
 * pinned, whether this storage is confirmed, and how long the leases may have been that it granted. Owned by whoever reads or
 * writes the journal.
 */
public final class Standing {

    private Ballot promised = Ballot.ZERO;
    private long chosenUpTo;
    private long installed;
    private final Map<Peer, Pinned> pinned = new TreeMap<>(); // of every cluster that this storage was ever founded as
    private @Nullable Confirmed confirmed;
    private long leaseNanosMax;
    private @Nullable Contacts contacts;

    /** A member of a cluster; before a storage was founded anew its cluster had no name in it, and is 0. */
    private record Peer(long cluster, int node) implements Comparable<Peer> {
        @Override
        public int compareTo(Peer other) {
            return cluster == other.cluster ? Integer.compare(node, other.node) : Long.compare(cluster, other.cluster);
        }
    }

    /** A record of the protocol is in the journal. */
    public void note(Record record) {
        if (record instanceof Record.Promised promise) {
            promised = promised.max(promise.ballot());
        } else if (record instanceof Record.Accepted vote) {
            promised = promised.max(vote.ballot()); // which is a promise too, and may go with its slot
        } else if (record instanceof Record.ChosenUpTo prefix) {
            chosenUpTo = Math.max(chosenUpTo, prefix.slot());
        } else if (record instanceof Record.Installed snapshot) {
            installed = Math.max(installed, snapshot.slot());
        }
    }

    /** A record of the runtime is in the journal. */
    public void note(RuntimeRecord record) {
        if (record instanceof Pinned peer) {
            Pinned unnamed = pinned.get(new Peer(0, peer.node()));
            Pinned latest =
                    peer.carrying(null).atLeast(unnamed).atLeast(pinned.get(new Peer(peer.cluster(), peer.node())));
            if (unnamed != null && unnamed.storageId() == peer.storageId()) {
                pinned.remove(new Peer(0, peer.node())); // it is said again, with its cluster
            }
            pinned.put(new Peer(peer.cluster(), peer.node()), latest);
        } else if (record instanceof Confirmed confirmation) {
            confirmed = confirmation;
        } else if (record instanceof LeaseLimit limit) {
            leaseNanosMax = limit.nanos();
        } else if (record instanceof Contacts known) {
            contacts = known;
        }
    }

    /** {@return the highest ballot promised} */
    public Ballot promised() {
        return promised;
    }

    /** {@return the promise, to be said again; null if there is none} */
    Record.@Nullable Promised promise() {
        return promised.equals(Ballot.ZERO) ? null : new Record.Promised(promised);
    }

    /** {@return the mark, to be said again; null if there is none} */
    Record.@Nullable ChosenUpTo mark() {
        return chosenUpTo == 0 ? null : new Record.ChosenUpTo(chosenUpTo);
    }

    /** {@return the last snapshot that came from a member, to be said again before the mark; null if there is none} */
    Record.@Nullable Installed snapshot() {
        return installed == 0 ? null : new Record.Installed(installed);
    }

    /** {@return the end of the last snapshot that the journal says stands for the log; 0 if it says of none} */
    public long installed() {
        return installed;
    }

    /** {@return whether the journal says that all slots up to this one are chosen} */
    public boolean vouchesFor(long slot) {
        return slot <= Math.max(chosenUpTo, installed);
    }

    /** {@return who is pinned, as a member of which cluster} */
    public Collection<Pinned> pinned() {
        return pinned.values();
    }

    /** {@return whether the other founders have confirmed this storage} */
    public boolean isConfirmed() {
        return confirmed != null;
    }

    /** {@return how long the leases may be that this node has granted and that may still last; 0 if there are none} */
    public long leaseNanosMax() {
        return leaseNanosMax;
    }

    /** {@return where members were when that was written last; none while they are the founders} */
    public List<Contact> contacts() {
        return contacts == null ? List.of() : contacts.contacts();
    }

    /** {@return what the runtime has written, to be said again} */
    List<RuntimeRecord> notes() {
        List<RuntimeRecord> notes = new ArrayList<>(pinned.values());
        if (confirmed != null) {
            notes.add(confirmed);
        }
        if (leaseNanosMax > 0) {
            notes.add(new LeaseLimit(leaseNanosMax));
        }
        if (contacts != null) {
            notes.add(contacts);
        }
        return notes;
    }
}
