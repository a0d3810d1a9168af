package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replay;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.replication.journal.RecordAppender;
import dev.multipaxos.runtime.replication.peer.BootstrapCheck;
import dev.multipaxos.runtime.replication.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.ReplacementAdvice;
import dev.multipaxos.runtime.replication.snapshot.InitialSnapshotState;
import dev.multipaxos.runtime.state.checkpoint.SaveStore;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.ResultSink;
import dev.multipaxos.runtime.state.execution.SlotExecution;
import dev.multipaxos.runtime.state.execution.Stateless;
import dev.multipaxos.runtime.state.store.LostData;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RestartPoint;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;

/**
 * Recovers a node's state from its storage: restores a snapshot, executes the chosen slots after it, and keeps the rest
 * of the journal as the acceptor's state. Used for one start, on the starting thread.
 */
public final class StorageRecovery {
    private static final OneLineLog LOG = NodeLog.of(StorageRecovery.class);

    private final GroupConfig<?, ?> settings;
    private final DurableStorage storage;
    private final StartupInfo start;
    private final BootstrapCheck initialBootstrap;
    private final Execution<?, ?> execution;
    private final SnapshotStore snapshots;
    private final SlotExecution slots;
    private final AtomicBoolean executed;
    private final RecordAppender records;
    // the state machine's store holds data from before the cluster existed, and has not recorded slot 1 yet
    private boolean importPending;
    // the state machine saves directories, and has loaded none yet. A start that fails early keeps the live data
    private boolean loadPending;
    private long lastSlot; // the last slot that the state includes, during the replay

    /**
     * Creates the recovery.
     *
     * @param settings the node's settings, with an open storage
     * @param start the storage's bootstrap configuration, and the member's own address
     * @param execution the state to restore from a snapshot
     * @param snapshots has the member's snapshots
     * @param slots executes the slots after the snapshot
     * @param executed set as soon as the state machine may have been modified
     */
    public StorageRecovery(
            GroupConfig<?, ?> settings,
            StartupInfo start,
            Execution<?, ?> execution,
            SnapshotStore snapshots,
            SlotExecution slots,
            AtomicBoolean executed) {
        this.settings = settings;
        this.storage = settings.storage();
        this.start = start;
        this.initialBootstrap = start.bootstrap();
        this.execution = execution;
        this.snapshots = snapshots;
        this.slots = slots;
        this.executed = executed;
        this.records = new RecordAppender(storage, settings.group());
    }

