package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the snapshots of a {@link CheckpointStateMachine}. Such a snapshot, called a checkpoint, is a directory of hard
 * links to the files of the state machine's storage engine. The state machine recovers from its own store, so a
 * checkpoint exists only for other members and backups. While the links exist, files that the engine has deleted still
 * take up disk space. A checkpoint is therefore deleted soon after its last use. The node's storage may also hold an
 * ordinary snapshot file, for example after a backup was restored. This class serves such files too.
 *
 * <p>Thread-safe. Files are deleted on the transfer thread, and never while this object's lock is held, because the
 * event loop also takes that lock.
 */
public final class CheckpointStore implements DirectoryStore {
    /** How long a checkpoint without readers is kept after it was created or last offered to a member. */
    static final long UNUSED_NANOS = 30_000_000_000L;

    private static final class Outgoing {
        private final DirectorySnapshot snapshot;
        private long expiresNanos;
        private int readers;
        private boolean isObsolete;

        Outgoing(DirectorySnapshot snapshot) {
            this.snapshot = snapshot;
        }

        boolean isOffered() {
            return !isObsolete && !snapshot.isDamaged();
        }
    }

    private final CheckpointStateMachine<?, ?> machine;
    private final SnapshotStore files;
    private final TimeSource time;
    private final IncomingDirectory incoming;
    private volatile Runnable wake = () -> {};

    // The following fields are guarded by this.
    private final List<Outgoing> outgoing = new ArrayList<>();
    private @Nullable DirectorySnapshot received; // complete, and waiting for the apply thread
    private CheckpointHashes hashes = CheckpointHashes.NONE; // of the last checkpoint
    private boolean isClosed;

