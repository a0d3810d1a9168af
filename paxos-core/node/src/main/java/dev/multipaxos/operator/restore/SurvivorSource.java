package dev.multipaxos.operator.restore;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.operator.SurvivingStores;
import dev.multipaxos.operator.SurvivingStores.Replica;
import dev.multipaxos.runtime.cluster.startup.PortCheck;
import dev.multipaxos.runtime.cluster.startup.RecordedStores;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.replication.journal.LogExtent;
import dev.multipaxos.runtime.state.checkpoint.SavedSnapshots;
import dev.multipaxos.runtime.state.execution.SnapshotInput;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.SettlingVisitor;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.SnapshotCodec;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A restore source that reads the data directory of a member that has survived the loss of a majority. The values that
 * the member voted for are treated as chosen, up to the first slot without a vote. The reason is that a majority may
 * have voted for the same values, in which case a client may already have received an acknowledgment.
 *
 * <p>If the state machine has a store that is ahead of the newest snapshot, the store takes that snapshot's place.
 */
public final class SurvivorSource implements RestoreSource {
    public static final SurvivingStores NO_STORES = replica -> List.of();

    /** The amount of log that is read in one call. */
    private static final int READ_BYTES = 4 << 20;

    private final DurableStorage storage;
    private final SnapshotStore snapshots;
    private final SalvagedStorage whole; // On a host, the storage that all groups share.
    private final BootstrapConfig bootstrapConfig;
    private final int node;
    private final int group;
    private final SnapshotStore.@Nullable Id snapshot;
    private final @Nullable SurvivorStore store;
    private final RecordedStores recorded;
    private final long snapshotTimeMillis;
    private final SlotRanges slots; // The slots that the journal has records for.
    private final long last;
    private final long chosenUpTo;
    private final List<String> warnings = new ArrayList<>();
    private final long storageId;
    private final LogExtent extent;
    private final long timeMillis;
    private final boolean lostVotes; // Whether the journal shows that it held slots after the last restorable one.
    private final boolean hasDiverged;
    private String damage = ""; // Why a snapshot cannot be used, for the end of a sentence.

    /**
     * Opens a data directory in the same way as a starting node does, so the directory must not be in use.
     *
     * @throws IOException if the storage cannot be read or lacks required data
     */
    public static SurvivorSource open(DurableStorage storage, SurvivingStores stores) throws IOException {
        SalvagedStorage whole = new SalvagedStorage(storage);
        SurvivorSource source = open(whole, whole, stores);
        if (source.last == 0 && whole.lacksEnd()) {
            source.close();
            throw new IOException(storage + " has lost its journal, and no snapshot or store was found. If the state"
                    + " is in a store, specify its directory (--store). Otherwise use another member or a backup");
        }
        return source;
    }

    /** Opens a node's storage, or the catalog's part of a host's storage. */
    static SurvivorSource open(DurableStorage storage, SalvagedStorage whole, SurvivingStores stores)
            throws IOException {
        BootstrapConfig bootstrapConfig = bootstrapConfigOf(storage);
        int node = storage.node();
        if (node < 0) {
            throw PortCheck.lacks(storage, "node", "a recovery");
        }
        storage.salvage();
        long storageId = storage.open(node, Objects.requireNonNull(storage.foundingRecord()))
                .storageId();
        try {
            RecordedStores recorded = new RecordedStores(storage);
            Replica replica =
                    new Replica(node, storageId, RecordedStores.NODE, "", 0, recorded.directory(RecordedStores.NODE));
            return new SurvivorSource(
                    storage, whole, bootstrapConfig, bootstrapConfig.group(), recorded, replica, stores);
        } catch (Throwable failure) {
            storage.close();
            throw failure;
        }
    }

