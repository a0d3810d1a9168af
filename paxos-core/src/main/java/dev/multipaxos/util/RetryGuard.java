package dev.multipaxos.util;

import dev.multipaxos.PaxosException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the retries of one request from crashing one member after another. Every path that sends a read, or another
 * request outside the log, asks the request's guard before each attempt. Thread-safe.
 *
 * <p>The guard counts the members that have crashed while they held the request, and ends the retries before one more
 * crash could leave no majority. Orderly stops, lost connections and timeouts do not count. With fewer than five
 * voters, that rule would fail every request that meets a crash. A request of a kind that members have responded to
 * before is therefore always sent a second time, unless the member had reported it as slow. See decision 78.
 */
public final class RetryGuard {
    private static final ThreadLocal<@Nullable RetryGuard> CURRENT = new ThreadLocal<>();

    /** What has become of a member since it was sent a request. */
    public enum Fate {
        /** The member is running or has stopped in an orderly way, or nothing suggests otherwise. */
        UNHARMED,
        /** A check is in progress. */
        UNKNOWN,
        CRASHED
    }

    /** One run of a member, or one connection to it. {@code toString} names the member. */
    public interface Recipient {
        /**
         * Returns the member's fate, and may start a check.
         *
         * @param wasBusy whether the member had reported that it was executing the request
         */
        Fate fate(boolean wasBusy);
    }

    /** What the sender must do with the request. */
    public enum Verdict {
        SEND,
        /** Ask again soon. */
        WAIT,
        /** Fail the request with {@link #failure}. */
        FAIL
    }

    private final @Nullable BooleanSupplier isFamiliar; // null if the request cannot harm a member

    // The following fields are guarded by this.
    private @Nullable Recipient recipient; // of the last attempt
    private boolean isHeld; // whether the recipient still has to respond
    private boolean isSlow; // whether the recipient has reported that it is executing the request
    private int crashes;
    private @Nullable String failure;

    /**
     * Creates the guard of one request.
     *
     * @param isFamiliar tells whether members have responded to requests of the same kind; null to allow every retry
     */
    public RetryGuard(@Nullable BooleanSupplier isFamiliar) {
        this.isFamiliar = isFamiliar;
    }

    /** {@return a guard that allows every retry} */
    public static RetryGuard lenient() {
        return new RetryGuard(null);
    }

    /**
     * Makes this the guard of the call that a task starts on the current thread. A layer with retries of its own thus
     * shares one guard with the client below it, whose public methods have no parameter for that.
     */
    public <T> T appliedTo(Supplier<T> call) {
        CURRENT.set(this);
        try {
            return call.get();
        } finally {
            CURRENT.set(null);
        }
    }

    /** {@return the guard for a call that the current thread is starting; null if the call needs its own} */
    public static @Nullable RetryGuard applied() {
        return CURRENT.get();
    }

    /**
     * Decides whether the request may be sent.
     *
     * @param next the member for the next attempt; null if there is none yet
     * @param voters the number of voting members; 0 if it is unknown
     */
    public synchronized Verdict beforeSending(@Nullable Recipient next, int voters) {
        Recipient last = recipient;
        if (isFamiliar != null && isHeld && last != null && !last.equals(next)) {
            Fate fate = last.fate(isSlow);
            if (fate == Fate.UNKNOWN && isLastCrash(voters)) {
                return Verdict.WAIT;
            } else if (fate != Fate.UNHARMED) {
                onCrashed(voters);
            }
            onResponse();
        }
        return failure == null ? Verdict.SEND : Verdict.FAIL;
    }

    private boolean isLastCrash(int voters) {
        return crashes + 1 >= (voters - 1) / 2
                && isFamiliar != null
                && (crashes > 0 || isSlow || !isFamiliar.getAsBoolean());
    }

    public synchronized void onSent(Recipient to) {
        recipient = to;
        isHeld = true;
    }

    /** Notes that the member has responded to the attempt, or has refused it. */
    public synchronized void onResponse() {
        isHeld = false;
        isSlow = false;
    }

    /**
     * Notes that the member still holds the request.
     *
     * @param isExecuting whether the member has been executing it for a long time, as opposed to waiting
     */
    public synchronized void onPending(boolean isExecuting) {
        isHeld = true;
        isSlow = isExecuting;
    }

    /** Notes that the member has crashed, or has stopped because of an error, while it held the request. */
    public synchronized void onCrashed(int voters) {
        if (isLastCrash(voters)) {
            failure = recipient + " failed while it had this request"
                    + (crashes == 0 ? "" : ", after " + crashes + " earlier failure(s) under it")
                    + ". The request may be the cause, so it was not sent to another member. Find the cause in that"
                    + " member's log before you repeat the request";
        }
        crashes++;
        onResponse();
    }

    public synchronized boolean hasSeenCrash() {
        return crashes > 0;
    }

    /** {@return whether the guard has ended the retries} No layer may then repeat the request. */
    public synchronized boolean hasFailed() {
        return failure != null;
    }

    /** {@return the exception for the verdict {@link Verdict#FAIL}} */
    public synchronized PaxosException failure() {
        return new PaxosException.QueryFailed(String.valueOf(failure));
    }
}
