package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;

/** A directory that {@link DirectoryStateMachine#save} has just written. Used by one thread at a time. */
public final class CapturedSave implements Snapshot, AutoCloseable {
    private final CheckpointLayout layout;

    private CapturedSave(CheckpointLayout layout) {
        this.layout = layout;
    }

    /** Saves the current state. No exception of this method stops the member. Apply thread only. */
    public static CapturedSave of(DirectoryStateMachine<?, ?> machine) {
        Path saves = new StoreDirectory(machine).saves();
        CheckpointLayout layout;
        try {
            Directories.create(saves);
            layout = new CheckpointLayout(OwnerOnly.createTempDirectory(saves, CapturedCheckpoint.PREFIX));
        } catch (IOException e) {
            throw new UncheckedIOException("no directory can be created in " + saves + ": " + FileErrors.explain(e), e);
        }
        try {
            machine.save(OwnerOnly.createDirectory(layout.files()));
            return new CapturedSave(layout);
        } catch (IOException | RuntimeException e) {
            layout.delete();
            // The JDK writes the message of a FileSystemException, so it has none of the application's data.
            Exception cause = e instanceof FileSystemException ofJdk
                    ? new StorageException(StorageException.Code.IO_FAILED, FileErrors.explain(ofJdk), e)
                    : e;
            throw new ApplicationFailure("`save` threw", cause, "");
        }
    }

    CheckpointLayout layout() {
        return layout;
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        layout.writeTo(
                out, SavedFiles.scan(layout.files(), null, false, () -> false).manifest());
    }

    /** Deletes the directory. A save that was published has another name by now, and stays. */
    @Override
    public void close() {
        layout.delete();
    }
}
