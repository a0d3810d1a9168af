package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.util.SettlingVisitor;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.ResponseChecksum;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import dev.multipaxos.wire.stored.Contacts;
import dev.multipaxos.wire.stored.LeaseLimit;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RuntimeRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Journal state that belongs to no slot, and must therefore be appended again before the segments that contain it are
 * deleted. The protocol's part of this state is the promise, the end of the chosen prefix, and the slot of the last
 * installed snapshot. The rest is held in runtime records: the storage ids and addresses of the peers, whether the
 * other initial members have confirmed this node's storage id, and the maximum duration of granted leases. The last
 * checksum of the responses is kept here too. Owned by the thread that reads or writes the journal.
 */
public final class JournalMetadata {
    /** Further ranges of intact slots are forgotten, and those slots are checked or copied again after a restart. */
    private static final int INTACT_RANGES_MAX = 64;

    private Ballot promised = Ballot.ZERO;
    private long chosenUpTo;
    private long installed;
    private SlotRanges intact = SlotRanges.EMPTY; // From the last record of the installed snapshot.
    // The recorded storage ids of the peers. They are kept by cluster, because one data directory can have had several
    // cluster ids: if its bootstrap configuration is corrected, it is bootstrapped again with a new id.
    private final Map<Peer, PeerStorageRecord> pinned = new TreeMap<>();
    private @Nullable BootstrapConfirmedRecord bootstrapConfirmedRecord;
    private long leaseNanosMax;
    private @Nullable Contacts contacts;
    private @Nullable ResponseChecksum responses;

    /**
     * A member of a cluster. The cluster is 0 if the record comes from an earlier library version, which stored no
     * cluster id.
     */
    private record Peer(long cluster, int node) implements Comparable<Peer> {
        @Override
        public int compareTo(Peer other) {
            return cluster == other.cluster ? Integer.compare(node, other.node) : Long.compare(cluster, other.cluster);
        }
    }

    /** Updates the state from a protocol record in the journal. */
    public void note(Record record) {
        switch (record) {
            case Record.Promised promise -> promised = promised.max(promise.ballot());
            // A vote implies a promise, which must be kept even if the vote is truncated with its slot.
            case Record.Accepted vote -> promised = promised.max(vote.ballot());
            case Record.ChosenUpTo prefix -> chosenUpTo = Math.max(chosenUpTo, prefix.slot());
            case Record.Installed snapshot -> {
                intact = snapshot.slot() >= installed ? snapshot.intact() : intact;
                installed = Math.max(installed, snapshot.slot());
            }
            case Record.Chosen _ -> {}
        }
    }

    /** Updates the state from a runtime record in the journal. */
    public void note(RuntimeRecord record) {
        switch (record) {
            case PeerStorageRecord peer -> {
                PeerStorageRecord unnamed = pinned.get(new Peer(0, peer.node()));
                PeerStorageRecord latest =
                        peer.carrying(null).atLeast(unnamed).atLeast(pinned.get(new Peer(peer.cluster(), peer.node())));
                if (unnamed != null && unnamed.storageId() == peer.storageId()) {
                    pinned.remove(new Peer(0, peer.node())); // superseded by the record that specifies the cluster
                }
                pinned.put(new Peer(peer.cluster(), peer.node()), latest);
            }
            case BootstrapConfirmedRecord confirmation -> bootstrapConfirmedRecord = confirmation;
            case LeaseLimit limit -> leaseNanosMax = limit.nanos();
            case Contacts known -> contacts = known;
        }
    }

    /** Records the checksum that a record in the journal carries. */
    public void note(ResponseChecksum checksum) {
        responses = checksum;
    }

    /** {@return the last checksum of responses; null if there is none} */
    @Nullable
    ResponseChecksum responses() {
        return responses;
    }

    /** {@return the highest ballot promised} */
    public Ballot promised() {
        return promised;
    }

    /** {@return the promise record to append again; null if there is none} */
    Record.@Nullable Promised promise() {
        return promised.equals(Ballot.ZERO) ? null : new Record.Promised(promised);
    }

