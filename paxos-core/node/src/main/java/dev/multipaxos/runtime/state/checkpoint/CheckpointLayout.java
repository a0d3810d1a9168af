package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.Snapshot;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import dev.multipaxos.wire.stored.CheckpointManifest;
import dev.multipaxos.wire.stored.CheckpointManifest.Item;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Objects;

/** The paths of one checkpoint or save. */
record CheckpointLayout(Path root) {
    private static final OneLineLog LOG = NodeLog.of(CheckpointLayout.class);

    /**
     * {@return the file that holds the first part of the snapshot} That part ends with the manifest, which lists the
     * storage engine's files.
     */
    Path head() {
        return root.resolve("head");
    }

    /** {@return the directory that the storage engine sees} */
    Path files() {
        return root.resolve("files");
    }

    Path file(Item item) {
        return files().resolve(item.name());
    }

    /** Returns the path of a file, after creating its directory. */
    Path prepare(Item item) throws IOException {
        OwnerOnly.createDirectories(Objects.requireNonNull(file(item).getParent()));
        return file(item);
    }

    /**
     * {@return the path of an incomplete download} Data is written only to such paths. A complete file must not be
     * modified, because it may be a hard link to a file of the state machine's store.
     */
    Path partial(Item item) {
        return root.resolve("partial-" + HexFormat.of().formatHex(item.sha256().toArray()));
    }

    void createDirectories(CheckpointManifest manifest) throws IOException {
        for (String directory : manifest.directories()) {
            OwnerOnly.createDirectories(files().resolve(directory));
        }
    }

    /** Writes the file {@link #head}. {@code libraryState} writes the part that precedes the application's data. */
    void writeHead(Snapshot libraryState, CheckpointManifest manifest) throws IOException {
        try (OutputStream out = new BufferedOutputStream(OwnerOnly.overwrite(OwnerOnly.createFile(head())))) {
            libraryState.writeTo(out);
            manifest.writeTo(out);
        }
    }

    /** Writes the application's part of the snapshot as a stream. */
    void writeTo(OutputStream out, CheckpointManifest manifest) throws IOException {
        manifest.writeTo(out);
        for (Item file : manifest.files()) {
            try (InputStream in = Files.newInputStream(file(file))) {
                in.transferTo(out);
            }
        }
        out.write(CheckpointManifest.TRAILER.toArray());
    }

    void delete() {
        try {
            Directories.delete(root);
        } catch (IOException e) {
            LOG.warn("{} could not be deleted; the next start tries again", root, e);
        }
    }
}
