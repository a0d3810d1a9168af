package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.cluster.leadership.FitnessReports;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Transfers a group's leadership to a host that has less load, or to the group's preferred host. A host's load is the
 * sum of the weights of the groups that it leads, and a group's weight grows with its rate of slots. All groups are
 * examined once a second. A placed group follows only a preference. No leadership goes to a host that is clearly slower
 * than this one, and only a preference sends it to a host that is clearly farther from the group's quorum. Owned by the
 * loop.
 */
final class LeaderBalancer {

    private static final int TRANSFERS_MAX = 100;

    /**
     * Leadership is transferred to another host only while that host's load is below this fraction of this host's load.
     * The margin keeps leadership from moving back and forth.
     */
    private static final double MARGIN = 0.8;

    /**
     * The number of election timeouts for which a host must have been reachable before leadership is transferred to it.
     */
    private static final int STEADY_ELECTIONS = 8;

    /**
     * The number of election timeouts for which a leader must have led before its leadership is transferred. If the
     * group has a preferred host, one election timeout is enough.
     */
    private static final int STAY_ELECTIONS = 40;

    /**
     * The number of consecutive checks that must find an imbalance before leadership is transferred. The load that
     * peers report is up to a second old. Therefore, if the load rises on all hosts at the same time, it appears uneven
     * at first.
     */
    private static final int UNEVEN_CHECKS = 3;

    /**
     * A transfer shows in the successor's load only after about this many responses. Balancing again before then would
     * move too many groups.
     */
    private static final int SETTLE_TIMEOUTS = 16;

    private static final long LEADERLESS_NANOS = 5_000_000_000L;

    /**
     * After an operator has chosen a group's leader, leadership is not transferred away for this long, neither to
     * balance the load nor to return it to the preferred host.
     */
    private static final long PINNED_NANOS = 600_000_000_000L;

    /**
     * The load that a host reports while it is drained. A host is drained if an operator has asked it to lead no
     * groups. No host transfers leadership to a host with this load.
     */
    private static final long DRAINED_LOAD = 1L << 52;

    /** The maximum number of transfers per second while this host is drained. */
    private static final int DRAIN_TRANSFERS_MAX = 500;

    private final HostAssembly host;
    private final FitnessReports fitness;
    private final Map<Integer, Long> pinnedUntilNanos = new HashMap<>(); // By group id.
    private long drainedUntilNanos;
    private boolean isDrained;
    private final Peers peers;
    private final long electionNanos;
    private long load;
    private long settledNanos; // The time from which the peers' loads include this host's last transfers.
    private long unevenChecks; // The number of consecutive checks that found an imbalance.

    LeaderBalancer(HostAssembly host, FitnessReports fitness, Peers peers, long nowNanos) {
        this.settledNanos = nowNanos;
        this.host = host;
        this.fitness = fitness;
        this.peers = peers;
        this.electionNanos = host.timing().electionTimeout().toNanos();
    }

    /** {@return the load to report to the other hosts: normally the total weight of the groups that this host leads} */
    long load() {
        return isDrained ? DRAINED_LOAD : load;
    }

    /** Keeps the leadership of a group on this host for a while, because an operator has transferred it here. */
    void pin(int group, long nowNanos) {
        pinnedUntilNanos.put(group, nowNanos + PINNED_NANOS);
    }

    /** Transfers all leadership to other hosts and keeps it there for the given time. A time of 0 ends a drain. */
    void drain(long nanos, long nowNanos) {
        isDrained = nanos > 0;
        drainedUntilNanos = nowNanos + nanos;
        if (isDrained) {
            pinnedUntilNanos.clear();
        }
    }

