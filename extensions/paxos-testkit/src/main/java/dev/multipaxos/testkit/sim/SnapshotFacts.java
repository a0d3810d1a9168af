package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which snapshots are on a node's disk or may be there, and the contents of those snapshots. If the state
 * machine has its own store, this class also tracks how much of the log that store covers. The information is kept
 * across restarts of the node.
 */
final class SnapshotFacts {

    private final int node;
    private final Map<SnapshotStore.Id, Bytes> written = new HashMap<>(); // complete, but not necessarily durable
    private long upTo; // the slot of the newest durable, verified snapshot
    private long triedUpTo; // the slot of the newest snapshot ever recorded as durable but unverified
    private long storedUpTo; // the state machine's own store is durable up to this slot

    SnapshotFacts(int node) {
        this.node = node;
    }

    /** Records a snapshot that is about to be made durable. */
    void commits(SnapshotStore.Id id, Bytes content) {
        written.put(id, content);
    }

    /** Records that the snapshot store reports the snapshot as durable. */
    void isDurable(SnapshotStore.Id id) {
        checkWritten(id);
        upTo = Math.max(upTo, id.slot());
    }

    /** Records that a snapshot is durable but unverified. */
    void recordUnverified(SnapshotStore.Id id) {
        checkWritten(id);
        triedUpTo = Math.max(triedUpTo, id.slot());
    }

    /** Checks a snapshot that is about to be marked as verified. */
    void settles(SnapshotStore.Id id) {
        checkWritten(id);
    }

    /**
     * Checks that the state machine's own store already contains the state of the snapshots that are about to be
     * deleted.
     */
    void discardsBefore(long slot) {
        check(
                slot <= storedUpTo,
                () -> "snapshots: node " + node + " deletes its snapshots before slot " + slot
                        + ", which its store does not cover; snapshot on disk: " + this);
        upTo = upTo < slot ? 0 : upTo;
    }

    private void checkWritten(SnapshotStore.Id id) {
        check(
                written.containsKey(id),
                () -> "snapshots: the storage of node " + node + " reports " + id + ", which was never written");
    }

    /**
     * Checks the snapshot that the node finds when it starts.
     *
     * @param id the snapshot, or null if there is no intact snapshot
     * @param isAtFault whether the disk was corrupted or unreadable, in which case the newest snapshot may be lost
     */
    void found(SnapshotStore.@Nullable Id id, boolean isAtFault) {
        if (id != null) {
            checkWritten(id);
        }
        long slot = id == null ? 0 : id.slot();
        check(
                slot >= upTo || isAtFault,
                () -> "snapshots: a start of node " + node + " finds " + (id == null ? "none" : id)
                        + "; snapshot on disk: " + this);
        upTo = slot;
    }

    /** Checks that bytes read from a snapshot are the bytes that were written. */
    void read(SnapshotStore.Id id, long offset, Bytes bytes) {
        Bytes content = written.getOrDefault(id, Bytes.EMPTY);
        check(
                offset + bytes.length() <= content.length()
                        && content.slice((int) offset, bytes.length()).equals(bytes),
                () -> "snapshots: node " + node + " reads " + bytes.length() + " bytes at " + offset + " of " + id
                        + " that differ from the bytes written");
    }

    /**
     * Records the slot up to which the state machine's own store is durable. This slot number decreases if the store is
     * lost.
     */
    void isStored(long slot) {
        storedUpTo = slot;
    }

    /** {@return the last slot covered by a durable snapshot or the store, or 0 if there is neither} */
    long upTo() {
        return Math.max(upTo, storedUpTo);
    }

    /** {@return whether a verified or unverified snapshot that covers this slot has become durable} */
    boolean reaches(long slot) {
        return slot <= Math.max(upTo, triedUpTo);
    }

    /** {@return whether a durable snapshot or the store covers this slot} */
    boolean covers(long slot) {
        return slot <= upTo();
    }

    @Override
    public String toString() {
        return (upTo == 0 ? "none" : "slot " + upTo)
                + (storedUpTo == 0 ? "" : ", and the state machine has stored slot " + storedUpTo);
    }
}
