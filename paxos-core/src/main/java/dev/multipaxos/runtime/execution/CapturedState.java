package dev.multipaxos.runtime.execution;

import dev.multipaxos.Snapshot;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.loop.InterruptFlag;
import dev.multipaxos.runtime.session.SessionTable;
import dev.multipaxos.wire.FoundingRecord;
import dev.multipaxos.wire.Levels;
import dev.multipaxos.wire.SnapshotPart;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * All that is replicated, as it was behind one slot, to be written while the slots behind it are executed.
 *
 * @param slot the last slot that was executed
 * @param sessions the session table
 * @param levels what all members can read
 * @param members what the log says of the members; null: they are the founders
 * @param instanceId the instance id of the cluster
 * @param application what the state machine captured
 */
public record CapturedState(
        long slot,
        SessionTable sessions,
        Levels levels,
        @Nullable Register members,
        long instanceId,
        Snapshot application) {

    /** The slot that the founders decide first. Others are named in the header. */
    static final long FOUNDING_SLOT = 1;

    /**
     * Writes it, from the first byte to the last; no more of it is in memory than was captured.
     *
     * @param out where to, buffered
     * @param founding who decides about the slots above
     * @param nowMillis the time of day
     * @throws IOException if {@code out} fails, or the state machine does
     */
    public void writeTo(OutputStream out, FoundingRecord founding, long nowMillis) throws IOException {
        int count = sessions.sessions().size();
        SessionTable.write(
                new SnapshotPart.Header(
                        slot, sessions.logTimeMillis(), nowMillis, 1, count, levels, members, instanceId),
                out);
        SessionTable.write(new SnapshotPart.Configuration(FOUNDING_SLOT, founding), out);
        sessions.writeTo(out);
        try {
            application.writeTo(out);
        } finally {
            InterruptFlag.clear();
        }
    }
}
