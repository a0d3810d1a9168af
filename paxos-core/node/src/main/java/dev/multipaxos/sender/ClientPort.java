package dev.multipaxos.sender;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sender.SessionCall.Evidence;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects a remote client's {@link SessionSender} to the leader. Commands leave in frames on one connection. The
 * leader responds to each command, or refuses a whole frame. A command counts as lost when its connection breaks, or
 * when its result is missing for too long.
 *
 * <p>Owned by one event loop.
 *
 * @param <C> the call type
 */
public final class ClientPort<C extends RemoteCall> implements SessionSender.Port<C> {

    /** The longest wait for a response, in retry intervals. */
    public static final int RETRY_FACTOR_MAX = 16;

    /** While requests are pending, {@link #onTime} needs this many calls in each retry interval. */
    private static final int CHECKS_PER_RETRY = 4;

    private static final String LEADER_OVERLOADED =
            "the leader is overloaded: more commands arrive than the cluster can serve before their deadlines, or too"
                    + " many are pending (Limits.pendingCalls, Limits.memoryBytes); the command was not executed, try"
                    + " again later";

    private static final OneLineLog LOG = OneLineLog.of(ClientPort.class);

    /**
     * The settings of a session.
     *
     * @param window how far the newest command may be ahead of the oldest pending command
     * @param isPriority whether the session carries {@link PriorityCalls}
     * @param retryNanos the shortest time after which a request counts as lost
     * @param nonces supplies the random numbers that identify the requests to open a session
     */
    public record Settings(int window, boolean isPriority, long retryNanos, LongSupplier nonces) {}

    private final CommandLink link;
    private final SubmitFrames frames;
    private final ResponseWindow window;
    private final SubmitPacer pacer = new SubmitPacer();
    private final boolean isPriority;
    private final long retryNanos;
    private final ClientSession<C> session;
    private final SessionSender<C> sender;

    /** The frame of the request to open a session; 0 if that request is not in flight. */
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

    private long resultsNanos; // when results last arrived
    private long checkedNanos; // when onTime was last called

    /** The number of checks that have found dropped commands since the last result. */
    private int quietResends;

    private @Nullable Runnable onSessionClosed;

    public ClientPort(CommandLink link, SubmitFrames frames, ResponseWindow window, Settings settings, long now) {
        this.link = link;
        this.frames = frames;
        this.window = window;
        this.isPriority = settings.isPriority();
        this.retryNanos = settings.retryNanos();
        this.resultsNanos = now;
        this.checkedNanos = now;
        this.session = new ClientSession<>(settings.window());
        this.sender = new SessionSender<>(session, this, settings.nonces(), now);
    }

    public SessionSender<C> sender() {
        return sender;
    }

    public ResponseWindow window() {
        return window;
    }

    public void add(C call, long now) {
        call.delivery().queuedNanos = now;
        sender.add(call);
    }

    // ---- sending

    /** Sends as many commands as possible. Returns false if the write queue could not accept all of them. */
    public boolean flush(long now) {
        if (renewing && renewalFrame == 0) {
            renewalFrame = frames.id();
            frames.add(session.keepAlive(now));
            if (!endFrame()) { // Only a frame of its own may use the leader's reserve.
                return false;
            }
        }
        pacer.onFloor(session.floor(), now);
        return sender.send(now) && endFrame();
    }

    @Override
    public boolean sendOpening(Command opening, long now) {
        openingFrame = frames.id();
        frames.add(opening);
        return endFrame();
    }

    @Override
    public long openingTimeoutNanos(int openings) {
        return 2 * retryNanos + link.distanceNanos();
    }

    @Override
    public boolean hasRoom(boolean isNew, long now) {
        // Flow control counts every command from the floor on, because their results all use memory in the cluster.
        return isNew ? !pacer.isFull(now) && window.admit(session.next() - session.floor()) : window.admit();
    }

    @Override
    public boolean send(Command command, C call, boolean sheds, long now) {
        long leftNanos = call.deadlineNanos() - now;
        if (frames.endsBefore(call.payload().length(), leftNanos, sheds) && !endFrame()) {
            return false;
        }
        frames.add(command, leftNanos, sheds);
        call.delivery().onSent(frames.id(), now, window);
        pacer.onSent(call.sequence(), Commands.OVERHEAD_BYTES + call.payload().length(), leftNanos, now);
        return true;
    }

    @Override
    public void pause(C call) {
        link.pause();
    }

    private boolean endFrame() {
        long frame = frames.id();
        if (frames.send(link, isPriority)) {
            return true;
        }
        refused(frame); // The write queue is full, so the frame was not sent. Retry later.
        return false;
    }

    // ---- keep-alives

    public boolean hasSession() {
        return session.isOpen();
    }

