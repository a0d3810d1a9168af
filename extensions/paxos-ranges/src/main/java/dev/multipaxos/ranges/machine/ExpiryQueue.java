package dev.multipaxos.ranges.machine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * A priority queue of the versions of keys, ordered by timestamp. Most versions arrive in that order, and adding those
 * takes constant time.
 */
class ExpiryQueue {

    private Deque<VersionId> inOrder = new ArrayDeque<>();
    private Queue<VersionId> late = new PriorityQueue<>();

    final void add(VersionId version) {
        (inOrder.isEmpty() || inOrder.getLast().compareTo(version) <= 0 ? inOrder : late).add(version);
    }

    /** {@return the first entry if its timestamp is at most the given one; otherwise null} */
    @Nullable
    VersionId peek(long upTo) {
        VersionId first = front().peek();
        return first != null && first.timestamp() <= upTo ? first : null;
    }

    /** Removes the entry that {@link #peek} has just returned. */
    final void removeFirst() {
        front().remove();
    }

    boolean isEmpty() {
        return inOrder.isEmpty() && late.isEmpty();
    }

    /** Removes and returns the entries that are in memory, in order, and frees their arrays. */
    final List<VersionId> drain() {
        List<VersionId> all = new ArrayList<>(inOrder.size() + late.size());
        for (VersionId next = front().poll(); next != null; next = front().poll()) {
            all.add(next);
        }
        inOrder = new ArrayDeque<>();
        late = new PriorityQueue<>();
        return all;
    }

    private Queue<VersionId> front() {
        return late.isEmpty() || (!inOrder.isEmpty() && inOrder.element().compareTo(late.element()) <= 0)
                ? inOrder
                : late;
    }
}
