package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.Timing;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.cluster.leadership.FitnessRules.Candidate;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.wire.peer.ControlMessage.Fitness;
import dev.multipaxos.wire.peer.ControlMessage.Fitness.Purpose;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges fitness reports with the other members of a group, and tells which members are unfit to lead. A member that
 * has its own connections sends a report to every peer once per period. The groups of a host share the host's
 * measurements of disks and distances, and exchange reports only at their leader's request. Only liveness depends on
 * this class. Owned by the event loop.
 */
public final class FitnessReports {

    /** A report counts for this many windows. */
    private static final int FRESH_WINDOWS = 2;

    /** With a longer interval, a report that is missed by jitter would make the distance unknown. */
    private static final int FOLLOWER_PERIODS_MAX = 3;

    private record Received(Fitness report, long atNanos) {}

    private final int self;
    private final PeerNetwork network;
    private final ApplyTimer timer;
    private final Replica replica;
    private final TurnClock clock;
    private final FitnessRules rules;
    private final ApplyGauge gauge;
    private final Map<Integer, Received> received = new TreeMap<>();
    private MachineMonitor machine;
    private @Nullable IntUnaryOperator hostOf; // Null if this member has its own connections.
    private boolean mayLead = true;
    private long periods;
    private int followerPeriods = 1; // The periods between two reports from one follower to another.
    private long periodNanos; // The start of the current period.
    private long responseNanosMax = Long.MAX_VALUE; // As judged with the following measurements and leader.
    private Fitness.Machine judgedPeriod = Fitness.Machine.UNKNOWN;
    private int judgedLeader;

    public FitnessReports(
            Timing timing,
            Replica replica,
            PeerNetwork network,
            ApplyTimer timer,
            LongSupplier executedUpTo,
            LongSupplier writingNanos,
            TurnClock clock) {
        this.network = network;
        this.timer = timer;
        this.replica = replica;
        this.self = replica.self();
        this.clock = clock;
        this.rules = FitnessRules.of(timing);
        this.gauge = new ApplyGauge(timer, executedUpTo, replica, rules, clock.nowNanos());
        this.machine = new MachineMonitor(rules, writingNanos, clock.nowNanos());
        this.periodNanos = clock.nowNanos();
        timer.addTo(machine.applyNanos());
    }

    /** Makes a host's catalog measure the journal that all groups share. */
    public void watchDisk(LongSupplier writingNanos) {
        machine.watchDisk(writingNanos);
    }

    /** Makes a group use the measurements of its host's catalog. */
    public void share(FitnessReports catalog, IntUnaryOperator hostOfMember) {
        machine = catalog.machine;
        hostOf = hostOfMember;
        timer.addTo(machine.applyNanos());
    }

    boolean isHosted() {
        return hostOf != null;
    }

    int processOf(int member) {
        return hostOf == null ? member : hostOf.applyAsInt(member);
    }

    FitnessRules rules() {
        return rules;
    }

    MachineMonitor machine() {
        return machine;
    }

    /** {@return whether the process must hold back its proposals, because it or a peer is measuring its links} */
    public boolean holdsProposals() {
        return machine.drain().holdsCommands();
    }

    /** {@return whether this member must forward no commands now, because the leader is measuring its links} */
    public boolean holdsForwards() {
        return machine.drain().holdsCommandsFor(processOf(replica.leader()));
    }

    /** {@return how long the oldest slot that is chosen and not applied has waited} Any thread may call this. */
    public long lagNanos() {
        return gauge.lagNanos();
    }

    long commandNanos() {
        return gauge.commandNanos();
    }

    boolean isHeavy() {
        return gauge.isHeavy();
    }

    /** {@return the stall of this member's state machine, as of the last sample} */
    public long stallNanos() {
        return gauge.stallNanos();
    }

    void allowToLead(boolean may) {
        mayLead = may;
    }

    // ---- messages

    /** Takes the periodic samples, and sends the reports that are due. */
    void update(long nowNanos) {
        gauge.update(machine.applyShare(), nowNanos);
        if (isHosted()) {
            return;
        }
        machine.sample(nowNanos);
        Purpose drain = machine.drain().advance(network.links(), nowNanos);
        if (drain != null) {
            sendToAll(drain);
        } else if (nowNanos - periodNanos >= rules.periodNanos()) {
            periodNanos = nowNanos;
            Set<Integer> peers = peers();
            received.keySet().retainAll(peers);
            machine.beginPeriod(peers, network.links(), nowNanos);
            periods++;
            for (int peer : peers) {
                if (periods % followerPeriods == 0 || isLeaderLink(peer)) {
                    send(peer, Purpose.INFORM);
                }
            }
        }
    }

    private boolean isLeaderLink(int peer) {
        return replica.isLeader() || replica.leader() == 0 || replica.leader() == peer;
    }

