package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.Slowdown;
import dev.multipaxos.Slowdown.Cause;
import dev.multipaxos.Timing;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.cluster.leadership.FitnessRules.Candidate;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.peer.ControlMessage.Fitness;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes a leader transfer its leadership to a member that is clearly better ({@code docs/decisions/0080}). A leader
 * that hangs, whose links stall, or that has not applied the slots of earlier terms, leaves after about one window. A
 * leader that is slow or distant leaves once the same member has been better in several consecutive windows. The leader
 * never steps down without a successor. Owned by the event loop.
 */
public final class LeaderFitness implements Deadlines.Task {

    private static final OneLineLog LOG = NodeLog.of(LeaderFitness.class);

    /** The number of consecutive windows in which another member must be better. */
    private static final int PERSISTENT_WINDOWS = 4;

    /** A member that an operator has appointed does not leave because of its distance for this long. */
    private static final long APPOINTED_NANOS = 600_000_000_000L;

    /** An appointment or an offer lapses unless it takes effect within this many windows. */
    private static final int PENDING_WINDOWS = 5;

    private record Comparison(Cause cause, int better) {}

    private final int self;
    private final AddressBook addresses;
    private final Leadership leadership;
    private final BooleanSupplier isBehind;
    private final CommandCheck check;
    private final long checkHangNanos;
    private final Replica replica;
    private final FitnessReports reports;
    private final FitnessRules rules;
    private final TurnClock clock;
    private final Deadlines.Timer timer;
    private final Deadlines.Timer reportTimer;
    private final TransferRateLimit transfers; // Counts those of all members, in case the cause follows the role.
    private Consumer<Slowdown> findings = finding -> {};

    private long checkedNanos;
    private long checkedUpTo;
    private long requestedNanos;
    private long requestedCommandNanos; // This member's time per command when it last asked for reports.
    private long overtakenNanos; // For how long another member has been past the slot at which this member is stuck.

    private Ballot term = Ballot.ZERO; // The last ballot with which this member was seen to lead.
    private Ballot stalledTerm = Ballot.ZERO; // The last term in which stalls have started a transfer.
    private long termNanos;
    private long inheritedUpTo; // The slots that were known to be chosen when that term began.

    private long comparedNanos;
    private @Nullable Comparison comparison;
    private int windows; // The number of consecutive windows with the same comparison.

    private boolean isPreferred;
    private boolean isAppointed;
    private long appointedNanos;

    private int offeredTo; // 0 if no offer awaits a report.
    private boolean offerIgnoresDistance;
    private long offeredNanos;

    /** {@code isBehind} tells whether a backlog keeps this member from accepting values. */
    public LeaderFitness(
            Replica replica,
            AddressBook addresses,
            Leadership leadership,
            BooleanSupplier isBehind,
            CommandCheck check,
            Timing timing,
            FitnessReports reports,
            TurnClock clock) {
        this.addresses = addresses;
        this.leadership = leadership;
        this.isBehind = isBehind;
        this.check = check;
        this.checkHangNanos =
                Math.max(ApplyStall.HANG_NANOS, timing.callDeadline().toNanos());
        this.replica = replica;
        this.self = replica.self();
        this.reports = reports;
        this.rules = reports.rules();
        this.clock = clock;
        this.timer = clock.deadlines().whileActive(this);
        this.reportTimer = clock.deadlines().lazyTimer(this);
        this.transfers = new TransferRateLimit(6 * rules.windowNanos(), 600 * rules.windowNanos());
        this.checkedNanos = clock.nowNanos();
        this.comparedNanos = checkedNanos;
        this.requestedNanos = checkedNanos - PENDING_WINDOWS * rules.windowNanos();
    }

    /** Passes on what a host's group finds out about the state machines of its members. */
    public void reportTo(Consumer<Slowdown> consumer) {
        findings = consumer;
    }

    /** Sets whether this member is its group's preferred leader, which outranks distance as a priority does. */
    public void prefer(boolean preferred) {
        isPreferred = preferred;
    }

    public void onReport(int from, Fitness report) {
        long nowNanos = clock.nowNanos();
        reports.onReport(from, report);
        if (report.purpose().drains()) {
            timer.poll();
        }
        if (report.purpose().transfers() > 0) {
            transfers.adopt(report.purpose().transfers(), nowNanos);
        }
        if (report.purpose().appoints()) {
            isAppointed = true;
            appointedNanos = nowNanos;
        }
        if (from == offeredTo) {
            offeredTo = 0;
            if (nowNanos - offeredNanos < PENDING_WINDOWS * rules.windowNanos()) {
                completeOffer(from, nowNanos);
            }
        }
    }

