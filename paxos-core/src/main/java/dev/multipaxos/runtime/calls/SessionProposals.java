package dev.multipaxos.runtime.calls;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.calls.PendingProposals.Target;
import dev.multipaxos.runtime.loop.StopReason;
import dev.multipaxos.runtime.peer.FeatureGuard;
import dev.multipaxos.runtime.session.SessionRules;
import dev.multipaxos.session.ClientSession;
import dev.multipaxos.session.KeepAliveSchedule;
import dev.multipaxos.session.OverloadRule;
import dev.multipaxos.session.ResendWindow;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tracks the pending proposals of one of the node's sessions. Each proposal gets a sequence number in the session and
 * is sent to the leader. A proposal is resent if necessary, and fails when its deadline passes. {@link
 * ProposalOutcomes} runs on another thread and completes the calls whose commands were executed. A call is added to the
 * {@link ClientSession} before its command is sent. Whichever thread removes the call from the session must complete
 * the call.
 *
 * <p>Owned by the event loop.
 */
final class SessionProposals {

    /**
     * The interval between two submissions of a command doubles each time, until it reaches this multiple of the first
     * interval.
     */
    private static final int RETRY_FACTOR_MAX = 32;

    /** The pause before a refused command is sent again, if an earlier copy of it may still be executed. */
    private static final long REFUSED_PAUSE_NANOS = 50_000_000;

    private final LongSupplier nonces;
    private final long retryNanos;
    private final long keepAliveNanos;

    private final OverloadRule<ProposeCall<?>> overload;
    private final Deque<ProposeCall<?>> unnumbered;
    // calls that have a sequence number but are not in flight
    private final ArrayDeque<ProposeCall<?>> unsent = new ArrayDeque<>();
    private final ClientSession<ProposeCall<?>> session;
    private final ResendWindow resends;
    private int openings; // the number of OPEN commands sent to the current leader
    private long earliestDeadline = Long.MAX_VALUE; // a lower bound on all deadlines, relative to the field "begun"
    private final long startNanos;
    private final ForwardPacer forwards = new ForwardPacer();
    private boolean isLinkFull; // whether calls have remained unsent for lack of room
    private long turnNanos; // when calls were last submitted
    private long linkDelayNanos; // as of the last retry
    // The fencing token that identifies this node's current term as leader; 0 if it does not lead.
    private long term;
    // The lowest sequence number of a command that the log has deferred; 0 if there is none.
    private long firstDeferred;
    // The session's floor when deferred commands were last resent.
    private long resentFrom;
    // Whether an idle session is left to expire instead of being kept alive.
    private boolean lapses;
    private FeatureGuard guard = FeatureGuard.NONE;

    SessionProposals(
            ClientSession<ProposeCall<?>> session,
            LongSupplier nonces,
            long retryNanos,
            SessionRules rules,
            long nowNanos) {
        this.session = session;
        this.resends = new ResendWindow(session);
        this.nonces = nonces;
        this.retryNanos = retryNanos;
        this.keepAliveNanos = rules.timeoutMillis() * 1_000_000 / 3;
        this.startNanos = nowNanos;
        this.turnNanos = nowNanos;
        this.overload = new OverloadRule<>(session, SessionProposals::shed, nowNanos);
        this.unnumbered = overload.unnumbered();
    }

    private static void shed(ProposeCall<?> call) {
        call.requestBudget().countShed(1);
        call.fail(new PaxosException.Overloaded(OverloadRule.REFUSAL));
    }

