package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.runtime.base.loop.TimeSource;
import java.nio.file.Files;
import java.nio.file.Path;

/** The directory in which a transfer arrives. It outlives an interruption, so that the next attempt can resume. */
final class IncomingDirectory {
    /** How long the files of an interrupted transfer are kept. This is longer than the receiver's longest backoff. */
    static final long INTERRUPTED_NANOS = 600_000_000_000L;

    private final CheckpointLayout layout;
    private final TimeSource time;
    private long slot; // Both fields are guarded by this.
    private long expiresNanos = Long.MAX_VALUE; // MAX_VALUE if the files are in use or do not exist

    IncomingDirectory(Path parent, TimeSource time) {
        this.layout = new CheckpointLayout(parent.resolve("incoming"));
        this.time = time;
        if (Files.exists(layout.root())) {
            slot = SnapshotHead.slotOf(layout.head());
            expiresNanos = time.nanoTime() + INTERRUPTED_NANOS;
        }
    }

    CheckpointLayout layout() {
        return layout;
    }

    /** Keeps the files until one of the other methods is called. */
    synchronized void begin(long snapshotSlot) {
        slot = snapshotSlot;
        expiresNanos = Long.MAX_VALUE;
    }

    synchronized void interrupt() {
        expiresNanos = time.nanoTime() + INTERRUPTED_NANOS;
    }

    synchronized void expire() {
        expiresNanos = time.nanoTime();
    }

    synchronized long dueNanos() {
        return expiresNanos;
    }

    /** Deletes the files if no transfer will resume with them. Runs on the thread that begins transfers. */
    void step(long executedSlot) {
        if (takeIfUnneeded(executedSlot)) {
            layout.delete();
        }
    }

    private synchronized boolean takeIfUnneeded(long executedSlot) {
        boolean isUnneeded =
                expiresNanos != Long.MAX_VALUE && (expiresNanos <= time.nanoTime() || executedSlot >= slot);
        expiresNanos = isUnneeded ? Long.MAX_VALUE : expiresNanos;
        return isUnneeded;
    }
}
