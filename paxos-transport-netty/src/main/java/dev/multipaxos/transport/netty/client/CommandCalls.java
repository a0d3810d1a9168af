package dev.multipaxos.transport.netty.client;

import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.session.ClientSession;
import dev.multipaxos.session.OverloadRule;
import dev.multipaxos.session.PriorityCalls;
import dev.multipaxos.session.ResendWindow;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A client's pending commands, and the session that assigns their sequence numbers. A command waits until it has a
 * number. It may then be sent any number of times with that number, and is executed at most once. Two commands never
 * share a number. A command gets a new number only if it never entered the log under its old number.
 *
 * Owned by one event loop.
 */
public final class CommandCalls {

    private static final Logger LOG = OneLineLog.of(CommandCalls.class);

    private final Route link;
    private final SubmitFrames frames;
    private final ResponseWindow window;
    private final OverloadRule<ClientCall<?>> overload;
    private final SubmitPacer pacer = new SubmitPacer();
    private final Deque<ClientCall<?>> waiting;

    private final boolean isPriority;
    private final ClientSession<ClientCall<?>> session;
    private final ResendWindow resends;

    /** Whether a numbered command is not in flight and must be resent. */
    private boolean resend;

    /** The lowest number of a command that the log has deferred; 0 if there is none. */
    private long firstDeferred;

    /** The session's floor when deferred commands were last resent; 0 if that command had to be sent again. */
    private long resentFrom;

    /** Whether a request to open a session is in flight. */
    private boolean openingInFlight;

    private long openingFrame;

    /** Whether a keep-alive is waiting for its response. */
    private boolean renewing;

    /** The frame in which that keep-alive is in flight; 0 if it has to be sent. */
    private long renewalFrame;

    /** If the last refusal was due to a full disk, a description of that disk; otherwise empty. */
    private String diskFull = "";

    /**
     * The highest number of a command that was executed. The leader keeps the order of a session's commands, so it has
     * dropped any earlier command that has no result.
     */
    private long executedSequence;

    // Whether results have arrived since the last check for timeouts, and the time of the last check that saw any.
    private boolean hasResults;
    private long resultsNanos;

    /** The number of checks that have found dropped commands since the last result. */
    private int quietResends;

    private @Nullable Runnable onSessionClosed;

    CommandCalls(Route link, SubmitFrames frames, ResponseWindow window, boolean isPriority, long now) {
        this.isPriority = isPriority;
        this.session = new ClientSession<>(isPriority ? PriorityCalls.WINDOW : Limits.SESSION_WINDOW);
        this.resends = new ResendWindow(session);
        this.resultsNanos = now;
        this.overload = new OverloadRule<>(
                session, call -> call.fail(new PaxosException.Overloaded(OverloadRule.REFUSAL)), now);
        this.waiting = overload.unnumbered();
        this.window = window;
        this.link = link;
        this.frames = frames;
    }

    ResponseWindow window() {
        return window;
    }

    public boolean isEmpty() {
        return waiting.isEmpty() && session.floor() == session.next();
    }

    public void add(ClientCall<?> call, long now) {
        call.queued(now);
        overload.offer(call);
    }

    /** Sends as many commands as possible. Returns false if the write queue could not accept all of them. */
    public boolean send(long now) {
        if (!session.isOpen()) {
            return waiting.isEmpty() || openingInFlight || sendOpening(now);
        }
        if (renewing && renewalFrame == 0) {
            renewalFrame = frames.id();
            frames.add(session.keepAlive(now));
            if (!endFrame()) { // Only a frame of its own may use the leader's reserve.
                return false;
            }
        }
        resendDeferred();
        if (resend) {
            resend = false;
            for (long sequence = session.floor(); sequence < session.next(); sequence++) {
                ClientCall<?> call = session.find(sequence);
                if (call == null || call.isInFlight()) {
                    continue;
                }
                if (!resends.allows(sequence) || !window.admit()) {
                    resend = true;
                    return endFrame();
                }
                if (!send(call, now)) {
                    return false;
                }
            }
        }
        pacer.onFloor(session.floor(), now);
        // Flow control counts every command from the floor on, because their results all use memory in the cluster.
        while (session.hasCapacity()
                && !waiting.isEmpty()
                && resends.allows(session.next())
                && !pacer.isFull(now)
                && window.admit(session.next() - session.floor())) {
            ClientCall<?> call = waiting.remove();
            call.numbered(session.next());
            session.add(call);
            if (!send(call, now)) {
                return false;
            }
        }
        return endFrame();
    }

    /**
     * Resends the pending commands in order, once every command before the first deferred command has ended. Commands
     * that were resent one by one would keep reaching the log out of order, and each would need its own round trip.
     */
    private void resendDeferred() {
        if (firstDeferred != 0 && session.floor() >= firstDeferred) {
            firstDeferred = 0;
            resentFrom = session.floor();
            resends.begin();
            session.forEach(ClientCall::lost);
            resend = true;
        }
    }

