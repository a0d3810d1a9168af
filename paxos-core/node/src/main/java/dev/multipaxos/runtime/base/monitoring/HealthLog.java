package dev.multipaxos.runtime.base.monitoring;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Logs why a node or a host is not ready: first after a grace period, and then once a minute. Also logs warnings about
 * certificates, keys, stores and zones: when a problem appears, and then once an hour. Warnings about the rest of the
 * cluster, such as unreachable or slow members and overload, are combined into one line. That line is logged when a new
 * kind of problem has outlasted the grace period, and then every ten minutes. Not thread-safe.
 */
public final class HealthLog {
    private static final OneLineLog LOG = NodeLog.of(HealthLog.class);

    private static final long CHECK_INTERVAL_NANOS = 1_000_000_000;
    private static final long GRACE_NANOS =
            10 * CHECK_INTERVAL_NANOS; // long enough for an election, a start or a snapshot
    private static final long SLOWDOWN_GRACE_NANOS = 3 * CHECK_INTERVAL_NANOS;
    private static final long AGAIN_NANOS = 60 * CHECK_INTERVAL_NANOS;
    private static final long WARN_AGAIN_NANOS = 60 * AGAIN_NANOS;

    private static final long CLUSTER_AGAIN_NANOS = 10 * AGAIN_NANOS;

    /** The health of a host is checked less often, because each check inspects all groups. */
    public static final long HOST_CHECK_INTERVAL_NANOS = 5 * CHECK_INTERVAL_NANOS;

    /** The first check waits until a normal start is over, because it loads many classes on the event loop. */
    private static final long FIRST_CHECK_NANOS = 5 * CHECK_INTERVAL_NANOS;

    /**
     * While a host has one of these problems, its warnings about unreachable hosts and leaderless groups are only
     * symptoms, and are not logged separately.
     */
    private static final Set<NodeHealth.Reason> EXPLAIN_ALL_WARNINGS =
            Set.of(NodeHealth.Reason.AWAITS_FOUNDERS, NodeHealth.Reason.NO_LEADER, NodeHealth.Reason.GROUPS_OPENING);

    private static final Set<NodeHealth.Reason> SLOWDOWNS =
            Set.of(NodeHealth.Reason.MEMBERS_SLOW, NodeHealth.Reason.LINKS_SLOW, NodeHealth.Reason.BUSY);

    private static final Set<NodeHealth.Reason> STORE_WARNINGS = Set.of(
            NodeHealth.Reason.STORE_FULL,
            NodeHealth.Reason.STORE_DISK_LOW,
            NodeHealth.Reason.STORE_BLOCKED,
            NodeHealth.Reason.STORAGE_EPHEMERAL,
            NodeHealth.Reason.BOOTSTRAP_ALLOWED);

    private final String subject;
    private final String healthyState;
    private final long intervalNanos;
    private final Supplier<NodeHealth> health;
    private long nextCheckNanos;
    private long lastLoggedNanos; // the time of the last warning, or of the last check that needed no warning
    private boolean hasWarned;
    private Set<NodeHealth.Reason> warnedOf = Set.of();
    private long warnedNanos;
    private final Map<NodeHealth.Reason, Long> seenSinceNanos = new EnumMap<>(NodeHealth.Reason.class);
    private final Set<NodeHealth.Reason> reported = EnumSet.noneOf(NodeHealth.Reason.class);
    private boolean hasReported;
    private boolean wasOnlySlow; // whether the last line about the cluster had only slowdowns
    private long reportedNanos;

    public HealthLog(int node, Supplier<NodeHealth> health, long nowNanos) {
        this("node " + node, "all members are reachable", CHECK_INTERVAL_NANOS, health, nowNanos);
    }

    /** {@return the health log of a host} */
    public static HealthLog ofHost(int host, Supplier<NodeHealth> health, long nowNanos) {
        return new HealthLog(
                "host " + host,
                "all hosts are reachable and all groups are healthy",
                HOST_CHECK_INTERVAL_NANOS,
                health,
                nowNanos);
    }

    private HealthLog(
            String subject, String healthyState, long intervalNanos, Supplier<NodeHealth> health, long nowNanos) {
        this.subject = subject;
        this.healthyState = healthyState;
        this.intervalNanos = intervalNanos;
        this.health = health;
        this.nextCheckNanos = nowNanos + FIRST_CHECK_NANOS;
        this.lastLoggedNanos = nowNanos;
    }

