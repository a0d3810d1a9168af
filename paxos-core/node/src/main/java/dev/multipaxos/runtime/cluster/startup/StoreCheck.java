package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.replication.peer.BootstrapCheck;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.stored.StoreBinding;
import java.util.Map;
import java.util.TreeMap;

/**
 * Verifies at startup that the store of a {@link DurableStateMachine} belongs to the node's data directory. The check
 * runs before any command is applied to the store, and before any record about the store is written.
 *
 * <ul>
 * <li>A store normally records a storage id and a cluster id, called its binding. These ids must match this data
 *     directory and this cluster.
 * <li>A store that was written by an earlier version of the library has no binding. In that case, the directory must
 *     have a log, and the store's log time must not contradict the timestamps in that log.
 * <li>A store that reports {@link DurableStateMachine#EXISTING_DATA} is accepted only as the initial state of a cluster
 *     that this node bootstraps alone.
 * <li>A directory that was used with a store does not start without one ({@link RecordedStores}).
 * </ul>
 */
final class StoreCheck {

    private enum Kind {
        /** There is no store, or it is empty, or its binding was verified. */
        VERIFIED,
        UNBOUND,
        EXISTING_DATA
    }

    private final GroupConfig<?, ?> settings;
    private final Kind kind;
    private final boolean savesDirectories;
    private final long storeSlot;
    private final long storeMillis;
    private final long trimmedUpTo;
    private final boolean mayBootstrap;
    private final RecordedStores recorded;

    // The following fields describe the part of the journal that was read so far.
    private boolean hasLog;
    private boolean isDamaged;
    private boolean hasFirstSlot;
    private long chosenUpTo;
    private long installed;
    private long highestMillis;
    private long chosenMillis; // the highest timestamp among the chosen batches that the store must have applied
    // the timestamp of each slot's vote, kept until the slot is known to be chosen
    private final TreeMap<Long, Long> votedMillis = new TreeMap<>();

    /**
     * Runs the checks that need no journal.
     *
     * @param opened the result of {@link DurableStateMachine#open}
     * @throws StorageException {@code FOREIGN} if the node must not use the store
     */
    StoreCheck(
            GroupConfig<?, ?> settings,
            BootstrapCheck bootstrapCheck,
            long storageId,
            Execution<?, ?> execution,
            long opened)
            throws StorageException {
        this.settings = settings;
        this.recorded = new RecordedStores(settings.storage());
        this.savesDirectories = execution.savesDirectories();
        if ((hasStore() || savesDirectories) && settings.stateMachine() instanceof StoreReporter store) {
            recorded.put(RecordedStores.NODE, store.storeDirectory());
        } else if (recorded.has(RecordedStores.NODE) && !execution.isWitness()) {
            throw recorded.forgotten(
                    RecordedStores.NODE, "start the node with its DurableStateMachine or DirectoryStateMachine again");
        }
        this.storeSlot = opened == DurableStateMachine.EXISTING_DATA ? 1 : Math.max(0, opened);
        this.storeMillis = execution.logTimeMillis();
        this.trimmedUpTo = settings.storage().trimmedUpTo(settings.group());
        StoreBinding binding = execution.identity().stored();
        this.kind = opened == DurableStateMachine.EXISTING_DATA
                ? Kind.EXISTING_DATA
                : opened > 0 && binding == null ? Kind.UNBOUND : Kind.VERIFIED;
        this.hasLog = trimmedUpTo > 0 || (kind != Kind.VERIFIED && hasSnapshot());
        // A sole initial member may bootstrap with a store that already has data, unless that data comes from another
        // cluster. The library keeps its own entries, such as sessions, in the store. If a store reports a slot but
        // contains none of these entries, the application assigned that slot itself. Such data does not come from
        // another cluster's log.
        this.mayBootstrap = isOnlyInitialMember(bootstrapCheck.configured())
                && execution.identity().instanceId() == InstanceId.PENDING;
        if (binding != null && (binding.storageId() != storageId || binding.cluster() != bootstrapCheck.cluster())) {
            throw foreign("was used with another data directory or by another group: it belongs to storage "
                    + Long.toHexString(binding.storageId()) + " of cluster " + Long.toHexString(binding.cluster())
                    + ", and this is storage " + Long.toHexString(storageId) + " of cluster "
                    + Long.toHexString(bootstrapCheck.cluster()));
        } else if (kind == Kind.EXISTING_DATA && !mayBootstrap) {
            throw existingData("this node does not bootstrap a new cluster alone");
        } else if (kind == Kind.EXISTING_DATA && hasLog) {
            throw logNotEmpty();
        }
    }

    private boolean hasSnapshot() {
        SnapshotStore snapshots = settings.storage().snapshots();
        try {
            SnapshotStore.Id latest = snapshots.latest(settings.group());
            // An interrupted start may have saved the existing data already.
            return (latest != null && latest.slot() > (savesDirectories ? 1 : 0))
                    || snapshots.onTrial(settings.group()) != null;
        } catch (StorageException e) {
            return true; // the snapshot is corrupt, which is reported when it is needed
        }
    }

