package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.state.session.SessionTable;
import dev.multipaxos.runtime.state.store.Resources;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The complete replicated state as of one slot. It is written to a snapshot while later slots are executed.
 *
 * @param slot the last executed slot
 * @param levels the feature levels that all members support
 * @param members the membership according to the log; null if the membership has never changed
 * @param instanceId the instance id of the cluster
 * @param metadata the encoded metadata of the library
 * @param locks the records of the lock table
 * @param application the state that the state machine captured
 */
public record CapturedState(
        long slot,
        SessionTable sessions,
        FeatureLevels levels,
        @Nullable Register members,
        long instanceId,
        Bytes metadata,
        List<Bytes> locks,
        Snapshot application) {

    /**
     * The first slot on which the initial members vote. Every snapshot contains the initial membership, labelled with
     * this slot. If the membership has changed, the snapshot also stores the current membership, in its header.
     */
    static final long BOOTSTRAP_SLOT = 1;

    /**
     * Writes the snapshot as a stream, so that only the captured state itself is held in memory.
     *
     * @param out the destination, which must be buffered
     * @param nowMillis the wall-clock time
     * @throws IOException if {@code out} or the state machine fails
     */
    public void writeTo(OutputStream out, BootstrapConfig bootstrapConfig, long nowMillis) throws IOException {
        writeLibraryState(out, bootstrapConfig, nowMillis);
        try {
            application.writeTo(out);
        } finally {
            InterruptFlag.clear();
        }
    }

    /** Releases the application's snapshot, whether or not it was written. Call this method once. */
    public void release() {
        Resources.closeSnapshot(application);
    }

    /** Writes the part of the snapshot that precedes the application's data. */
    public void writeLibraryState(OutputStream out, BootstrapConfig bootstrapConfig, long nowMillis)
            throws IOException {
        int count = sessions.sessions().size();
        SessionTable.write(
                new SnapshotPart.Header(
                        slot, sessions.logTimeMillis(), nowMillis, 1, count, levels, members, instanceId, metadata),
                out);
        SessionTable.write(new SnapshotPart.Configuration(BOOTSTRAP_SLOT, bootstrapConfig), out);
        sessions.writeTo(out);
        for (int i = 0; i < locks.size(); i++) {
            SessionTable.write(new SnapshotPart.CachedResult(i + 1, locks.get(i)), out);
        }
    }
}
