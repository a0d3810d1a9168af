package dev.multipaxos.runtime;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.runtime.loop.NodeLog;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Says in the log why a node does not do its work: once that has lasted for a while, and then once a minute. It also
 * logs the warnings about certificates and keys, when they appear and then once an hour. Owned by the event loop.
 */
final class HealthLog {
    private static final Logger LOG = NodeLog.of(HealthLog.class);

    private static final long LOOK_NANOS = 1_000_000_000;
    private static final long PATIENCE_NANOS = 10 * LOOK_NANOS; // an election, a start, a snapshot
    private static final long AGAIN_NANOS = 60 * LOOK_NANOS;
    private static final long WARN_AGAIN_NANOS = 60 * AGAIN_NANOS;

    private final int node;
    private final Supplier<NodeHealth> health;
    private long lookedNanos;
    private long saidNanos; // when it complained last, or there was no reason to
    private boolean hasComplained;
    private Set<NodeHealth.Reason> warnedOf = Set.of();
    private long warnedNanos;

    HealthLog(int node, Supplier<NodeHealth> health, long nowNanos) {
        this.node = node;
        this.health = health;
        this.lookedNanos = nowNanos;
        this.saidNanos = nowNanos;
    }

    /** Looks, if it is time. */
    void look(long nowNanos) {
        String line = judge(nowNanos);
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

    /** {@return what is to be said; null if nothing is} */
    @Nullable
    String judge(long nowNanos) {
        if (nowNanos - lookedNanos < LOOK_NANOS) {
            return null;
        }
        lookedNanos = nowNanos;
        NodeHealth now = health.get();
        warnings(
                        now.problems().stream()
                                .filter(problem -> problem.reason().isAboutSecurity())
                                .toList(),
                        nowNanos)
                .forEach(LOG::warn);
        if (now.isReady() && hasComplained) {
            hasComplained = false;
            return "node " + node + " does its work again";
        } else if (now.isReady()
                || !now.isLive()
                || now.has(NodeHealth.Reason.AWAITS_FOUNDERS)) { // whoever waits for them says so
            saidNanos = nowNanos;
            return null;
        } else if (nowNanos - saidNanos < (hasComplained ? AGAIN_NANOS : PATIENCE_NANOS)) {
            return null;
        }
        saidNanos = nowNanos;
        hasComplained = true;
        return "node " + node + " does not do its work: "
                + now.problems().stream()
                        .filter(problem -> problem.reason().keepsFromWork())
                        .map(NodeHealth.Problem::toString)
                        .collect(Collectors.joining("; "));
    }
}
