package dev.multipaxos.runtime.cluster.leadership;

import java.util.ArrayDeque;

/**
 * Measures a lag in time: how long ago the oldest slot that a member has not applied became known as chosen. Log times
 * cannot show this, because the first slot after an idle hour would look like an hour of lag. Not thread-safe.
 */
final class LagTracker {
    /** The marks are spaced by this fraction of the lag, which bounds both their number and the error. */
    private static final int PRECISION = 8;

    private record Mark(long slot, long nanos) {}

    private final ArrayDeque<Mark> marks = new ArrayDeque<>(1);

    /** Records the progress of the log and of the member, and returns the member's lag. */
    long update(long chosenUpTo, long executedUpTo, long nowNanos) {
        while (!marks.isEmpty() && marks.getFirst().slot() <= executedUpTo) {
            marks.removeFirst();
        }
        long lagNanos = marks.isEmpty() ? 0 : nowNanos - marks.getFirst().nanos();
        Mark last = marks.peekLast();
        if (last == null
                ? chosenUpTo > executedUpTo
                : chosenUpTo > last.slot() && nowNanos - last.nanos() >= lagNanos / PRECISION) {
            marks.addLast(new Mark(chosenUpTo, nowNanos));
        }
        return lagNanos;
    }
}
