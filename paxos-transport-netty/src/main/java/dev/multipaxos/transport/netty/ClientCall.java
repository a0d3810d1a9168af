package dev.multipaxos.transport.netty;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.session.NumberedCall;
import dev.multipaxos.wire.Digest;
import dev.multipaxos.wire.ReadTerms;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A call of a client, and its future in one: it ends once, whatever arrives later. Everything but the future belongs to whoever holds
 * the client's calls, which is nearly always its event loop.
 *
 * @param <R> answers
 */
final class ClientCall<R> extends ClientFuture<R> implements NumberedCall, Callbacks.Ended {

    /** How fresh a query must be; null: it is a command. */
    final @Nullable ReadTerms terms;

    private final @Nullable Bookmark bookmark;

    /** Of a query for what changes the digest of the last answer; else 0. */
    final long known;

    final Bytes payload;
    final long deadlineNanos;
    private final Codec<R> answers;
    private final CallRoom room;
    private final Callbacks callbacks;

    /** Its number in the session, a command's; 0 while it has none. */
    private long sequence;
    /** The frame that carried it last, unless that was refused. */
    private long frame;
    /** Whether it is on its way; else it has to be sent, for the first time or again. */
    private boolean away;
    /** How often it left and was not refused before it could take effect: at 0 it never will. */
    private int submissions;

    private int tries;

    private long sentNanos;
    private volatile boolean unwanted;
    private boolean ended;
    private @Nullable Bytes answer;
    private @Nullable Throwable failure;

    ClientCall(
            @Nullable ReadTerms terms,
            @Nullable Bookmark bookmark,
            long known,
            Bytes payload,
            long deadlineNanos,
            Codec<R> answers,
            CallRoom room,
            Callbacks callbacks) {
        super(callbacks.loop());
        this.terms = terms;
        this.bookmark = bookmark;
        this.known = known;
        this.payload = payload;
        this.deadlineNanos = deadlineNanos;
        this.answers = answers;
        this.room = room;
        this.callbacks = callbacks;
    }

    boolean isCommand() {
        return terms == null;
    }

    /** It has a number, under which it is executed once, however often it is sent. */
    void numbered(long number) {
        sequence = number;
    }

    /** It is on its way. */
    void left(long inFrame, long nowNanos) {
        frame = inFrame;
        away = true;
        submissions++;
        tries++;
        sentNanos = nowNanos;
    }

    /** It did not take effect, and will not through this submission. */
    void refused() {
        away = false;
        frame = 0;
        submissions--;
    }

    /** Nothing is heard of it: it has to be sent again, though it may still take effect through this submission. */
    void lost() {
        away = false;
    }

    @Override
    public long sequence() {
        return sequence;
    }

    long frame() {
        return frame;
    }

    boolean isAway() {
        return away;
    }

    int submissions() {
        return submissions;
    }

    /** A member has reported that a watched result is unchanged, so the next request is not a retry. */
    void resetTries() {
        tries = 0;
    }

    /** {@return how often it has left, refused or not} */
    int tries() {
        return tries;
    }

    long sentNanos() {
        return sentNanos;
    }

    /** Nobody waits for it any more: it ends soon. Any thread. */
    void giveUp() {
        unwanted = true;
    }

    /** {@return whether it is to end now, answered or not} */
    boolean isOver(long nowNanos) {
        return unwanted || nowNanos - deadlineNanos >= 0;
    }

    /** {@return the digest of the answer, once there is one} */
    long digest() {
        return Digest.of(Objects.requireNonNull(answer));
    }

    /**
     * It has an answer.
     *
     * @param encoded the answer
     * @param slot who has executed that slot has seen what is answered; 0: an earlier version, which does not say it
     */
    void succeed(Bytes encoded, long slot) {
        if (!ended) {
            if (bookmark != null) {
                bookmark.raise(slot == 0 ? Long.MAX_VALUE : slot);
            }
            answer = encoded;
            end();
        }
    }

    void fail(Throwable why) {
        if (!ended) {
            failure = why;
            end();
        }
    }

    private void end() {
        ended = true;
        callbacks.add(this);
    }

    /** Until then the call has its room: what waits here stays bounded. */
    @Override
    public void tell() {
        room.leave(payload.length());
        Bytes encoded = answer;
        if (encoded == null) {
            completeExceptionally(Objects.requireNonNull(failure));
            return;
        }
        R decoded;
        try {
            decoded = decode(encoded);
        } catch (Throwable e) { // the caller's codec, a class that it does not find, for instance: the caller is told
            completeExceptionally(e);
            return;
        }
        complete(decoded);
    }

    private R decode(Bytes encoded) {
        try {
            return answers.decode(encoded);
        } finally {
            Thread.interrupted(); // The codec may have left the flag set, which would fail the callback.
        }
    }
}
