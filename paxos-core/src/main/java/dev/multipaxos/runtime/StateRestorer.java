package dev.multipaxos.runtime;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.execution.SnapshotRestorer;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.FoundingRecord;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Sets the state machine to the newest snapshot that can be had, unless its own store is further. For one start, before
 * the replay.
 */
final class StateRestorer {
    private static final Logger LOG = NodeLog.of(StateRestorer.class);

    private final NodeSettings<?, ?> settings;
    private final Execution<?, ?> execution;
    private final long trimmedUpTo;
    private final SnapshotStore store;
    private final SnapshotRestorer reader;

    /**
     * Begins.
     *
     * @param settings the node's; its storage is open
     * @param founding what the storage was founded with
     * @param execution is set to a snapshot
     * @param trimmedUpTo the slot up to which the log alone does not say any more what was
     */
    StateRestorer(NodeSettings<?, ?> settings, FoundingRecord founding, Execution<?, ?> execution, long trimmedUpTo) {
        this.settings = settings;
        this.execution = execution;
        this.trimmedUpTo = trimmedUpTo;
        this.store = settings.storage().snapshots();
        this.reader = new SnapshotRestorer(store, founding, execution);
    }

    /**
     * Does it.
     *
     * @param opened the result of opening the state machine's own store; 0 if it has none
     * @return where the state machine is then
     * @throws StorageException if neither a snapshot nor the log nor another member has all that it needs
     */
    StateAtStart restore(long opened) throws StorageException {
        long held = Math.max(0, opened);
        try {
            if (execution.isDurable() && held >= trimmedUpTo) {
                return new StateAtStart(held, Snapshots.View.NONE); // its snapshots are for members
            }
            Snapshots.View tried = tryOut(held);
            if (tried != null) {
                return new StateAtStart(tried.slot(), tried);
            }
            Snapshots.View restored = restoreNewest(held);
            if (restored != null) {
                checkAllWasRead(restored.slot());
                if (restored.slot() < trimmedUpTo) {
                    // The last life got it while it was rebuilding, and ended before that was done.
                    LOG.warn(
                            "node {}: its snapshot ends at slot {}, and its log begins behind slot {}; it gets what is between from the other members",
                            settings.node(),
                            restored.slot(),
                            trimmedUpTo);
                }
                return new StateAtStart(restored.slot(), restored);
            }
        } catch (UncheckedIOException e) { // half of it is in the state machine
            throw new StorageException(
                    StorageException.Code.IO_FAILED, "node " + settings.node() + ": " + e.getMessage(), e);
        } catch (StorageException e) {
            if (!isOfNoUse(e)) {
                throw e;
            }
            checkAllWasRead(held);
            LOG.warn(
                    "node {}: its snapshot cannot be used; {}",
                    settings.node(),
                    held < trimmedUpTo
                            ? "what it stands for, up to slot " + trimmedUpTo + ", must come from the other members"
                            : "the log reaches back to slot " + (held + 1) + " and is executed from there",
                    e);
            return new StateAtStart(held, Snapshots.View.NONE);
        }
        SnapshotStore.Id id = store.latest(settings.group());
        if (held < trimmedUpTo && opened == DurableStateMachine.LOST) {
            LOG.warn(
                    "node {}: the state machine's own store is lost; what it held, up to slot {}, must come from the other members",
                    settings.node(),
                    trimmedUpTo);
        } else if (held < trimmedUpTo) {
            throw new StorageException(
                    StorageException.Code.MISSING_FILE,
                    "the log of group " + settings.group() + " was trimmed up to slot " + trimmedUpTo
                            + ", but the newest snapshot in the storage of node " + settings.node() + " "
                            + (id == null ? "is gone" : "ends at slot " + id.slot())
                            + ": a snapshot file, or the state machine's own store, was removed, or replaced by an older one. Put it"
                            + " back. If it is lost, this member is lost, too; the others go on as long as they are a majority",
                    null);
        }
        return new StateAtStart(held, Snapshots.View.NONE);
    }

    /**
     * Sets the state machine to the snapshot on trial, if there is one. It counts if all of it was read; if not, {@link
     * Snapshots} sees what becomes of it.
     *
     * @return which; null if there is none that can be used: the one before and the log have everything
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
        if (tried.unreadBytes() == 0) {
            reader.settle(id);
        }
        return tried;
    }

    /**
     * Sets the state machine to the newest snapshot that is whole, if one goes beyond what it holds.
     *
     * @return which; null if none does
     * @throws StorageException {@code DAMAGED} if one would, and none of them is whole; {@code IO_FAILED} if the newest
     *     cannot be read
     */
    private Snapshots.@Nullable View restoreNewest(long held) throws StorageException {
        SnapshotStore.Id id = store.latest(settings.group());
        if (id == null || id.slot() <= held) {
            return null;
        }
        try {
            return Snapshots.View.of(reader.restore(id));
        } catch (StorageException e) {
            if (!isOfNoUse(e) || id.equals(store.latest(settings.group()))) {
                throw e;
            }
            LOG.warn("the snapshot of slot {} cannot be used, an older one is tried", id.slot(), e);
            Snapshots.View older = restoreNewest(held);
            if (older == null) {
                throw e;
            }
            return older;
        }
    }

    /**
     * Alone, a node has nobody who has what is in a snapshot that could not be read: the next start may read it.
     *
     * @throws StorageException {@code IO_FAILED} if there is one, and what was restored does not reach the log
     */
    private void checkAllWasRead(long restored) throws StorageException {
        boolean alone = execution.members().now().isOnly(settings.node());
        if (!alone || restored >= trimmedUpTo) {
            return;
        }
        SnapshotStore.Id id = store.readAgain(settings.group());
        if (id != null) {
            throw new StorageException(
                    StorageException.Code.IO_FAILED,
                    "the snapshot of slot " + id.slot() + " could not be read at first, and now it can be: start node "
                            + settings.node() + " again",
                    null);
        }
    }

    /** {@return whether a snapshot is damaged, or cannot be read now; then this node has others to ask} */
    private static boolean isOfNoUse(StorageException e) {
        return e.code() == StorageException.Code.DAMAGED || isUnread(e);
    }

    private static boolean isUnread(StorageException e) {
        return e.code() == StorageException.Code.IO_FAILED;
    }
}