    /** Makes a follower report to the other followers only once in this many periods, as far as the rules allow. */
    public void spaceReports(int factor) {
        followerPeriods = Math.min(factor, FOLLOWER_PERIODS_MAX);
    }

    /** {@return when the next reports are due} */
    long nextPeriodNanos() {
        return periodNanos + rules.periodNanos();
    }

    /** {@return whether this member is measuring a write or draining its links} */
    boolean needsSamples() {
        return !isHosted() && (machine.isWriting() || machine.drain().holdsCommands());
    }

    /** Asks all other members for their reports. */
    void request() {
        sendToAll(Purpose.REQUEST);
    }

    void sendToAll(Purpose purpose) {
        peers().forEach(peer -> send(peer, purpose));
    }

    /** Tells a member that an operator wants it to lead. */
    void appoint(int member) {
        if (peers().contains(member)) {
            send(member, Purpose.APPOINT);
        }
    }

    void onReport(int from, Fitness report) {
        long nowNanos = clock.nowNanos();
        received.put(from, new Received(report, nowNanos));
        if (isHosted()) {
            received.keySet().retainAll(network.connected());
        } else {
            machine.onReport(from, report, network.links().lastRoundTripNanos(from), nowNanos);
        }
        if (report.purpose().wantsResponse()) {
            gauge.update(machine.applyShare(), nowNanos);
            boolean isDrained = report.purpose().drains() && machine.drain().isDrainedFor(from, network.links());
            send(from, isDrained ? Purpose.DRAINED : Purpose.INFORM);
        }
    }

    private void send(int to, Purpose purpose) {
        long nowNanos = clock.nowNanos();
        network.send(
                to,
                new Fitness(
                        purpose,
                        mayLead && !replica.isRebuilding(),
                        gauge.report(),
                        isHosted() ? Fitness.Machine.UNKNOWN : machine.own(),
                        isHosted()
                                ? Fitness.Echo.NONE
                                : machine.link(to, nowNanos).echo(nowNanos)));
    }

    /** {@return the connected members that read reports} */
    private Set<Integer> peers() {
        Set<Integer> peers = new TreeSet<>();
        for (int peer : network.connected()) {
            if (peer != self && replica.register().isMember(peer) && reports(peer)) {
                peers.add(peer);
            }
        }
        return peers;
    }

    /** {@return whether a member exchanges reports, which it does after its first handshake} */
    boolean reports(int member) {
        return network.hasAnnounced(member);
    }

    // ---- what is known

    /** {@return a member's last report if it is recent, otherwise null} */
    @Nullable
    Fitness recent(int member, long nowNanos) {
        Received last = received.get(member);
        return last != null && nowNanos - last.atNanos() < FRESH_WINDOWS * rules.windowNanos() ? last.report() : null;
    }

    /** {@return whether this member's links to its steadiest quorum have recently stalled} */
    boolean linksStall() {
        return !machine.own().stalledNanos().isEmpty() && own().stalledNanos() > 0;
    }

    Candidate own() {
        return candidate(self, mayLead && !replica.isRebuilding(), gauge.report(), machine.own());
    }

    /**
     * Returns what is known about a member, or null if nothing is. On a host, a member without a recent report is
     * assumed to have a healthy state machine.
     */
    @Nullable
    Candidate of(int member, long nowNanos) {
        if (member == self) {
            return own();
        }
        Fitness.Machine measured = machine.of(processOf(member));
        Fitness report = recent(member, nowNanos);
        if (measured == null || (report == null && !isHosted())) {
            return null;
        }
        return report == null
                ? candidate(member, true, Fitness.Apply.UNKNOWN, measured)
                : candidate(member, report.mayLead(), report.apply(), measured);
    }

    private Candidate candidate(int member, boolean may, Fitness.Apply apply, Fitness.Machine measured) {
        long quorumNanos =
                quorumNanos(member, process -> measured.distanceNanos().getOrDefault(process, DistanceTracker.UNKNOWN));
        long stalledNanos = quorumNanos(member, process -> stalledNanos(measured, process));
        return new Candidate(member, processOf(member), may, apply, measured, quorumNanos, stalledNanos);
    }

    private static long stalledNanos(Fitness.Machine measured, int process) {
        return measured.stalledNanos()
                .getOrDefault(process, measured.distanceNanos().containsKey(process) ? 0 : DistanceTracker.UNKNOWN);
    }

    long quorumNanos(int member, IntToLongFunction distanceToProcess) {
        return FitnessRules.quorumNanos(
                replica.register().members(), member, other -> distanceToProcess.applyAsLong(processOf(other)));
    }

    List<Candidate> of(List<Integer> members, long nowNanos) {
        List<Candidate> known = new ArrayList<>();
        for (int member : members) {
            Candidate one = of(member, nowNanos);
            if (one != null) {
                known.add(one);
            }
        }
        return known;
    }