    /** Samples the member, and starts a transfer if one is due. */
    @Override
    public void onDeadline(long nowNanos) {
        reports.update(nowNanos);
        long elapsedNanos = Math.min(nowNanos - checkedNanos, rules.periodNanos());
        checkedNanos = nowNanos;
        long validNanos = replica.isLeader() ? APPOINTED_NANOS : PENDING_WINDOWS * rules.windowNanos();
        isAppointed &= nowNanos - appointedNanos < validNanos;
        if (!replica.isLeader()) {
            overtakenNanos = 0;
            comparison = null;
        } else if (!replica.isHandingOver()
                && !leavesBecauseOfBacklog(nowNanos)
                && !leavesBecauseOfHang(elapsedNanos, nowNanos)
                && !leavesBecauseOfStalls(nowNanos)
                && !leavesBecauseOfCheck(nowNanos)) {
            compare(nowNanos);
            leaveIfWorse(nowNanos);
        }
        if (!reports.isHosted()) {
            reportTimer.at(reports.nextPeriodNanos());
        } else if (replica.isLeader() && reports.linksStall()) {
            timer.at(nowNanos + rules.periodNanos());
        } else if (replica.isLeader() && replica.chosenUpTo() != checkedUpTo) {
            timer.at(nowNanos + rules.windowNanos()); // A host rarely visits a group that makes progress.
        }
        checkedUpTo = replica.chosenUpTo();
        if (reports.needsSamples() || (replica.isLeader() && isStalled())) {
            timer.poll();
        }
    }

    /** {@return whether the state machine has stalled, so that a leader must stay awake} */
    private boolean isStalled() {
        return reports.stallNanos() >= rules.periodNanos();
    }

    // ---- the slots of earlier terms

    /** An election does not consider how far a member is behind, and commands wait until the winner has caught up. */
    private boolean leavesBecauseOfBacklog(long nowNanos) {
        if (!term.equals(replica.ballot())) {
            term = replica.ballot();
            termNanos = nowNanos;
            inheritedUpTo = replica.knownUpTo();
        }
        if (replica.slotOut() > inheritedUpTo) {
            return false;
        }
        timer.poll();
        long behindNanos = nowNanos - termNanos;
        if (reports.isHosted() && Math.min(behindNanos, nowNanos - requestedNanos) >= rules.periodNanos()) {
            request(nowNanos);
        }
        if (!transfers.allowsForBacklog(behindNanos, rules.windowNanos(), nowNanos)) {
            return false;
        }
        List<Integer> ahead = successors(nowNanos).stream()
                .filter(other -> rules.isReady(other) && other.apply().executedUpTo() >= inheritedUpTo)
                .map(Candidate::member)
                .toList();
        if (!ahead.isEmpty()) {
            transfer(SlowdownText.backlog(reports, reports.own(), inheritedUpTo), ahead, nowNanos);
        }
        return !ahead.isEmpty();
    }

    // ---- hangs

    private boolean leavesBecauseOfHang(long elapsedNanos, long nowNanos) {
        // A leader can do without its disk until its unwritten records fill the memory.
        boolean diskBlocks = reports.machine().own().diskStallNanos() >= rules.periodNanos()
                && (isBehind.getAsBoolean() || replica.openSlots() == 0);
        if (!isStalled() && !diskBlocks) {
            overtakenNanos = 0;
            return false;
        }
        if (reports.isHosted() && nowNanos - requestedNanos >= rules.periodNanos()) {
            request(nowNanos);
        }
        Candidate own = reports.own();
        List<Candidate> others = successors(nowNanos).stream()
                .filter(other -> other.mayLead() && !rules.hangs(other))
                .filter(other -> reports.recent(other.member(), nowNanos) != null)
                .toList();
        boolean isOvertaken = others.stream()
                .anyMatch(other -> other.apply().executedUpTo() > own.apply().executedUpTo());
        overtakenNanos = isOvertaken ? overtakenNanos + elapsedNanos : 0;
        Cause cause = diskBlocks && rules.diskHangs(own) ? Cause.DISK_HANGS : Cause.APPLY_HANGS;
        List<Integer> better = others.stream()
                .filter(other -> cause == Cause.DISK_HANGS
                        ? rules.isReady(other)
                        : overtakenNanos >= 2 * rules.periodNanos() && rules.applyHangs(own, other))
                .map(Candidate::member)
                .toList();
        long hangNanos = cause == Cause.DISK_HANGS
                ? own.machine().diskStallNanos()
                : own.apply().stallNanos();
        if (better.isEmpty() || !transfers.allowsForHang(hangNanos, rules.windowNanos(), nowNanos)) {
            return false;
        }
        transfer(SlowdownText.hang(reports, cause, own), better, nowNanos);
        return true;
    }

