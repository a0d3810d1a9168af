package dev.multipaxos.sender;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sender.SessionCall.Evidence;
import dev.multipaxos.wire.Command;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Sends the commands of one session, for members and for remote clients ({@code docs/internals/protocol.md} §10). It
 * opens the session, sheds load, numbers the commands, resends them in order, and fails them at their deadlines.
 *
 * <p>A command waits without a number until it can be sent. It may then be sent any number of times with that number,
 * and is executed at most once. A command gets a new number only if it never entered the log under its old number.
 *
 * <p>The sender has neither a thread nor a clock. Its {@link Port} transmits the commands, and reports what has
 * happened to them. One thread owns the sender. Another thread may complete a call, if it first removes the call from
 * the {@link ClientSession}.
 *
 * @param <C> the call type
 */
public final class SessionSender<C extends SessionCall> {

    /** The way to the leader. */
    public interface Port<C extends SessionCall> {
        /** Sends a request to open the session, and returns whether it has left. */
        boolean sendOpening(Command opening, long nowNanos);

        /** {@return after how long the last of that many unanswered requests to open the session counts as lost} */
        long openingTimeoutNanos(int openings);

        /** {@return whether flow control admits another command, which is either new or has a number} */
        boolean hasRoom(boolean isNew, long nowNanos);

        /** Returns whether a call is still pending just before it gets its number. This method may fail the call. */
        default boolean mayNumber(C call) {
            return true;
        }

        /**
         * Sends a command, and returns false if the port cannot take it now.
         *
         * @param sheds whether the session is overloaded for the command's timeout
         */
        boolean send(Command command, C call, boolean sheds, long nowNanos);

        /** Briefly delays a command that must be resent, because an immediate retry could fail in the same way. */
        void pause(C call);

        /** Fails a new call because the session is overloaded. */
        default void shed(C call) {
            call.fail(new PaxosException.Overloaded(OverloadRule.REFUSAL));
        }

        /** Fails a call whose deadline has passed. */
        void expire(C call);
    }

    private final ClientSession<C> session;
    private final Port<C> port;
    private final LongSupplier nonces;
    private final OverloadRule<C> overload;
    private final Deque<C> unnumbered;
    private final ResendWindow resends;
    private final long startNanos;

    // These lower bounds are relative to startNanos, so that Long.MAX_VALUE can stand for "never".
    private long earliestDeadlineNanos = Long.MAX_VALUE;
    private long earliestPauseEndNanos = Long.MAX_VALUE;

    /** The number of requests to open the session that may still get a response. */
    private int openings;

    /** No command with a lower number is unsent, unless it pauses; 0 if that holds for all numbered commands. */
    private long firstUnsent;

    /** The lowest number of a command that the log has deferred; 0 if there is none. */
    private long firstDeferred;

    /** The session's floor when deferred commands were last resent. */
    private long resentFrom;

    /**
     * Creates a sender for a session that is not open yet.
     *
     * @param nonces supplies the random numbers that identify the requests to open the session
     */
    public SessionSender(ClientSession<C> session, Port<C> port, LongSupplier nonces, long nowNanos) {
        this.session = session;
        this.port = port;
        this.nonces = nonces;
        this.overload = new OverloadRule<>(session, port::shed, nowNanos);
        this.unnumbered = overload.unnumbered();
        this.resends = new ResendWindow(session);
        this.startNanos = nowNanos;
    }

    /** {@return the rule for overload, to which the port reports results and refusals} */
    public OverloadRule<C> overload() {
        return overload;
    }

    /** {@return whether no call is pending} */
    public boolean isIdle() {
        return !hasNumbered() && unnumbered.isEmpty();
    }

    private boolean hasNumbered() {
        session.raiseFloor();
        return session.floor() < session.next();
    }

    /** {@return whether any call may still have to be sent} */
    public boolean hasUnsent() {
        return !unnumbered.isEmpty() || hasResends() || (firstDeferred != 0 && hasNumbered());
    }

    /** {@return whether a command that has a number may have to be sent} */
    public boolean hasResends() {
        return (firstUnsent != 0 || earliestPauseEndNanos != Long.MAX_VALUE) && hasNumbered();
    }

    // ---- sending

    /** Queues a call for {@link #send}, or sheds it. */
    public void add(C call) {
        overload.offer(call);
        earliestDeadlineNanos = Math.min(earliestDeadlineNanos, call.deadlineNanos() - startNanos);
    }

