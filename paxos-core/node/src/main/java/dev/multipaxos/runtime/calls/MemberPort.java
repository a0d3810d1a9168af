package dev.multipaxos.runtime.calls;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.calls.PendingProposals.Target;
import dev.multipaxos.runtime.replication.peer.FeatureGuard;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.sender.OverloadRule;
import dev.multipaxos.sender.SessionCall.Evidence;
import dev.multipaxos.sender.SessionSender;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects the {@link SessionSender} of one of the node's sessions to the leader. A command enters this node's batcher,
 * or leaves in a forward. The leader confirms or refuses forwards, and the log proves that a command was executed:
 * {@link ProposalOutcomes} completes its call on the apply thread. A command counts as lost when the leader changes, or
 * when it is overdue and can no longer be in transit.
 *
 * <p>Owned by the event loop.
 */
final class MemberPort implements SessionSender.Port<ProposeCall<?>> {

    /**
     * The interval between two submissions of a command doubles each time, until it reaches this multiple of the first
     * interval.
     */
    private static final int RETRY_FACTOR_MAX = 32;

    /** The pause before a refused command is sent again, if an earlier copy of it may still be executed. */
    private static final long REFUSED_PAUSE_NANOS = 50_000_000;

    /** While a follower has pending calls, {@link #retry} needs this many calls in each retry interval. */
    private static final int CHECKS_PER_RETRY = 4;

    private final long retryNanos;
    private final long keepAliveNanos;
    private final ClientSession<ProposeCall<?>> session;
    private final SessionSender<ProposeCall<?>> sender;
    private final ForwardPacer forwards = new ForwardPacer();

    private @Nullable Target target; // null if there was no leader when calls were last submitted
    private long roomBytes; // what may still be forwarded in this turn
    private long retriedNanos; // when retry was last called
    private long turnNanos; // when calls were last submitted
    private long linkDelayNanos; // as of the last retry
    // The fencing token that identifies this node's current term as leader; 0 if it does not lead.
    private long term;
    // Whether an idle session is left to expire instead of being kept alive.
    private boolean lapses;
    private FeatureGuard guard = FeatureGuard.NONE;

    MemberPort(
            ClientSession<ProposeCall<?>> session,
            LongSupplier nonces,
            long retryNanos,
            SessionRules rules,
            long nowNanos) {
        this.session = session;
        this.retryNanos = retryNanos;
        this.keepAliveNanos = rules.timeoutMillis() * 1_000_000 / 3;
        this.retriedNanos = nowNanos;
        this.turnNanos = nowNanos;
        this.sender = new SessionSender<>(session, this, nonces, nowNanos);
    }

    @Override
    public void shed(ProposeCall<?> call) {
        call.requestBudget().countShed(1);
        SessionSender.Port.super.shed(call);
    }

    private void countResults(long nowNanos) {
        int results = session.takeResults();
        if (results > 0) {
            sender.overload().onServed(results, nowNanos);
        }
    }

    long turnNanos() {
        return turnNanos;
    }

    long term() {
        return term;
    }

    /** Makes calls wait while the group lacks the feature level that their guarantee depends on. */
    void guardBy(FeatureGuard features) {
        guard = features;
    }

    /** Lets an idle session expire from now on. The next call then opens a new session. */
    void letSessionLapse() {
        lapses = true;
    }

    /** {@return whether any call is still waiting to be sent to a leader} */
    boolean hasUnsent() {
        return sender.hasUnsent();
    }

    /** {@return a lower bound on the time until a call reaches its deadline, in nanoseconds} */
    long nanosToDeadline(long nowNanos) {
        return sender.nanosToDeadline(nowNanos);
    }

    /** {@return whether no call is pending} */
    boolean isIdle() {
        return sender.isIdle();
    }

    /**
     * {@return the nanoseconds until {@link #checkTimeouts}, {@link #retry} and {@link #submit} must be called without
     * any input; {@link Long#MAX_VALUE} if never} A keep-alive remains due for as long as there is no leader.
     */
    long dueInNanos(long nowNanos) {
        long nanos = sender.nanosToKeepAlive(nowNanos, lapses ? Long.MAX_VALUE : keepAliveNanos);
        if (sender.isIdle()) {
            return nanos;
        }
        nanos = Math.min(nanos, sender.nanosToDeadline(nowNanos));
        if (target == null) {
            return nanos;
        }
        nanos = Math.min(nanos, sender.nanosToSend(nowNanos));
        return term != 0 ? nanos : Math.min(nanos, retriedNanos + retryNanos / CHECKS_PER_RETRY - nowNanos);
    }

    /** Releases memory that was allocated for a large number of pending calls. */
    void shrink() {
        session.shrink();
    }

    void add(ProposeCall<?> call) {
        if (!call.isAllowedIn(term)) {
            call.withdraw(ProposeCall.TERM_ENDED);
            return;
        }
        if (sender.overload().isOverloadedFor(call)) {
            countResults(call.queuedNanos());
        }
        sender.add(call);
    }