    /**
     * Runs the recovery.
     *
     * @param opened the identity of the storage
     * @param isStoreInUse whether the member's host has a replica with a given number
     * @throws StorageException if the storage cannot be read, or if the node has voted in a cluster with another
     *     bootstrap configuration; in that case nothing was executed
     */
    public RecoveredState recover(DurableStorage.Identity opened, IntPredicate isStoreInUse, TimeSource time)
            throws StorageException {
        long startNanos = System.nanoTime();
        checkRequired();
        long trimmedUpTo = storage.trimmedUpTo(settings.group());
        boolean other = !initialBootstrap.matchesConfigured() && !initialBootstrap.raisesLimits();
        if (other && (trimmedUpTo > 0 || hasSnapshot())) {
            throw initialBootstrap.refusal(settings.node());
        }
        executed.set(true); // set first: opening the store or restoring a snapshot may fail half-way
        long stored = openStore(isStoreInUse);
        StoreCheck store = new StoreCheck(settings, initialBootstrap, opened.storageId(), execution, stored);
        execution.identity().bindTo(opened.storageId(), initialBootstrap.cluster());
        importPending = store.importsData();
        if (snapshots instanceof SaveStore saves && !importPending) {
            DirectoryStart.claim(saves);
        }
        long beforeNanos = time.nanoTime();
        StateRestorer restorer = new StateRestorer(settings, start, execution, snapshots, trimmedUpTo);
        StateAtStart begin = restore(restorer, importPending ? store.slot() : stored);
        loadPending = execution.savesDirectories() && begin.slot() == 0;
        long restoreNanos = begin.snapshot().slot() == 0 ? 0 : time.nanoTime() - beforeNanos;
        ReplayCheck responses = new ReplayCheck(
                execution.responses(), begin.slot(), settings.limits().ring());
        lastSlot = begin.slot();
        Replay replay =
                new Replay(begin.slot(), trimmedUpTo, execution.members().now(), (slot, value) -> {
                    if (slot > lastSlot + 1) {
                        execution.metadata().resumesAt(slot);
                    }
                    lastSlot = slot;
                    execute(slot, value);
                    responses.onExecuted(slot);
                });
        BootstrapConfig.Origin origin = initialBootstrap.record().origin();
        boolean mayFallBack = begin.slot() < trimmedUpTo || begin.snapshot().unreadBytes() > 0;
        JournalAtStart journal = new JournalAtStart(
                begin.slot(),
                mayFallBack,
                replay,
                other ? initialBootstrap.refusal(settings.node()) : null,
                origin != null,
                store,
                responses);
        try {
            storage.replay(journal);
        } catch (ReplayMismatch mismatch) {
            mismatch.beganWith(begin.snapshot().slot(), restorer.dismiss());
            throw mismatch;
        }
        store.finish();
        boolean hasVoted = (begin.slot() > 0 && !store.importsData()) || journal.hasVoted();
        if (other && hasVoted) {
            throw initialBootstrap.refusal(settings.node());
        }
        JournalMetadata journalMetadata = journal.journalMetadata();
        BootstrapCheck bootstrapCheck =
                hasVoted ? initialBootstrap : initialBootstrap.corrected(journalMetadata.pinned());
        if (!bootstrapCheck.record().equals(initialBootstrap.record())) {
            replaceBootstrapConfig(bootstrapCheck, journalMetadata);
            execution.identity().bindTo(opened.storageId(), bootstrapCheck.cluster());
            execution.members().replaceBootstrapConfig(ProtocolNumbers.configuration(bootstrapCheck.record()));
        }
        if (bootstrapCheck.record().quorumSystem().equals(BootstrapConfig.ZONES)) {
            execution.levels().raise("The bootstrap configuration", FeatureLevels.ZONES);
        }
        forgetRefusal();
        Durable durable = replay.finish();
        restorer.promote();
        if (origin != null && !journal.isConfirmed() && isInitialMember(settings.node())) {
            checkRestored(origin, begin.slot(), durable.executed());
        }
        checkRepairable(durable, journal, begin.slot() < trimmedUpTo);
        finishLoad();
        if (importPending && snapshots instanceof SaveStore saves) {
            finishImport();
            begin = DirectoryStart.importExistingData(
                    saves, execution, bootstrapCheck.record(), time.currentTimeMillis());
            recordImport(journalMetadata);
        } else if (importPending) {
            recordImport(journalMetadata);
        }
        if (journal.damagedUpTo() >= 0) {
            distrustRetainedVotes(begin.slot(), journalMetadata);
        }
        markChosen(begin.slot(), journalMetadata);
        long incarnationId = incarnationId(time);
        LOG.info(
                "node {} opened storage {} (boot count {}{}): started after slot {}, executed up to slot"
                        + " {}, {} entries not yet executed, in {} ms",
                settings.node(),
                Long.toHexString(opened.storageId()),
                opened.bootCount(),
                opened.formatted() ? ", newly formatted" : "",
                begin.slot(),
                durable.executed(),
                durable.entries().size(),
                (System.nanoTime() - startNanos) / 1_000_000);
        NodeIdentity identity = NodeIdentity.of(
                        settings.node(),
                        bootstrapCheck.record(),
                        bootstrapCheck.encoded(),
                        opened.storageId(),
                        opened.bootCount(),
                        incarnationId)
                .restartedAt(restartPoint(journal, opened, incarnationId))
                .reading(BootstrapCheck.levels(settings, bootstrapCheck.record()))
                .at(
                        start.address(),
                        settings.options().priority,
                        settings.stateMachine() instanceof Stateless ? Contact.Kind.WITNESS : Contact.Kind.STATE,
                        start.zone());
        checkVotes(durable);
        InitialSnapshotState initialSnapshotState = new InitialSnapshotState(
                begin.snapshot(),
                journal.bytes(),
                trimmedUpTo,
                Math.max(trimmedUpTo, durable.base()),
                journal.damagedUpTo(),
                restoreNanos);
        return new RecoveredState(
                identity,
                durable,
                replay.lost(),
                journalMetadata,
                initialSnapshotState,
                journal.isConfirmed(),
                responses.checkedUpTo());
    }