    /**
     * Stalls count as a hang, because they stop commands. They also make transfers time out, so the attempts of one
     * term count as one transfer.
     */
    private boolean leavesBecauseOfStalls(long nowNanos) {
        if (!reports.linksStall()) {
            return false;
        }
        Candidate own = reports.own();
        List<Candidate> better = successors(nowNanos).stream()
                .filter(other -> rules.isReady(other) && !rules.isSlower(other, own) && rules.stallsMore(own, other))
                .toList();
        if (better.isEmpty()) {
            return false;
        }
        List<Integer> members = better.stream().map(Candidate::member).toList();
        if (stalledTerm.equals(replica.ballot())) {
            leadership.leadershipTransfers().transferToOneOf(members);
        } else if (transfers.allowsForHang(own.stalledNanos(), rules.windowNanos(), nowNanos)) {
            stalledTerm = replica.ballot();
            transfer(SlowdownText.worse(reports, Cause.LINK_SLOW, own, better.getFirst()), members, nowNanos);
        } else {
            return false;
        }
        return true;
    }

    /**
     * Only the leader checks commands, so no comparison tells a hang from an expensive check. The leader therefore
     * waits until a call would have failed, and observes the whole pause between transfers.
     */
    private boolean leavesBecauseOfCheck(long nowNanos) {
        long stallNanos = check.stallNanos(nowNanos);
        if (stallNanos < 0) {
            return false;
        }
        timer.at(nowNanos + rules.periodNanos());
        if (stallNanos < checkHangNanos || !transfers.allows(nowNanos)) {
            return false;
        }
        if (reports.isHosted() && nowNanos - requestedNanos >= rules.periodNanos()) {
            request(nowNanos);
        }
        List<Integer> ready = successors(nowNanos).stream()
                .filter(rules::isReady)
                .map(Candidate::member)
                .toList();
        if (!ready.isEmpty()) {
            transfer(
                    "admit, a codec or the authorizer has not returned for " + SlowdownText.time(stallNanos),
                    ready,
                    nowNanos);
        }
        return !ready.isEmpty();
    }

    // ---- slowness and distance

    private void compare(long nowNanos) {
        long sinceNanos = nowNanos - comparedNanos;
        if (sinceNanos < rules.windowNanos() - rules.periodNanos() / 2) {
            return;
        }
        comparedNanos = nowNanos;
        Candidate own = reports.own();
        if (!FitnessRules.mayBeWorse(own)) {
            comparison = null;
            return;
        }
        List<Candidate> others = successors(nowNanos);
        others.sort(Comparator.comparingInt((Candidate other) -> addresses.priority(other.member()))
                .reversed()
                .thenComparingLong(Candidate::quorumNanos));
        List<Comparison> all = new ArrayList<>();
        for (Candidate other : others) {
            for (Cause cause : List.of(Cause.APPLY_SLOW, Cause.DISK_SLOW, Cause.LEADER_DISTANT)) {
                if (isBetter(other, own, cause)) {
                    all.add(new Comparison(cause, other.member()));
                }
            }
        }
        if (comparison != null && all.contains(comparison) && sinceNanos < 3 * rules.windowNanos()) {
            windows++;
        } else {
            comparison = all.isEmpty() ? null : all.get(0);
            windows = 1;
        }
    }

    /** {@return whether another member is clearly better in one respect, and clearly worse in none} */
    private boolean isBetter(Candidate other, Candidate own, Cause cause) {
        if (!rules.isReady(other) || rules.isSlower(other, own) || FitnessRules.isFarther(other, own)) {
            return false;
        }
        return switch (cause) {
            case APPLY_SLOW -> FitnessRules.appliesSlower(own, other);
            case DISK_SLOW -> FitnessRules.writesSlower(own, other);
            default ->
                FitnessRules.isFarther(own, other)
                        && !isAppointed
                        && !isPreferred
                        && addresses.priority(other.member()) >= addresses.priority(self);
        };
    }

    private boolean isPersistent() {
        return comparison != null && windows >= PERSISTENT_WINDOWS;
    }

