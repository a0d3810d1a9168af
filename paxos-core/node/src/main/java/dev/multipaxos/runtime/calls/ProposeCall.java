package dev.multipaxos.runtime.calls;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.state.execution.VersionRequirement;
import dev.multipaxos.sender.PriorityCalls;
import dev.multipaxos.sender.SessionCall;
import dev.multipaxos.wire.client.ClientMessage.Status;
import org.jspecify.annotations.Nullable;

/**
 * A proposed command and its progress toward the log. The event loop owns the call, although the apply thread may
 * complete it. The loop reports each step of the command's progress, and this class derives the call's state from those
 * reports.
 *
 * @param <R> the result type
 */
public final class ProposeCall<R> extends Call<R> implements SessionCall {

    /** The progress of a command toward the log. */
    enum Stage {
        /** The command has no sequence number yet, or must be sent or resent. */
        HERE,
        /** The command is in this node's batcher, and not yet in a slot. */
        IN_BATCHER,
        /**
         * The command was submitted to a local or remote leader. A command that could not be forwarded is also in this
         * stage, and is resent after a timeout.
         */
        AWAY
    }

    /** The reason for refusing a command that was restricted to one leader's term, after that term has ended. */
    public static final String TERM_ENDED = "the leader term in which it was proposed has ended";

    private final Bytes payload;
    private final Codec<R> results;
    private final @Nullable Bookmark bookmark;
    // Identifies the only leader term in which the command may be submitted; 0 for any term.
    private long term;
    // Null unless the command needs a later version than the cluster had when the command was proposed.
    private @Nullable VersionRequirement versionRequirement;
    private boolean isPriority;
    private long session;
    private long sequence; // 0 until a number is assigned
    private Stage stage = Stage.HERE;
    /**
     * The number of times that the command was submitted to a leader. A submission is not counted if it was refused
     * before the command entered a slot. While the count is 0, the command cannot be executed.
     */
    private int submissions;
    /**
     * The id of the {@code Forward} message that carries the command to the leader; 0 if the command is not in flight
     * or was not forwarded.
     */
    private long forward;

    private int forwardBytes; // the size of that message
    private long queuedNanos;
    private long sentNanos; // when the command was last sent
    private boolean isSentWhileShedding;
    /** Whether the command is held back until {@link #notBeforeNanos}. */
    private boolean held;

    private long notBeforeNanos;
    /** Whether this node skipped slots by installing a snapshot while the call was pending. */
    private volatile boolean skipped;

    /**
     * Creates a call with a bookmark. The bookmark is advanced to the command's slot before the result is delivered.
     */
    public ProposeCall(
            RequestBudget requestBudget,
            Bytes payload,
            Codec<R> results,
            long deadlineNanos,
            @Nullable Bookmark bookmark) {
        super(requestBudget, payload.length(), deadlineNanos);
        this.payload = payload;
        this.results = results;
        this.bookmark = bookmark;
    }

    /** Restricts the command to one term. This method must be invoked before other threads can see this call. */
    public void restrictToTerm(long token) {
        term = token;
    }

    /** Makes the call depend on the cluster version. Must be invoked before other threads can see this call. */
    public void require(@Nullable VersionRequirement requirement) {
        versionRequirement = requirement;
    }

    /** Marks one of the {@link PriorityCalls}. Must be invoked before other threads can see this call. */
    public void setPriority(boolean priority) {
        isPriority = priority;
    }

    boolean isPriority() {
        return isPriority;
    }

    /** Fails the call if its command needs a later version than the cluster has. */
    void checkVersion() {
        if (versionRequirement != null && !versionRequirement.isMet()) {
            withdraw(versionRequirement.refusal());
        }
    }

    boolean isAllowedIn(long currentTerm) {
        return term == 0 || term == currentTerm;
    }

    /** Fails the call because its command will not be submitted again. An earlier submission may still be executed. */
    void withdraw(String why) {
        fail(
                mayHaveBeenApplied(Evidence.NONE)
                        ? new PaxosException.OutcomeUnknown(
                                "the command may be executed, but is not sent again: " + why)
                        : new PaxosException.NotExecuted("the command was refused: " + why));
    }

    @Override
    public Bytes payload() {
        return payload;
    }

    @Override
    public void deliverTo(CallEvents loop) {
        loop.onPropose(this);
    }

    // ---- progress of the command, reported by the event loop

    /** Records that the call has reached the event loop. */
    public void queued(long nowNanos) {
        queuedNanos = nowNanos;
    }

    @Override
    public long queuedNanos() {
        return queuedNanos;
    }

    @Override
    public long budgetRefusals() {
        return requestBudget().refusals();
    }

    @Override
    public void numbered(long inSession, long number) {
        session = inSession;
        sequence = number;
    }

    /** Records that the command is in this node's batcher. */
    void inBatcher() {
        stage = Stage.IN_BATCHER;
    }

    /** Records that this node has proposed the command in a slot. */
    void proposed(long nowNanos) {
        stage = Stage.AWAY;
        submissions++;
        sentNanos = nowNanos;
    }