    private void countResults(long nowNanos) {
        int results = session.takeResults();
        if (results > 0) {
            overload.onServed(results, nowNanos);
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
        return !unnumbered.isEmpty() || !unsent.isEmpty() || firstDeferred != 0;
    }

    /** {@return a lower bound on the time until a call reaches its deadline, in nanoseconds} */
    long nanosToDeadline(long nowNanos) {
        return earliestDeadline - Math.max(0, nowNanos - startNanos);
    }

    /** {@return whether no call is pending} */
    boolean isIdle() {
        session.raiseFloor();
        return unnumbered.isEmpty() && session.floor() == session.next();
    }

    /** {@return the nanoseconds until the session needs a keep-alive; {@link Long#MAX_VALUE} if never} */
    long dueInNanos(long nowNanos) {
        if (session.owesAcknowledgement()) {
            return session.lastSentNanos() + KeepAliveSchedule.ACKNOWLEDGE_NANOS + 1 - nowNanos;
        }
        return lapses || !session.isOpen() ? Long.MAX_VALUE : session.lastSentNanos() + keepAliveNanos + 1 - nowNanos;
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
        if (overload.sheds(call)) {
            countResults(call.queuedNanos());
        }
        overload.offer(call);
        earliestDeadline = Math.min(earliestDeadline, call.deadlineNanos() - startNanos);
    }

    /**
     * Assigns sequence numbers to new calls, and sends the calls that are not in flight. Called once per event loop
     * iteration.
     */
    void submit(Target target, long nowNanos) {
        turnNanos = nowNanos;
        countResults(nowNanos);
        session.raiseFloor();
        if (lapses && session.floor() == session.next() && session.isSilent(nowNanos, keepAliveNanos)) {
            onLost(session.id());
        }
        if (!session.isOpen()) {
            openSession(target, nowNanos);
        }
        resendDeferred();
        long roomBytes = forwards.room(nowNanos);
        if (roomBytes > 0 && forwards.hasQueue(nowNanos) && unsent.isEmpty()) {
            roomBytes = fillsFlight() ? Math.max(roomBytes, ForwardPacer.FLIGHT_BYTES) : 0;
        }
        if (!isLinkFull || unsent.isEmpty()) {
            number(forwards.isUsed() ? roomBytes : Long.MAX_VALUE);
        }
        if (!target.exists()) {
            return;
        }
        sendUnsent(target, roomBytes, nowNanos);
        if (session.isOpen() && needsKeepAlive(nowNanos)) {
            target.send(session.keepAlive(nowNanos), null);
        }
    }

    private boolean fillsFlight() {
        long bytes = 0;
        for (ProposeCall<?> call : unnumbered) {
            bytes += encodedBytes(call);
            if (bytes >= ForwardPacer.FLIGHT_BYTES) {
                return true;
            }
        }
        return false;
    }

    private boolean needsKeepAlive(long nowNanos) {
        return session.keepAlives().isOverdue(nowNanos, keepAliveNanos)
                || session.isSilent(nowNanos, keepAliveNanos)
                || session.isAcknowledgementDue(nowNanos);
    }

    private void sendUnsent(Target target, long bytesMax, long nowNanos) {
        long roomBytes = bytesMax;
        ProposeCall<?> lastForwarded = null;
        long forwardedBytes = 0;
        for (int left = unsent.size(); left > 0 && roomBytes > 0; left--) {
            ProposeCall<?> call = unsent.remove();
            if (call.isDone()) {
                continue;
            }
            if (!call.maySend(nowNanos) || !resends.allows(call.sequence())) {
                unsent.add(call);
                continue;
            }
            call.sentWhileShedding(call.submissions() == 0 && overload.sheds(call));
            session.recordSent(nowNanos);
            // Cap the session's floor at this call's number, because the apply thread may be completing the call right
            // now, which raises the floor.
            long floor = Math.min(session.floor(), call.sequence());
            if (floor == call.sequence()) {
                session.keepAlives().onAcknowledged();
            }
            target.send(new Command(Command.Kind.APPLY, session.id(), call.sequence(), floor, call.payload()), call);
            if (call.stage() == ProposeCall.Stage.HERE) { // neither in the batcher nor held back
                lastForwarded = call;
                forwardedBytes += encodedBytes(call);
                roomBytes -= encodedBytes(call);
            }
            if (forwardedBytes >= ForwardPacer.FLIGHT_BYTES) {
                forwards.onSent(call, forwardedBytes, nowNanos);
                lastForwarded = null;
                forwardedBytes = 0;
            }
        }
        if (lastForwarded != null) {
            forwards.onSent(lastForwarded, forwardedBytes, nowNanos);
        }
        isLinkFull = roomBytes <= 0;
    }

    private void openSession(Target target, long nowNanos) {
        if (!unnumbered.isEmpty()
                && target.exists()
                && (openings == 0 || session.isSilent(nowNanos, timeoutNanos(openings)))) {
            openings = guard.limitsSessions() ? 1 : openings + 1; // a wait for a feature level needs no backoff
            target.send(session.openCommand(nonces, nowNanos), null);
        }
    }

    private static int encodedBytes(ProposeCall<?> call) {
        return Commands.OVERHEAD_BYTES + call.payload().length();
    }

    private boolean mayNumber() {
        return session.hasCapacity() && (session.floor() == session.next() || !guard.limitsToOneCommand());
    }

    private void number(long bytesMax) {
        for (long bytes = 0; bytes < bytesMax && mayNumber() && !unnumbered.isEmpty(); ) {
            ProposeCall<?> call = unnumbered.remove();
            bytes += encodedBytes(call);
            call.checkVersion(); // The session is open, so this node has caught up with the log since it started.
            if (!call.isDone()) {
                call.numbered(session.id(), session.next());
                session.add(call);
                unsent.add(call);
            }
        }
    }

    /**
     * Handles the leader's refusal of one copy of a command. The call fails only if no other copy may be in the log.
     */
    void onOverloaded(ProposeCall<?> call) {
        overload.onRefused(turnNanos);
        if (call.submissions() > 0) {
            call.holdUntil(turnNanos + REFUSED_PAUSE_NANOS);
            unsent.add(call);
        } else if (session.take(call)) {
            call.fail(new PaxosException.Overloaded(OverloadRule.REFUSAL));
        }
    }

    /**
     * Records that a command was not executed because it reached the log before its predecessor, or while the session
     * table had no room.
     *
     * @param sentFloor the session's floor when the command was sent. If this floor is below {@link #resentFrom}, the
     *     command has already been resent, and the report is ignored
     */
    void onDeferred(long inSession, long sequence, long sentFloor) {
        ProposeCall<?> call = session.find(sequence);
        if (inSession == session.id() && sentFloor >= resentFrom && call != null && call.isInFlight()) {
            firstDeferred = firstDeferred == 0 ? sequence : Math.min(firstDeferred, sequence);
        }
    }

    /** Resends the pending commands if one was deferred and every call with a lower sequence number has ended. */
    private void resendDeferred() {
        if (firstDeferred != 0 && session.floor() >= firstDeferred) {
            firstDeferred = 0;
            boolean isStuck = resentFrom == session.floor(); // An immediate retry could fail in the same way.
            resentFrom = session.floor();
            resends.begin();
            leaderChanged();
            if (isStuck) {
                unsent.forEach(call -> call.holdUntil(turnNanos + REFUSED_PAUSE_NANOS));
            }
        }
    }

    /**
     * Handles the start or end of this node's term as leader. A call can be restricted to one term, and such a call
     * fails once that term has ended. {@code token} identifies the current term, and is 0 if this node does not lead.
     */
    void termChanged(long token) {
        term = token;
        forwards.clear();
        unnumbered.forEach(waiting -> {
            if (!waiting.isAllowedIn(token)) {
                waiting.withdraw(ProposeCall.TERM_ENDED);
            }
        });
        session.forEach(numbered -> {
            if (!numbered.isAllowedIn(token)) {
                withdraw(numbered, ProposeCall.TERM_ENDED);
            }
        });
    }

    /** Fails a call whose command this node's {@code admit} has rejected. */
    void onRejected(ProposeCall<?> call, String why) {
        overload.onServed(1, turnNanos);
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
        if (session.opened(nonce, opened)) {
            openings = 0;
        }
    }

    /** Handles the expiry of the session: its pending calls fail, and later calls use a new session. */
    void onLost(long lost) {
        if (lost == session.id()) {
            firstDeferred = 0;
            resentFrom = 0;
            resends.clear();
            session.lost(ProposeCall::expireSession);
            unsent.clear();
        }
    }

    /**
     * Resends all calls after a change of leader or ballot, because the commands in flight may have been lost. The
     * batcher must be cleared first.
     */
    void leaderChanged() {
        unsent.clear();
        openings = 0;
        session.forEach(this::sendAgain);
    }

    /**
     * Resends the commands that are in flight. This is needed after this node has skipped slots by installing a
     * snapshot, because the commands may have been executed in those slots without this node seeing the results. If a
     * resent command was already executed, the session table returns the stored result.
     */
    void sendAgain() {
        openings = 0;
        session.forEach(call -> {
            if (call.isInFlight()) {
                sendAgain(call);
            }
        });
    }

    /** Resends the commands that may have been lost with the previous connection to the leader. */
    void onConnected() {
        openings = 0;
        session.forEach(call -> {
            if (call.isInFlight() && !forwards.isConfirmed(call)) {
                sendAgain(call);
            }
        });
    }

    /**
     * Resends the commands that a remote leader has not handled in time, and that can no longer be in transit. The
     * timeout doubles each time. A command that the leader has confirmed gets the longest timeout, which only covers a
     * refusal that was lost. Called periodically, unless this node leads.
     */
    void retry(long nowNanos, LeaderLink link) {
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
                sendAgain(call);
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
                unsent.add(call);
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
        overload.onServed(1, turnNanos);
        // If the refusal is for an earlier frame, the command has since been resent and is still in flight.
        if (call.forward() == refused.forward() && session.take(call)) {
            call.fail(
                    call.submissions() == 0
                            ? new PaxosException.NotExecuted("the command was refused: " + refused.why())
                            : new PaxosException.OutcomeUnknown(
                                    "one copy of the command was refused, but another copy may be executed: "
                                            + refused.why()));
        }
    }

    private void sendAgain(ProposeCall<?> call) {
        call.markForResend();
        unsent.add(call);
    }

    /**
     * Fails the calls whose deadline has passed. This is cheap while no deadline has passed.
     *
     * @return whether any call may have expired
     */
    boolean checkTimeouts(long nowNanos) {
        long now = nowNanos - startNanos;
        if (now < earliestDeadline) {
            return false;
        }
        earliestDeadline = Long.MAX_VALUE;
        unnumbered.removeIf(call -> expired(call, now));
        session.forEach(call -> {
            if (expired(call, now)) {
                session.take(call);
            }
        });
        unsent.removeIf(Call::isDone); // without a leader, ended calls would otherwise stay queued for a long time
        return true;
    }

    private boolean expired(ProposeCall<?> call, long now) {
        long deadline = call.deadlineNanos() - startNanos;
        if (deadline > now) {
            earliestDeadline = Math.min(earliestDeadline, deadline);
            return call.isDone();
        }
        String why = call.submissions() == 0 ? guard.whyCallsWait() : null;
        if (why == null) {
            call.expire();
        } else {
            call.fail(new PaxosException.Unavailable("the deadline passed, and the command was not executed: " + why));
        }
        return call.isDone();
    }

    /** Fails the calls that were never submitted, including those in the batcher. Submitted calls remain pending. */
    void refuse(Supplier<PaxosException> why) {
        unnumbered.forEach(call -> call.fail(why.get()));
        unnumbered.clear();
        session.forEach(call -> {
            if (call.submissions() == 0 && session.take(call)) {
                call.fail(why.get());
            }
        });
    }

    /** Fails all calls, because the node is stopping. */
    void failAll(StopReason stopReason) {
        unnumbered.forEach(call -> call.fail(stopReason.exception(false)));
        forwards.clear();
        unnumbered.clear();
        session.takeAll(call -> call.fail(stopReason.exception(call.submissions() > 0)));
    }
}