    /** {@return whether a distance remains once the links are drained} Starts to drain them if necessary. */
    private boolean isConfirmed(long nowNanos) {
        if (comparison == null || comparison.cause() != Cause.LEADER_DISTANT) {
            return true;
        }
        Candidate other = reports.of(comparison.better(), nowNanos);
        if (other == null) {
            return false;
        }
        LinkDrain drain = reports.machine().drain();
        long recentNanos = reports.own().quorumNanos();
        drain.begin(recentNanos, other.quorumNanos(), nowNanos);
        long drainedNanos = reports.quorumNanos(self, peer -> drain.distanceNanos(peer, nowNanos));
        // A distance is steady. A round trip that has changed is due to a queue, which the peers' traffic may fill too.
        return FitnessRules.isFarther(drainedNanos, other.quorumNanos())
                && Math.abs(drainedNanos - recentNanos) <= recentNanos / 4;
    }

    /**
     * On a host, only requested reports can show that another state machine is faster. The leader asks rarely, unless
     * another member seems better, or its own commands take twice as long as at its last request.
     */
    private boolean wantsReports(long nowNanos) {
        boolean isSuspect = comparison != null || reports.commandNanos() / 2 >= requestedCommandNanos;
        long pauseNanos = isSuspect ? 2 * rules.periodNanos() : PENDING_WINDOWS * rules.windowNanos();
        return reports.isHosted() && nowNanos - requestedNanos >= pauseNanos && reports.isHeavy();
    }

    private void leaveIfWorse(long nowNanos) {
        if (wantsReports(nowNanos)) {
            request(nowNanos);
        }
        Comparison found = comparison;
        if (found == null || !isPersistent() || !transfers.allows(nowNanos) || !isConfirmed(nowNanos)) {
            return;
        }
        Candidate own = reports.own();
        Candidate other = reports.of(found.better(), nowNanos);
        if (other == null || !isBetter(other, own, found.cause())) {
            comparison = null;
        } else if (reports.recent(found.better(), nowNanos) != null) {
            transfer(SlowdownText.worse(reports, found.cause(), own, other), List.of(other.member()), nowNanos);
        } else if (nowNanos - requestedNanos >= rules.periodNanos()) {
            request(nowNanos);
        }
    }

    // ---- transfers

    /** {@return whether the pause after the last transfer from an unfit leader is over} */
    public boolean allowsTransfer(long nowNanos) {
        return transfers.allows(nowNanos);
    }

    private void request(long nowNanos) {
        requestedNanos = nowNanos;
        requestedCommandNanos = reports.commandNanos();
        reports.request();
    }

    private List<Candidate> successors(long nowNanos) {
        return reports.of(leadership.leadershipTransfers().eligible(), nowNanos);
    }

    private void transfer(Slowdown why, List<Integer> better, long nowNanos) {
        findings.accept(why);
        transfer(why.detail(), better, nowNanos);
    }

    private void transfer(String why, List<Integer> better, long nowNanos) {
        reports.sendToAll(new Fitness.Purpose(false, false, false, false, transfers.count(nowNanos)));
        comparison = null;
        LOG.warn("node {} transfers its leadership: {}", reports.processOf(self), why);
        leadership.leadershipTransfers().transferToOneOf(better);
    }

    /**
     * Transfers the leadership to a member, unless that member turns out to be clearly worse than this one. The member
     * is asked for its report first.
     *
     * @param ignoresDistance whether the member may be farther from a quorum
     */
    public void offer(int member, boolean ignoresDistance, long nowNanos) {
        offerIgnoresDistance = ignoresDistance;
        if (reports.reports(member)) {
            offeredTo = member;
            offeredNanos = nowNanos;
            request(nowNanos);
        } else {
            completeOffer(member, nowNanos);
        }
    }

    private void completeOffer(int member, long nowNanos) {
        reports.update(nowNanos);
        Candidate own = reports.own();
        Candidate other = reports.of(member, nowNanos);
        if (other != null && FitnessRules.appliesSlower(other, own)) {
            findings.accept(SlowdownText.worse(reports, Cause.APPLY_SLOW, other, own));
        } else if (mayOfferTo(member, offerIgnoresDistance, nowNanos)) {
            leadership.leadershipTransfers().transferToOneOf(List.of(member));
        }
    }

    /** {@return false if transfers are paused, or if a member is known to be clearly worse than this one} */
    public boolean mayOfferTo(int member, boolean ignoresDistance, long nowNanos) {
        if (!transfers.allows(nowNanos)) {
            return false;
        }
        Candidate own = reports.own();
        Candidate other = reports.of(member, nowNanos);
        return other == null
                || (rules.isReady(other)
                        && !rules.isSlower(other, own)
                        && (ignoresDistance || !FitnessRules.isFarther(other, own)));
    }
}
