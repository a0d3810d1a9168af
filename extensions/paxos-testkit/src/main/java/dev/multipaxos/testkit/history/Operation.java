package dev.multipaxos.testkit.history;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client call and its outcome. Times may be in any unit, but the clock that supplies them must never run backward.
 * One operation <i>precedes</i> another if its return time is less than the other's invocation time.
 *
 * @param id an id that is unique within the history
 * @param client the caller, used only as a label; one client may have several calls pending
 * @param command the requested command
 * @param invokedAt a time no later than the actual invocation
 * @param returnedAt a time at or after the moment when the caller learned the outcome, or {@link #NEVER} if the caller
 *     is still waiting
 * @param outcome the outcome that the caller knew at {@code returnedAt}
 * @param <C> the command type
 * @param <R> the result type
 */
public record Operation<C, R extends @Nullable Object>(
        long id, int client, C command, long invokedAt, long returnedAt, Outcome<R> outcome) {

    /** The return time of a call that has not returned. */
    public static final long NEVER = Long.MAX_VALUE;

    /**
     * Checks the times and the outcome.
     *
     * @throws IllegalArgumentException if the operation returned before it was invoked, has a known outcome without
     *     having returned, or has a null outcome
     */
    public Operation {
        if (outcome == null) {
            throw new IllegalArgumentException("operation " + id + " of client " + client + ", " + command
                    + ", has a null outcome; use new Outcome.Executed<>() if it was executed with an unknown"
                    + " result, or new Outcome.Unknown<>() if it may not have been executed");
        }
        if (returnedAt < invokedAt || (returnedAt == NEVER && !(outcome instanceof Outcome.Unknown))) {
            throw new IllegalArgumentException("operation " + id + " was invoked at " + invokedAt
                    + " and cannot have returned at " + returnedAt + ": " + outcome);
        }
    }

    /** {@return whether the operation has a result, which implies that it was executed} */
    public boolean isAnswered() {
        return outcome instanceof Outcome.Answered;
    }

    /** {@return whether the operation was definitely executed before it returned} Its result may be unknown. */
    public boolean isExecuted() {
        return isAnswered() || outcome instanceof Outcome.Executed;
    }

    /** {@return whether the operation was definitely not executed} */
    public boolean isNotExecuted() {
        return outcome instanceof Outcome.NotExecuted;
    }

    /** {@return the latest possible execution time, which is unbounded if the outcome is unknown} */
    long executedBy() {
        return isExecuted() ? returnedAt : NEVER;
    }

    /** {@return whether the given result is consistent with the outcome} */
    boolean mayGet(@Nullable Object result) {
        return !(outcome instanceof Outcome.Answered<R> answered) || Objects.equals(answered.answer(), result);
    }

    /** {@return a copy with another outcome} */
    Operation<C, R> with(Outcome<R> other) {
        return new Operation<>(id, client, command, invokedAt, returnedAt, other);
    }

    /** {@return a description such as {@code #7 client 2 [12, 15] Get[key=x] -> 1}} */
    @Override
    public String toString() {
        return "#" + id + " client " + client + " [" + invokedAt + ", " + (returnedAt == NEVER ? "" : returnedAt) + "] "
                + command + " " + outcome;
    }
}