    private void onDeferred(long sequence) {
        // Until the first resent command has ended, the reports for later commands refer to their earlier copies.
        if (session.floor() == resentFrom && sequence > resentFrom) {
            return;
        }
        if (sequence == resentFrom) {
            link.pause(); // No predecessor explains this result, so an immediate retry could fail in the same way.
        }
        firstDeferred = firstDeferred == 0 ? sequence : Math.min(firstDeferred, sequence);
    }

    private boolean send(ClientCall<?> call, long now) {
        boolean sheds = call.submissions() == 0 && overload.sheds(call);
        if (frames.endsBefore(call.payload.length(), sheds) && !endFrame()) {
            resend = true;
            return false;
        }
        frames.add(
                new Command(Command.Kind.APPLY, session.id(), call.sequence(), session.floor(), call.payload),
                call.deadlineNanos - now,
                sheds);
        if (call.sequence() == session.floor()) {
            session.keepAlives().onAcknowledged();
        }
        call.markSent(frames.id(), now, window);
        pacer.onSent(call.sequence(), Commands.OVERHEAD_BYTES + call.payload.length(), call.deadlineNanos - now, now);
        session.recordSent(now);
        return true;
    }

    private boolean endFrame() {
        long frame = frames.id();
        if (frames.send(link, isPriority)) {
            return true;
        }
        refused(frame); // The write queue is full, so the frame was not sent. Retry later.
        return false;
    }

    private boolean sendOpening(long now) {
        openingFrame = frames.id();
        frames.add(session.openCommand(CommandCalls::nonce, now));
        openingInFlight = frames.send(link, isPriority);
        return openingInFlight;
    }

    private static long nonce() {
        // The nonce identifies a request to open a session. It is negative, so it cannot be mistaken for a session id,
        // which is positive.
        return ThreadLocalRandom.current().nextLong() | Long.MIN_VALUE;
    }

    public boolean hasSession() {
        return session.isOpen();
    }

    /** {@return whether a session is open and has been idle for the given time} */
    public boolean isSilent(long now, long idleNanos) {
        return session.isOpen() && session.isSilent(now, idleNanos);
    }

    /** {@return whether a session is open, and its commands have not reached the log for a long time} */
    boolean isOverdue(long now, long idleNanos) {
        return session.isOpen() && session.keepAlives().isOverdue(now, idleNanos);
    }

    void onNoLeader(long now) {
        session.keepAlives().postpone(now);
    }

    /** {@return whether {@link #onTime} will have to acknowledge results} */
    boolean owesAcknowledgement() {
        return session.owesAcknowledgement();
    }

    /**
     * Requests a keep-alive, which {@link #send} will send. The keep-alive is retried like a command until a response
     * shows that the cluster has seen activity in the session.
     */
    public void renew() {
        renewing = session.isOpen();
        renewalFrame = 0;
    }

    public boolean isRenewing() {
        return renewing;
    }

    public void endRenewal() {
        renewing = false;
        renewalFrame = 0;
    }

    public void onResults(ClientMessage.Results results, long now) {
        boolean expired = false;
        hasResults = true;
        diskFull = "";
        for (ClientMessage.Result result : results.results()) {
            if (result.sequence() == 0) {
                expired |= onSessionResult(result);
            } else if (session.isOpen() && session.id() == result.session()) {
                pacer.onResult(result.sequence(), now);
                if (result.status() == ClientMessage.Status.UNKNOWN) {
                    session.keepAlives().postpone(now);
                } else if (result.status() == ClientMessage.Status.OVERLOADED) {
                    overload.onRefused(now);
                } else {
                    overload.onServed(1, now);
                }
                ClientCall<?> call = session.find(result.sequence());
                if (call != null) {
                    expired |= result.status() == ClientMessage.Status.SESSION_EXPIRED;
                    onResult(call, result, results.slot());
                }
            }
        }
        if (expired) {
            endSession();
        }
    }

