package dev.multipaxos.sender;

import dev.multipaxos.bytes.Bytes;

/** A command that a {@link SessionSender} sends, and the call that waits for its result. */
public interface SessionCall extends OverloadRule.Call {

    /** What a caller knows about the copies of a command that has no result. */
    enum Evidence {
        /** Nothing is known about the submitted copies. */
        NONE,
        /** One of the submitted copies was rejected. */
        COPY_REJECTED,
        /** The caller has followed the log to the end of the session, and has not seen the command executed. */
        LOG_FOLLOWED
    }

    /**
     * Decides whether a command that fails now may have been applied, or may still be applied. Members and clients
     * choose between "not executed" and "outcome unknown" only by this method.
     */
    default boolean mayHaveBeenApplied(Evidence evidence) {
        return switch (evidence) {
            case NONE -> submissions() > 0;
            case COPY_REJECTED -> submissions() > 1;
            case LOG_FOLLOWED -> mayBeInSkippedSlots();
        };
    }

    /** {@return how many copies were submitted to a leader, without those that are known to have been refused} */
    int submissions();

    /** {@return whether the caller has missed slots in which the command may have been executed} */
    boolean mayBeInSkippedSlots();

    Bytes payload();

    long deadlineNanos();

    @Override
    default long timeoutNanos() {
        return deadlineNanos() - queuedNanos();
    }

    /** Assigns the number which ensures that the command is executed only once, however often it is sent. */
    void numbered(long session, long sequence);

    /** {@return whether the command must be sent or resent} */
    boolean isUnsent();

    /** {@return for how long an unsent command must still wait; at most 0 if it may be sent} */
    default long pauseLeftNanos(long nowNanos) {
        return 0;
    }

    /** Marks the command for immediate resending. Copies that were sent earlier may still be executed. */
    void markForResend();

    /** Ends the call, unless it has already ended. */
    void fail(Throwable why);
}
