package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.replication.peer.ReplacementAdvice;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.runtime.state.store.LostData;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.OneLineLog;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * Restores the state machine from the newest usable snapshot, unless the state machine's own store is more recent. An
 * instance is used for one start, before the journal is replayed.
 */
final class StateRestorer {
    private static final OneLineLog LOG = NodeLog.of(StateRestorer.class);

    private final GroupConfig<?, ?> settings;
    private final Execution<?, ?> execution;
    private final long trimmedUpTo;
    private final SnapshotStore store;
    private final SnapshotRestorer reader;
    private final ReplacementAdvice advice;
    private SnapshotStore.@Nullable Id unverified; // The restored snapshot, if it is unverified.
    private boolean isWhole; // Whether the state machine has read all of that snapshot.

    /**
     * Creates a restorer.
     *
     * @param settings the node's settings, with an open storage
     * @param start the storage's bootstrap configuration, and the kind of member
     * @param execution the state to restore
     * @param store has the snapshots
     * @param trimmedUpTo the slot up to which the log alone cannot rebuild the state
     */
    StateRestorer(
            GroupConfig<?, ?> settings,
            StartupInfo start,
            Execution<?, ?> execution,
            SnapshotStore store,
            long trimmedUpTo) {
        this.settings = settings;
        this.execution = execution;
        this.trimmedUpTo = trimmedUpTo;
        this.store = store;
        this.reader = new SnapshotRestorer(store, start.bootstrap().record(), execution);
        this.advice = start.advice();
    }

    /**
     * Restores the state machine.
     *
     * @param opened the result of {@code DurableStateMachine.open}, which is normally the last slot in the state
     *     machine's own store; 0 if the state machine has no store
     * @return the resulting position of the state machine
     * @throws StorageException if no snapshot, log or other member can supply the required state
     */
    StateAtStart restore(long opened) throws StorageException {
        long held = Math.max(0, opened);
        try {
            if (execution.isDurable() && held >= trimmedUpTo) {
                // a state machine with its own store takes snapshots only for other members
                return new StateAtStart(held, Snapshots.View.NONE);
            }
            Snapshots.View tried = tryOut(held);
            if (tried != null) {
                return new StateAtStart(tried.slot(), tried);
            }
            Snapshots.View restored = restoreNewest(held);
            if (restored != null) {
                if (restored.slot() < trimmedUpTo) {
                    // The previous run received this snapshot while fetching lost slots from its peers, and stopped
                    // before it had fetched all of those slots.
                    LOG.warn(
                            "node {}: its snapshot ends at slot {}, but its log begins after slot {}; it"
                                    + " fetches the missing slots from the other members",
                            settings.node(),
                            restored.slot(),
                            trimmedUpTo);
                }
                return new StateAtStart(restored.slot(), restored);
            }
        } catch (UncheckedIOException e) {
            throw partlyRestored(e);
        } catch (StorageException e) {
            if (!isUnusable(e)) {
                throw e;
            }
            LOG.warn(
                    "node {}: {}; {}",
                    settings.node(),
                    withoutSnapshot(opened),
                    held < trimmedUpTo
                            ? "the state up to slot " + trimmedUpTo
                                    + " must come from the retained log or from the other members"
                            : "the log reaches back to slot " + (held + 1) + " and is executed from there",
                    e);
            return new StateAtStart(held, Snapshots.View.NONE);
        }
        SnapshotStore.Id id = store.latest(settings.group());
        // A store that belongs to this directory holds an earlier state of this log. An interrupted rebuild leaves one.
        boolean isOwnStore = execution.identity().stored() != null;
        if (held < trimmedUpTo && (opened == DurableStateMachine.LOST || isOwnStore)) {
            LOG.warn(
                    "node {}: the state machine's own store {}; the state up to slot {} must come from"
                            + " the other members",
                    settings.node(),
                    isOwnStore ? "ends at slot " + held : "is lost",
                    trimmedUpTo);
        } else if (held < trimmedUpTo && !usesStore()) {
            LOG.warn(
                    "node {}: {}; the state up to slot {} must come from the retained log or from the other members",
                    settings.node(),
                    withoutSnapshot(opened),
                    trimmedUpTo);
        } else if (held < trimmedUpTo) { // An empty store may be the wrong one, for example after a failed mount.
            throw new StorageException(
                    StorageException.Code.MISSING_FILE,
                    "the log of group " + settings.group() + " was trimmed up to slot " + trimmedUpTo
                            + ", but the newest snapshot in the storage of node " + settings.node() + " "
                            + (id == null ? "is gone" : "ends at slot " + id.slot())
                            + ": a snapshot file or the state machine's own store was removed or replaced by an older"
                            + " one. Put it back. If it is lost, " + advice.replace(settings.node())
                            + ". If there is no other member, restore a backup",
                    null);
        }
        return new StateAtStart(held, Snapshots.View.NONE);
    }

