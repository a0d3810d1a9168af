package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.wire.CommandReader;

/**
 * A frame of commands that a client or another member has sent to the leader. Its commands may be checked, proposed,
 * refused and dropped in several parts. The event loop calls the methods; the check thread also reads the fields.
 */
abstract class CommandFrame {
    /** Counts the commands until they leave the leader's queues. */
    final RequestBudget.Account sender;

    final BatchSplitter.CommandValidator validator;
    final boolean hasDeadline; // A frame without the application's commands has none.
    final long deadlineNanos;
    final boolean sheds;
    final boolean isPriority;

    CommandFrame(
            RequestBudget.Account sender,
            BatchSplitter.CommandValidator validator,
            int timeoutMillis,
            boolean sheds,
            boolean isPriority,
            long nowNanos) {
        this.sender = sender;
        this.validator = validator;
        this.hasDeadline = timeoutMillis > 0;
        this.deadlineNanos = nowNanos + timeoutMillis * 1_000_000L;
        this.sheds = sheds && hasDeadline;
        this.isPriority = isPriority;
    }

    /** Reports that no command was accepted, and that the sender must send the frame again in a moment. */
    abstract void onDeferred(int leader);

    /** Reports that no command was accepted, because the request budget has no room for the frame. */
    abstract void onOverBudget(CommandReader commands, int leader);

    /** Reports that the frame counts against the request budget, and is about to be checked. */
    void onAccepted(int bytes) {}

    /**
     * Reports the rejected commands of a part, and returns whether the others may be proposed.
     *
     * @param leading whether this node still leads the term in which it received the frame
     */
    abstract boolean onChecked(BatchSplitter pieces, boolean leading, int leader);

    /** Reports that commands will not be proposed, because the leadership has ended or the disk is full. */
    abstract void onDropped(int count);

    /** Reports that consecutive commands of a session will not be proposed, because they have waited too long. */
    abstract void onOverloaded(long session, long firstSequence, int count);

    /** Reports that the commands have joined a backlog. This may be reported repeatedly. */
    void onDelayed() {}

    /** {@return how much of the request budget the sender may hold} A single frame may be larger. */
    long senderBytesMax() {
        return Long.MAX_VALUE;
    }

    /** {@return whether the validator calls the application's authorizer} */
    boolean needsAuthorizer() {
        return false;
    }

    /** {@return whether the sender may propose} If not, its refused commands must not affect any session. */
    boolean isAuthorized() {
        return true;
    }
}