    /** Reads one group's part of the storage of a host, given the source for that host's catalog. */
    static SurvivorSource ofPart(
            DurableStorage part, SurvivorSource catalog, GroupEntry entry, int number, SurvivingStores stores)
            throws IOException {
        Replica replica = new Replica(
                catalog.node,
                catalog.storageId,
                entry.type(),
                entry.name(),
                number,
                catalog.recorded.directory(entry.type()));
        return new SurvivorSource(
                part, catalog.whole, catalog.bootstrapConfig, number, catalog.recorded, replica, stores);
    }

    /** {@return the bootstrap configuration of a storage that is not open} */
    public static BootstrapConfig bootstrapConfigOf(DurableStorage storage) throws IOException {
        Bytes stored = storage.foundingRecord();
        if (stored == null) {
            throw PortCheck.lacks(storage, "foundingRecord and node", "a recovery");
        } else if (stored.length() == 0) {
            throw new IOException(storage + " is empty");
        }
        try {
            return BootstrapConfigCodec.decode(stored);
        } catch (WireException e) {
            throw new IOException(storage + ": " + e.getMessage(), e);
        }
    }

    private SurvivorSource(
            DurableStorage storage,
            SalvagedStorage whole,
            BootstrapConfig bootstrapConfig,
            int group,
            RecordedStores recorded,
            Replica replica,
            SurvivingStores stores)
            throws IOException {
        this.storage = storage;
        this.snapshots = new SavedSnapshots(storage.snapshots(), stores::locateSave);
        this.whole = whole;
        this.bootstrapConfig = bootstrapConfig;
        this.node = replica.node();
        this.group = group;
        this.storageId = replica.storageId();
        this.recorded = recorded;
        Requirement required = Requirement.decode(storage.required());
        this.hasDiverged = required.differs();
        warnOfRefusal(required.refusal());
        Votes votes = new Votes();
        storage.replay(votes);
        long needed = Math.max(storage.trimmedUpTo(group), votes.installed);
        this.snapshot = newest(needed, votes);
        this.store = findStore(stores, replica, needed);
        this.snapshotTimeMillis = store != null ? store.timeMillis() : snapshot == null ? 0 : timeOf(snapshot);
        this.slots = votes.slots;
        this.last = votes.lastFrom(snapshotSlot());
        this.chosenUpTo = Math.max(votes.chosenUpTo, snapshotSlot());
        this.extent = new LogExtent(last, chosenUpTo, Math.max(chosenUpTo, votes.top), votes.lastVote, votes.damaged);
        this.timeMillis = Math.max(snapshotTimeMillis, last >= votes.top ? votes.stampMillis : 0);
        // A gap is reported with one slot more than it is known to have held.
        this.lostVotes = votes.damaged > 0 && (last < votes.top || votes.lost.containsAll(last + 2, last + 2));
    }

    /** {@return whether this replica was stopped because its history or state differed from the majority's} */
    boolean hasDiverged() {
        return hasDiverged;
    }

    boolean lacksEnd() {
        return whole.lacksEnd();
    }

    long storageId() {
        return storageId;
    }

    LogExtent extent() {
        return extent;
    }

    /** {@return a lower bound on the log time at the last slot that can be restored from this replica} */
    long timeMillis() {
        return timeMillis;
    }

    /**
     * Returns the snapshot to restore from. An unverified snapshot is used if this member's log does not reach the
     * snapshot's slot. Such a snapshot came from a member that was further ahead. It is more reliable than this
     * member's votes, because those votes may be for values that were never chosen.
     */
    private SnapshotStore.@Nullable Id newest(long needed, Votes votes) throws IOException {
        SnapshotStore.Id counts = intact(true);
        SnapshotStore.Id onTrial = intact(false);
        long slot = counts == null ? 0 : counts.slot();
        boolean isLess =
                slot < needed || (onTrial != null && onTrial.slot() > Math.min(votes.chosenUpTo, votes.lastFrom(slot)));
        return isLess && onTrial != null ? onTrial : counts;
    }

