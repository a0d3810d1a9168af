package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.spi.SnapshotStore;
import java.util.List;

/** The events that the apply thread delivers to the event loop. All methods run on the loop's thread. */
public interface ExecutionEvents {

    /** Reports that the lease expired while a read ran, so the read must be repeated as a linearizable read. */
    void onReadDiscarded(ReadTask read);

    /** Reports the sessions that were open after the last executed slot. */
    void onOpenSessions(List<Long> ids);

    /** Reports the digest of a completed interval of the log. */
    void onInterval(IntervalDigest interval);

    /** Reports that a slot is durable in the state machine's own store. */
    void onStored(long slot);

    /** Reports that no state was captured, because a snapshot already covers all executed slots. */
    void onUnchanged(long slot);

    /** Reports that the state machine failed to capture its state. */
    void onNotCaptured(long slot, RuntimeException why);

    /** Reports that the state machine was restored from a snapshot that either this node or another member took. */
    void onInstalled(SnapshotRestorer.Restored snapshot);

    /**
     * Reports that a witness has stored another member's snapshot. The snapshot replaces the part of the log that it
     * covers.
     */
    void onKept(SnapshotRestorer.Restored snapshot);

    /** Reports that a snapshot was not restored, because it is obsolete or unreadable. Nothing was changed. */
    void onNotInstalled(SnapshotStore.Id id);
}
