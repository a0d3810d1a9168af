package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.StateMachine;
import dev.multipaxos.requestids.SpanContext;
import dev.multipaxos.wire.FeatureLevels;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The position in the log that is passed to the state machine. All commands of a slot share one instance, because an
 * allocation for each command would cost more than updating the session table for that command.
 */
final class ApplyContext implements StateMachine.Context, SpanContext {

    private final long slot;
    private final Instant logTime;
    private final int version;

    @Nullable
    ClusterFeatureLevels levels; // null unless a slot is being executed

    @Nullable
    LogEvents events; // null unless a slot is being executed

    long session; // the session of the command being executed; 0 if there is none

    ApplyContext(long slot, Instant logTime, int version) {
        this.slot = slot;
        this.logTime = logTime;
        this.version = version;
    }

    @Override
    public long slot() {
        return slot;
    }

    @Override
    public Instant logTime() {
        return logTime;
    }

    @Override
    public int version() {
        return version;
    }

    @Override
    public long sessionId() {
        return session;
    }

    @Override
    @Deprecated(since = "0.1")
    public long session() {
        return events == null ? session : events.visibleSession(session);
    }

    @Override
    public boolean permitsSpans() {
        return levels != null && levels.now().covers(FeatureLevels.REQUEST_SPANS);
    }

    @Override
    public String toString() {
        return "slot " + slot + " at " + logTime;
    }
}
