package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.checkpoint.CapturedSave;
import dev.multipaxos.runtime.state.checkpoint.SaveStore;
import dev.multipaxos.runtime.state.execution.CapturedState;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import java.io.IOException;
import java.nio.file.Path;

/** The steps of a start that only a {@link dev.multipaxos.DirectoryStateMachine} needs. */
final class DirectoryStart {
    private static final OneLineLog LOG = NodeLog.of(DirectoryStart.class);

    private DirectoryStart() {}

    /** Takes the state machine's live data, so that it may be replaced. */
    static void claim(SaveStore saves) throws StorageException {
        try {
            saves.claim();
        } catch (StorageException e) {
            throw e;
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Code.IO_FAILED,
                    "the directory for the saves, beside storeDirectory(), cannot be written: " + FileErrors.explain(e),
                    e);
        }
    }

    /**
     * Saves the existing data as the snapshot of slot 1, which was just executed, and loads that save. The live data is
     * claimed only when the save is durable, so a start that ends earlier is repeated from the same data.
     */
    static StateAtStart importExistingData(
            SaveStore saves, Execution<?, ?> execution, BootstrapConfig bootstrapConfig, long nowMillis)
            throws StorageException {
        CapturedState state = execution.capture(1);
        SnapshotStore.Id id;
        Path originals;
        try {
            if (!(state.application() instanceof CapturedSave save)) {
                throw new IOException("a DirectoryStateMachine must not override snapshot()");
            }
            originals = saves.keepExistingData();
            id = saves.publish(
                    1, save, out -> state.writeLibraryState(out, bootstrapConfig, nowMillis), false, () -> false);
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Code.IO_FAILED,
                    "the existing data cannot be saved, and is unchanged: " + FileErrors.explain(e),
                    e);
        } finally {
            state.release();
        }
        claim(saves);
        LOG.warn(
                "the existing data is saved, and `load` now replaces it with that save. Hard links to the original"
                        + " files stay in {}. Delete that directory once you have checked the data",
                originals);
        return new StateAtStart(
                1, Snapshots.View.of(new SnapshotRestorer(saves, bootstrapConfig, execution).restore(id)));
    }
}