    private void onResult(ClientCall<?> call, ClientMessage.Result result, long slot) {
        boolean onlyTry = call.submissions() <= 1;
        switch (result.status()) {
            case OK -> {
                executedSequence = Math.max(executedSequence, call.sequence());
                link.progress();
                endRenewal();
                session.keepAlives().onResult(result.payload().length());
                session.remove(call);
                call.succeed(result.payload(), link.hostedGroup(), slot);
            }
            case OVERLOADED -> {
                if (onlyTry) {
                    fail(
                            call,
                            new PaxosException.Overloaded(
                                    "the leader is overloaded: more commands arrive than the cluster can serve before"
                                            + " their deadlines, or too many are pending (Limits.pendingCalls,"
                                            + " Limits.memoryBytes); the command was not executed, try again later"));
                } else {
                    // This submission was refused, but an earlier submission of the command may still be executed. The
                    // call therefore must not fail as "not executed", and is sent again.
                    call.refused();
                    resend = true;
                    resentFrom = call.sequence() == resentFrom ? 0 : resentFrom;
                    link.pause();
                }
            }
            case OUTSIDE_WINDOW -> {
                String tooFar = "sequence number " + call.sequence()
                        + " is too far ahead of the session's oldest pending command";
                fail(
                        call,
                        onlyTry
                                ? new PaxosException.NotExecuted("the command was discarded: " + tooFar)
                                : new PaxosException.OutcomeUnknown(
                                        "one submission of the command was discarded, but another may be"
                                                + " executed: " + tooFar));
            }
            case REFUSED -> {
                String why = PeerText.oneLine(result.payload().toUtf8());
                fail(
                        call,
                        onlyTry
                                ? new PaxosException.NotExecuted("the command was refused: " + why)
                                : new PaxosException.OutcomeUnknown(
                                        "one submission of the command was refused, but another may be executed: "
                                                + why));
            }
            case SESSION_EXPIRED ->
                fail(
                        call,
                        new PaxosException.SessionExpired(
                                "session " + session.id() + " had already expired when its command " + call.sequence()
                                        + " was reached in the log",
                                !onlyTry));
            case ALREADY_ACKNOWLEDGED ->
                fail(
                        call,
                        new PaxosException.OutcomeUnknown(
                                "the command was executed, but its result is no longer available"));
            case QUERY_FAILED ->
                fail(
                        call,
                        new PaxosException.OutcomeUnknown(
                                PeerText.oneLine(result.payload().toUtf8())));
            case UNKNOWN -> onDeferred(call.sequence());
            case STOPPED -> {
                call.lost();
                resend = true;
                link.leave("it has stopped");
            }
        }
    }

    private void fail(ClientCall<?> call, PaxosException why) {
        session.remove(call);
        call.fail(why);
    }

    /** {@return whether the result reports that the session has expired} */
    private boolean onSessionResult(ClientMessage.Result result) {
        if (session.isOpen() && session.id() == result.session()) {
            if (onSessionClosed != null) {
                onSessionClosed.run();
                return false;
            }
            onRenewalResult(result.status());
            return result.status() == ClientMessage.Status.SESSION_EXPIRED;
        }
        if (session.nonce() != 0 && session.nonce() == result.session()) {
            openingInFlight = false;
            if (result.status() == ClientMessage.Status.OK && result.payload().length() == Long.BYTES) {
                link.progress();
                session.opened(result.session(), result.payload().toByteBuffer().getLong());
            } else if (result.status() == ClientMessage.Status.STOPPED) {
                link.leave("it has stopped");
            } else if (result.status() == ClientMessage.Status.REFUSED) {
                String why = PeerText.oneLine(result.payload().toUtf8());
                waiting.forEach(call -> call.fail(new PaxosException.NotExecuted("no session was opened: " + why)));
                waiting.clear();
            } else {
                link.pause();
            }
        }
        return false;
    }

    private void onRenewalResult(ClientMessage.Status status) {
        if (!renewing) {
            return;
        }
        switch (status) {
            case OK, SESSION_EXPIRED -> {
                endRenewal();
                link.progress();
            }
            case OVERLOADED, UNKNOWN -> {
                renewalFrame = 0;
                link.pause();
            }
            case STOPPED -> link.leave("it has stopped");
            // An immediate retry would be refused too, so the next attempt is made after the keep-alive interval.
            case REFUSED, OUTSIDE_WINDOW, ALREADY_ACKNOWLEDGED, QUERY_FAILED -> endRenewal();
        }
    }

    /**
     * Handles the session's expiry. A command moves to the next session if it was never sent, or was refused every
     * time. All other commands fail, because they might be in the log.
     */
    private void endSession() {
        resend = false;
        endRenewal();
        if (!session.isOpen()) {
            return;
        }
        long ended = session.id();
        executedSequence = 0;
        pacer.clear();
        firstDeferred = 0;
        resentFrom = 0;
        resends.clear();
        LOG.info("session {} has expired; the next command will open a new one", ended);
        List<ClientCall<?>> neverTaken = new ArrayList<>();
        session.lost(call -> {
            if (call.submissions() == 0) {
                neverTaken.add(call);
            } else {
                call.fail(new PaxosException.SessionExpired(
                        "session " + ended + " has expired, so the result of command " + call.sequence() + " is lost",
                        true));
            }
        });
        for (int i = neverTaken.size() - 1; i >= 0; i--) {
            waiting.addFirst(neverTaken.get(i));
        }
    }