    /**
     * Narrows a choice of leaders to the members that may lead, do not hang or lag, and are not clearly slower than
     * another of them. If that leaves nobody, the choice stays as it is. An unknown member counts as fit.
     */
    public List<Integer> fittest(List<Integer> members) {
        return fittest(members, of(members, clock.nowNanos()));
    }

    /**
     * Like {@link #fittest}, but considers only the disks. The members of a host's group agree on this result, although
     * they have not exchanged reports.
     */
    public List<Integer> fittestMachines(List<Integer> members) {
        List<Candidate> known = new ArrayList<>();
        for (int member : members) {
            Fitness.Machine measured = member == self ? machine.own() : machine.of(processOf(member));
            if (measured != null) {
                known.add(new Candidate(
                        member,
                        processOf(member),
                        true,
                        Fitness.Apply.UNKNOWN,
                        measured,
                        DistanceTracker.UNKNOWN,
                        DistanceTracker.UNKNOWN));
            }
        }
        return fittest(members, known);
    }

    private List<Integer> fittest(List<Integer> members, List<Candidate> known) {
        List<Integer> fit = new ArrayList<>(members);
        for (Candidate one : known) {
            if (!rules.isReady(one)
                    || known.stream().anyMatch(other -> rules.isReady(other) && rules.isSlower(one, other))) {
                fit.remove(Integer.valueOf(one.member()));
            }
        }
        return fit.isEmpty() ? members : fit;
    }

    /** Narrows a choice of leaders to the members that are not clearly farther from a quorum than another of them. */
    public List<Integer> nearest(List<Integer> members) {
        List<Candidate> known = of(members, clock.nowNanos());
        List<Integer> near = new ArrayList<>(members);
        for (Candidate one : known) {
            if (known.stream().anyMatch(other -> other.mayLead() && FitnessRules.isFarther(one, other))) {
                near.remove(Integer.valueOf(one.member()));
            }
        }
        return near;
    }

    /**
     * {@return the longest response time by which this member lengthens its election timeout} A member that could
     * replace a lossy leader does not adapt to its stalls, because that leader's own transfer needs the same links.
     */
    @SuppressWarnings("ReferenceEquality") // Each period has its own measurements.
    public long responseNanosMax() {
        if (judgedPeriod != machine.own() || judgedLeader != replica.leader()) { // A host asks for thousands of groups.
            judgedPeriod = machine.own();
            judgedLeader = replica.leader();
            responseNanosMax = judgeResponseNanosMax();
        }
        return responseNanosMax;
    }

    private long judgeResponseNanosMax() {
        if (machine.own().stalledNanos().isEmpty() || replica.isLeader() || !rules.isReady(own())) {
            return Long.MAX_VALUE;
        }
        long nanos = 0;
        boolean ignoresStalls = false;
        for (int member : replica.register().members().nodes()) {
            if (member != self && isSeenToStall(member)) {
                ignoresStalls |= replica.leader() == 0 || replica.leader() == member;
            } else {
                nanos = Math.max(nanos, network.links().timeoutNanos(member));
            }
        }
        return ignoresStalls ? nanos : Long.MAX_VALUE;
    }

    /**
     * Judges a member's links by their other ends, because its own report may be stuck on them. A report that does
     * arrive must agree, which rules out a pause that has ended.
     */
    private boolean isSeenToStall(int member) {
        int process = processOf(member);
        Fitness.Machine fresh = machine.since(process, clock.nowNanos() - FOLLOWER_PERIODS_MAX * rules.periodNanos());
        if (fresh != null && isSteady(member, fresh)) {
            return false;
        }
        long stalledNanos = quorumNanos(member, other -> stalledNanos(measuredBy(other), process));
        boolean wasUnheard = replica.register().members().nodes().stream()
                .anyMatch(other -> measuredBy(processOf(other)).unheard().contains(process));
        return rules.stallsMore(stalledNanos, own().stalledNanos()) && wasUnheard;
    }

    private boolean isSteady(int member, Fitness.Machine measured) {
        return measured.unheard().isEmpty()
                && !rules.stallsMore(quorumNanos(member, other -> stalledNanos(measured, other)), 0);
    }

    private Fitness.Machine measuredBy(int process) {
        return process == processOf(self)
                ? machine.own()
                : Objects.requireNonNullElse(machine.of(process), Fitness.Machine.UNKNOWN);
    }

    /** {@return whether one member is known to be clearly worse than another, apart from its distance} */
    boolean isWorse(int member, int than, long nowNanos) {
        Candidate one = of(member, nowNanos);
        Candidate other = of(than, nowNanos);
        return one != null
                && other != null
                && !rules.hangs(other)
                && (rules.isSlower(one, other) || (!rules.isReady(one) && rules.isReady(other)));
    }
}
