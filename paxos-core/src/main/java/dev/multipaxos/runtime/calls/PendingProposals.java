package dev.multipaxos.runtime.calls;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.retry.Backoff;
import dev.multipaxos.runtime.loop.Ending;
import dev.multipaxos.runtime.session.SessionRules;
import dev.multipaxos.session.ClientSession;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Edge;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The calls of this node's application: gives each a number in the node's session, sends it to whoever leads, again if it must,
 * and ends it if its time is over. What the log has executed here is ended by {@link ProposalOutcomes}, on another thread: a call
 * is in the {@link ClientSession} before its command leaves, and whoever takes it out ends it.
 *
 * <p>Owned by the event loop.
 */
public final class PendingProposals {

    /** Who takes commands now. */
    public interface Target {
        /** {@return whether there is a leader} */
        boolean exists();

        /**
         * Sends a command to it.
         *
         * @param command the command
         * @param call the call that waits for it; null if none does
         */
        void send(Command command, @Nullable ProposeCall<?> call);
    }

    /** The time between two submissions doubles up to this multiple of the first. */
    private static final int RETRY_FACTOR_MAX = 32;

    private final LongSupplier nonces;
    private final long retryNanos;
    private final long keepAliveNanos;

    private final ArrayDeque<ProposeCall<?>> unnumbered = new ArrayDeque<>();
    private final ArrayDeque<ProposeCall<?>> unsent = new ArrayDeque<>(); // numbered, and not under way
    private final ClientSession<ProposeCall<?>> session;
    private int openings; // how often the present leader was asked for a session
    private long earliestDeadline = Long.MAX_VALUE; // no call's is earlier; relative to begun
    private final long begun;
    private boolean lapses; // a session that is not used is given up, and not kept alive

    /**
     * Begins without a session.
     *
     * @param session of this node, which is not open yet
     * @param nonces draws numbers by which the answer to an {@code OPEN} is known
     * @param retryNanos how long to wait before something is sent again
     * @param rules of the session table
     * @param nowNanos when it begins
     */
    public PendingProposals(
            ClientSession<ProposeCall<?>> session,
            LongSupplier nonces,
            long retryNanos,
            SessionRules rules,
            long nowNanos) {
        this.session = session;
        this.nonces = nonces;
        this.retryNanos = retryNanos;
        this.keepAliveNanos = rules.timeoutMillis() * 1_000_000 / 3;
        this.begun = nowNanos;
    }

    /** From now on a session that is not used is given up, and the next call opens another. */
    public void letSessionLapse() {
        lapses = true;
    }

    /** {@return whether a call has not been handed to a leader} */
    public boolean hasUnsent() {
        return !unnumbered.isEmpty() || !unsent.isEmpty();
    }

    /** {@return for how many nanoseconds at least no call reaches its deadline} */
    public long nanosToDeadline(long nowNanos) {
        return earliestDeadline - Math.max(0, nowNanos - begun);
    }

    /** {@return whether no call is open} */
    public boolean isIdle() {
        session.raiseFloor();
        return unnumbered.isEmpty() && session.floor() == session.next();
    }

    /** {@return in how many nanoseconds the session has to be kept alive; {@link Long#MAX_VALUE} if never} */
    public long dueInNanos(long nowNanos) {
        return lapses || !session.isOpen() ? Long.MAX_VALUE : session.saidNanos() + keepAliveNanos + 1 - nowNanos;
    }

    /** Gives back the memory that many open calls have needed. */
    public void shrink() {
        session.shrink();
    }

    public void add(ProposeCall<?> call) {
        unnumbered.add(call);
        earliestDeadline = Math.min(earliestDeadline, call.deadlineNanos() - begun);
    }

    /** Numbers what waits and sends what is not under way. Once a turn. */
    public void submit(Target target, long nowNanos) {
        session.raiseFloor();
        if (lapses && session.floor() == session.next() && session.isSilent(nowNanos, keepAliveNanos)) {
            onLost(session.id());
        }
        if (!session.isOpen()) {
            openSession(target, nowNanos);
        }
        number();
        if (!target.exists()) {
            return;
        }
        for (int left = unsent.size(); left > 0; left--) {
            ProposeCall<?> call = unsent.remove();
            if (call.isOver()) {
                continue;
            }
            if (!call.mayLeave(nowNanos)) {
                unsent.add(call);
                continue;
            }
            session.said(nowNanos);
            long floor = Math.min(session.floor(), call.sequence()); // the apply thread may just end the call
            target.send(new Command(Command.Kind.APPLY, session.id(), call.sequence(), floor, call.payload()), call);
        }
        if (session.isOpen() && session.isSilent(nowNanos, keepAliveNanos)) {
            session.said(nowNanos);
            target.send(new Command(Command.Kind.KEEP_ALIVE, session.id(), 0, 0, Bytes.EMPTY), null);
        }
    }

