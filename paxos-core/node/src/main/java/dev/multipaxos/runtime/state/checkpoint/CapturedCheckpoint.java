package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.util.OwnerOnly;
import dev.multipaxos.wire.stored.CheckpointManifest;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/**
 * A checkpoint that the state machine has created: a directory with the files of its storage engine. Used by one thread
 * at a time.
 */
public final class CapturedCheckpoint implements Snapshot, AutoCloseable {
    static final String PREFIX = "outgoing-";

    private final CheckpointStateMachine<?, ?> machine;
    private final CheckpointLayout layout;
    private boolean isPublished;

    private CapturedCheckpoint(CheckpointStateMachine<?, ?> machine, CheckpointLayout layout) {
        this.machine = machine;
        this.layout = layout;
    }

    /** Creates a checkpoint of the current state. Apply thread only. */
    public static CapturedCheckpoint of(CheckpointStateMachine<?, ?> machine) {
        Path parent = machine.checkpointDirectory();
        try {
            CheckpointLayout layout =
                    new CheckpointLayout(OwnerOnly.createTempDirectory(OwnerOnly.createDirectories(parent), PREFIX));
            try {
                machine.checkpoint(layout.files());
                if (!Files.isDirectory(layout.files())) {
                    throw new IOException("`checkpoint` did not create the directory " + layout.files());
                }
            } catch (IOException | RuntimeException e) {
                layout.delete();
                throw e;
            }
            return new CapturedCheckpoint(machine, layout);
        } catch (IOException e) {
            throw new UncheckedIOException("no checkpoint could be created in " + parent + ": " + e, e);
        }
    }

    /**
     * Hashes the new files and then lets the storage engine verify them. If the engine finds no corruption, that also
     * proves that the files were intact when they were hashed.
     */
    CheckpointHashes scan(CheckpointHashes previous, BooleanSupplier isAbandoned) throws IOException {
        CheckpointHashes hashes = previous.next(layout.files(), isAbandoned);
        try {
            machine.verifyCheckpoint(layout.files(), hashes.changed());
        } finally {
            InterruptFlag.clear();
        }
        return hashes;
    }

    /**
     * Turns the checkpoint into a snapshot, which takes over the directory.
     *
     * @param libraryState writes the part of the snapshot that precedes the application's data
     */
    DirectorySnapshot publish(int group, long slot, Snapshot libraryState, CheckpointHashes hashes) throws IOException {
        CheckpointManifest manifest = hashes.manifest();
        layout.writeHead(libraryState, manifest);
        DirectorySnapshot snapshot = new DirectorySnapshot(group, slot, layout, manifest, hashes.checksums());
        isPublished = true;
        return snapshot;
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        layout.writeTo(out, scan(CheckpointHashes.NONE, () -> false).manifest());
    }

    @Override
    public void close() {
        if (!isPublished) {
            layout.delete();
        }
    }
}
