package dev.multipaxos.micrometer;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosHost;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.Tags;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Registers the gauges that read a host's status. The status is cached for one second, because computing it requires a
 * look at every group.
 */
final class HostStatusGauges {
    private static final long CACHE_NANOS = 1_000_000_000;

    private final PaxosHost host;
    private final MeterSet meterSet;
    private final Clock clock;

    // These fields are guarded by this.
    private @Nullable HostStatus last;
    private long cachedAtNanos;

    HostStatusGauges(PaxosHost host, MeterSet meterSet, Clock clock) {
        this.host = host;
        this.meterSet = meterSet;
        this.clock = clock;
    }

    void register() {
        gauge(
                "paxos.host.running",
                null,
                "1 while the host is running; 0 after it has stopped or been closed",
                s -> s.running() ? 1 : 0);
        gauge(
                "paxos.host.hosts",
                null,
                "Number of hosts in the cluster",
                s -> s.hosts().size());
        gauge(
                "paxos.host.peers",
                null,
                "Number of other hosts that are reachable",
                s -> s.inTouch().size());
        gauge(
                "paxos.host.catalog.leader",
                null,
                "Id of the host that leads the catalog; 0 if no leader is known",
                HostStatus::catalogLeader);
        gauge("paxos.host.groups", null, "Number of groups on this host", HostStatus::groups);
        gauge("paxos.host.groups.leading", null, "Number of groups that this host leads", HostStatus::leading);
        gauge("paxos.host.groups.resting", null, "Number of quiescent groups", HostStatus::resting);
        gauge("paxos.host.groups.opening", null, "Number of groups that are not running yet", HostStatus::opening);
        gauge("paxos.host.groups.stopped", null, "Number of groups that have stopped", HostStatus::stopped);
        gauge("paxos.host.groups.moving", null, "Number of groups that are moving between hosts", HostStatus::moving);
        gauge("paxos.host.groups.leaderless", null, "Number of groups without a known leader", HostStatus::leaderless);
        gauge(
                "paxos.host.groups.hanging",
                null,
                "Number of stalled groups, which have occupied a thread for a second or more",
                s -> s.hanging().size());
        gauge(
                "paxos.host.leaderless",
                "seconds",
                "Longest time without a known leader, among the groups that currently have none",
                s -> s.leaderlessFor().toMillis() / 1e3);
        gauge("paxos.host.calls.pending", null, "Number of pending requests", HostStatus::pendingCalls);
        gauge(
                "paxos.host.disk.full",
                null,
                "1 while the disk is full",
                s -> s.disk().isFull() ? 1 : 0);
        SecurityGauges.register(meterSet, "paxos.host.", () -> status().security());
        for (NodeHealth.Reason reason : NodeHealth.Reason.values()) {
            if (reason.isAboutSecurity()) {
                meterSet.gauge(
                        "paxos.host.problem",
                        null,
                        "1 for each problem with the certificates or keys of the host",
                        Tags.of("reason", MeterSet.tagValue(reason)),
                        () -> has(status(), reason) ? 1 : 0);
            }
        }
    }

    private static boolean has(HostStatus status, NodeHealth.Reason reason) {
        return status.running()
                && status.security().problems().stream().anyMatch(problem -> problem.reason() == reason);
    }

    private void gauge(String name, @Nullable String unit, String description, Function<HostStatus, Number> value) {
        meterSet.gauge(name, unit, description, Tags.empty(), () -> value.apply(status()));
    }

    private synchronized HostStatus status() {
        long now = clock.monotonicTime();
        if (last == null || now - cachedAtNanos >= CACHE_NANOS) {
            last = host.status();
            cachedAtNanos = now;
        }
        return last;
    }
}
