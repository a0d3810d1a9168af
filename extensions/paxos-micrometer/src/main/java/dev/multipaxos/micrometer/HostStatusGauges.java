package dev.multipaxos.micrometer;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeHealth.Reason;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Registers the gauges that only a host has. {@link StatusGauges} registers the gauges common to nodes and hosts. */
final class HostStatusGauges {

    private static final List<Reason> GROUP_PROBLEMS = List.of(
            Reason.GROUPS_STOPPED,
            Reason.GROUPS_LEADERLESS,
            Reason.GROUPS_HANGING,
            Reason.STATE_MACHINE_HANGS,
            Reason.GROUPS_LAGGING,
            Reason.GROUPS_UNDER_REPLICATED,
            Reason.MOVES_STUCK,
            Reason.GROUPS_UNREACHABLE,
            Reason.GROUPS_AWAITING_RESTORE,
            Reason.GROUPS_REBUILDING,
            Reason.CURSOR_LAGGING);

    private final StatusSource.OfHost source;
    private final MeterSet meterSet;

    HostStatusGauges(StatusSource.OfHost source, MeterSet meterSet) {
        this.source = source;
        this.meterSet = meterSet;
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
        SecurityGauges.register(meterSet, "paxos.host.", () -> source.host().security());
        for (Reason reason : Reason.values()) {
            if (reason.isAboutSecurity()) {
                meterSet.gauge(
                        "paxos.host.problem",
                        null,
                        "1 for each problem with the certificates or keys of the host",
                        Tags.of("reason", MeterSet.tagValue(reason)),
                        () -> source.health().has(reason) ? 1 : 0);
            }
        }
        for (Reason reason : GROUP_PROBLEMS) {
            meterSet.gauge(
                    "paxos.host.groups.affected",
                    null,
                    "Number of groups on this host that have a health problem",
                    Tags.of("reason", MeterSet.tagValue(reason)),
                    () -> affected(source.host(), reason));
        }
    }

    private static int affected(HostStatus status, Reason reason) {
        return status.affected().stream()
                .filter(groups -> status.running() && groups.reason() == reason)
                .mapToInt(HostStatus.AffectedGroups::count)
                .sum();
    }

    private void gauge(String name, @Nullable String unit, String description, Function<HostStatus, Number> value) {
        meterSet.gauge(name, unit, description, Tags.empty(), () -> value.apply(source.host()));
    }
}
