package dev.multipaxos.testkit.history;

import org.jspecify.annotations.Nullable;

/**
 * The final outcome of a call, as known to its caller.
 *
 * @param <R> the result type
 */
public sealed interface Outcome<R extends @Nullable Object> {

    /**
     * The command was executed between the invocation and the response.
     *
     * @param answer the result; null is an ordinary result
     * @param <R> the result type
     */
    record Answered<R extends @Nullable Object>(R answer) implements Outcome<R> {
        @Override
        public String toString() {
            return "-> " + answer;
        }
    }

    /**
     * The command was executed between the invocation and the return, but its result is unknown. For example, a write
     * may have been acknowledged without a result, or the history may come from a log that does not keep results.
     *
     * @param <R> the result type
     */
    record Executed<R extends @Nullable Object>() implements Outcome<R> {
        @Override
        public String toString() {
            return "executed";
        }
    }

    /**
     * The command was not executed and never will be: {@code PaxosException.mayHaveBeenApplied()} is false.
     *
     * @param <R> the result type
     */
    record NotExecuted<R extends @Nullable Object>() implements Outcome<R> {
        @Override
        public String toString() {
            return "not executed";
        }
    }

    /**
     * The call timed out or is still pending. The command may be executed at any time after the invocation, even long
     * after the caller gave up. It may also never be executed.
     *
     * @param <R> the result type
     */
    record Unknown<R extends @Nullable Object>() implements Outcome<R> {
        @Override
        public String toString() {
            return "unknown";
        }
    }
}
