package dev.multipaxos.transport.netty;

import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.retry.Backoff;
import dev.multipaxos.session.ClientSession;
import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.PeerText;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's open commands, and the session in which they are numbered. A command waits until it gets a number; from then on it
 * may be sent any number of times under this number, and is executed at most once. A number is never given to two commands, and
 * a command gets a second one only if it never took its first into a slot.
 *
 * <p>Owned by one event loop.
 *
 * @param <R> answers
 */
final class CommandCalls<R> {

    private static final Logger LOG = LoggerFactory.getLogger(CommandCalls.class);
    private static final int RETRY_FACTOR_MAX = 16;

    private final Route link;
    private final SubmitFrames frames;
    private final ArrayDeque<ClientCall<R>> waiting = new ArrayDeque<>();

    private final ClientSession<ClientCall<R>> session = new ClientSession<>(Limits.SESSION_WINDOW);

    /** Something that has a number is not away: it has to be sent again. */
    private boolean resend;

    /** A session was asked for, and nothing is known yet of the last try. */
    private boolean openingAway;

    private long openingFrame;

    /** Whether a keep-alive is waiting for its response. */
    private boolean renewing;

    /** The frame in which that keep-alive is in flight; 0 if it has to be sent. */
    private long renewalFrame;

    /** Whose disk is full, if that was why the last frame was refused; empty if not. */
    private String diskFull = "";

    private @Nullable Runnable onSessionClosed;

    CommandCalls(Route link, SubmitFrames frames) {
        this.link = link;
        this.frames = frames;
    }

    boolean isEmpty() {
        return waiting.isEmpty() && session.floor() == session.next();
    }

    void add(ClientCall<R> call) {
        waiting.add(call);
    }

    /** Sends all that can be sent. {@return false if there is no room for all of it} */
    boolean send(long now) {
        if (!session.isOpen()) {
            return waiting.isEmpty() || openingAway || sendOpening(now);
        }
        if (renewing && renewalFrame == 0) {
            renewalFrame = frames.id();
            frames.add(new Command(Command.Kind.KEEP_ALIVE, session.id(), 0, session.floor(), Bytes.EMPTY));
            session.said(now);
        }
        if (resend) {
            resend = false;
            for (long sequence = session.floor(); sequence < session.next(); sequence++) {
                ClientCall<R> call = session.find(sequence);
                if (call != null && !call.isAway() && !send(call, now)) {
                    return false;
                }
            }
        }
        while (session.hasRoom() && !waiting.isEmpty()) {
            ClientCall<R> call = waiting.remove();
            call.numbered(session.next());
            session.add(call);
            if (!send(call, now)) {
                return false;
            }
        }
        return endFrame();
    }

    private boolean send(ClientCall<R> call, long now) {
        if (frames.isFullFor(call.payload.length()) && !endFrame()) {
            resend = true;
            return false;
        }
        frames.add(new Command(Command.Kind.APPLY, session.id(), call.sequence(), session.floor(), call.payload));
        call.left(frames.id(), now);
        session.said(now);
        return true;
    }

    private boolean endFrame() {
        long frame = frames.id();
        if (frames.send()) {
            return true;
        }
        refused(frame); // it did not leave: there was no room, so again later
        return false;
    }

    private boolean sendOpening(long now) {
        openingFrame = frames.id();
        frames.add(session.ask(CommandCalls::nonce, now));
        openingAway = frames.send();
        return openingAway;
    }

    private static long nonce() {
        // negative: the ids of sessions are positive, so that nobody's id is taken for it
        return ThreadLocalRandom.current().nextLong() | Long.MIN_VALUE;
    }

    boolean hasSession() {
        return session.isOpen();
    }

    /** {@return whether there is a session, in which nothing was sent for a while} */
    boolean isSilent(long now, long idleNanos) {
        return session.isOpen() && session.isSilent(now, idleNanos);
    }

    /** Makes {@link #send} send a keep-alive, and retry it like a command until the cluster has used the session. */
    void renew() {
        renewing = session.isOpen();
        renewalFrame = 0;
    }

    boolean isRenewing() {
        return renewing;
    }

    void endRenewal() {
        renewing = false;
        renewalFrame = 0;
    }

