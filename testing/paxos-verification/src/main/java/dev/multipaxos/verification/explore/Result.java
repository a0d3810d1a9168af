package dev.multipaxos.verification.explore;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The result of an exploration.
 *
 * @param finished whether every state within the bounds was visited; if not, a limit or a violation stopped the
 *     exploration
 * @param states the number of distinct states visited
 * @param transitions the number of steps between those states
 * @param depth the number of steps from the initial state to the most distant state, along the shortest path
 * @param nodeStates the number of distinct states of individual nodes
 * @param nodeSteps the number of distinct combinations of a node state and an input that were run through the real
 *     protocol code
 * @param nanos the elapsed time
 * @param violation the violated invariant, or null
 * @param trace the shortest path to the violation, step by step; empty if there is none
 */
record Result(
        Bounds bounds,
        boolean finished,
        long states,
        long transitions,
        int depth,
        int nodeStates,
        int nodeSteps,
        long nanos,
        @Nullable String violation,
        List<String> trace) {

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%s: %,d states, %,d transitions, depth %d, %,d states/s, %,d node states, %,d node steps",
                violation != null ? "VIOLATION" : finished ? "FINISHED" : "not finished",
                states,
                transitions,
                depth,
                states * 1_000_000_000L / Math.max(1, nanos),
                nodeStates,
                nodeSteps);
    }
}