    // ---- sending

    /** Sends the calls that are not in flight. Called once per event loop iteration. */
    void submit(Target to, long nowNanos) {
        turnNanos = nowNanos;
        countResults(nowNanos);
        session.raiseFloor();
        if (lapses && session.floor() == session.next() && session.isSilent(nowNanos, keepAliveNanos)) {
            onLost(session.id());
        }
        roomBytes = forwards.room(nowNanos);
        target = to.exists() ? to : null;
        if (target == null) {
            return;
        }
        if (roomBytes > 0 && forwards.hasQueue(nowNanos) && !sender.hasResends()) {
            roomBytes = fillsFlight() ? Math.max(roomBytes, ForwardPacer.FLIGHT_BYTES) : 0;
        }
        sender.send(nowNanos);
        forwards.endFlight(nowNanos);
        if (sender.needsRenewal(nowNanos, keepAliveNanos) || session.isAcknowledgementDue(nowNanos)) {
            to.send(session.keepAlive(nowNanos), null);
        }
    }

    private boolean fillsFlight() {
        long bytes = 0;
        for (ProposeCall<?> call : sender.overload().unnumbered()) {
            bytes += encodedBytes(call);
            if (bytes >= ForwardPacer.FLIGHT_BYTES) {
                return true;
            }
        }
        return false;
    }

    private static int encodedBytes(ProposeCall<?> call) {
        return Commands.OVERHEAD_BYTES + call.payload().length();
    }

    @Override
    public boolean sendOpening(Command opening, long nowNanos) {
        if (guard.limitsSessions()) {
            sender.forgetOpenings(); // A wait for a feature level needs no backoff.
        }
        Objects.requireNonNull(target).send(opening, null);
        return true;
    }

    @Override
    public long openingTimeoutNanos(int openings) {
        return timeoutNanos(openings);
    }

    @Override
    public boolean hasRoom(boolean isNew, long nowNanos) {
        return roomBytes > 0 && (!isNew || session.floor() == session.next() || !guard.limitsToOneCommand());
    }

    @Override
    public boolean mayNumber(ProposeCall<?> call) {
        call.checkVersion(); // The session is open, so this node has caught up with the log since it started.
        return !call.isDone();
    }

    @Override
    public boolean send(Command command, ProposeCall<?> call, boolean sheds, long nowNanos) {
        call.sentWhileShedding(sheds);
        Objects.requireNonNull(target).send(command, call);
        if (call.stage() == ProposeCall.Stage.HERE) { // neither in the batcher nor held back
            roomBytes -= encodedBytes(call);
            forwards.onSent(call, encodedBytes(call), nowNanos);
        }
        return true;
    }

    @Override
    public void pause(ProposeCall<?> call) {
        call.holdUntil(turnNanos + REFUSED_PAUSE_NANOS);
    }

    // ---- what has happened to the commands

    /** Handles the leader's refusal of one copy of a command. */
    void onOverloaded(ProposeCall<?> call) {
        sender.overload().onRefused(turnNanos);
        sender.onOverloaded(call, OverloadRule.REFUSAL);
    }

    /**
     * Handles the log's deferral of a command.
     *
     * @param sentFloor the session's floor when the command was sent, which shows whether it was resent since then
     */
    void onDeferred(long inSession, long sequence, long sentFloor) {
        ProposeCall<?> call = session.find(sequence);
        if (inSession == session.id() && sentFloor >= sender.resentFrom() && call != null && call.isInFlight()) {
            sender.onDeferred(sequence);
        }
    }

    /**
     * Handles the start or end of this node's term as leader. A call can be restricted to one term, and such a call
     * fails once that term has ended. {@code token} identifies the current term, and is 0 if this node does not lead.
     */
    void termChanged(long token) {
        term = token;
        forwards.clear();
        sender.removeIf(call -> {
            if (!call.isAllowedIn(token)) {
                call.withdraw(ProposeCall.TERM_ENDED);
            }
            return !call.isAllowedIn(token);
        });
    }

    /** Fails a call whose command this node's {@code admit} has rejected. */
    void onRejected(ProposeCall<?> call, String why) {
        sender.overload().onServed(1, turnNanos);
        withdraw(call, why);
    }

    /** Fails a call that has a sequence number, unless it has ended. */
    void withdraw(ProposeCall<?> call, String why) {
        if (session.take(call)) {
            call.withdraw(why);
        }
    }

    /** Records that the session was opened. */
    void onOpened(long nonce, long opened) {
        sender.onOpened(nonce, opened);
    }

    /** Handles the expiry of the session: its pending calls fail, and later calls use a new session. */
    void onLost(long lost) {
        if (lost == session.id()) {
            sender.endSession(call -> {
                call.expireSession();
                return true;
            });
        }
    }

    /**
     * Resends all calls after a change of leader or ballot, because the commands in flight may have been lost. The
     * batcher must be cleared first.
     */
    void leaderChanged() {
        sender.resendAll();
    }

