package dev.multipaxos.micrometer;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosHost;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.Tags;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What can be seen of a host at any time. A status goes through all groups, so one serves for a second. */
final class HostLooks {
    private static final long FRESH_NANOS = 1_000_000_000;

    private final PaxosHost host;
    private final Series series;
    private final Clock clock;

    // These are guarded by this.
    private @Nullable HostStatus last;
    private long lookedNanos;

    HostLooks(PaxosHost host, Series series, Clock clock) {
        this.host = host;
        this.series = series;
        this.clock = clock;
    }

    void register() {
        gauge("paxos.host.running", null, "1 until the host has stopped or was closed", s -> s.running() ? 1 : 0);
        gauge("paxos.host.hosts", null, "All hosts", s -> s.hosts().size());
        gauge(
                "paxos.host.peers",
                null,
                "Other hosts that are in touch",
                s -> s.inTouch().size());
        gauge(
                "paxos.host.catalog.leader",
                null,
                "Who leads the catalog; 0 if none is known",
                HostStatus::catalogLeader);
        gauge("paxos.host.groups", null, "Groups on this host", HostStatus::groups);
        gauge("paxos.host.groups.leading", null, "Groups that it leads", HostStatus::leading);
        gauge("paxos.host.groups.resting", null, "Groups that rest", HostStatus::resting);
        gauge("paxos.host.groups.opening", null, "Groups that do not run yet", HostStatus::opening);
        gauge("paxos.host.groups.stopped", null, "Groups that have stopped", HostStatus::stopped);
        gauge("paxos.host.groups.moving", null, "Groups that change their hosts", HostStatus::moving);
        gauge("paxos.host.groups.leaderless", null, "Groups without a known leader", HostStatus::leaderless);
        gauge(
                "paxos.host.groups.hanging",
                null,
                "Groups that have held a thread for a second or more",
                s -> s.hanging().size());
        gauge(
                "paxos.host.leaderless",
                "seconds",
                "The longest that a group has been without a leader now",
                s -> s.leaderlessFor().toMillis() / 1e3);
        gauge("paxos.host.calls.pending", null, "Calls that wait", HostStatus::pendingCalls);
        gauge(
                "paxos.host.disk.full",
                null,
                "1 while the disk is full",
                s -> s.disk().isFull() ? 1 : 0);
        SecurityGauges.register(series, "paxos.host.", () -> status().security());
        for (NodeHealth.Reason reason : NodeHealth.Reason.values()) {
            if (reason.isAboutSecurity()) {
                series.gauge(
                        "paxos.host.problem",
                        null,
                        "1 for each problem with the certificates or keys of the host",
                        Tags.of("reason", Series.word(reason)),
                        () -> has(status(), reason) ? 1 : 0);
            }
        }
    }

    private static boolean has(HostStatus status, NodeHealth.Reason reason) {
        return status.running()
                && status.security().problems().stream().anyMatch(problem -> problem.reason() == reason);
    }

    private void gauge(String name, @Nullable String unit, String says, Function<HostStatus, Number> value) {
        series.gauge(name, unit, says, Tags.empty(), () -> value.apply(status()));
    }

    private synchronized HostStatus status() {
        long now = clock.monotonicTime();
        if (last == null || now - lookedNanos >= FRESH_NANOS) {
            last = host.status();
            lookedNanos = now;
        }
        return last;
    }
}