    private boolean isInitialMember(int node) {
        return initialBootstrap.record().members().stream().anyMatch(member -> member.node() == node);
    }

    /**
     * Checks the state of an initial member whose data directory was created by a restore. A restore starts a new
     * cluster from the history of a previous cluster, up to the origin's slot. Before the member first votes, it must
     * hold all of that history and no later slot of the previous cluster. In the messages, {@code origin.text()}
     * supplies a phrase such as "restored from cluster X up to slot N".
     */
    private void checkRestored(BootstrapConfig.Origin origin, long startSlot, long executed) throws StorageException {
        if (startSlot > origin.slot() && startSlot != origin.lastSlot()) {
            throw new StorageException(
                    StorageException.Code.FOREIGN,
                    "the state machine's own store holds slot " + startSlot + ", but the directory of node "
                            + settings.node() + " was " + origin.text()
                            + ": the store belongs to the previous cluster. Start with an empty store; the directory"
                            + " contains the complete state",
                    null);
        } else if (executed < origin.lastSlot()) {
            throw new StorageException(
                    StorageException.Code.DAMAGED,
                    "the directory of node " + settings.node() + " should have been " + origin.text()
                            + ", but ends with slot " + executed
                            + ": the restore did not finish, or the disk has lost data. Empty the directory,"
                            + " and restore it again",
                    null);
        }
    }

    /**
     * Checks that this version supports the storage, and that the storage contains no refusal (a record that forbids
     * the node to participate). Runs before any application state is accessed, because the state machine's store may
     * also have been written by a later version.
     */
    private void checkRequired() throws StorageException {
        Bytes required = storage.required();
        try {
            Requirement requirement = Requirement.decode(required);
            execution.levels().check("Its storage", requirement.levels());
            if (!requirement.refusal().isEmpty() && !settings.options().forgetRefusal) {
                String member = start.advice() == ReplacementAdvice.NODE ? "node" : "host";
                if (requirement.differs()) {
                    throw new StorageRefused(
                            StorageRefused.Reason.DIFFERENT_STATE,
                            requirement.refusal() + " (started with " + storage
                                    + "). If you know that this state is the correct one, start this " + member
                                    + " once with forgetRefusal(true)");
                }
                throw new StorageRefused(
                        StorageRefused.Reason.OLD_COPY,
                        requirement.refusal() + " (started with " + storage
                                + "). If this " + member + " was refused by a clone of the cluster that runs on copied"
                                + " disks, stop the clone, and start this " + member
                                + " once with forgetRefusal(true)");
            }
        } catch (WireException e) {
            throw new StorageException(
                    StorageException.Code.UNKNOWN_VERSION,
                    "the storage was written by a version of the library that this one does not know: " + e.getMessage()
                            + ". Start that version, or a later one",
                    e);
        }
    }

    /** Clears the recorded refusal, because the operator has overridden it. */
    private void forgetRefusal() throws StorageException {
        try {
            Requirement requirement = Requirement.decode(storage.required());
            if (!requirement.refusal().isEmpty()) {
                storage.require(requirement.withRefusal("", false).encode());
            }
        } catch (WireException e) {
            throw new IllegalStateException(
                    "the storage requirement was decoded earlier, but cannot be decoded now", e);
        }
    }

    private boolean hasSnapshot() throws StorageException {
        SnapshotStore files = storage.snapshots();
        return files.latest(settings.group()) != null || files.onTrial(settings.group()) != null;
    }