    /**
     * {@return the record that marks the end of the chosen prefix; null if there is none} The caller appends this
     * record again.
     */
    Record.@Nullable ChosenUpTo mark() {
        return chosenUpTo == 0 ? null : new Record.ChosenUpTo(chosenUpTo);
    }

    /**
     * {@return the record of the last snapshot received from a member; null if there is none} The caller appends this
     * record again, before the record that marks the end of the chosen prefix.
     */
    Record.@Nullable Installed snapshot() {
        return installed == 0 ? null : new Record.Installed(installed, intact);
    }

    /** Implements {@link SettlingVisitor#settled} for the records noted so far. */
    public SettlingVisitor.Slots settled() {
        return settled(chosenSlots(snapshot(), chosenUpTo), 0, chosenUpTo);
    }

    /** {@return the last range of the recorded slots that are chosen and lie after the installed snapshot} */
    public static SettlingVisitor.Slots settled(SlotRanges recorded, long installed, long chosenUpTo) {
        SlotRanges slots = recorded.without(0, installed).without(chosenUpTo + 1, Long.MAX_VALUE);
        int last = slots.count() - 1;
        return last < 0 ? SettlingVisitor.Slots.NONE : new SettlingVisitor.Slots(slots.first(last), slots.last(last));
    }

    /** {@return the slots whose last record holds the chosen value, unless that record is trimmed or lost} */
    static SlotRanges chosenSlots(Record.@Nullable Installed snapshot, long chosenUpTo) {
        long covered = snapshot == null ? 0 : snapshot.slot();
        SlotRanges intact = snapshot == null ? SlotRanges.EMPTY : snapshot.intact();
        return chosenUpTo > covered ? intact.with(covered + 1, chosenUpTo) : intact;
    }

    /**
     * {@return the record for a newly installed snapshot} The record preserves what the journal knows about the slots
     * from {@code retainedFrom} on, which the change feed needs.
     */
    public Record.Installed installing(long slot, long retainedFrom) {
        return installedRecord(slot, chosenSlots(snapshot(), chosenUpTo), retainedFrom);
    }

    /**
     * {@return a record that covers the slots up to this one, and trusts no vote after the last installed snapshot}
     */
    public Record.Installed distrusting(long slot) {
        return new Record.Installed(slot, intact);
    }

    /** {@return the record that declares copied slots intact; null if the journal needs none} */
    Record.@Nullable Installed backfilled(long first, long last, long retainedFrom) {
        return first > installed || intact.containsAll(first, Math.min(last, installed))
                ? null
                : installedRecord(installed, intact.with(first, last), retainedFrom);
    }

    private static Record.Installed installedRecord(long slot, SlotRanges chosen, long retainedFrom) {
        SlotRanges kept = chosen.without(0, retainedFrom - 1).without(slot + 1, Long.MAX_VALUE);
        int excess = kept.count() - INTACT_RANGES_MAX;
        return new Record.Installed(slot, excess > 0 ? kept.without(0, kept.last(excess - 1)) : kept);
    }

    /** {@return the slot of the last installed snapshot recorded in the journal; 0 if there is none} */
    public long installed() {
        return installed;
    }

    /** {@return whether the journal records all slots up to this one as chosen} */
    public boolean marksChosen(long slot) {
        return slot <= Math.max(chosenUpTo, installed);
    }

    /** {@return the recorded storage ids of the peers, each with its cluster id} */
    public Collection<PeerStorageRecord> pinned() {
        return pinned.values();
    }

    /** {@return whether the other initial members have confirmed this storage} */
    public boolean isConfirmed() {
        return bootstrapConfirmedRecord != null;
    }

    /**
     * {@return the maximum duration of leases that this node granted and that may still be valid; 0 if there are none}
     */
    public long leaseNanosMax() {
        return leaseNanosMax;
    }

    /**
     * {@return the last recorded member addresses; empty as long as the cluster still consists of its initial members}
     */
    public List<Contact> contacts() {
        return contacts == null ? List.of() : contacts.contacts();
    }

    /** {@return the runtime records to append again} */
    List<RuntimeRecord> notes() {
        List<RuntimeRecord> notes = new ArrayList<>(pinned.values());
        if (bootstrapConfirmedRecord != null) {
            notes.add(bootstrapConfirmedRecord);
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