    void rebalance(Collection<HostedGroup<?, ?, ?>> groups, long nowNanos) {
        List<HostedGroup<?, ?, ?>> led = new ArrayList<>();
        int self = host.self();
        load = 0;
        for (HostedGroup<?, ?, ?> group : groups) {
            GroupView view = group.view();
            group.measure();
            if (view.leader() == self) {
                load += view.weight();
                led.add(group);
            } else if (group.running() != null && view.takeLeaderless(nowNanos, LEADERLESS_NANOS)) {
                String name = group.entry().name();
                host.listeners().dispatch(listener -> listener.groupLeaderless(name));
            }
        }
        Map<Integer, Long> loads = eligibleHostLoads();
        pinnedUntilNanos.values().removeIf(until -> nowNanos - until >= 0);
        led.removeIf(group -> pinnedUntilNanos.containsKey(group.entry().id()));
        isDrained &= nowNanos - drainedUntilNanos < 0;
        if (isDrained) {
            transferAll(led, loads, nowNanos);
            return;
        }
        unevenChecks = loads.values().stream().anyMatch(other -> other < MARGIN * load) ? unevenChecks + 1 : 0;
        boolean isUneven = unevenChecks >= UNEVEN_CHECKS && nowNanos - settledNanos >= 0;
        int left = TRANSFERS_MAX;
        for (int i = 0; i < led.size() && left > 0; i++) {
            HostedGroup<?, ?, ?> group = led.get(i);
            left -= (isUneven || group.entry().preferred() != 0) && transferLeadership(group, loads, nowNanos) ? 1 : 0;
        }
        if (left < TRANSFERS_MAX) {
            settledNanos = nowNanos
                    + SETTLE_TIMEOUTS * host.catalogNode().network().links().timeoutNanosMax();
        }
    }

    /** Transfers the leadership of each group to its preferred host if possible, and else to its least loaded host. */
    private void transferAll(List<HostedGroup<?, ?, ?>> led, Map<Integer, Long> loads, long nowNanos) {
        int left = DRAIN_TRANSFERS_MAX;
        for (int i = 0; i < led.size() && left > 0; i++) {
            HostedGroup<?, ?, ?> group = led.get(i);
            GroupEntry entry = group.entry();
            List<Integer> fit = fitness.fittestMachines(entry.staying().stream()
                    .map(Placement::host)
                    .filter(loads::containsKey)
                    .toList());
            Placement successor = entry.staying().stream()
                    .filter(one -> fit.contains(one.host()))
                    .min(Comparator.comparingLong(
                            one -> one.host() == entry.preferred() ? -1 : loads.getOrDefault(one.host(), 0L)))
                    .orElse(null);
            if (successor != null && group.view().takeTransferAttempt(nowNanos, electionNanos)) {
                group.transferLeadership(successor);
                loads.merge(successor.host(), group.view().weight(), Long::sum);
                left--;
            }
        }
    }

    /** {@return the loads of the hosts that can take over the leadership of groups} */
    private Map<Integer, Long> eligibleHostLoads() {
        Map<Integer, Long> loads = new HashMap<>();
        for (int id : peers.reachable()) {
            Peer peer = peers.get(id);
            if (peer.lastStatus().canLead()
                    && !host.catalog().isWitness(id)
                    && peer.lastStatus().load() < DRAINED_LOAD
                    && peer.steadyTicks()
                            >= (long) STEADY_ELECTIONS * host.timing().electionTicks()) {
                loads.put(id, peer.lastStatus().load());
            }
        }
        return loads;
    }

    private boolean transferLeadership(HostedGroup<?, ?, ?> group, Map<Integer, Long> loads, long nowNanos) {
        GroupEntry entry = group.entry();
        long weight = group.view().weight();
        Placement successor = entry.isMoving() ? null : successor(group, weight, loads);
        if (successor == null
                || !group.view()
                        .takeTransferAttempt(nowNanos, (entry.preferred() == 0 ? STAY_ELECTIONS : 1) * electionNanos)) {
            return false;
        }
        group.offerLeadership(successor);
        loads.merge(successor.host(), weight, Long::sum);
        load -= weight;
        return true;
    }

    private @Nullable Placement successor(HostedGroup<?, ?, ?> group, long weight, Map<Integer, Long> loads) {
        GroupEntry entry = group.entry();
        if (entry.preferred() != 0) {
            Placement preferred = loads.containsKey(entry.preferred()) ? entry.on(entry.preferred()) : null;
            return preferred != null && group.mayOfferTo(preferred) ? preferred : null;
        }
        if (entry.isPlaced()) {
            return null;
        }
        Placement successor = null;
        long lowest = Long.MAX_VALUE;
        for (Placement one : entry.placements()) {
            long other = loads.getOrDefault(one.host(), Long.MAX_VALUE);
            if (other < lowest && other < MARGIN * load && other + weight <= load - weight && group.mayOfferTo(one)) {
                successor = one;
                lowest = other;
            }
        }
        return successor;
    }
}
