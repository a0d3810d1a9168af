package dev.multipaxos.sender;

import java.util.Deque;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a session is overloaded, in members and in clients ({@code docs/decisions/0081}). Only the caller
 * sees all its pending commands, wherever they wait, so this one decision covers every queue before the log.
 *
 * <ol>
 *   <li>A session is overloaded for a timeout once it offers more than it is served, and has more commands pending than
 *       it is served in that time. Commands with longer timeouts are not affected.
 *   <li>It may then send five commands for every four results, and the others are refused at once. While it offers
 *       more than it is served, each command that it sends keeps its {@link SessionQueue}s short.
 *   <li>The overload ends once the session offers no more than it is served, or pauses until it has all results.
 * </ol>
 *
 * <p>Owned by the session's thread.
 *
 * @param <C> the call type
 */
public final class OverloadRule<C extends OverloadRule.Call> {
    /** A call that proposes a command. */
    public interface Call extends NumberedCall, SessionQueue.Entry {
        /** {@return how many calls the caller's limit on pending calls has refused} They count as offered. */
        long budgetRefusals();
    }

    public static final String REFUSAL =
            "this caller sends more commands than the cluster can serve for it before their"
                    + " deadlines; the command was not executed, try again later or send fewer commands";

    /** Rates are measured over at least this time. A period ends only with a response, so a pause lies within one. */
    private static final long PERIOD_NANOS = 500_000_000;

    /** This many periods in a row must agree, so that neither a pause nor the slow start after it is an overload. */
    private static final int PERIODS = 3;

    /** The surplus of a quarter keeps the cluster busy, and finds any capacity that becomes free. */
    private static final double COMMANDS_PER_RESULT = 1.25;

    private final ClientSession<C> session;
    private final Consumer<C> refuser;
    private final SessionQueue<C> unnumbered;

    private long periodStartNanos;
    private long offered;
    private long served;
    private long budgetRefusals;
    private int latePeriods;
    private long lateTimeoutNanos; // the longest timeout that was too short in all those periods

    private long overloadedTimeoutNanos; // 0 unless the session is overloaded
    private double credit; // in commands
    private long offeredNanos; // when the latest command was offered

    /** Creates the rule for a session. The refuser fails a call that was never sent, with {@link #REFUSAL}. */
    public OverloadRule(ClientSession<C> session, Consumer<C> refuser, long nowNanos) {
        this.session = session;
        this.refuser = refuser;
        this.unnumbered = new SessionQueue<>(refuser, nowNanos);
        this.periodStartNanos = nowNanos;
    }

    /** {@return the calls that wait for their sequence numbers, because the session's window or the link is full} */
    public Deque<C> unnumbered() {
        return unnumbered.entries();
    }

    /** Adds a new call to {@link #unnumbered}, or refuses it. */
    public void offer(C call) {
        offered++;
        if (overloadedTimeoutNanos != 0 && oldest() == null) {
            credit = Math.max(1, credit); // No result is left that could bring any.
            if (call.queuedNanos() - offeredNanos >= SessionQueue.OVERLOADED_WAIT_NANOS) {
                overloadedTimeoutNanos = 0;
            }
        }
        offeredNanos = call.queuedNanos();
        if (isOverloadedFor(call)) {
            if (credit < 1) {
                refuser.accept(call);
                return;
            }
            credit--;
        }
        if (sheds(call)) {
            unnumbered.shortenFor(call);
        }
        unnumbered().add(call);
    }

    /** {@return whether a call displaces those that have waited long} A queue that is shrinking needs no help. */
    public boolean sheds(C call) {
        return offered > served && isOverloadedFor(call);
    }

    /** {@return whether the session is overloaded for the call's timeout} */
    public boolean isOverloadedFor(C call) {
        return overloadedTimeoutNanos != 0 && SessionQueue.isNoLonger(call.timeoutNanos(), overloadedTimeoutNanos);
    }

    /** Counts commands that were executed or found invalid, even if their calls had ended. */
    public void onServed(int commands, long nowNanos) {
        served += commands;
        if (overloadedTimeoutNanos != 0) {
            credit += COMMANDS_PER_RESULT * commands;
        }
        endPeriodIfDue(nowNanos);
    }

    /** Records that the leader has refused a command as overloaded. */
    public void onRefused(long nowNanos) {
        endPeriodIfDue(nowNanos);
    }

    private void endPeriodIfDue(long nowNanos) {
        if (nowNanos - periodStartNanos < PERIOD_NANOS) {
            return;
        }
        C oldest = oldest();
        long lateNanos = 0;
        long refusals = oldest == null ? budgetRefusals : oldest.budgetRefusals();
        // The margin covers callers that send a command for each result, but a moment later.
        if (offered + refusals - budgetRefusals <= served + served / 16) {
            overloadedTimeoutNanos = 0;
        } else if (oldest != null) {
            lateNanos = longestLateTimeoutNanos(nowNanos - oldest.queuedNanos(), nowNanos - periodStartNanos);
        }
        budgetRefusals = refusals;
        lateTimeoutNanos = latePeriods == 0 ? lateNanos : Math.min(lateTimeoutNanos, lateNanos);
        latePeriods = lateNanos == 0 ? 0 : (latePeriods + 1) % PERIODS;
        if (latePeriods == 0 && lateTimeoutNanos > overloadedTimeoutNanos) {
            overloadedTimeoutNanos = lateTimeoutNanos;
            credit = 1;
        }
        periodStartNanos = nowNanos;
        offered = 0;
        served = 0;
    }

    private @Nullable C oldest() {
        session.raiseFloor();
        return session.floor() < session.next()
                ? session.find(session.floor())
                : unnumbered().peek();
    }

    /**
     * Returns the longest timeout that is too short for the pending commands with at least that timeout, or 0. Those
     * commands may be cheaper than the measured ones, so the oldest must really have waited for half of the time.
     */
    private long longestLateTimeoutNanos(long oldestWaitNanos, long periodNanos) {
        LongStream.Builder pending = LongStream.builder();
        session.forEach(call -> pending.add(call.timeoutNanos()));
        unnumbered().forEach(call -> pending.add(call.timeoutNanos()));
        long[] timeouts = pending.build().sorted().toArray();
        for (int count = 1; count <= timeouts.length; count++) {
            long timeoutNanos = timeouts[timeouts.length - count];
            if (oldestWaitNanos >= timeoutNanos / 2 && count > (double) served * timeoutNanos / periodNanos) {
                return Math.max(0, timeoutNanos);
            }
        }
        return 0;
    }
}
