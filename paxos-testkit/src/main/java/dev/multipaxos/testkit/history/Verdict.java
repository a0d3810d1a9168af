package dev.multipaxos.testkit.history;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of the {@link LinearizabilityChecker}.
 *
 * @param kind whether the history is linearizable, not linearizable, or undecided
 * @param operations if linearizable, an order that explains all results, made of the executed operations and those of
 *     unknown outcome that must have taken effect; if not, a small set of operations whose results no order explains,
 *     regardless of the effects or results of the others; if undecided, the operations of the partition that exceeded
 *     the step limit
 * @param steps the number of calls to the specification
 * @param message a human-readable description
 * @param <C> the command type
 * @param <R> the result type
 */
public record Verdict<C, R extends @Nullable Object>(
        Kind kind, List<Operation<C, R>> operations, long steps, String message) {

    /** The possible verdicts. */
    public enum Kind {
        /** An order exists that explains all results. */
        LINEARIZABLE,
        /** No order explains all results. */
        NOT_LINEARIZABLE,
        /** The search reached its step limit. */
        UNDECIDED
    }

    /** {@return whether an order exists that explains all results} */
    public boolean isLinearizable() {
        return kind == Kind.LINEARIZABLE;
    }

    /**
     * Asserts that the history is linearizable. An undecided verdict also fails.
     *
     * @throws AssertionError with the verdict's message, if the history is not known to be linearizable
     */
    public void orThrow() {
        if (!isLinearizable()) {
            throw new AssertionError(message);
        }
    }

    @Override
    public String toString() {
        return message;
    }
}
