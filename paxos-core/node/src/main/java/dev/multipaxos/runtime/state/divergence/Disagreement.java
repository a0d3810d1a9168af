package dev.multipaxos.runtime.state.divergence;

import dev.multipaxos.core.Configuration;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * A difference between this replica and others that has not stopped this member. Health reports it until a later
 * comparison with those members finds none.
 *
 * @param text a description; empty if there is no difference
 * @param peers the members that differ from this one
 * @param isOutvoted whether a majority has agreed against this member
 */
public record Disagreement(String text, List<Integer> peers, boolean isOutvoted) {
    /** No difference is known. */
    public static final Disagreement NONE = new Disagreement("", List.of(), false);

    /** {@return what remains of the difference when some peers no longer differ} */
    Disagreement without(IntPredicate isSettled) {
        if (peers.isEmpty()) {
            return this;
        }
        List<Integer> left =
                peers.stream().filter(peer -> !isSettled.test(peer)).toList();
        return left.isEmpty() ? NONE : new Disagreement(text, left, isOutvoted);
    }

    /** {@return the more serious of this difference and another one, which counts only for the current members} */
    Disagreement or(Disagreement other, Configuration members) {
        Disagreement current = other.without(peer -> !members.contains(peer));
        return peers.isEmpty() || current.isOutvoted ? current : this;
    }
}