    /** Records that the command was forwarded to the leader. */
    void forwarded(long inForward, long nowNanos) {
        stage = Stage.AWAY;
        forward = inForward;
        submissions++;
        sentNanos = nowNanos;
    }

    /** Records whether the session is overloaded for this call's timeout while the command is sent. */
    void sentWhileShedding(boolean sheds) {
        isSentWhileShedding = sheds;
    }

    boolean isSentWhileShedding() {
        return isSentWhileShedding;
    }

    /** Records the size of the message in which the command is forwarded. */
    void travelsIn(int messageBytes) {
        forwardBytes = messageBytes;
    }

    int forwardBytes() {
        return forwardBytes;
    }

    /**
     * Records that forwarding failed. The command is resent as if it had been lost in transit.
     *
     * @param sinceNanos the time at which the command counts as sent; an earlier time causes an earlier retry
     */
    public void notForwarded(long sinceNanos) {
        stage = Stage.AWAY;
        forward = 0;
        sentNanos = sinceNanos;
    }

    @Override
    public void markForResend() {
        stage = Stage.HERE;
        forward = 0;
        held = false;
    }

    /**
     * Records that the forwarded command was refused before it entered a slot. The command is resent no earlier than
     * {@code againNanos}.
     */
    void forwardRefused(long againNanos) {
        submissions--;
        holdUntil(againNanos);
    }

    /** Marks the command for resending no earlier than {@code againNanos}. */
    void holdUntil(long againNanos) {
        markForResend();
        held = true;
        notBeforeNanos = againNanos;
    }

    /**
     * Records that a leader has received the forwarded command and will never propose it. Another leader may still
     * propose the command.
     */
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

    boolean isInFlight() {
        return stage == Stage.AWAY;
    }

    @Override
    public boolean isUnsent() {
        return stage == Stage.HERE && !isDone();
    }

    @Override
    public int submissions() {
        return submissions;
    }

    long forward() {
        return forward;
    }

    long sentNanos() {
        return sentNanos;
    }

    @Override
    public long pauseLeftNanos(long nowNanos) {
        return held ? notBeforeNanos - nowNanos : 0;
    }

    // ---- completion

    @Override
    void recordLatency(NodeMeter meter, long nanos) {
        meter.commandAnswered(nanos);
    }

    /** Records that this node skips slots in which the command may have been executed. Runs on the apply thread. */
    void slotsSkipped() {
        skipped = true;
    }

    @Override
    public boolean mayBeInSkippedSlots() {
        return skipped;
    }

    /**
     * Records the slot in which the command was executed, or in which a duplicate of the command returned the earlier
     * result. Runs on the apply thread.
     */
    void seen(long slot) {
        if (bookmark != null) {
            bookmark.raise(slot);
        }
    }

    /** Completes the call with the result from the log. Runs on the apply thread. */
    void end(Status status, Bytes result) {
        switch (status) {
            case OK -> {
                R decoded;
                try {
                    decoded = results.decode(result);
                } catch (Throwable e) { // for example a missing class; this fails the call, not the node
                    fail(e);
                    return;
                }
                succeed(decoded);
            }
            case OUTSIDE_WINDOW ->
                fail(new PaxosException.NotExecuted("the command was not executed: its sequence number " + sequence
                        + " is too far ahead of the oldest pending command of its session; propose it again"));
            case REFUSED -> fail(new PaxosException.NotExecuted("the command was refused: " + result.toUtf8()));
            case SESSION_EXPIRED -> expireSession();
            default ->
                fail(new PaxosException.OutcomeUnknown("command " + sequence + " of session " + session
                        + " was executed, but its result is no longer available: " + status));
        }
    }

    /**
     * Fails the call because its session has expired. Normally the command is known not to have been executed: this
     * node has executed every slot in order without seeing the command, and any later copy will be rejected because the
     * session no longer exists. If this node has skipped slots by installing a snapshot, the outcome is unknown.
     */
    void expireSession() {
        if (mayHaveBeenApplied(Evidence.LOG_FOLLOWED)) {
            fail(new PaxosException.SessionExpired(
                    "session " + session
                            + " of this node expired while the node was so far behind that it installed a snapshot;"
                            + " command " + sequence
                            + " of the session may have been executed, but will not be executed in the future",
                    true));
            return;
        }
        fail(new PaxosException.SessionExpired(
                "session " + session + " of this node expired before its command " + sequence
                        + " was executed; it was not executed and will not be: propose it again",
                false));
    }

    @Override
    public void expire() {
        if (mayHaveBeenApplied(Evidence.NONE)) {
            fail(new PaxosException.OutcomeUnknown(
                    "no result before the deadline: the command was sent to a leader and may be executed,"
                            + " now or later"));
        } else {
            fail(new PaxosException.Unavailable(
                    "the deadline passed while the command waited for a leader to accept it; it was"
                            + " not executed and will not be (a leader needs a majority of the members, and"
                            + " at its first start a PaxosNode cluster also waits for its initial members:"
                            + " see NodeStatus.membership().awaitedFounders())"));
        }
    }
}
