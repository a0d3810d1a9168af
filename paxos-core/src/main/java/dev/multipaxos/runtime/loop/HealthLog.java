package dev.multipaxos.runtime.loop;

import dev.multipaxos.NodeHealth;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Logs why a node is not ready: first after a grace period, and then once a minute. Also logs warnings about
 * certificates and keys: first when a problem appears, and then once an hour. Owned by the event loop.
 */
public final class HealthLog {
    private static final Logger LOG = NodeLog.of(HealthLog.class);

    private static final long CHECK_INTERVAL_NANOS = 1_000_000_000;
    private static final long GRACE_NANOS =
            10 * CHECK_INTERVAL_NANOS; // long enough for an election, a start or a snapshot
    private static final long AGAIN_NANOS = 60 * CHECK_INTERVAL_NANOS;
    private static final long WARN_AGAIN_NANOS = 60 * AGAIN_NANOS;

    private final int node;
    private final Supplier<NodeHealth> health;
    private long lastCheckNanos;
    private long lastLoggedNanos; // the time of the last warning, or of the last check that needed no warning
    private boolean hasComplained;
    private Set<NodeHealth.Reason> warnedOf = Set.of();
    private long warnedNanos;

    public HealthLog(int node, Supplier<NodeHealth> health, long nowNanos) {
        this.node = node;
        this.health = health;
        this.lastCheckNanos = nowNanos;
        this.lastLoggedNanos = nowNanos;
    }

    /** Checks the node's health if a check is due, and logs the result. */
    public void logIfDue(long nowNanos) {
        String line = nextLine(nowNanos);
        if (line != null && hasComplained) {
            LOG.warn(line);
        } else if (line != null) {
            LOG.info(line);
        }
    }

    /** {@return the warnings that are due} */
    List<String> warnings(List<NodeHealth.Problem> problems, long nowNanos) {
        Set<NodeHealth.Reason> reasons =
                problems.stream().map(NodeHealth.Problem::reason).collect(Collectors.toSet());
        boolean isDue = !warnedOf.containsAll(reasons) || nowNanos - warnedNanos >= WARN_AGAIN_NANOS;
        warnedOf = reasons;
        if (!isDue) {
            return List.of();
        }
        warnedNanos = nowNanos;
        return problems.stream().map(problem -> "node " + node + ": " + problem).toList();
    }

    /** {@return the line to log; null if there is none} */
    @Nullable
    String nextLine(long nowNanos) {
        if (nowNanos - lastCheckNanos < CHECK_INTERVAL_NANOS) {
            return null;
        }
        lastCheckNanos = nowNanos;
        NodeHealth now = health.get();
        warnings(
                        now.problems().stream()
                                .filter(problem -> problem.reason().isAboutSecurity())
                                .toList(),
                        nowNanos)
                .forEach(LOG::warn);
        if (now.isReady() && hasComplained) {
            hasComplained = false;
            return "node " + node + " is ready again";
        } else if (now.isReady()
                || !now.isLive()
                // the code that waits for the initial members logs its own message
                || now.has(NodeHealth.Reason.AWAITS_FOUNDERS)) {
            lastLoggedNanos = nowNanos;
            return null;
        } else if (nowNanos - lastLoggedNanos < (hasComplained ? AGAIN_NANOS : GRACE_NANOS)) {
            return null;
        }
        lastLoggedNanos = nowNanos;
        hasComplained = true;
        return "node " + node + " is not ready: "
                + now.problems().stream()
                        .filter(problem -> problem.reason().keepsFromWork())
                        .map(NodeHealth.Problem::toString)
                        .collect(Collectors.joining("; "));
    }
}