    /** Creates the store after the state machine was opened, and deletes the checkpoints of an earlier run. */
    public CheckpointStore(CheckpointStateMachine<?, ?> machine, SnapshotStore files, TimeSource time) {
        this.machine = machine;
        this.files = files;
        this.time = time;
        Path directory = machine.checkpointDirectory();
        this.incoming = new IncomingDirectory(directory, time);
        try {
            for (Path entry : Directories.list(directory)) {
                String name = String.valueOf(entry.getFileName());
                if (name.startsWith(CapturedCheckpoint.PREFIX) || name.equals(CheckpointUnpacker.DIRECTORY)) {
                    new CheckpointLayout(entry).delete();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the checkpoint directory " + directory + " cannot be listed: " + e, e);
        }
    }

    @Override
    public SnapshotStore files() {
        return files;
    }

    @Override
    public void wakeBy(Runnable action) {
        wake = action;
        action.run();
    }

    // ---- outgoing checkpoints

    /**
     * Hashes and verifies a checkpoint, and makes it the newest snapshot. Runs on the snapshot thread.
     *
     * @param libraryState writes the part of the snapshot that precedes the application's data
     */
    public Id publish(
            int group, long slot, CapturedCheckpoint checkpoint, Snapshot libraryState, BooleanSupplier isAbandoned)
            throws IOException {
        CheckpointHashes scanned = checkpoint.scan(takeHashes(), isAbandoned);
        DirectorySnapshot snapshot = checkpoint.publish(group, slot, libraryState, scanned);
        if (!add(snapshot, scanned)) {
            snapshot.layout().delete();
            throw new IOException("the node is stopping");
        }
        wake.run();
        return snapshot.id();
    }

    /** After a checkpoint that has failed, or in which a reader has found damage, the next one reads all files. */
    private synchronized CheckpointHashes takeHashes() {
        forgetDamagedHashes();
        CheckpointHashes taken = hashes;
        hashes = CheckpointHashes.NONE;
        return taken;
    }

    private synchronized void forgetDamagedHashes() {
        if (outgoing.stream().anyMatch(one -> one.snapshot.isDamaged())) {
            hashes = CheckpointHashes.NONE;
        }
    }

    private synchronized boolean add(DirectorySnapshot snapshot, CheckpointHashes scanned) {
        if (!isClosed) {
            hashes = scanned;
            outgoing.forEach(older -> older.isObsolete = true);
            outgoing.add(new Outgoing(snapshot));
            renewNewest();
        }
        return !isClosed;
    }

    private synchronized @Nullable Outgoing newest() {
        return outgoing.stream().filter(Outgoing::isOffered).findAny().orElse(null);
    }

    /** Postpones the deletion of the newest checkpoint, and returns its id; null if there is none. */
    public synchronized @Nullable Id renewNewest() {
        Outgoing newest = newest();
        if (newest == null) {
            return null;
        }
        newest.expiresNanos = time.nanoTime() + UNUSED_NANOS;
        return newest.snapshot.id();
    }

    /** {@return the first slot after the newest checkpoint; {@link Long#MAX_VALUE} if there is no checkpoint} */
    @Override
    public long neededSlot() {
        Outgoing newest = newest();
        return newest == null ? Long.MAX_VALUE : newest.snapshot.id().slot() + 1;
    }

    @Override
    public @Nullable Id latest(int group) throws StorageException {
        Outgoing newest = newest();
        return newest != null ? newest.snapshot.id() : files.latest(group);
    }

    @Override
    public @Nullable Reader open(Id id) throws StorageException {
        synchronized (this) {
            for (Outgoing one : outgoing) {
                if (one.snapshot.id().equals(id) && !one.snapshot.isDamaged()) {
                    one.readers++;
                    return one.snapshot.open(() -> release(one));
                }
            }
            if (received != null && received.id().equals(id)) {
                return received.open(() -> {});
            }
        }
        return files.open(id);
    }

    private synchronized void release(Outgoing one) {
        one.readers--;
    }

    @Override
    public void discardBefore(int group, long slot) throws StorageException {
        synchronized (this) {
            outgoing.forEach(one -> one.isObsolete |= one.snapshot.id().slot() < slot);
        }
        files.discardBefore(group, slot);
    }

    // ---- incoming checkpoints

    @Override
    public IncomingCheckpoint receive(Id id) {
        incoming.begin(id.slot());
        return new IncomingCheckpoint(id, machine::immutableFiles, incoming.layout(), this::setReceived, () -> {
            setReceived(null);
            incoming.interrupt();
        });
    }

    private synchronized void setReceived(@Nullable DirectorySnapshot complete) {
        received = complete;
    }

    @Override
    public @Nullable Path filesOf(Id id) {
        return isReceived(id) ? incoming.layout().files() : null;
    }

    @Override
    public synchronized boolean isReceived(Id id) {
        return received != null && received.id().equals(id);
    }

    @Override
    public synchronized void onInstallEnd(long slot) {
        if (received != null && received.id().slot() == slot) {
            received = null;
            incoming.expire();
        }
    }

    // ---- deletion

    @Override
    public synchronized long dueNanos() {
        long due = incoming.dueNanos();
        for (Outgoing one : outgoing) {
            due = one.readers == 0 ? Math.min(due, one.expiresNanos) : due;
        }
        return due;
    }

    @Override
    public void step(long executedSlot) {
        takeUnneeded(time.nanoTime()).forEach(CheckpointLayout::delete);
        incoming.step(executedSlot);
    }

    private synchronized List<CheckpointLayout> takeUnneeded(long nowNanos) {
        forgetDamagedHashes();
        List<CheckpointLayout> unneeded = new ArrayList<>();
        outgoing.removeIf(one -> one.readers == 0
                && (isClosed || !one.isOffered() || one.expiresNanos <= nowNanos)
                && unneeded.add(one.snapshot.layout()));
        return unneeded;
    }

    @Override
    public void close() {
        synchronized (this) {
            isClosed = true;
        }
        step(0);
    }

    // ---- snapshot files

    @Override
    public Writer create(int group, long slot) throws StorageException {
        return files.create(group, slot);
    }

    @Override
    public @Nullable Id readAgain(int group) throws StorageException {
        return files.readAgain(group);
    }
}