    /** Sends as much as the port admits, in the order of the numbers. Returns false if the port has refused any. */
    public boolean send(long nowNanos) {
        session.raiseFloor();
        if (!session.isOpen()) {
            return nanosToOpening(nowNanos) > 0 || open(nowNanos);
        }
        if (firstDeferred != 0 && session.floor() >= firstDeferred && !resendDeferred()) {
            return true;
        }
        if (nowNanos - startNanos >= earliestPauseEndNanos) {
            earliestPauseEndNanos = Long.MAX_VALUE;
            firstUnsent = session.floor();
        }
        long sequence = firstUnsent == 0 ? session.next() : Math.max(firstUnsent, session.floor());
        firstUnsent = 0;
        for (; sequence < session.next(); sequence++) {
            C call = session.find(sequence);
            if (call == null || !call.isUnsent() || pauses(call, nowNanos)) {
                continue;
            }
            if (!resends.allows(sequence) || !port.hasRoom(false, nowNanos)) {
                firstUnsent = lowest(firstUnsent, sequence);
                return true;
            }
            if (!send(call, nowNanos)) {
                return false;
            }
        }
        return sendNew(nowNanos);
    }

    private boolean open(long nowNanos) {
        boolean hasLeft = port.sendOpening(session.openCommand(nonces, nowNanos), nowNanos);
        openings = hasLeft ? openings + 1 : 0;
        return hasLeft;
    }

    /**
     * Marks all commands for resending, once every command before the first deferred one has ended. Commands that were
     * resent one by one would keep reaching the log out of order, and each would need its own round trip.
     *
     * @return false if the commands pause, because the previous attempt has made no progress
     */
    private boolean resendDeferred() {
        boolean isStuck = resentFrom == session.floor();
        firstDeferred = 0;
        resentFrom = session.floor();
        resends.begin();
        resendAll();
        if (isStuck) {
            session.forEach(this::pause);
        }
        return !isStuck;
    }

    private void pause(C call) {
        port.pause(call);
        earliestPauseEndNanos = 0; // The next call of send finds out when the pause ends.
    }

    private boolean pauses(C call, long nowNanos) {
        long leftNanos = call.pauseLeftNanos(nowNanos);
        if (leftNanos > 0) {
            earliestPauseEndNanos = Math.min(earliestPauseEndNanos, nowNanos - startNanos + leftNanos);
        }
        return leftNanos > 0;
    }

