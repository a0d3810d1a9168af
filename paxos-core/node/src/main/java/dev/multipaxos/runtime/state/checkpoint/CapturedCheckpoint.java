package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.OwnerOnly;
import dev.multipaxos.wire.stored.CheckpointManifest;
import dev.multipaxos.wire.stored.CheckpointManifest.Item;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
     * Hashes the files and then lets the storage engine verify them. If the engine finds no corruption, that also
     * proves that the files were intact when they were hashed.
     */
    private CheckpointManifest scan(List<Integer> checksums, BooleanSupplier isAbandoned) throws IOException {
        List<Item> items = new ArrayList<>();
        for (Path file : Directories.files(layout.files())) {
            ContentDigest digest = ContentDigest.of(file, isAbandoned);
            String name = layout.files().relativize(file).toString().replace(File.separatorChar, '/');
            items.add(new Item(name, digest.bytes(), digest.finish()));
            checksums.add(digest.crc());
        }
        try {
            machine.verifyCheckpoint(layout.files());
        } finally {
            InterruptFlag.clear();
        }
        return new CheckpointManifest(items);
    }

    /**
     * Turns the checkpoint into a snapshot, which takes over the directory.
     *
     * @param libraryState writes the part of the snapshot that precedes the application's data
     */
    DirectorySnapshot publish(int group, long slot, Snapshot libraryState, BooleanSupplier isAbandoned)
            throws IOException {
        List<Integer> checksums = new ArrayList<>();
        CheckpointManifest manifest = scan(checksums, isAbandoned);
        layout.writeHead(libraryState, manifest);
        DirectorySnapshot snapshot = new DirectorySnapshot(group, slot, layout, manifest, checksums);
        isPublished = true;
        return snapshot;
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        layout.writeTo(out, scan(new ArrayList<>(), () -> false));
    }

    @Override
    public void close() {
        if (!isPublished) {
            layout.delete();
        }
    }
}