    void onResults(ClientMessage.Results results) {
        boolean expired = false;
        diskFull = "";
        for (ClientMessage.Result result : results.results()) {
            if (result.sequence() == 0) {
                expired |= onSessionResult(result);
            } else if (session.isOpen() && session.id() == result.session()) {
                ClientCall<R> call = session.find(result.sequence());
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

    private void onResult(ClientCall<R> call, ClientMessage.Result result, long slot) {
        boolean onlyTry = call.submissions() <= 1;
        switch (result.status()) {
            case OK -> {
                link.progress();
                endRenewal();
                session.remove(call);
                call.succeed(result.payload(), slot);
            }
            case OVERLOADED -> {
                if (onlyTry) {
                    fail(
                            call,
                            new PaxosException.Overloaded(
                                    "the leader takes no more calls (Limits.pendingCalls, Limits.memoryBytes); the command was not executed, try again later"));
                } else {
                    call.refused(); // an earlier one may still be executed: only its answer can end the call
                    resend = true;
                    link.pause();
                }
            }
            case OUTSIDE_WINDOW -> {
                String tooFar = "number " + call.sequence() + " of its session is too far ahead of the oldest open one";
                fail(
                        call,
                        onlyTry
                                ? new PaxosException.NotExecuted("the command was void: " + tooFar)
                                : new PaxosException.OutcomeUnknown(
                                        "a copy of the command was void, another may be executed: " + tooFar));
            }
            case REFUSED -> {
                String why = PeerText.oneLine(result.payload().toUtf8());
                fail(
                        call,
                        onlyTry
                                ? new PaxosException.NotExecuted("the command was refused: " + why)
                                : new PaxosException.OutcomeUnknown(
                                        "a copy of the command was refused, another may be executed: " + why));
            }
            case SESSION_EXPIRED ->
                fail(
                        call,
                        new PaxosException.SessionExpired(
                                "session " + session.id() + " had expired when command " + call.sequence()
                                        + " of it came up in the log",
                                !onlyTry));
            case ALREADY_ACKNOWLEDGED ->
                fail(call, new PaxosException.OutcomeUnknown("the command was executed, but its answer is gone"));
            case QUERY_FAILED ->
                fail(
                        call,
                        new PaxosException.OutcomeUnknown(
                                PeerText.oneLine(result.payload().toUtf8())));
            case UNKNOWN -> {
                call.lost();
                resend = true;
                link.pause();
            }
            case STOPPED -> {
                call.lost();
                resend = true;
                link.leave("it has stopped");
            }
        }
    }

    private void fail(ClientCall<R> call, PaxosException why) {
        session.remove(call);
        call.fail(why);
    }

    /** {@return true if it says that the session has expired} */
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
            openingAway = false;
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
            // A retry would be refused too, so the next attempt waits for the keep-alive interval.
            case REFUSED, OUTSIDE_WINDOW, ALREADY_ACKNOWLEDGED, QUERY_FAILED -> endRenewal();
        }
    }

    /** The session is gone: what was sent in it ends, and what never reached a slot goes into the next one. */
    private void endSession() {
        resend = false;
        endRenewal();
        if (!session.isOpen()) {
            return;
        }
        long ended = session.id();
        LOG.info("session {} has expired; the next command opens another", ended);
        List<ClientCall<R>> neverTaken = new ArrayList<>();
        session.lost(call -> {
            if (call.submissions() == 0) {
                neverTaken.add(call);
            } else {
                call.fail(new PaxosException.SessionExpired(
                        "session " + ended + " has expired, and with it the answer to command " + call.sequence(),
                        true));
            }
        });
        for (int i = neverTaken.size() - 1; i >= 0; i--) {
            waiting.addFirst(neverTaken.get(i));
        }
    }

    /**
     * A frame was refused: nothing in it took effect.
     *
     * @param full whose disk is full, if that is why; else empty
     */
    void onRefused(long frame, String full) {
        if (refused(frame)) {
            diskFull = full;
        }
        if (openingAway && openingFrame == frame) {
            openingAway = false;
            diskFull = full;
        }
    }

    /** {@return why commands that are not away have not been taken, if that is a full disk; else null} */
    @Nullable
    PaxosException refusal() {
        return diskFull.isEmpty()
                ? null
                : new PaxosException.DiskFull(diskFull
                        + ": the command was not taken, there or elsewhere. Free space there, or make another member reachable"
                        + " that has some");
    }

    /** Fails what never left, or was refused whenever it did, with {@link #refusal}. */
    void failRefused() {
        endRenewal();
        removeIf(call -> {
            PaxosException why = call.submissions() == 0 ? refusal() : null;
            if (why != null) {
                call.fail(why);
            }
            return why != null;
        });
    }

    /** {@return whether anything was in that frame} */
    private boolean refused(long frame) {
        if (renewalFrame == frame) {
            renewalFrame = 0;
        }
        boolean any = false;
        for (long sequence = session.floor(); sequence < session.next(); sequence++) {
            ClientCall<R> call = session.find(sequence);
            if (call != null && call.frame() == frame) {
                call.refused();
                any = true;
            }
        }
        resend |= any;
        return any;
    }

    /** All that are away may be lost: they are sent again. */
    void onLost() {
        openingAway = false;
        renewalFrame = 0;
        session.forEach(call -> {
            call.lost();
            resend = true;
        });
    }

    /** Nobody answers any more to whom the session's end could be told. */
    void onDisconnected() {
        onLost();
        if (onSessionClosed != null) {
            onSessionClosed.run();
        }
    }

    /** What was sent long ago may be lost, though others were answered: it is sent again. */
    void onTime(long now, long retryNanos) {
        if (openingAway && session.isSilent(now, 2 * retryNanos)) {
            openingAway = false;
        }
        session.forEach(call -> {
            long timeout = Backoff.delay(retryNanos, RETRY_FACTOR_MAX * retryNanos, call.submissions());
            if (call.isAway() && now - call.sentNanos() > timeout) {
                call.lost();
                resend = true;
            }
        });
    }

    /** Forgets the calls that a test ends. */
    void removeIf(Predicate<ClientCall<R>> ends) {
        waiting.removeIf(ends);
        session.forEach(call -> {
            if (ends.test(call)) {
                session.remove(call);
            }
        });
    }

    /** Ends the session. {@return false if there is none; else {@code done} runs when that was answered, or cannot be} */
    boolean closeSession(Runnable done) {
        if (!session.isOpen() || !link.isConnected()) {
            return false;
        }
        onSessionClosed = done;
        frames.add(new Command(Command.Kind.CLOSE, session.id(), 0, session.floor(), Bytes.EMPTY));
        return frames.send();
    }
}