    /**
     * Handles a refused frame, none of whose commands took effect.
     *
     * @param full if the frame was refused because a disk is full, a description of that disk; otherwise empty
     */
    public void onRefused(long frame, String full) {
        if (refused(frame)) {
            pacer.clear();
            diskFull = full;
        }
        if (openingInFlight && openingFrame == frame) {
            openingInFlight = false;
            diskFull = full;
        }
    }

    /**
     * {@return the exception for commands that were not accepted because of a full disk; null if no disk was reported
     * full}
     */
    public @Nullable PaxosException refusal() {
        return diskFull.isEmpty()
                ? null
                : new PaxosException.DiskFull(
                        diskFull + ": no member accepted the command. Free up space on that disk, or make a member with"
                                + " free space reachable");
    }

    /**
     * Fails the commands that were never sent or were refused every time. The exception comes from {@link #refusal}.
     */
    public void failRefused() {
        endRenewal();
        removeIf(call -> {
            PaxosException why = call.submissions() == 0 ? refusal() : null;
            if (why != null) {
                call.fail(why);
            }
            return why != null;
        });
    }

    /** Marks the commands in a frame as refused, and returns whether there were any. */
    private boolean refused(long frame) {
        if (renewalFrame == frame) {
            renewalFrame = 0;
        }
        boolean any = false;
        for (long sequence = session.floor(); sequence < session.next(); sequence++) {
            ClientCall<?> call = session.find(sequence);
            if (call != null && call.frame() == frame) {
                call.refused();
                any = true;
            }
        }
        resend |= any;
        resentFrom = any ? 0 : resentFrom;
        return any;
    }

    /** Marks all commands in flight for resending, because they may have been lost. */
    public void onLost() {
        pacer.clear();
        openingInFlight = false;
        renewalFrame = 0;
        session.forEach(call -> {
            call.lost();
            resend = true;
        });
    }

    /** Handles a disconnect. A pending request to close the session can no longer get a response. */
    public void onDisconnected() {
        onLost();
        if (onSessionClosed != null) {
            onSessionClosed.run();
        }
    }

    /** Marks the requests for resending that the leader has probably dropped, although its connection is intact. */
    public void onTime(long now, long retryNanos) {
        ConnectionActivity activity = link.activity();
        if (hasResults) {
            hasResults = false;
            resultsNanos = now;
            quietResends = 0;
        }
        if (session.isAcknowledgementDue(now)) {
            renew();
        }
        if (openingInFlight && session.isSilent(now, 2 * retryNanos + ConnectionActivity.distanceNanos(activity))) {
            openingInFlight = false;
        }
        boolean wasResending = resend;
        session.forEach(call -> {
            if (call.isInFlight() && isDropped(call, activity, now, retryNanos)) {
                call.lost();
                resend = true;
            }
        });
        quietResends += resend && !wasResending ? 1 : 0;
    }

    /**
     * A late result alone is no reason to resend a command, because the copy would add to the load that delays the
     * result. However, nothing reveals the loss of a session's last command. That command is resent if the session has
     * had no result for half of the time that the command had left.
     */
    private boolean isDropped(ClientCall<?> call, @Nullable ConnectionActivity activity, long now, long retryNanos) {
        long longestNanos = LeaderSilence.RETRY_FACTOR_MAX * retryNanos;
        long backoffNanos = Backoff.delay(retryNanos, longestNanos, call.submissions() - 1);
        long sentNanos = call.sentNanos();
        long sinceNanos = resultsNanos - sentNanos > 0 ? resultsNanos : sentNanos;
        long quietNanos = ConnectionActivity.waitedNanos(activity, sinceNanos, now);
        if (call.sequence() < executedSequence) {
            // When the results stop, no queue is left that could explain why a copy has no result.
            return now - sentNanos > backoffNanos || quietNanos > Backoff.delay(retryNanos, longestNanos, quietResends);
        }
        return quietNanos > Math.min(longestNanos, Math.max(backoffNanos, (call.deadlineNanos - sentNanos) / 2));
    }

    /** Removes the calls for which the predicate returns true. The predicate must end those calls. */
    public void removeIf(Predicate<ClientCall<?>> ends) {
        waiting.removeIf(ends);
        session.forEach(call -> {
            if (ends.test(call)) {
                session.remove(call);
            }
        });
    }

    /**
     * Closes the session. Returns false if the request cannot be sent. Otherwise {@code done} runs when the server has
     * responded, or when no response is possible.
     */
    public boolean closeSession(Runnable done) {
        if (!session.isOpen() || !link.isConnected()) {
            return false;
        }
        onSessionClosed = done;
        frames.add(new Command(Command.Kind.CLOSE, session.id(), 0, session.floor(), Bytes.EMPTY));
        return frames.send(link, isPriority);
    }
}