    /**
     * Resends the commands that are in flight. This is needed after this node has skipped slots by installing a
     * snapshot, because the commands may have been executed in those slots without this node seeing the results. If a
     * resent command was already executed, the session table returns the stored result.
     */
    void sendAgain() {
        sender.forgetOpenings();
        session.forEach(call -> {
            if (call.isInFlight()) {
                sender.resend(call);
            }
        });
    }

    /** Resends the commands that may have been lost with the previous connection to the leader. */
    void onConnected() {
        sender.forgetOpenings();
        session.forEach(call -> {
            if (call.isInFlight() && !forwards.isConfirmed(call)) {
                sender.resend(call);
            }
        });
    }

    /**
     * Resends the commands that a remote leader has not handled in time, and that can no longer be in transit. The
     * timeout doubles each time. A command that the leader has confirmed gets the longest timeout, which only covers a
     * refusal that was lost. Called periodically, unless this node leads.
     */
    void retry(long nowNanos, LeaderLink link) {
        retriedNanos = nowNanos;
        linkDelayNanos = link.delayNanos();
        forwards.forgetLost(link, nowNanos);
        Set<Long> confirmed = forwards.takeConfirmed();
        session.forEach(call -> {
            if (!call.isInFlight()) {
                return;
            }
            boolean isConfirmed = !confirmed.isEmpty() && confirmed.contains(call.forward());
            long timeoutNanos = isConfirmed ? RETRY_FACTOR_MAX * retryNanos : timeoutNanos(call.submissions());
            if (nowNanos - call.sentNanos() > timeoutNanos
                    && (call.forward() == 0 || link.isLost(call.sentNanos(), call.forwardBytes()))) {
                sender.resend(call);
            } else if (isConfirmed) {
                forwards.confirm(call.forward());
            }
        });
    }

    private long timeoutNanos(int submissions) {
        return Backoff.delay(retryNanos, RETRY_FACTOR_MAX * retryNanos, submissions - 1) + linkDelayNanos;
    }

    /** Handles the leader's confirmation of a forward, and its refusal of some of the forward's commands. */
    void onReceipt(ControlMessage.ForwardReceipt receipt) {
        if (receipt.id() == 0 || term != 0) {
            return; // the id 0 stands for a command that was not forwarded, and a leader has no forwards
        }
        forwards.confirm(receipt.id());
        long last = Math.min(receipt.lastRefused(), session.next() - 1);
        for (long sequence = Math.max(receipt.firstRefused(), session.floor()); sequence <= last; sequence++) {
            ProposeCall<?> call = session.find(sequence);
            if (call != null && call.isInFlight() && call.forward() == receipt.id()) {
                call.copyRefused();
                onOverloaded(call);
            }
        }
    }

    /**
     * Handles the refusal of a message that forwarded commands to the leader. Those commands did not enter a slot, so a
     * command that was sent only in that message counts as never sent.
     */
    void forwardRefused(long id, long againNanos) {
        session.forEach(call -> {
            if (call.isInFlight() && call.forward() == id) {
                call.forwardRefused(againNanos);
                sender.onUnsent(call);
            }
        });
    }

    /**
     * Fails a call whose command the leader can never accept. The failure guarantees that the command was not executed,
     * unless the command was also sent to an earlier leader.
     */
    void commandRefused(ControlMessage.CommandRefused refused) {
        ProposeCall<?> call = session.find(refused.sequence());
        if (call == null || call.session() != refused.session()) {
            return;
        }
        call.copyRefused();
        sender.overload().onServed(1, turnNanos);
        // If the refusal is for an earlier frame, the command has since been resent and is still in flight.
        if (call.forward() == refused.forward()) {
            sender.fail(
                    call,
                    call.mayHaveBeenApplied(Evidence.NONE)
                            ? new PaxosException.OutcomeUnknown(
                                    "one copy of the command was refused, but another copy may be executed: "
                                            + refused.why())
                            : new PaxosException.NotExecuted("the command was refused: " + refused.why()));
        }
    }

    /** See {@link SessionSender#expire}. */
    boolean checkTimeouts(long nowNanos) {
        return sender.expire(nowNanos);
    }

    @Override
    public void expire(ProposeCall<?> call) {
        String why = call.mayHaveBeenApplied(Evidence.NONE) ? null : guard.whyCallsWait();
        if (why == null) {
            call.expire();
        } else {
            call.fail(new PaxosException.Unavailable("the deadline passed, and the command was not executed: " + why));
        }
    }

    /** Fails the calls that were never submitted, including those in the batcher. Submitted calls remain pending. */
    void refuse(Supplier<PaxosException> why) {
        sender.refuse(why);
    }

    /** Fails all calls, because the node is stopping. */
    void failAll(StopReason stopReason) {
        forwards.clear();
        sender.removeIf(call -> {
            call.fail(stopReason.exception(call.mayHaveBeenApplied(Evidence.NONE)));
            return true;
        });
    }
}
