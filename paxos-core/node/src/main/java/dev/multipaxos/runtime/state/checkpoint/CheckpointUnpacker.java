package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.OwnerOnly;
import dev.multipaxos.wire.stored.CheckpointManifest;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Unpacks a checkpoint or a save that exists only as a stream, such as the snapshot of a restored backup. */
public final class CheckpointUnpacker {
    static final String DIRECTORY = "unpacked";

    private CheckpointUnpacker() {}

    /** Implements {@link CheckpointStateMachine#install}. */
    public static void install(
            CheckpointStateMachine<?, ?> machine, long slot, List<DurableStateMachine.Entry> entries, InputStream in)
            throws IOException {
        CheckpointLayout layout =
                new CheckpointLayout(machine.checkpointDirectory().resolve(DIRECTORY));
        Directories.delete(layout.root());
        try {
            unpack(in, layout, "the snapshot of slot " + slot);
            Directories.syncTree(layout.files());
            machine.installCheckpoint(slot, entries, layout.files());
        } finally {
            layout.delete();
        }
    }

    /** Unpacks a save into an empty directory, and returns the directory that has its files. */
    public static Path unpack(InputStream in, Path directory) throws IOException {
        CheckpointLayout layout = new CheckpointLayout(directory);
        unpack(in, layout, "the save");
        return layout.files();
    }

    /** Writes and verifies the files, without making them durable. {@code what} names the stream in messages. */
    private static void unpack(InputStream in, CheckpointLayout layout, String what) throws IOException {
        CheckpointManifest manifest = CheckpointManifest.read(in);
        long usable =
                Files.getFileStore(OwnerOnly.createDirectories(layout.files())).getUsableSpace();
        if (usable < manifest.contentBytes()) {
            throw new StoreFailedException(
                    "the disk of " + layout.root() + " is too full for " + what + ": it needs "
                            + manifest.contentBytes() + " bytes, and " + usable
                            + " are free. Free space or enlarge the volume, and restart this member",
                    null);
        }
        layout.createDirectories(manifest);
        for (CheckpointManifest.Item file : manifest.files()) {
            unpack(in, file, layout.prepare(file));
        }
        if (!Bytes.wrap(in.readNBytes(CheckpointManifest.TRAILER.length())).equals(CheckpointManifest.TRAILER)) {
            throw new IOException("the checkpoint does not end after its last file");
        }
    }

    private static void unpack(InputStream in, CheckpointManifest.Item file, Path target) throws IOException {
        ContentDigest digest = new ContentDigest();
        try (OutputStream out = OwnerOnly.overwrite(OwnerOnly.createFile(target))) {
            if (!digest.copy(in, file.bytes(), out) || !digest.finish().equals(file.sha256())) {
                throw new IOException("the file " + file.name() + " of the checkpoint is truncated or corrupt");
            }
        }
    }
}