    private boolean isOnlyInitialMember(BootstrapConfig bootstrapConfig) {
        return bootstrapConfig.origin() == null
                && bootstrapConfig.members().size() == 1
                && bootstrapConfig.members().get(0).node() == settings.node();
    }

    /** {@return the last slot that the store holds; existing data counts as the effect of slot 1} */
    long slot() {
        return storeSlot;
    }

    /** {@return whether the store holds existing data, and has not stored slot 1 yet} */
    boolean importsData() {
        return kind == Kind.EXISTING_DATA;
    }

    /** {@return whether the store must be compared with the records of the slots that it already holds} */
    boolean needsWholeJournal() {
        return kind != Kind.VERIFIED;
    }

    /** Reports that records of the journal are lost. */
    void damaged() {
        isDamaged = true;
        hasLog = true;
    }

    /**
     * Checks the next record of the journal, before it is replayed.
     *
     * @throws StorageException {@code FOREIGN} if the journal contradicts the store
     */
    void check(Record record) throws StorageException {
        if (kind == Kind.VERIFIED) {
            return;
        }
        switch (record) {
            case Record.Accepted vote -> note(vote.slot(), vote.value());
            case Record.Chosen choice -> note(choice.slot(), choice.value());
            case Record.ChosenUpTo prefix -> noteChosen(prefix.slot());
            case Record.Installed snapshot -> installed = Math.max(installed, snapshot.slot());
            case Record.Promised _ -> {}
        }
        hasLog |= chosenUpTo > 0 || installed > 0;
        if (kind == Kind.EXISTING_DATA && (hasFirstSlot || installed > 1 || (savesDirectories && hasLog))) {
            throw logNotEmpty();
        } else if (kind == Kind.UNBOUND && !isDamaged && (storeMillis < chosenMillis || isNewerThanLog())) {
            throw foreign("holds slot " + storeSlot + " with other commands than the log in this directory");
        }
    }

    private void note(long slot, Value value) {
        long millis = value instanceof Value.Batch batch ? batch.stampMillis() : 0;
        hasLog = true;
        hasFirstSlot |= slot == 1;
        highestMillis = Math.max(highestMillis, millis);
        if (slot > Math.max(chosenUpTo, trimmedUpTo) && slot <= storeSlot) {
            votedMillis.put(slot, millis);
        }
    }

    /**
     * Collects the highest timestamp of the chosen batches, which determines log time. Votes in slots that a snapshot
     * covers are skipped, because their values may not have been chosen.
     */
    private void noteChosen(long upTo) {
        chosenUpTo = Math.max(chosenUpTo, upTo);
        votedMillis.headMap(installed, true).clear();
        Map<Long, Long> chosen = votedMillis.headMap(upTo, true);
        chosen.values().forEach(millis -> chosenMillis = Math.max(chosenMillis, millis));
        chosen.clear();
    }

    private boolean isNewerThanLog() {
        return storeSlot <= chosenUpTo && installed == 0 && trimmedUpTo == 0 && storeMillis > highestMillis;
    }

    /**
     * Runs the check that needs the whole journal, and then records the store in the data directory.
     *
     * @throws StorageException {@code FOREIGN} if the node must not use the store
     */
    void finish() throws StorageException {
        if (kind == Kind.EXISTING_DATA && savesDirectories && hasLog) {
            throw logNotEmpty();
        } else if (kind == Kind.UNBOUND && !hasLog && !mayBootstrap) {
            throw foreign("holds slot " + storeSlot + ", but no log in this directory has produced it");
        }
        recorded.save();
    }

    private StorageException foreign(String problem) {
        return new StorageException(
                StorageException.Code.FOREIGN,
                "the state machine's own store does not belong to " + settings.storage() + " of node " + settings.node()
                        + ". The store " + problem
                        + ". The store was not changed. Check the paths of both. If the store is a leftover,"
                        + " move it away and start with an empty one"
                        + (settings instanceof NodeSettings
                                ? ". To make its data the initial state of a new cluster, see"
                                        + " DurableStateMachine.EXISTING_DATA, or RocksStore.importFrom for RocksDB"
                                : ""),
                null);
    }

    private StorageException logNotEmpty() {
        return existingData(settings.storage() + " already holds a log");
    }

    private StorageException existingData(String problem) {
        String toKeep = settings instanceof NodeSettings
                ? "bootstrap a cluster of one member with it, on an empty directory, and then add members whose stores are empty"
                : "create a group on this host alone, with create(type, name, hosts), and then add hosts whose stores are empty";
        return new StorageException(
                StorageException.Code.FOREIGN,
                "the state machine's own store of node " + settings.node()
                        + (savesDirectories ? " has existing data" : " reports EXISTING_DATA") + ", but " + problem
                        + ". The store was not changed. To keep its data, " + toKeep
                        + ". To receive the state of the current cluster instead, move the store away and start with an empty one"
                        + (savesDirectories ? "" : ", without RocksStore.importFrom"),
                null);
    }

    boolean hasStore() {
        return settings.stateMachine() instanceof DurableStateMachine;
    }

    long trimmedUpTo() {
        return trimmedUpTo;
    }
}
