package dev.multipaxos.runtime.calls;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.loop.Room;
import dev.multipaxos.session.NumberedCall;
import dev.multipaxos.wire.ClientMessage.Status;
import org.jspecify.annotations.Nullable;

/**
 * A proposed command, and how far it is on its way into the log. Everything but its end is the event loop's, which says what
 * happened to the command; what follows from that is known here.
 *
 * @param <R> answers
 */
public final class ProposeCall<R> extends Call<R> implements NumberedCall {

    /** Where a command is on its way into the log. */
    enum Stage {
        /** It has no number yet, or has to be sent (again). */
        HERE,
        /** It waits in this node's batcher: not in a slot. */
        IN_BATCHER,
        /** It went to a leader, another or this one; or counts as if it had, and is sent again in time. */
        AWAY
    }

    private final Bytes payload;
    private final Codec<R> answers;
    private final @Nullable Bookmark bookmark;
    private long session;
    private long sequence; // 0: it has no number yet
    private Stage stage = Stage.HERE;
    /** How often it left for a slot and was not refused before it entered one: at 0 nobody can execute it. */
    private int submissions;
    /** The {@code Forward} that carries it; 0 if it is not away, or in none. */
    private long forward;

    private long sentNanos; // since when it is away
    /** Whether it is held back until {@link #notBeforeNanos}. */
    private boolean held;

    private long notBeforeNanos;
    /** Whether this node did not execute some slots while the call was open, but took a snapshot for them. */
    private volatile boolean skipped;

    public ProposeCall(Room room, Bytes payload, Codec<R> answers, long deadlineNanos) {
        this(room, payload, answers, deadlineNanos, null);
    }

    /** With a bookmark that is to have seen the command before its answer is told. */
    public ProposeCall(Room room, Bytes payload, Codec<R> answers, long deadlineNanos, @Nullable Bookmark bookmark) {
        super(room, payload.length(), deadlineNanos);
        this.payload = payload;
        this.answers = answers;
        this.bookmark = bookmark;
    }

    Bytes payload() {
        return payload;
    }

    @Override
    public void deliverTo(CallEvents loop) {
        loop.onPropose(this);
    }

    // ---- what happens to the command: the event loop's

    /** It has a number, under which it is executed once, however often it is sent. */
    void numbered(long inSession, long number) {
        session = inSession;
        sequence = number;
    }

    /** It waits in this node's batcher. */
    void inBatcher() {
        stage = Stage.IN_BATCHER;
    }

    /** This node has put it into a slot. */
    void proposed(long nowNanos) {
        stage = Stage.AWAY;
        submissions++;
        sentNanos = nowNanos;
    }

    /** It left for a leader elsewhere. */
    void forwarded(long inForward, long nowNanos) {
        stage = Stage.AWAY;
        forward = inForward;
        submissions++;
        sentNanos = nowNanos;
    }

    /**
     * It should have left for a leader elsewhere, and has not. It is sent again like one that was lost on the way.
     *
     * @param sinceNanos when it counts as sent: the longer ago, the sooner it is sent again
     */
    public void notForwarded(long sinceNanos) {
        stage = Stage.AWAY;
        forward = 0;
        sentNanos = sinceNanos;
    }

    /** It has to be sent, at once; what was sent before may still be executed. */
    void cameBack() {
        stage = Stage.HERE;
        forward = 0;
        held = false;
    }

    /** The forward that carried it was refused before it entered a slot: it has to be sent, but not before {@code againNanos}. */
    void forwardRefused(long againNanos) {
        cameBack();
        submissions--;
        held = true;
        notBeforeNanos = againNanos;
    }

    /** A leader to which it was forwarded will never put it into a slot; another may. */
    void copyRefused() {
        submissions--;
    }

    long session() {
        return session;
    }

    @Override
    public long sequence() {
        return sequence;
    }

    Stage stage() {
        return stage;
    }

    boolean isAway() {
        return stage == Stage.AWAY;
    }

    int submissions() {
        return submissions;
    }

    long forward() {
        return forward;
    }

    long sentNanos() {
        return sentNanos;
    }

    /** {@return whether it is not held back} */
    boolean mayLeave(long nowNanos) {
        return !held || notBeforeNanos - nowNanos <= 0;
    }

    // ---- its end

    @Override
    void answered(NodeMeter meter, long nanos) {
        meter.commandAnswered(nanos);
    }

    /** This node skips slots in which it may have been executed. Apply thread. */
    void slotsSkipped() {
        skipped = true;
    }

    /** {@return whether it may have been executed without this node's knowing} */
    public boolean mayBeInSkippedSlots() {
        return skipped;
    }

    /** It was executed in this slot, or its answer is repeated there. Apply thread. */
    void seen(long slot) {
        if (bookmark != null) {
            bookmark.raise(slot);
        }
    }

    /** Ends as the log says. Apply thread. */
    void end(Status status, Bytes answer) {
        switch (status) {
            case OK -> {
                R decoded;
                try {
                    decoded = answers.decode(answer);
                } catch (Throwable e) { // a class that it does not find, for instance: the caller's trouble, not the
                    // node's
                    fail(e);
                    return;
                }
                succeed(decoded);
            }
            case OUTSIDE_WINDOW ->
                fail(new PaxosException.NotExecuted("the command was void: number " + sequence
                        + " of its session is too far ahead of the oldest open one; propose it again"));
            case SESSION_EXPIRED -> expireSession();
            default ->
                fail(new PaxosException.OutcomeUnknown("command " + sequence + " of session " + session
                        + " was executed, but its answer is gone: " + status));
        }
    }

    /**
     * Fails because its session is gone. This node executes every slot in order, and so knows that none up to now held the
     * command; those that come find no session. If it has skipped some, it does not know.
     */
    void expireSession() {
        if (skipped) {
            fail(new PaxosException.SessionExpired(
                    "session " + session
                            + " of this node expired while the node was so far behind that it took a snapshot; "
                            + "command " + sequence + " of it may have been executed, and will not be any more",
                    true));
            return;
        }
        fail(new PaxosException.SessionExpired(
                "session " + session + " of this node expired before command " + sequence
                        + " of it was executed; it was not executed and will not be: propose it again",
                false));
    }

    @Override
    public void expire() {
        if (submissions > 0) {
            fail(new PaxosException.OutcomeUnknown(
                    "no answer before the deadline: the command was sent to a leader and may "
                            + "be executed, now or later"));
        } else {
            fail(new PaxosException.Unavailable(
                    "the deadline passed while the command waited for a leader that takes it; it "
                            + "was not executed and will not be (a leader needs a majority of the members, and "
                            + "the first start of a cluster of nodes waits for its founders: "
                            + "NodeStatus.membership().awaitedFounders())"));
        }
    }
}