    /** {@return the newest verified or unverified snapshot; null if there is none, or if it is corrupt} */
    private SnapshotStore.@Nullable Id intact(boolean isVerified) throws IOException {
        try {
            SnapshotStore.Id id = isVerified ? snapshots.latest(group) : snapshots.onTrial(group);
            if (id != null) {
                try (SnapshotStore.Reader reader = reader(id)) {
                    SnapshotStore.verify(reader);
                }
            }
            return id;
        } catch (StorageException e) {
            if (e.code() != StorageException.Code.DAMAGED) {
                throw e;
            }
            damage = "; " + e.getMessage();
            return null; // The other snapshot, the log or a store may have the state.
        }
    }

    /**
     * {@return the replica's store; null if the data directory has the same state or a later one}
     *
     * @param needed the last slot that the log lacks
     * @throws IOException if neither a snapshot nor a store covers that slot
     */
    private @Nullable SurvivorStore findStore(SurvivingStores stores, Replica replica, long needed) throws IOException {
        long covered = snapshot == null ? 0 : snapshot.slot();
        String problem;
        try {
            SurvivorStore found = SurvivorStore.find(stores, replica, bootstrapConfig, covered < needed ? needed : 0);
            if (found != null && found.slot() > covered) {
                if (!found.isBound()) {
                    warnings.add("the store was written by an earlier version, which did not record its owner."
                            + " Check that it belongs to " + storage);
                }
                return found;
            } else if (covered >= needed) {
                return null;
            }
            problem =
                    "no store was found" + (replica.storeDirectory() == null ? "" : " in " + replica.storeDirectory());
        } catch (IOException e) {
            problem = String.valueOf(e.getMessage());
        }
        if (covered >= needed) {
            if (recorded.has(replica.type())) {
                warnings.add("only the data directory is used, because " + problem);
            }
            return null;
        }
        throw new IOException(
                storage + " contains the log from slot " + (needed + 1)
                        + " but no snapshot of the earlier slots, and " + problem + damage
                        + ". If the state is in a store or a save, specify its directory (--store). A store other than RocksDB or SQL"
                        + " needs its state machine: pass that to Restoration as SurvivingStores. Otherwise use another member or a backup");
    }

    private void warnOfRefusal(String why) {
        if (!why.isEmpty()) {
            warnings.add(storage + " was rejected while its cluster was running, so"
                    + " another member or a backup may be a better source: " + why);
        }
    }

    /** Collects the slots that the journal has records for. */
    private final class Votes implements SettlingVisitor {
        private SlotRanges slots = SlotRanges.EMPTY;
        private SlotRanges lost = SlotRanges.EMPTY;
        private long chosenUpTo;
        // The last slot of a snapshot that was received from another member. Up to this slot, the journal does not show
        // which values were chosen.
        private long installed;
        private long top;
        private long stampMillis;
        private Ballot lastVote = Ballot.ZERO;
        private int damaged;

        @Override
        public void record(int of, int kind, long slotFrom, long slotTo, Bytes body) throws WireException {
            if (of != group || RecordCodec.isRuntimes(kind)) {
                return;
            }
            Record record = RecordCodec.decode(kind, body);
            switch (record) {
                case Record.Accepted vote -> {
                    lastVote = lastVote.max(vote.ballot());
                    note(vote.slot(), vote.value());
                }
                case Record.Chosen choice -> note(choice.slot(), choice.value());
                case Record.ChosenUpTo prefix -> chosenUpTo = Math.max(chosenUpTo, prefix.slot());
                case Record.Installed other -> installed = Math.max(installed, other.slot());
                case Record.Promised _ -> {}
            }
        }

        private void note(long slot, Value value) {
            slots = slots.with(slot, slot);
            lost = lost.without(slot, slot);
            top = Math.max(top, slot);
            stampMillis = value instanceof Value.Batch batch ? Math.max(stampMillis, batch.stampMillis()) : stampMillis;
        }

        @Override
        public void damaged(int of, long slotFrom, long slotTo, long promisedRound, int promisedNode) {
            if (of == group && slotTo > 0) {
                damaged++;
                // The lost records may include the last vote in these slots.
                lost = lost.with(Math.max(1, slotFrom), slotTo);
            }
        }

