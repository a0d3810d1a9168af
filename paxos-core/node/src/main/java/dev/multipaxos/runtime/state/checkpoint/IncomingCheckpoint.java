package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.checkpoint.IncomingFile.State;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import dev.multipaxos.wire.stored.CheckpointManifest;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes an incoming snapshot directly into the files of a checkpoint. The snapshot consists of a head, the contents of
 * the files, and a trailer. The head ends with the manifest, which lists the files. {@link #position} skips the data
 * that this member already has, so that data is never requested. The files survive {@link #close} and a restart, for
 * the next attempt. Owned by the transfer thread.
 */
public final class IncomingCheckpoint implements SnapshotStore.Writer {
    private static final OneLineLog LOG = NodeLog.of(IncomingCheckpoint.class);

    /** Lists the local files that never change, and so may be reused. */
    interface ImmutableFiles {
        List<Path> list() throws IOException;
    }

    /** Takes over the snapshot when its files are durable. */
    interface Receiver {
        void accept(DirectorySnapshot complete) throws IOException;
    }

    private final SnapshotStore.Id id;
    private final ImmutableFiles immutableFiles;
    private final CheckpointLayout layout;
    private final Receiver onCommit;
    private final Runnable onAbandon;
    private final List<Integer> checksums = new ArrayList<>(); // one for each complete file
    private LocalFiles local = new LocalFiles(List.of());
    private @Nullable CheckpointManifest manifest; // null while the head is arriving
    private @Nullable IncomingFile file; // null before the first file and after the last
    private @Nullable DirectorySnapshot complete;
    private long start; // the offset at which the current file starts, or the current offset if there is no file
    private long parsedBytes; // the size of the head at the last attempt to parse it
    private long fetchedBytes;

    IncomingCheckpoint(
            SnapshotStore.Id id,
            ImmutableFiles immutableFiles,
            CheckpointLayout layout,
            Receiver onCommit,
            Runnable onAbandon) {
        this.id = id;
        this.immutableFiles = immutableFiles;
        this.layout = layout;
        this.onCommit = onCommit;
        this.onAbandon = onAbandon;
    }

    @Override
    public long position() {
        return start + (file == null ? 0 : file.position());
    }

    /**
     * {@return the offset up to which bytes can be requested from the sender now} While a local file is being examined
     * for reuse, this is the current position, so nothing is requested.
     */
    public long wantedUpTo() {
        return file == null ? id.bytes() : hasLocalWork() ? position() : start + file.bytes();
    }

    /** {@return whether {@link #readLocal} must be called before more bytes are requested} */
    public boolean hasLocalWork() {
        return file != null && file.state() != State.FETCHING;
    }

    /**
     * Hashes a few megabytes of a local file, to find out whether the file can be reused. The steps are small, because
     * other transfers share the thread.
     */
    public void readLocal() {
        try {
            Objects.requireNonNull(file).readLocal();
            advance();
        } catch (IOException e) {
            throw failed(e);
        }
    }

    /** Writes the received bytes up to {@link #wantedUpTo}, and ignores the rest. */
    @Override
    public void write(byte[] source, int offset, int length) throws StorageException {
        fetchedBytes += length;
        try {
            if (manifest == null) {
                writeHead(source, offset, length);
            } else if (file == null) {
                // The trailer is a constant, so it need not be stored.
                start += length;
            } else if (!hasLocalWork()) {
                file.write(source, offset, length);
                advance();
            }
        } catch (StorageException e) {
            throw e;
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private void writeHead(byte[] source, int offset, int length) throws IOException {
        OwnerOnly.createDirectories(layout.files());
        try (OutputStream out = start > 0 ? OwnerOnly.append(layout.head()) : OwnerOnly.overwrite(layout.head())) {
            out.write(source, offset, length);
        }
        start += length;
        // The head's size is known only once it can be parsed. Each attempt parses from the start, so to keep the total
        // work linear, try again only when the number of received bytes has doubled.
        if (start >= Math.min(2 * parsedBytes, id.bytes())) {
            parsedBytes = start;
            SnapshotHead head = parseHead();
            if (head != null) {
                beginFiles(head);
            }
        }
    }

    private @Nullable SnapshotHead parseHead() throws StorageException {
        try {
            SnapshotHead head = SnapshotHead.parse(layout.head());
            if (head == null
                    ? start == id.bytes()
                    : head.bytes() + head.manifest().contentBytes() != id.bytes()) {
                throw new IOException("it is not a checkpoint of " + id.bytes() + " bytes");
            }
            return head;
        } catch (IOException e) {
            if (FileErrors.isProcessLimit(e)) {
                throw failed(e);
            }
            throw new StorageException(
                    StorageException.Code.DAMAGED,
                    "the snapshot of slot " + id.slot() + " cannot be used: " + e.getMessage()
                            + ". Check that all members run the same kind of state machine",
                    e);
        }
    }

    private void beginFiles(SnapshotHead head) throws IOException {
        try (FileChannel channel = FileChannel.open(layout.head(), StandardOpenOption.WRITE)) {
            channel.truncate(head.bytes());
        }
        Set<Path> wanted = new HashSet<>(List.of(layout.head()));
        head.manifest().files().forEach(item -> Collections.addAll(wanted, layout.file(item), layout.partial(item)));
        for (Path earlier : Directories.files(layout.root())) {
            if (!wanted.contains(earlier)) {
                FileChanges.delete(earlier);
            }
        }
        for (Path earlier : Directories.directories(layout.files()).reversed()) {
            if (Directories.list(earlier).isEmpty()) {
                FileChanges.delete(earlier);
            }
        }
        layout.createDirectories(head.manifest());
        try {
            local = new LocalFiles(immutableFiles.list());
        } finally {
            InterruptFlag.clear();
        }
        manifest = head.manifest();
        start = head.bytes();
        advance();
    }

    /** Moves on to the first incomplete file. */
    private void advance() throws IOException {
        CheckpointManifest all = Objects.requireNonNull(manifest);
        while (file == null || file.state() == State.COMPLETE) {
            if (file != null) {
                checksums.add(file.crc());
                start += file.bytes();
                file = null;
            }
            if (checksums.size() == all.files().size()) {
                complete = new DirectorySnapshot(id.group(), id.slot(), layout, all, checksums);
                return;
            }
            file = new IncomingFile(all.files().get(checksums.size()), layout, local);
        }
        if (file.state() == State.CORRUPT) { // Skip to the trailer; the snapshot then fails its final check.
            file = null;
            start = id.bytes() - CheckpointManifest.TRAILER.length();
        }
    }

    /** {@return whether all files are present, and the whole snapshot has the expected checksum} */
    public boolean isIntact() {
        return complete != null && complete.id().equals(id);
    }

    @Override
    public SnapshotStore.Id commit() {
        DirectorySnapshot snapshot = Objects.requireNonNull(complete, "the checkpoint is incomplete");
        try {
            Directories.syncTree(layout.files());
            onCommit.accept(snapshot);
        } catch (IOException e) {
            throw failed(e);
        }
        LOG.info(
                "the checkpoint of slot {} has {} bytes in {} files; {} bytes were fetched",
                id.slot(),
                id.bytes(),
                checksums.size(),
                fetchedBytes);
        return snapshot.id();
    }

    @Override
    public void close() {
        onAbandon.run();
    }

    /** Deletes the files. They may have filled the disk, and they cannot be trusted after a failed fsync. */
    private StoreFailedException failed(IOException cause) {
        layout.delete();
        String usual = "It needs up to " + id.bytes()
                + " bytes beside the current store. Free that space or repair the disk, and restart this member";
        return new StoreFailedException(
                "the checkpoint of slot " + id.slot() + " cannot be stored in " + layout.root() + ": " + cause + ". "
                        + FileErrors.remedy(cause, usual) + ". The store is unchanged",
                cause);
    }
}