    private boolean sendNew(long nowNanos) {
        while (session.hasCapacity()
                && !unnumbered.isEmpty()
                && resends.allows(session.next())
                && port.hasRoom(true, nowNanos)) {
            C call = unnumbered.remove();
            if (port.mayNumber(call)) {
                call.numbered(session.id(), session.next());
                session.add(call);
                if (!send(call, nowNanos)) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean send(C call, long nowNanos) {
        boolean sheds = call.submissions() == 0 && overload.sheds(call);
        // Another thread may be completing the call right now, so the floor may already have passed it.
        long floor = Math.min(session.floor(), call.sequence());
        Command command = new Command(Command.Kind.APPLY, session.id(), call.sequence(), floor, call.payload());
        if (!port.send(command, call, sheds, nowNanos)) {
            firstUnsent = lowest(firstUnsent, call.sequence());
            return false;
        }
        if (floor == call.sequence()) {
            session.keepAlives().onAcknowledged();
        }
        session.recordSent(nowNanos);
        return true;
    }

    private static long lowest(long firstOrZero, long sequence) {
        return firstOrZero == 0 ? sequence : Math.min(firstOrZero, sequence);
    }

    // ---- reports of the port

    /** Handles the response to a request to open the session. */
    public void onOpened(long nonce, long opened) {
        if (session.opened(nonce, opened)) {
            openings = 0;
        }
    }

    /** Records that the requests to open the session will get no response, so that the next one need not wait. */
    public void forgetOpenings() {
        openings = 0;
    }

    /** Records that the port has made a command {@linkplain SessionCall#isUnsent unsent} again. */
    public void onUnsent(C call) {
        firstUnsent = lowest(firstUnsent, call.sequence());
    }

    /** Resends a command whose last copy may have been lost. */
    public void resend(C call) {
        call.markForResend();
        onUnsent(call);
    }

    /** Resends every request, because all that were sent may have been lost. */
    public void resendAll() {
        openings = 0;
        session.forEach(this::resend);
    }

    /**
     * Records that a command was not executed because it reached the log before its predecessor, or while the session
     * table had no room. The port must not report a copy from before {@link #resentFrom}.
     */
    public void onDeferred(long sequence) {
        firstDeferred = lowest(firstDeferred, sequence);
    }

    /** {@return the session's floor when deferred commands were last resent; 0 if there is no such attempt} */
    public long resentFrom() {
        return resentFrom;
    }

    /** Forgets the last resending of deferred commands, because it has not reached the log. */
    void forgetResent() {
        resentFrom = 0;
    }

    /**
     * Handles an overloaded leader's refusal of one copy, which no longer counts as submitted. The call fails with the
     * given message, unless another copy may be in the log.
     */
    public void onOverloaded(C call, String message) {
        if (call.mayHaveBeenApplied(Evidence.NONE)) {
            resend(call);
            pause(call);
        } else {
            fail(call, new PaxosException.Overloaded(message));
        }
    }

    /**
     * Handles the end of the session. Later calls use a new session.
     *
     * @param ends fails a numbered call and returns true, or returns false to move the call to the next session
     */
    public void endSession(Predicate<C> ends) {
        firstUnsent = 0;
        firstDeferred = 0;
        resentFrom = 0;
        resends.clear();
        List<C> moved = new ArrayList<>();
        session.lost(call -> {
            if (!ends.test(call)) {
                moved.add(call);
            }
        });
        for (int i = moved.size() - 1; i >= 0; i--) {
            unnumbered.addFirst(moved.get(i));
        }
    }

    // ---- failures

    /** Fails a call that has a number, unless another thread is completing it. */
    public void fail(C call, PaxosException why) {
        if (session.take(call)) {
            session.raiseFloor();
            call.fail(why);
        }
    }

    /** Fails the calls whose commands cannot take effect. The other calls remain pending. */
    public void refuse(Supplier<PaxosException> why) {
        removeIf(call -> {
            boolean isRefused = !call.mayHaveBeenApplied(Evidence.NONE);
            if (isRefused) {
                call.fail(why.get());
            }
            return isRefused;
        });
    }

    /**
     * Removes the calls for which the predicate returns true. The predicate must end or move those calls. If another
     * thread completes such a call at the same time, the first outcome counts.
     */
    public void removeIf(Predicate<? super C> ends) {
        unnumbered.removeIf(ends);
        session.forEach(call -> {
            if (ends.test(call)) {
                session.take(call);
            }
        });
        session.raiseFloor();
    }

    // ---- time

    /**
     * Fails the calls whose deadline has passed. This is cheap while no deadline has passed.
     *
     * @return whether any call may have expired
     */
    public boolean expire(long nowNanos) {
        long elapsedNanos = nowNanos - startNanos;
        if (elapsedNanos < earliestDeadlineNanos) {
            return false;
        }
        earliestDeadlineNanos = Long.MAX_VALUE;
        removeIf(call -> {
            long deadlineNanos = call.deadlineNanos() - startNanos;
            if (deadlineNanos > elapsedNanos) {
                earliestDeadlineNanos = Math.min(earliestDeadlineNanos, deadlineNanos);
                return false;
            }
            port.expire(call);
            return true;
        });
        return true;
    }

    /** {@return a lower bound on the time until {@link #expire} fails a call} */
    public long nanosToDeadline(long nowNanos) {
        return earliestDeadlineNanos - Math.max(0, nowNanos - startNanos);
    }

    /**
     * {@return a lower bound on the time until {@link #send} has work without a report of the port; {@link
     * Long#MAX_VALUE} if never} That work is the end of a pause, or another request to open the session.
     */
    public long nanosToSend(long nowNanos) {
        if (!session.isOpen()) {
            return nanosToOpening(nowNanos);
        }
        return earliestPauseEndNanos == Long.MAX_VALUE || !hasNumbered()
                ? Long.MAX_VALUE
                : earliestPauseEndNanos - (nowNanos - startNanos);
    }

    private long nanosToOpening(long nowNanos) {
        if (unnumbered.isEmpty()) {
            return Long.MAX_VALUE;
        }
        return openings == 0 ? 0 : session.lastSentNanos() + port.openingTimeoutNanos(openings) + 1 - nowNanos;
    }

    /** {@return whether the session must be renewed, given the longest silence that it may keep} */
    public boolean needsRenewal(long nowNanos, long intervalNanos) {
        return session.isOpen()
                && (session.keepAlives().isOverdue(nowNanos, intervalNanos)
                        || session.isSilent(nowNanos, intervalNanos));
    }

    /**
     * {@return the time until a session without further commands needs a keep-alive; {@link Long#MAX_VALUE} if never}
     *
     * @param intervalNanos the longest silence; {@link Long#MAX_VALUE} if the session may expire
     */
    public long nanosToKeepAlive(long nowNanos, long intervalNanos) {
        long silenceNanos = session.owesAcknowledgement()
                ? Math.min(KeepAliveSchedule.ACKNOWLEDGE_NANOS, intervalNanos)
                : intervalNanos;
        return silenceNanos == Long.MAX_VALUE || !session.isOpen()
                ? Long.MAX_VALUE
                : session.lastSentNanos() + silenceNanos + 1 - nowNanos;
    }
}
