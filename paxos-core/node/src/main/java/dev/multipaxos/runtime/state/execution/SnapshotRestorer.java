package dev.multipaxos.runtime.state.execution;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.checkpoint.DirectoryStore;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Restores the replicated state from a stored snapshot. The snapshot is read twice. The first pass checks it for
 * corruption, and the second pass feeds it to the state machine, which therefore never sees corrupt data. Used by the
 * thread that executes the log.
 *
 * @param store the store that holds the snapshot
 * @param bootstrapConfig the bootstrap configuration, which the snapshot must match
 * @param execution the state to restore
 */
public record SnapshotRestorer(SnapshotStore store, BootstrapConfig bootstrapConfig, Execution<?, ?> execution) {
    private static final OneLineLog LOG = NodeLog.of(SnapshotRestorer.class);

    /**
     * A restored snapshot.
     *
     * @param bytes the size of the snapshot
     * @param unreadBytes the number of trailing bytes that the state machine did not read
     */
    public record Restored(SnapshotPart.Header header, long bytes, long unreadBytes) {}

    /**
     * Checks and restores a snapshot, and then promotes it. A new snapshot is unverified and may still be discarded.
     * Promotion marks it as verified, so that it is kept. A restored snapshot must be kept, because the log may lack
     * the slots that it covers.
     *
     * @throws StorageException if the snapshot is missing, corrupt or invalid; nothing was changed
     * @throws IllegalStateException if this node does not support the snapshot's levels, in which case nothing was
     *     changed; or if the state machine failed to restore the snapshot, which leaves the state undefined
     * @throws UncheckedIOException if the disk failed while the state machine was reading the snapshot, or afterwards;
     *     the state is undefined
     */
    public Restored restore(SnapshotStore.Id id) throws StorageException {
        Restored restored = tryOut(id, () -> true);
        settle(id);
        return restored;
    }

    /**
     * Verifies and promotes a snapshot without restoring it.
     *
     * @return the snapshot's header
     * @throws StorageException if the snapshot is missing, corrupt or invalid; nothing was changed
     */
    Restored keep(SnapshotStore.Id id) throws StorageException {
        try (SnapshotStore.Reader reader = open(id)) {
            SnapshotStore.verify(reader);
            SnapshotPart.Header header = readHeader(id, new SnapshotInput(reader));
            store.settle(id);
            return new Restored(header, id.bytes(), 0);
        } catch (StorageException e) {
            throw e;
        } catch (IOException e) {
            throw bad(id, e.getMessage(), e);
        }
    }

    /** Promotes a snapshot from which the state machine was restored. */
    public void settle(SnapshotStore.Id id) {
        try {
            store.settle(id);
        } catch (StorageException e) {
            throw new UncheckedIOException(
                    "the state machine was restored from the snapshot of slot " + id.slot()
                            + ", but that could not be recorded on the disk: " + e.getMessage()
                            + ". Start the node again",
                    e);
        }
    }

