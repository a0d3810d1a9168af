package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import dev.multipaxos.wire.stored.CheckpointManifest.Item;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Objects;

/** The paths of one outgoing or incoming checkpoint. */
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

    void delete() {
        try {
            Directories.delete(root);
        } catch (IOException e) {
            LOG.warn("{} could not be deleted; the next start tries again", root, e);
        }
    }
}