    /** Starts the checks of a node. They continue while its loop is blocked on the disk. */
    public void start(Deadlines deadlines) {
        deadlines
                .expiryTimer(nowNanos -> {
                    logIfDue(nowNanos);
                    start(deadlines);
                })
                .at(nextCheckNanos);
    }

    /** Checks the node's health if a check is due, and logs the result. */
    public void logIfDue(long nowNanos) {
        String line = nextLine(nowNanos);
        if (line != null && hasWarned) {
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
        return problems.stream().map(problem -> subject + ": " + problem).toList();
    }

    private void logClusterWarnings(NodeHealth now, long nowNanos) {
        if (EXPLAIN_ALL_WARNINGS.stream().anyMatch(now::has)) {
            seenSinceNanos.clear();
            return;
        }
        List<NodeHealth.Problem> problems = now.problems().stream()
                .filter(problem -> isClusterWarning(problem.reason()))
                .toList();
        problems.forEach(problem -> seenSinceNanos.putIfAbsent(problem.reason(), nowNanos));
        seenSinceNanos.keySet().removeIf(reason -> !now.has(reason));
        reported.retainAll(seenSinceNanos.keySet());
        boolean isDue = seenSinceNanos.entrySet().stream()
                .filter(seen -> nowNanos - seen.getValue() >= graceNanos(seen.getKey()))
                .anyMatch(seen -> !reported.contains(seen.getKey()) || nowNanos - reportedNanos >= CLUSTER_AGAIN_NANOS);
        if (isDue) {
            reported.addAll(seenSinceNanos.keySet());
            reportedNanos = nowNanos;
            hasReported = true;
            wasOnlySlow = SLOWDOWNS.containsAll(reported);
            LOG.warn(
                    "{}: {}",
                    subject,
                    problems.stream().map(NodeHealth.Problem::toString).collect(Collectors.joining("; ")));
        } else if (hasReported && problems.isEmpty() && now.isReady()) {
            hasReported = false;
            LOG.info("{}: {} again", subject, wasOnlySlow ? "all members and links keep up" : healthyState);
        }
    }

    /** A slowdown has already lasted for some seconds when health reports it, and rejections are worth a line early. */
    private static long graceNanos(NodeHealth.Reason reason) {
        return SLOWDOWNS.contains(reason) ? SLOWDOWN_GRACE_NANOS : GRACE_NANOS;
    }

    private static boolean isHourlyWarning(NodeHealth.Reason reason) {
        return reason.isAboutSecurity() || reason == NodeHealth.Reason.UNSAFE_ZONES || STORE_WARNINGS.contains(reason);
    }

    private static boolean isClusterWarning(NodeHealth.Reason reason) {
        return (reason.isHostOnly() && !reason.keepsFromWork())
                || SLOWDOWNS.contains(reason)
                || reason == NodeHealth.Reason.MEMBERS_UNREACHABLE
                || reason == NodeHealth.Reason.CLIENTS_NEAR_LIMIT
                || reason == NodeHealth.Reason.WORK_FAILED
                || reason == NodeHealth.Reason.CURSOR_LAGGING
                || reason == NodeHealth.Reason.JOURNAL_UNTRIMMED
                || reason == NodeHealth.Reason.ADDRESSES_INCOMPLETE;
    }

    /** {@return the line to log; null if there is none} */
    @Nullable
    String nextLine(long nowNanos) {
        if (nowNanos - nextCheckNanos < 0) {
            return null;
        }
        nextCheckNanos = nowNanos + intervalNanos;
        NodeHealth now = health.get();
        warnings(
                        now.problems().stream()
                                .filter(problem -> isHourlyWarning(problem.reason()))
                                .toList(),
                        nowNanos)
                .forEach(LOG::warn);
        logClusterWarnings(now, nowNanos);
        if (now.isReady() && hasWarned) {
            hasWarned = false;
            return subject + " is ready again";
        } else if (now.isReady()
                || !now.isLive()
                // the code that waits for the initial members logs its own message
                || now.has(NodeHealth.Reason.AWAITS_FOUNDERS)) {
            lastLoggedNanos = nowNanos;
            return null;
        } else if (nowNanos - lastLoggedNanos < (hasWarned ? AGAIN_NANOS : GRACE_NANOS)) {
            return null;
        }
        lastLoggedNanos = nowNanos;
        hasWarned = true;
        return subject + " is not ready: "
                + now.problems().stream()
                        .filter(problem -> problem.reason().keepsFromWork())
                        .map(NodeHealth.Problem::toString)
                        .collect(Collectors.joining("; "));
    }
}
