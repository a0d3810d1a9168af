package dev.multipaxos.testkit.history;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of the {@link LinearizabilityChecker}.
 *
 * @param kind whether the history is linearizable, not linearizable, or undecided
 * @param operations the operations that support the verdict. For a linearizable history, the list is an order that
 *     explains all results. That order contains the executed operations, and also any operations of unknown outcome
 *     that must have taken effect. For a history that is not linearizable, the list is a small set of operations whose
 *     results no order can explain, regardless of the effects or results of the other operations. For an undecided
 *     history, the list contains the operations of the partition that exceeded the step limit.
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
     * Asserts that the history is linearizable. The assertion also fails if the verdict is undecided.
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
