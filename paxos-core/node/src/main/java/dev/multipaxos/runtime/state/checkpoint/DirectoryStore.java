package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.spi.SnapshotStore;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A store whose snapshots are directories of files: checkpoints or saves. Thread-safe. Files are deleted on the
 * transfer thread.
 */
public interface DirectoryStore extends SnapshotStore {

    /** {@return the snapshot store of the member's storage} */
    SnapshotStore files();

    /** Sets the action that makes the transfer thread call {@link #step}. Also runs that action once. */
    void wakeBy(Runnable action);

    /** Starts or resumes a transfer. */
    IncomingCheckpoint receive(Id id);

    /** {@return the files to pass to the state machine; null if the snapshot can be read only as a stream} */
    @Nullable
    Path filesOf(Id id);

    /** {@return whether the files of a snapshot were verified as they arrived} */
    boolean isReceived(Id id);

    /** Records that the apply thread has installed or rejected the snapshot of a slot. */
    default void onInstallEnd(long slot) {}

    /** {@return the first slot that the journal must keep for this store's own sake; {@link Long#MAX_VALUE} if none} */
    default long neededSlot() {
        return Long.MAX_VALUE;
    }

    /** {@return when {@link #step} is next due; {@link Long#MAX_VALUE} if never} */
    long dueNanos();

    /** Deletes the directories that are no longer needed. */
    void step(long executedSlot);

    /** Deletes what a restart does not need, after the readers were closed. */
    void close();
}
