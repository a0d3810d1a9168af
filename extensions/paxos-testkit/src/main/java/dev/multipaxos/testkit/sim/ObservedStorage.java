package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Wraps the real storage. When the storage syncs, trims or replays records, this wrapper reports those records to the
 * {@link InvariantChecker}.
 */
final class ObservedStorage extends ForwardingStorage {
    private static final int INSTALLED = RecordCodec.kind(new Record.Installed(1));

    private final DurableFacts facts;
    private final InvariantChecker invariantChecker;
    private final Consumer<String> onCorruption;
    private final BooleanSupplier isAtFault;
    private final boolean takesTwoThreads;
    private boolean replayed;

    /**
     * Wraps a storage.
     *
     * @param storage the real storage
     * @param facts the expected contents of the storage's disk
     * @param invariantChecker receives the durable records
     * @param onCorruption receives the location of each corruption that the scrubber finds
     * @param isAtFault true if the disk was corrupted, or if a read has failed since the node last started
     * @param takesTwoThreads whether the event loop, and not only the storage thread, may write the journal
     */
    ObservedStorage(
            DurableStorage storage,
            DurableFacts facts,
            InvariantChecker invariantChecker,
            Consumer<String> onCorruption,
            BooleanSupplier isAtFault,
            boolean takesTwoThreads) {
        super(storage);
        this.takesTwoThreads = takesTwoThreads;
        this.facts = facts;
        this.invariantChecker = invariantChecker;
        this.onCorruption = onCorruption;
        this.isAtFault = isAtFault;
    }

    @Override
    public boolean takesTwoThreads() {
        return takesTwoThreads;
    }

    @Override
    public void replay(RecordVisitor visitor) throws StorageException {
        List<JournalMatch.Found> found = new ArrayList<>();
        super.replay(new ObservingVisitor(visitor) {
            @Override
            public long coveredUpTo(int group) {
                long covered = super.coveredUpTo(group);
                facts.skips(covered);
                return covered;
            }

            // A gap may also have held records of these slots, which the storage does not report as lost.
            @Override
            public Slots settled(int group) {
                Slots settled = super.settled(group);
                found.add(new JournalMatch.Gap(settled.first(), settled.last(), Ballot.ZERO));
                return settled;
            }

            @Override
            public void record(int group, int kind, long slotFrom, long slotTo, Bytes bytes) throws IOException {
                found.add(new JournalMatch.Appended(kind, slotFrom, slotTo, bytes));
                invariantChecker.checksums().journaled(facts.node(), kind, bytes);
                visitor.record(group, kind, slotFrom, slotTo, bytes);
            }

            @Override
            public void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode)
                    throws IOException {
                Ballot promised = promisedRound == 0 ? Ballot.ZERO : new Ballot(promisedRound, promisedNode);
                found.add(new JournalMatch.Gap(slotFrom, slotTo, promised));
                visitor.damaged(group, slotFrom, slotTo, promisedRound, promisedNode);
            }
        });
        replayed = true;
        facts.recovered(found);
        reportSynced(); // all replayed records are durable
    }

    @Override
    public void append(
            int group,
            int kind,
            long slotFrom,
            long slotTo,
            long promisedRound,
            int promisedNode,
            Bytes head,
            Bytes body)
            throws StorageException {
        byte[] bytes = new byte[head.length() + body.length()];
        head.toByteBuffer().get(bytes, 0, head.length());
        body.toByteBuffer().get(bytes, head.length(), body.length());
        if (kind == INSTALLED && decode(kind, Bytes.wrap(bytes)) instanceof Record.Installed installed) {
            facts.checkInstalled(installed.slot());
        }
        invariantChecker.checksums().journaled(facts.node(), kind, Bytes.wrap(bytes));
        facts.append(new JournalMatch.Appended(
                // Record the append first, because a failed append may still take effect.
                kind, slotFrom, slotTo, Bytes.wrap(bytes)));
        long before = durablePosition();
        super.append(group, kind, slotFrom, slotTo, promisedRound, promisedNode, head, body);
        if (durablePosition() != before) { // The batch or the segment was full.
            facts.appendedAt(durablePosition());
        }
    }

    @Override
    public void sync() throws StorageException {
        super.sync();
        reportSynced();
    }

    @Override
    public void idle() throws StorageException {
        super.idle();
        reportSynced();
    }

    @Override
    public void trim(int group, long upTo, long restatedFrom, long keepBytes) throws StorageException {
        facts.trims(upTo, restatedFrom); // Record the trim first, because a failed trim may still take effect.
        super.trim(group, upTo, restatedFrom, keepBytes);
        facts.trimmed(upTo);
        reportSynced(); // a trim syncs all earlier records first
    }

    @Override
    public long trimmedUpTo(int group) {
        long upTo = super.trimmedUpTo(group);
        facts.checkTrimPoint(upTo);
        return upTo;
    }

    @Override
    public void watch(DamageListener listener) {
        super.watch(new DamageListener() {
            @Override
            public void journalDamaged(String where, long upTo) {
                onCorruption.accept(where);
                listener.journalDamaged(where, upTo);
            }

            @Override
            public void snapshotDamaged(SnapshotStore.Id id) {
                onCorruption.accept(id.toString());
                listener.snapshotDamaged(id);
            }
        });
    }

    @Override
    public SnapshotStore snapshots() {
        return new ObservedSnapshots(super.snapshots(), facts, invariantChecker, () -> !replayed, isAtFault);
    }

    private void reportSynced() throws StorageException {
        List<JournalMatch.Appended> synced = facts.synced();
        facts.position(durablePosition());
        for (JournalMatch.Appended record : synced) {
            if (!RecordCodec.isRuntimes(record.kind())) {
                invariantChecker.consensus().durable(facts, decode(record.kind(), record.bytes()));
            }
        }
    }

    private static Record decode(int kind, Bytes bytes) {
        try {
            return RecordCodec.decode(kind, bytes);
        } catch (WireException e) {
            throw new AssertionError("a record that was written cannot be read: kind " + kind + ", " + bytes, e);
        }
    }
}