        @Override
        public Slots settled(int of) {
            return JournalMetadata.settled(slots, installed, chosenUpTo);
        }

        long lastFrom(long base) {
            long slot = base;
            long next = slots.firstFrom(slot + 1);
            while (RestoreGap.follows(slot, next) && !lost.overlaps(slot + 1, next)) {
                slot = next;
                next = slots.firstFrom(slot + 1);
            }
            return slot;
        }
    }

    private long timeOf(SnapshotStore.Id id) throws IOException {
        try (InputStream in = open(id)) {
            return SnapshotCodec.readHeader(in).logTimeMillis();
        }
    }

    /** Opens a snapshot that {@link #intact} has read. The store still checks each part. */
    private InputStream open(SnapshotStore.Id id) throws IOException {
        SnapshotStore.Reader reader = reader(id);
        return RestoreSource.closing(new SnapshotInput(reader), reader);
    }

    private SnapshotStore.Reader reader(SnapshotStore.Id id) throws IOException {
        SnapshotStore.Reader reader = snapshots.open(id);
        if (reader == null) {
            throw new StorageException(
                    StorageException.Code.MISSING_FILE,
                    "the snapshot of slot " + id.slot() + " no longer exists",
                    null);
        }
        return reader;
    }

    @Override
    public BootstrapConfig bootstrapConfig() {
        return bootstrapConfig;
    }

    @Override
    public int node() {
        return node;
    }

    @Override
    public boolean isRescued() {
        return true;
    }

    @Override
    public long snapshotSlot() {
        return store != null ? store.slot() : snapshot == null ? 0 : snapshot.slot();
    }

    @Override
    public long snapshotTimeMillis() {
        return snapshotTimeMillis;
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    @Override
    public String missing() {
        if (last < chosenUpTo) {
            return "slots up to " + chosenUpTo + " were chosen, but " + storage + " has lost slot " + (last + 1);
        }
        return lostVotes || lacksEnd()
                ? storage + " has lost records that may have held acknowledged commands after slot " + last
                : "";
    }

    @Override
    public @Nullable InputStream snapshot() throws IOException {
        return store != null ? store.head() : snapshot == null ? null : open(snapshot);
    }

    @Override
    public void continueSnapshot(SnapshotSink sink) throws IOException {
        if (store != null) {
            store.copyDataTo(sink);
        }
    }

    @Override
    public void log(Visitor visitor) throws IOException {
        long next = after(snapshotSlot());
        while (next <= last) {
            Map<Long, Value> values = new HashMap<>(); // If a slot has several records, the last record is used.
            long readTo =
                    Math.min(last, storage.read(group, next, last, READ_BYTES, new DurableStorage.RecordVisitor() {
                        @Override
                        public void record(int of, int kind, long slotFrom, long slotTo, Bytes body)
                                throws WireException {
                            Record record = RecordCodec.decode(kind, body);
                            if (record instanceof Record.Accepted vote) {
                                values.put(vote.slot(), vote.value());
                            } else if (record instanceof Record.Chosen choice) {
                                values.put(choice.slot(), choice.value());
                            }
                        }

                        @Override
                        public void damaged(int of, long slotFrom, long slotTo, long promisedRound, int promisedNode) {}
                    }));
            if (readTo < next) {
                throw new IOException(storage + " lost slot " + next + " during the restore");
            }
            for (; next <= readTo; next = after(next)) {
                Value value = values.get(next);
                if (value == null) {
                    throw new IOException(storage + " lost slot " + next + " during the restore");
                } else if (!visitor.chosen(new Record.Chosen(next, value))) {
                    return;
                }
            }
        }
    }

    /** {@return the next slot to restore} Before the last slot, only the gap of a restore lacks records. */
    private long after(long slot) {
        return slot < last ? slots.firstFrom(slot + 1) : slot + 1;
    }

    @Override
    public void close() {
        storage.close();
    }
}