    /** {@return whether a session is open and has been idle for the given time} */
    public boolean isSilent(long now, long idleNanos) {
        return session.isOpen() && session.isSilent(now, idleNanos);
    }

    public void onNoLeader(long now) {
        session.keepAlives().postpone(now);
    }

    /** {@return whether {@link #onTime} will have to acknowledge results} */
    public boolean owesAcknowledgement() {
        return session.owesAcknowledgement();
    }

    /**
     * Requests a keep-alive, which {@link #flush} will send. The keep-alive is retried like a command until a response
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

    // ---- responses

    public void onResults(ClientMessage.Results results, long now) {
        boolean expired = false;
        resultsNanos = now;
        quietResends = 0;
        diskFull = "";
        for (ClientMessage.Result result : results.results()) {
            if (result.sequence() == 0) {
                expired |= onSessionResult(result);
            } else if (session.isOpen() && session.id() == result.session()) {
                pacer.onResult(result.sequence(), now);
                if (result.status() == ClientMessage.Status.UNKNOWN) {
                    session.keepAlives().postpone(now);
                } else if (result.status() == ClientMessage.Status.OVERLOADED) {
                    sender.overload().onRefused(now);
                } else {
                    sender.overload().onServed(1, now);
                }
                C call = session.find(result.sequence());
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

    private void onResult(C call, ClientMessage.Result result, long slot) {
        boolean isUncertain = call.mayHaveBeenApplied(Evidence.COPY_REJECTED);
        switch (result.status()) {
            case OK -> {
                executedSequence = Math.max(executedSequence, call.sequence());
                link.progress();
                endRenewal();
                session.keepAlives().onResult(result.payload().length());
                session.remove(call);
                call.delivery().onResponse(result.payload().length());
                call.succeed(result.payload(), link.hostedGroup(), slot);
            }
            case OVERLOADED -> {
                call.delivery().onRefused();
                if (isUncertain && call.sequence() == sender.resentFrom()) {
                    sender.forgetResent();
                }
                sender.onOverloaded(call, LEADER_OVERLOADED);
            }
            case OUTSIDE_WINDOW -> {
                String tooFar = "sequence number " + call.sequence()
                        + " is too far ahead of the session's oldest pending command";
                sender.fail(
                        call,
                        isUncertain
                                ? new PaxosException.OutcomeUnknown(
                                        "one submission of the command was discarded, but another may be"
                                                + " executed: " + tooFar)
                                : new PaxosException.NotExecuted("the command was discarded: " + tooFar));
            }
            case REFUSED -> {
                String why = PeerText.oneLine(result.payload().toUtf8());
                sender.fail(
                        call,
                        isUncertain
                                ? new PaxosException.OutcomeUnknown(
                                        "one submission of the command was refused, but another may be executed: "
                                                + why)
                                : new PaxosException.NotExecuted("the command was refused: " + why));
            }
            case SESSION_EXPIRED ->
                sender.fail(
                        call,
                        new PaxosException.SessionExpired(
                                "session " + session.id() + " had already expired when its command " + call.sequence()
                                        + " was reached in the log",
                                isUncertain));
            case ALREADY_ACKNOWLEDGED ->
                sender.fail(
                        call,
                        new PaxosException.OutcomeUnknown(
                                "the command was executed, but its result is no longer available"));
            case QUERY_FAILED ->
                sender.fail(
                        call,
                        new PaxosException.OutcomeUnknown(
                                PeerText.oneLine(result.payload().toUtf8())));
            case UNKNOWN -> onDeferred(call.sequence());
            case STOPPED -> {
                sender.resend(call);
                link.leave("it has stopped");
            }
        }
    }

    private void onDeferred(long sequence) {
        // Until the first resent command has ended, the reports for later commands refer to their earlier copies.
        if (session.floor() != sender.resentFrom() || sequence <= sender.resentFrom()) {
            sender.onDeferred(sequence);
        }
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
            endOpening();
            if (result.status() == ClientMessage.Status.OK && result.payload().length() == Long.BYTES) {
                link.progress();
                sender.onOpened(
                        result.session(), result.payload().toByteBuffer().getLong());
            } else if (result.status() == ClientMessage.Status.STOPPED) {
                link.leave("it has stopped");
            } else if (result.status() == ClientMessage.Status.REFUSED) {
                String why = PeerText.oneLine(result.payload().toUtf8());
                sender.refuse(() -> new PaxosException.NotExecuted("no session was opened: " + why));
            } else {
                link.pause();
            }
        }
        return false;
    }

    private void endOpening() {
        openingFrame = 0;
        sender.forgetOpenings();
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
        endRenewal();
        if (!session.isOpen()) {
            return;
        }
        long ended = session.id();
        executedSequence = 0;
        pacer.clear();
        LOG.info("session {} has expired; the next command will open a new one", ended);
        sender.endSession(call -> {
            boolean isUncertain = call.mayHaveBeenApplied(Evidence.NONE);
            if (isUncertain) {
                call.fail(new PaxosException.SessionExpired(
                        "session " + ended + " has expired, so the result of command " + call.sequence() + " is lost",
                        true));
            }
            return isUncertain;
        });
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
        if (openingFrame == frame) {
            endOpening();
            diskFull = full;
        }
    }

    /** {@return the exception for a command that was not accepted because of a full disk} */
    private PaxosException diskFull() {
        return new PaxosException.DiskFull(
                diskFull + ": no member accepted the command. Free up space on that disk, or make a member with"
                        + " free space reachable");
    }