    private long openStore(IntPredicate isStoreInUse) throws StorageException {
        try {
            return snapshots instanceof SaveStore saves && saves.check(isStoreInUse)
                    ? DurableStateMachine.EXISTING_DATA
                    : execution.open();
        } catch (StorageException e) {
            throw e;
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Code.IO_FAILED,
                    "the state machine's own store cannot be opened: " + FileErrors.explain(e),
                    e);
        }
    }

    private StateAtStart restore(StateRestorer restorer, long stored) throws StorageException {
        StateAtStart begin = restorer.restore(stored);
        executed.set(begin.slot() > 0);
        Thread.interrupted(); // if the application left the interrupt flag set, the file channels would be closed
        return begin;
    }

    private void execute(long slot, Value value) {
        executed.setPlain(true);
        finishLoad();
        finishImport();
        slots.execute(slot, value, ResultSink.NONE);
        Thread.interrupted(); // a command may have left the interrupt flag set
    }

    /**
     * Imports the data that the state machine's store held before the cluster existed. The log does not contain this
     * data, so other nodes must not build their state from the log alone. This method therefore records the data as if
     * it were a snapshot of slot 1. No journal then has a value for that slot, so every other node has to fetch a
     * snapshot, which includes the data.
     */
    private void recordImport(JournalMetadata journalMetadata) throws StorageException {
        if (journalMetadata.installed() == 0) {
            recordInstalled(1, journalMetadata);
            storage.sync();
        }
        finishImport();
        LOG.info("node {} uses the existing data in its store as the initial state of the cluster", settings.node());
    }

    private void finishLoad() {
        if (loadPending) {
            loadPending = false;
            executed.set(true);
            execution.loadEmpty();
        }
    }

    private void finishImport() {
        if (importPending) {
            importPending = false;
            execute(1, Value.NO_OP);
        }
    }

    /**
     * Keeps the {@link RestartPoint} of an earlier start if the node has had no contact with a peer since then.
     * Otherwise records a new restart point.
     */
    private RestartPoint restartPoint(JournalAtStart journal, DurableStorage.Identity opened, long token)
            throws StorageException {
        RestartPoint kept = journal.restartPoint();
        if (kept != null) {
            return kept;
        }
        RestartPoint point = new RestartPoint(opened.bootCount(), storage.durablePosition(), token);
        Iterator<PeerStorageRecord> peers = journal.journalMetadata().pinned().iterator();
        if (peers.hasNext()) { // otherwise no peer remembers an earlier state of this storage
            records.append(
                    peers.next().carrying(point), journal.journalMetadata().promised());
            storage.sync();
        }
        return point;
    }

    /**
     * Checks that this node supports the feature levels that its accepted values require. The node may have to execute
     * those values, because they may have been chosen without its knowledge.
     */
    private void checkVotes(Durable durable) {
        for (Message.Entry entry : durable.entries()) {
            FeatureLevels raised = FeatureLevelUpgrade.raisedBy(entry.value());
            if (raised != null) {
                execution.levels().check("Slot " + entry.slot() + " of the log", raised);
            }
        }
    }

    /**
     * Replaces the bootstrap configuration of a node that has never voted (see decision 32 in {@code docs/decisions}).
     * This also changes the cluster id, which is derived from the configuration.
     *
     * <p>The journal holds the storage ids of the peers, which identify their data directories. The operator may later
     * go back to the old configuration, and the node must then still reject a peer that returns with a different data
     * directory. This method therefore does not discard the storage ids. It marks them as belonging to the old cluster
     * id.
     */
    private void replaceBootstrapConfig(BootstrapCheck corrected, JournalMetadata journalMetadata)
            throws StorageException {
        for (PeerStorageRecord peer : List.copyOf(journalMetadata.pinned())) {
            if (peer.cluster() == 0) {
                PeerStorageRecord named = peer.in(initialBootstrap.cluster());
                records.append(named, Ballot.ZERO);
                journalMetadata.note(named);
            }
        }
        storage.sync();
        storage.foundAnew(corrected.encoded());
        LOG.info(
                "node {} has never voted, so its bootstrap configuration is replaced: {}",
                settings.node(),
                BootstrapCheck.differences(initialBootstrap.record(), "at bootstrap", corrected.record(), "now"));
    }

    /**
     * Lost data can only be fetched from other members, so the start fails if data is lost and there are no other
     * members.
     *
     * @param lacksSnapshot whether the restored state ends before the log begins
     */
    private void checkRepairable(Durable durable, JournalAtStart journal, boolean lacksSnapshot)
            throws StorageException {
        boolean isComplete = !durable.isRebuilding() && durable.unknown().isEmpty();
        if (isComplete) {
            return;
        }
        String what = durable.isRebuilding()
                ? "slots " + (durable.executed() + 1) + " to " + durable.base()
                        + " are chosen and have to be executed again"
                : "its votes in " + durable.unknown() + " are unknown";
        String lost = durable.isRebuilding()
                ? LostData.of(settings.stateMachine(), durable.executed())
                : "records of its journal";
        Set<Integer> others =
                OtherMembers.of(settings.node(), execution.members().now(), durable.isRebuilding(), journal, start);
        if (others.isEmpty() && lacksSnapshot) {
            retryUnreadSnapshot();
        }
        if (others.isEmpty() && execution.isDurable() && (lacksSnapshot || durable.executed() == 0)) {
            throw new StorageException(
                    StorageException.Code.DAMAGED,
                    "node " + settings.node() + " has lost " + lost + ", and no other member has its data: " + what
                            + ". Check the path of the store, and put the store back. If it is lost, restore a backup",
                    null);
        } else if (others.isEmpty()) {
            throw new StorageException(
                    StorageException.Code.DAMAGED,
                    "the disk of node " + settings.node()
                            + " has lost records or the snapshot, and no other member has them: " + what
                            + ". Restore the directory to its previous state. If only an older copy of the whole"
                            + " directory exists, the node can start from it, but loses the commands executed since",
                    null);
        }
        LOG.warn(
                "node {} has lost {}, and fetches that data from the other members {}: {}",
                settings.node(),
                lost,
                others,
                what);
    }

    /**
     * Retries a snapshot that could not be read at first, for a node that cannot fetch the state from a peer.
     *
     * @throws StorageException {@code IO_FAILED} if there is such a snapshot. If it is readable now, the message
     *     advises another start, which can restore it
     */
    private void retryUnreadSnapshot() throws StorageException {
        SnapshotStore.Id id = snapshots.readAgain(settings.group());
        if (id != null) {
            throw new StorageException(
                    StorageException.Code.IO_FAILED,
                    "the snapshot of slot " + id.slot() + " was unreadable at first, but is readable now: start node "
                            + settings.node() + " again",
                    null);
        }
    }

    /**
     * Writes an {@code Installed} record if the state machine starts at a slot that the journal does not mark as
     * chosen. Up to that slot, the journal may hold this node's votes for values that were not chosen. The record makes
     * later replays discard those votes, instead of treating them as the chosen values.
     *
     * <p>The state can be ahead of the journal in two cases. In the first case, the node saved a snapshot from another
     * member, but stopped before the {@code Installed} record for that snapshot was durable. In the second case, the
     * state machine's own store holds the effect of a chosen value, but the journal still holds this node's vote for
     * another value.
     */
    private void markChosen(long slot, JournalMetadata journalMetadata) throws StorageException {
        if (journalMetadata.marksChosen(slot)
                || (isAlone() && execution.members().now().version() == 0)) {
            return; // a node that was always the only member has voted only for chosen values
        }
        recordInstalled(slot, journalMetadata); // becomes durable with the next sync
    }

    /**
     * The records that the journal has lost may include an {@code Installed} record. The votes that it covered normally
     * count as trimmed, but a cursor of the change feed delays the trim.
     */
    private void distrustRetainedVotes(long slot, JournalMetadata journalMetadata) throws StorageException {
        if (execution.metadata().retainedFrom() <= slot && journalMetadata.installed() < slot && !wasAlwaysAlone()) {
            append(journalMetadata.distrusting(slot), journalMetadata);
        }
    }

    private boolean wasAlwaysAlone() {
        return isAlone() && execution.members().now().version() == 0;
    }

    private void recordInstalled(long slot, JournalMetadata journalMetadata) throws StorageException {
        append(journalMetadata.installing(slot, execution.metadata().retainedFrom()), journalMetadata);
    }

    private void append(Record.Installed installed, JournalMetadata journalMetadata) throws StorageException {
        records.append(installed, journalMetadata.promised());
        journalMetadata.note(installed);
    }

    private boolean isAlone() {
        return execution.members().now().isOnly(settings.node());
    }

    /**
     * Derives an id for this run from the wall clock and the monotonic clock. No two runs start at the same readings of
     * both clocks, even if one of them uses a copy of the data directory.
     */
    private static long incarnationId(TimeSource time) {
        return new SplittableRandom(time.currentTimeMillis() * 1_000_003 ^ time.nanoTime()).nextLong() | 1;
    }
}