    /** {@return whether the state is in a store} A witness may run on the directory of a member that had one. */
    private boolean usesStore() throws StorageException {
        return execution.isDurable()
                || (!execution.savesDirectories() && new RecordedStores(settings.storage()).has(RecordedStores.NODE));
    }

    /** {@return why the node lacks its state, given that it has no usable snapshot} */
    private String withoutSnapshot(long opened) {
        if (execution.isDurable()) {
            return "it has lost " + LostData.of(settings.stateMachine(), Math.max(0, opened))
                    + ", and no local snapshot can replace it";
        }
        if (execution.savesDirectories()) {
            return "its last save is missing or cannot be used";
        }
        // The directory of an earlier version does not record that a group had a store.
        return "its snapshot is missing or cannot be used (if "
                + (advice == ReplacementAdvice.NODE ? "a DurableStateMachine" : "store(…) or GroupType.stored(…)")
                + " was removed from the configuration, add it again)";
    }

    /**
     * Restores the unverified snapshot, if there is one. The replay then decides whether it is {@linkplain #promote
     * promoted} or {@linkplain #dismiss dismissed}.
     *
     * @return the snapshot; null if none is usable, in which case the previous snapshot and the log hold the whole
     *     state
     */
    private Snapshots.@Nullable View tryOut(long held) throws StorageException {
        int group = settings.group();
        SnapshotStore.Id id = store.onTrial(group);
        if (id == null || id.slot() <= held) {
            return null;
        }
        Snapshots.View tried;
        try {
            tried = Snapshots.View.of(reader.tryOut(
                    id, () -> trimmedUpTo <= Math.max(held, SnapshotRestorer.soundUpTo(store, group))));
        } catch (StorageException e) {
            LOG.warn("the snapshot of slot {} cannot be used, and the log is executed instead", id.slot(), e);
            return null;
        }
        unverified = id;
        isWhole = tried.unreadBytes() == 0;
        return tried;
    }

    /**
     * Promotes the restored snapshot, because the replay after it has agreed. If the state machine has left a part
     * unread, {@link Snapshots} decides instead.
     */
    void promote() throws StorageException {
        try {
            if (unverified != null && isWhole) {
                reader.settle(unverified);
            }
        } catch (UncheckedIOException e) {
            throw partlyRestored(e);
        }
    }

    /** Dismisses the restored snapshot, because the replay after it differs, unless it has no fallback. */
    ReplayMismatch.SnapshotFate dismiss() {
        return unverified != null
                        && trimmedUpTo <= SnapshotRestorer.soundUpTo(store, settings.group())
                        && reader.dismiss(unverified)
                ? ReplayMismatch.SnapshotFate.DISMISSED
                : ReplayMismatch.SnapshotFate.KEPT;
    }

    private StorageException partlyRestored(UncheckedIOException e) {
        return new StorageException(
                StorageException.Code.IO_FAILED, "node " + settings.node() + ": " + e.getMessage(), e);
    }

    /**
     * Restores the newest intact snapshot that is ahead of the state machine.
     *
     * @return the snapshot; null if none is ahead
     * @throws StorageException {@code DAMAGED} if some snapshots are ahead but none of them is intact; {@code
     *     IO_FAILED} if the newest snapshot cannot be read
     */
    private Snapshots.@Nullable View restoreNewest(long held) throws StorageException {
        SnapshotStore.Id id = store.latest(settings.group());
        if (id == null || id.slot() <= held) {
            return null;
        }
        try {
            return Snapshots.View.of(reader.restore(id));
        } catch (StorageException e) {
            if (!isUnusable(e) || id.equals(store.latest(settings.group()))) {
                throw e;
            }
            LOG.warn("the snapshot of slot {} cannot be used; trying an older one", id.slot(), e);
            Snapshots.View older = restoreNewest(held);
            if (older == null) {
                throw e;
            }
            return older;
        }
    }

    /** {@return whether a snapshot is corrupt or currently unreadable, so that the node must use another source} */
    private static boolean isUnusable(StorageException e) {
        return e.code() == StorageException.Code.DAMAGED || isUnread(e);
    }

    private static boolean isUnread(StorageException e) {
        return e.code() == StorageException.Code.IO_FAILED;
    }
}
