package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.replication.peer.PeerLinks;
import dev.multipaxos.wire.peer.ControlMessage.Fitness;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures the part of a member's fitness that all groups of a process share: the disk, the distances to the other
 * processes, and the load of the apply threads. Also holds the same measurements of the other processes. Owned by the
 * event loop.
 */
final class MachineMonitor {
    private record Report(Fitness.Machine machine, long receivedNanos) {}

    private final FitnessRules rules;
    private final Map<Integer, DistanceTracker> links = new TreeMap<>();
    private final Map<Integer, Report> peers = new TreeMap<>();
    private final LongAdder applyNanos = new LongAdder();
    private final LinkDrain drain;
    private LongSupplier writingNanos;
    private Fitness.Machine own = Fitness.Machine.UNKNOWN; // As of the last period, which is what the peers know.

    private long sampledNanos;
    private long diskStallNanos;
    private long windowNanos; // The start of the current window.
    private long writingSumNanos;
    private int samples;
    private boolean wasWriting;
    private long diskDelayNanos;
    private double applyShare;

    MachineMonitor(FitnessRules rules, LongSupplier writingNanos, long nowNanos) {
        this.rules = rules;
        this.writingNanos = writingNanos;
        this.sampledNanos = nowNanos;
        this.windowNanos = nowNanos;
        this.drain = new LinkDrain(rules, links);
    }

    /** Replaces the source of the duration of the write in progress. */
    void watchDisk(LongSupplier writing) {
        writingNanos = writing;
    }

    /** {@return how long the process's current journal write has taken so far} */
    long writingNanos() {
        return writingNanos.getAsLong();
    }

    /** Samples the disk. Called at short intervals while the member is active, and otherwise once per period. */
    void sample(long nowNanos) {
        long writing = writingNanos.getAsLong();
        diskStallNanos = Math.min(writing, diskStallNanos + Math.min(nowNanos - sampledNanos, rules.periodNanos()));
        // The samples that an idle member has left out would have found no write.
        samples += wasWriting
                ? 1
                : (int) Math.max(1, Math.min(nowNanos - sampledNanos, rules.periodNanos()) / Deadlines.POLL_NANOS);
        wasWriting = writing > 0;
        sampledNanos = nowNanos;
        writingSumNanos += diskStallNanos;
        if (nowNanos - windowNanos >= rules.windowNanos()) {
            diskDelayNanos = 2 * writingSumNanos / samples; // On average, a sample finds a write half done.
            applyShare = (double) applyNanos.sumThenReset() / (nowNanos - windowNanos);
            writingSumNanos = 0;
            samples = 0;
            windowNanos = nowNanos;
        }
    }

    /** {@return whether the last sample found a write in progress} */
    boolean isWriting() {
        return wasWriting;
    }

    /** Begins a period, and forgets the processes that are not among the given peers. */
    void beginPeriod(Set<Integer> connected, PeerLinks probes, long nowNanos) {
        links.keySet().retainAll(connected);
        peers.keySet().retainAll(connected);
        Map<Integer, Long> distances = new TreeMap<>();
        Map<Integer, Long> stalls = new TreeMap<>();
        Set<Integer> unheard = new TreeSet<>();
        for (int peer : connected) {
            DistanceTracker link = link(peer, nowNanos);
            link.onPeriod();
            if (link.recentNanos() != DistanceTracker.UNKNOWN) {
                distances.put(peer, link.recentNanos());
            }
            link.sampleStall(probes.unansweredNanos(peer), probes.unheardNanos(peer), rules.periodNanos());
            if (link.stalledPeriods() > 0) {
                stalls.put(peer, link.stalledPeriods() * rules.periodNanos());
            }
            if (link.wasUnheard()) {
                unheard.add(peer);
            }
        }
        own = new Fitness.Machine(diskDelayNanos, diskStallNanos, distances, stalls, unheard);
    }

    DistanceTracker link(int peer, long nowNanos) {
        return links.computeIfAbsent(peer, any -> new DistanceTracker(nowNanos));
    }

    Map<Integer, DistanceTracker> links() {
        return Collections.unmodifiableMap(links);
    }

    void onReport(int peer, Fitness report, long probeNanos, long nowNanos) {
        link(peer, nowNanos).onEcho(report.echo(), probeNanos, nowNanos);
        peers.put(peer, new Report(report.machine(), nowNanos));
        drain.onReport(peer, report.purpose(), nowNanos);
    }

    Fitness.Machine own() {
        return own;
    }

    /** {@return a peer's measurements; null if it has sent none, or no longer confirms this process's reports} */
    Fitness.@Nullable Machine of(int peer) {
        Report last = peers.get(peer);
        return last != null && own.distanceNanos().containsKey(peer) ? last.machine() : null;
    }

    /** {@return a peer's measurements if they have arrived after the given time, otherwise null} */
    Fitness.@Nullable Machine since(int peer, long nanos) {
        Report last = peers.get(peer);
        return last != null && last.receivedNanos() - nanos > 0 ? last.machine() : null;
    }

    LinkDrain drain() {
        return drain;
    }

    LongAdder applyNanos() {
        return applyNanos;
    }

    /** {@return the share of one thread that the state machines spent on expensive commands in the last window} */
    double applyShare() {
        return applyShare;
    }
}
