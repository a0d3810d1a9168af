package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.runtime.replication.journal.JournalGrowth;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.SettlingVisitor;
import dev.multipaxos.util.SkippingVisitor;
import dev.multipaxos.wire.BootstrapConfig;
import java.io.IOException;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads the shared journal once at startup. The catalog's records are applied immediately. The groups' records are
 * buffered until the catalog has identified the groups. If the buffer needs too much memory, the longest logs are
 * dropped from the buffer and read again later.
 */
final class SharedReplay implements SkippingVisitor, SettlingVisitor {

    private final SharedJournal journal;
    private final DurableStorage.RecordVisitor catalog;
    private final long heldBytesMax;
    private final Set<Integer> gone = new TreeSet<>();
    private final JournalGrowth growth = new JournalGrowth();
    private long heldBytes;
    private boolean isDamaged;

    SharedReplay(SharedJournal journal, DurableStorage.RecordVisitor catalog, long heldBytesMax) {
        this.journal = journal;
        this.catalog = catalog;
        this.heldBytesMax = heldBytesMax;
    }

    /**
     * A group's snapshot is not known until the replay has ended, so only the group's trimmed slots count as covered.
     */
    @Override
    public long coveredUpTo(int number) {
        if (!(catalog instanceof SkippingVisitor skipping)) {
            return NEEDS_ALL;
        } else if (number == BootstrapConfig.CATALOG) {
            return skipping.coveredUpTo(number);
        }
        return trimmedUpTo(number); // The replay may not reach any record of this group.
    }

    /** Returns a group's last trimmed slot, and remembers the group if it was deleted. */
    private long trimmedUpTo(int number) {
        long trimmedUpTo = journal.storage().trimmedUpTo(number);
        if (trimmedUpTo == GroupTrim.GONE) {
            gone.add(number);
        }
        return trimmedUpTo;
    }

    /** The order of a group's records does not matter, because {@link GroupStorage#replay} reorders them. */
    @Override
    public boolean allowsSkipping(int number, int kind, Bytes body) throws IOException {
        return number != BootstrapConfig.CATALOG
                || (catalog instanceof SkippingVisitor skipping && skipping.allowsSkipping(number, kind, body));
    }

    @Override
    public void at(long position) {
        growth.at(position);
    }

    /** {@return how far the journal has grown since the oldest record that no compaction has trimmed} */
    long grownBytes() {
        return growth.bytes();
    }

    @Override
    public void record(int number, int kind, long slotFrom, long slotTo, Bytes body) throws IOException {
        if (number == BootstrapConfig.CATALOG) {
            growth.add(body.length(), slotTo > 0 && slotTo > trimmedUpTo(number));
            catalog.record(number, kind, slotFrom, slotTo, body);
            return;
        }
        GroupStorage part = part(number);
        growth.add(body.length(), part != null && slotTo > part.trimmedUpTo(number));
        if (part != null) {
            heldBytes += part.found(kind, slotTo, body);
        }
        if (heldBytes > heldBytesMax) {
            dropLongestLogs();
        }
    }

    @Override
    public Slots settled(int number) {
        if (number == BootstrapConfig.CATALOG) {
            return catalog instanceof SettlingVisitor settling ? settling.settled(number) : Slots.NONE;
        }
        GroupStorage part = journal.parts().get(number);
        return part == null ? Slots.NONE : part.settled();
    }

    @Override
    public void damaged(int number, long slotFrom, long slotTo, long promisedRound, int promisedNode)
            throws IOException {
        isDamaged = true;
        if (number == BootstrapConfig.CATALOG) {
            catalog.damaged(number, slotFrom, slotTo, promisedRound, promisedNode);
            return;
        }
        GroupStorage part = part(number);
        if (part != null) {
            part.foundDamaged(
                    slotFrom, slotTo, promisedRound == 0 ? Ballot.ZERO : new Ballot(promisedRound, promisedNode));
        }
    }

    /**
     * Returns null for a removed group. The promise of such a group may be missing from its remaining records, so the
     * group must never run again.
     */
    private @Nullable GroupStorage part(int number) {
        GroupStorage part = journal.parts().get(number);
        if (part != null) {
            return part;
        }
        long trimmedUpTo = trimmedUpTo(number);
        if (trimmedUpTo == GroupTrim.GONE) {
            return null;
        }
        part = journal.part(number);
        part.foundTrimmed(trimmedUpTo);
        return part;
    }

    private void dropLongestLogs() {
        Iterator<HeldRecords> longest = journal.parts().values().stream()
                .map(GroupStorage::held)
                .sorted(Comparator.comparingLong(HeldRecords::bytes).reversed())
                .iterator();
        while (heldBytes > heldBytesMax - heldBytesMax / 8) {
            heldBytes -= longest.next().discard();
        }
    }

    void finish() throws StorageException {
        for (int number : gone) {
            // The previous run may have stopped before deleting the snapshots.
            journal.storage().snapshots().remove(number);
        }
        if (isDamaged) {
            journal.damaged(journal.position());
        }
    }
}
