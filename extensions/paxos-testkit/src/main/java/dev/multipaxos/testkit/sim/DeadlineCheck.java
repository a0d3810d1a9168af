package dev.multipaxos.testkit.sim;

import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostedGroup;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a host runs the due tasks of all its groups, whether they are quiescent or busy. The check counts the
 * host's ticks instead of time, because faults may stall the host's loop.
 */
final class DeadlineCheck {

    /** A group that is awake is attended to once per heartbeat. */
    private static final int HEARTBEATS_MAX = 4;

    private record Overdue(long deadlineNanos, long sinceTick) {}

    private final int heartbeatTicks;
    private Map<HostedGroup<?, ?, ?>, Overdue> overdue = Map.of();
    private long nextTickNanos;
    private long ticks;

    DeadlineCheck(int heartbeatTicks) {
        this.heartbeatTicks = heartbeatTicks;
    }

    /** {@return the name of a group whose deadline has been missed, or null} Called once per tick. */
    @Nullable
    String findLateGroup(HostRuntime host) {
        if (host.nextTickNanos() - nextTickNanos <= 0) {
            return null;
        }
        nextTickNanos = host.nextTickNanos();
        ticks++;
        Map<HostedGroup<?, ?, ?>, Overdue> now = new HashMap<>();
        for (HostedGroup<?, ?, ?> group : host.groups()) {
            HostedGroup.Open<?, ?, ?> open = group.running();
            long nanos = open == null ? 0 : open.node().assembly().deadlines().nanosUntilDue(nextTickNanos);
            if (nanos < 0) {
                Overdue known = overdue.get(group);
                if (known == null || known.deadlineNanos() != nextTickNanos + nanos) {
                    known = new Overdue(nextTickNanos + nanos, ticks);
                } else if (ticks - known.sinceTick() > (long) HEARTBEATS_MAX * (heartbeatTicks + 1)) {
                    return group.entry().name();
                }
                now.put(group, known);
            }
        }
        overdue = now;
        return null;
    }
}