    /**
     * Verifies and restores a snapshot without promoting it. If the state machine fails to restore the snapshot, and
     * {@code dispensable} returns true, the snapshot is discarded.
     *
     * @param dispensable returns whether the node can restart without this snapshot; called after the state
     *     machine has failed
     * @throws StorageException for the same reasons as {@link #restore}
     */
    public Restored tryOut(SnapshotStore.Id id, BooleanSupplier dispensable) throws StorageException {
        try (SnapshotStore.Reader reader = open(id)) {
            boolean isCheckpoint = filesOf(id) != null;
            if (!(store instanceof DirectoryStore directories && directories.isReceived(id))) {
                SnapshotStore.verify(reader);
            }
            SnapshotInput in = new SnapshotInput(reader);
            SnapshotPart.Header header = readHeader(id, in);
            execution.levels().check("The snapshot of slot " + id.slot(), header.levels());
            restore(id, header, in, dispensable);
            Restored restored = new Restored(header, id.bytes(), isCheckpoint ? 0 : id.bytes() - in.position());
            if (restored.unreadBytes() > 0) {
                LOG.warn(
                        "`restore` has not read the last {} of the {} bytes of the snapshot of slot {}. If"
                                + " the restored state lacks their contents, correct `restore` and start the node"
                                + " again: until then the node keeps the data from which it can restore the state, as far"
                                + " as Retention.unverifiedSnapshotLogBytes allows. If the state is complete, make"
                                + " `restore` read to the end of the stream",
                        restored.unreadBytes(),
                        id.bytes(),
                        id.slot());
            }
            return restored;
        } catch (StorageException e) {
            throw e;
        } catch (WireException e) {
            throw bad(id, e.getMessage(), e);
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Code.IO_FAILED, "the snapshot of slot " + id.slot() + " cannot be read: " + e, e);
        }
    }

    private void restore(SnapshotStore.Id id, SnapshotPart.Header header, SnapshotInput in, BooleanSupplier dispensable)
            throws IOException {
        try {
            execution.restore(header, in, filesOf(id));
        } catch (IllegalStateException | Error e) {
            if (StoreFailedException.unwrap(e) instanceof StoreFailedException ofStore) {
                throw ofStore; // The snapshot is not at fault, so it is kept.
            }
            StorageException failure = in.failure();
            if (failure == null) {
                IllegalStateException refusal =
                        refused(id, in.position(), dispensable.getAsBoolean() && dismiss(id), e);
                if (e instanceof LinkageError error) {
                    LOG.error("{}", refusal.getMessage());
                    throw error;
                }
                // this includes an OutOfMemoryError, which can occur if the state machine misreads a length
                throw refusal;
            }
            String message = "the state machine has read only a part of the snapshot of slot " + header.slot()
                    + ", because a read failed: " + failure.getMessage() + ". Start the node again";
            throw new UncheckedIOException(message, new StorageException(failure.code(), message, e));
        }
    }

    /**
     * Discards the snapshot. A failure to discard it is only logged, so that the caller still learns that the state
     * machine is partly restored. After such a failure, the snapshot may remain stored as an unverified snapshot.
     */
    public boolean dismiss(SnapshotStore.Id id) {
        try {
            return store.dismiss(id, true);
        } catch (StorageException e) {
            LOG.warn(
                    "could not record durably that `restore` fails on the snapshot of slot {}; the next"
                            + " start may try it again: {}",
                    id.slot(),
                    e.getMessage());
            return false;
        }
    }

    private IllegalStateException refused(SnapshotStore.Id id, long position, boolean isDismissed, Throwable failure) {
        String replaced = ReplacedJar.remedy(failure);
        Throwable cause = failure instanceof ApplicationFailure ? requireNonNull(failure.getCause()) : failure;
        String next = isDismissed
                ? "The next start skips this snapshot: the previous snapshot and the log after it hold the complete state"
                : "The snapshot is kept, and the next start reads it again";
        if (execution.savesDirectories()) {
            return new ApplicationFailure(
                    "`load` failed on the save of slot " + id.slot(),
                    cause,
                    replaced + "Check that it reads what `save` writes, and start the member again. " + next);
        }
        return new ApplicationFailure(
                "`restore` failed on the snapshot of slot " + id.slot() + " after " + position + " of " + id.bytes()
                        + " bytes",
                cause,
                replaced
                        + (replaced.isEmpty() ? "Either" : "If that does not help, either")
                        + " `restore` does not read the format that `writeTo` writes, or `writeTo` did"
                        + " not write all data: if `writeTo` wraps the stream, in a BufferedOutputStream"
                        + " for instance, it must call flush() at the end. Correct that, and start the"
                        + " node again with a new state machine. "
                        + next);
    }

    /**
     * Reads the newest verified snapshot completely, to check that it is intact. This check must pass before the node
     * relies on that snapshot and deletes another one.
     *
     * @return the snapshot's slot; 0 if there is no verified snapshot, or if the snapshot cannot be read completely
     */
    public static long soundUpTo(SnapshotStore store, int group) {
        try {
            SnapshotStore.Id id = store.latest(group);
            try (SnapshotStore.Reader reader = id == null ? null : store.open(id)) {
                if (id == null || reader == null) {
                    return 0;
                }
                SnapshotStore.verify(reader);
                return id.slot();
            }
        } catch (StorageException e) {
            LOG.warn("the newest verified snapshot cannot be read to its end: {}", e.getMessage());
            return 0;
        }
    }

    private @Nullable Path filesOf(SnapshotStore.Id id) {
        return store instanceof DirectoryStore directories ? directories.filesOf(id) : null;
    }

    private SnapshotStore.Reader open(SnapshotStore.Id id) throws StorageException {
        SnapshotStore.Reader reader = store.open(id);
        if (reader == null) {
            throw new StorageException(
                    StorageException.Code.MISSING_FILE, "the snapshot of slot " + id.slot() + " is gone", null);
        }
        return reader;
    }

    private SnapshotPart.Header readHeader(SnapshotStore.Id id, InputStream in) throws IOException {
        SnapshotPart.Header header = SnapshotCodec.readHeader(in);
        if (header.slot() != id.slot()) {
            throw bad(id, "its header specifies slot " + header.slot(), null);
        }
        long own = execution.identity().instanceId();
        if (InstanceId.differ(header.instanceId(), own)) {
            throw bad(
                    id,
                    "it belongs to another cluster that was bootstrapped with the same configuration: its instance id is "
                            + Long.toHexString(header.instanceId()) + ", and that of this cluster is "
                            + Long.toHexString(own),
                    null);
        }
        for (int i = 0; i < header.configurations(); i++) {
            SnapshotPart.Configuration configuration = SnapshotCodec.readConfiguration(in);
            // Ignore the cluster's name, because earlier library versions omit it when they write a snapshot.
            if (!configuration
                            .bootstrapConfig()
                            .withName(bootstrapConfig.name())
                            .equals(bootstrapConfig)
                    || configuration.firstSlot() > id.slot() + 1) {
                throw bad(
                        id,
                        "it belongs to a cluster that was bootstrapped as " + configuration.bootstrapConfig(),
                        null);
            }
        }
        return header;
    }

    private static StorageException bad(SnapshotStore.Id id, @Nullable String why, @Nullable Throwable cause) {
        return new StorageException(
                StorageException.Code.DAMAGED, "the snapshot of slot " + id.slot() + " cannot be used: " + why, cause);
    }
}