    /** Fails the commands that were never sent or were refused every time, if a disk was reported full. */
    public void failRefused() {
        endRenewal();
        if (!diskFull.isEmpty()) {
            sender.refuse(this::diskFull);
        }
    }

    /** Marks the commands in a frame as refused, and returns whether there were any. */
    private boolean refused(long frame) {
        if (renewalFrame == frame) {
            renewalFrame = 0;
        }
        boolean any = false;
        for (long sequence = session.floor(); sequence < session.next(); sequence++) {
            C call = session.find(sequence);
            if (call != null && call.delivery().frame() == frame) {
                call.delivery().onRefused();
                sender.onUnsent(call);
                any = true;
            }
        }
        if (any) {
            sender.forgetResent();
        }
        return any;
    }

    /** Marks all commands in flight for resending, because they may have been lost. */
    public void onLost() {
        pacer.clear();
        openingFrame = 0;
        renewalFrame = 0;
        sender.resendAll();
    }

    /** Handles a disconnect. A pending request to close the session can no longer get a response. */
    public void onDisconnected() {
        onLost();
        if (onSessionClosed != null) {
            onSessionClosed.run();
        }
    }

    // ---- time

    /**
     * {@return the time until the owner must call {@link SessionSender#expire}, {@link #onTime} and {@link #flush}
     * without any input; {@link Long#MAX_VALUE} if never} The link announces the end of its own pauses.
     *
     * @param keepAliveNanos the silence after which the owner calls {@link #renew}; {@link Long#MAX_VALUE} for none
     */
    public long dueInNanos(long now, long keepAliveNanos) {
        if (sender.isIdle() && !renewing) {
            return sender.nanosToKeepAlive(now, keepAliveNanos);
        }
        return Math.min(sender.nanosToDeadline(now), checkedNanos + retryNanos / CHECKS_PER_RETRY - now);
    }

    @Override
    public void expire(C call) {
        if (call.mayHaveBeenApplied(Evidence.NONE)) {
            call.fail(new PaxosException.OutcomeUnknown(
                    "no response before the deadline: the command was sent and may be executed, now or"
                            + " later. Last error: " + link.lastError()));
        } else if (!diskFull.isEmpty()) {
            call.fail(diskFull());
        } else {
            call.fail(new PaxosException.Unavailable(
                    "no response before the deadline; the command was not executed and will not be. Last error: "
                            + link.lastError()));
        }
    }

    /** Marks the commands for resending that the leader has probably dropped, although its connection is intact. */
    public void onTime(long now) {
        checkedNanos = now;
        if (session.isAcknowledgementDue(now)) {
            renew();
        }
        boolean wasResending = sender.hasResends();
        session.forEach(call -> {
            if (!call.isUnsent() && isDropped(call, now)) {
                sender.resend(call);
            }
        });
        quietResends += sender.hasResends() && !wasResending ? 1 : 0;
        window.onTime(now);
    }

    /**
     * A late result alone is no reason to resend a command, because the copy would add to the load that delays the
     * result. However, nothing reveals the loss of a session's last command. That command is resent if the session has
     * had no result for half of the time that the command had left.
     */
    private boolean isDropped(C call, long now) {
        long longestNanos = RETRY_FACTOR_MAX * retryNanos;
        long backoffNanos = Backoff.delay(retryNanos, longestNanos, call.submissions() - 1);
        long sentNanos = call.delivery().sentNanos();
        long sinceNanos = resultsNanos - sentNanos > 0 ? resultsNanos : sentNanos;
        long quietNanos = link.waitedNanos(sinceNanos, now);
        if (call.sequence() < executedSequence) {
            // When the results stop, no queue is left that could explain why a copy has no result.
            return now - sentNanos > backoffNanos || quietNanos > Backoff.delay(retryNanos, longestNanos, quietResends);
        }
        return quietNanos > Math.min(longestNanos, Math.max(backoffNanos, (call.deadlineNanos() - sentNanos) / 2));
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