    private void openSession(Target target, long nowNanos) {
        if (!unnumbered.isEmpty()
                && target.exists()
                && (openings == 0 || session.isSilent(nowNanos, timeoutNanos(openings)))) {
            openings++;
            target.send(session.ask(nonces, nowNanos), null);
        }
    }

    private void number() {
        while (session.hasRoom() && !unnumbered.isEmpty()) {
            ProposeCall<?> call = unnumbered.remove();
            if (!call.isOver()) {
                call.numbered(session.id(), session.next());
                session.add(call);
                unsent.add(call);
            }
        }
    }

    /** The session was opened. */
    public void onOpened(long asked, long opened) {
        if (session.opened(asked, opened)) {
            openings = 0;
        }
    }

    /** The session is gone: its open calls end, later ones get a new one. */
    void onLost(long lost) {
        if (lost == session.id()) {
            session.lost(ProposeCall::expireSession);
            unsent.clear();
        }
    }

    /** Another leader, or this node at a new ballot: what is away may be lost. The batcher was cleared before. */
    public void leaderChanged() {
        unsent.clear();
        openings = 0;
        session.forEach(this::sendAgain);
    }

    /** Slots were skipped here, and with them perhaps answers: what is away is sent again, and the table answers it. */
    public void sendAgain() {
        openings = 0;
        session.forEach(call -> {
            if (call.isAway()) {
                sendAgain(call);
            }
        });
    }

    /**
     * Sends again what a leader elsewhere has not dealt with in time; each time after twice as long, for it may well have it in
     * its queue, and copies would make that longer. Once a tick, not while this node leads.
     */
    public void retry(long nowNanos) {
        session.forEach(call -> {
            if (call.isAway() && nowNanos - call.sentNanos() > timeoutNanos(call.submissions())) {
                sendAgain(call);
            }
        });
    }

    private long timeoutNanos(int submissions) {
        return Backoff.delay(retryNanos, RETRY_FACTOR_MAX * retryNanos, submissions - 1);
    }

    /** A forward was refused before it entered a slot: if it was the only one, the call has never left. */
    public void forwardRefused(long id, long againNanos) {
        session.forEach(call -> {
            if (call.isAway() && call.forward() == id) {
                call.forwardRefused(againNanos);
                unsent.add(call);
            }
        });
    }

    /** The leader can never take a command: its call ends now. It has never left, unless an earlier leader was sent it, too. */
    public void commandRefused(Edge.CommandRefused refused) {
        ProposeCall<?> call = session.find(refused.sequence());
        if (call == null || call.session() != refused.session()) {
            return;
        }
        call.copyRefused();
        if (call.forward() == refused.forward() && session.take(call)) { // else it is away once more
            call.fail(
                    call.submissions() == 0
                            ? new PaxosException.NotExecuted("the command was refused: " + refused.why())
                            : new PaxosException.OutcomeUnknown(
                                    "a copy of the command was refused, another may be executed: " + refused.why()));
        }
    }

    private void sendAgain(ProposeCall<?> call) {
        call.cameBack();
        unsent.add(call);
    }

    /**
     * Fails the calls whose deadline has passed; free while none has.
     *
     * @return whether there may have been some
     */
    public boolean sweep(long nowNanos) {
        long now = nowNanos - begun;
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
        unsent.removeIf(Call::isOver); // there may be no leader for long
        return true;
    }

    private boolean expired(ProposeCall<?> call, long now) {
        long deadline = call.deadlineNanos() - begun;
        if (deadline <= now) {
            call.expire();
        } else {
            earliestDeadline = Math.min(earliestDeadline, deadline);
        }
        return call.isOver();
    }

    /** Fails what has never left, though it may wait in the batcher. What has left goes on to wait for its end. */
    public void refuse(Supplier<PaxosException> why) {
        unnumbered.forEach(call -> call.fail(why.get()));
        unnumbered.clear();
        session.forEach(call -> {
            if (call.submissions() == 0 && session.take(call)) {
                call.fail(why.get());
            }
        });
    }

    /** Fails everything: the node stops. */
    public void failAll(Ending ending) {
        for (ProposeCall<?> call : unnumbered) {
            call.fail(ending.exception(false));
        }
        unnumbered.clear();
        session.takeAll(call -> call.fail(ending.exception(call.submissions() > 0)));
    }
}
