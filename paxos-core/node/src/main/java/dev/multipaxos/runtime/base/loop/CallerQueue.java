package dev.multipaxos.runtime.base.loop;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Reads that wait for a thread. The next one comes from the caller that has used the least time since it began to wait,
 * so callers share the time equally whatever their reads cost. Each caller's reads keep their order. Not thread-safe.
 *
 * @param <T> the type of the reads
 */
public final class CallerQueue<T> {

    /** A read that has left the queue. */
    public record Next<T>(long caller, T read) {}

    /** A caller with waiting reads. */
    private static final class Caller<T> {
        final long id;
        final ArrayDeque<T> reads = new ArrayDeque<>();
        long usedNanos;
        long position; // decides between callers that have used equal time

        Caller(long id) {
            this.id = id;
        }
    }

    private static final Comparator<Caller<?>> ORDER = Comparator.<Caller<?>>comparingLong(caller -> caller.usedNanos)
            .thenComparingLong(caller -> caller.position);

    private final Map<Long, Caller<T>> byId = new HashMap<>();
    private final NavigableSet<Caller<T>> callers = new TreeSet<>(ORDER);
    private long floorNanos; // what the last served caller had used; a new caller starts there
    private long positions;
    private int size;

    public boolean isEmpty() {
        return size == 0;
    }

    public int size() {
        return size;
    }

    public void add(long callerId, T read) {
        Caller<T> caller = byId.get(callerId);
        if (caller == null) {
            caller = new Caller<>(callerId);
            caller.usedNanos = floorNanos;
            byId.put(callerId, caller);
            enqueue(caller);
        }
        caller.reads.add(read);
        size++;
    }

    /** Removes the next read. The queue must not be empty. Pass the time that the read takes to {@link #charge}. */
    public Next<T> remove() {
        Caller<T> caller = callers.removeFirst();
        floorNanos = caller.usedNanos;
        T read = caller.reads.remove();
        size--;
        if (caller.reads.isEmpty()) {
            byId.remove(caller.id);
        } else {
            enqueue(caller);
        }
        return new Next<>(caller.id, read);
    }

    /** Adds to the time that a caller has used, if it still has waiting reads. */
    public void charge(long callerId, long nanos) {
        Caller<T> caller = byId.get(callerId);
        if (caller != null) {
            callers.remove(caller);
            caller.usedNanos += nanos;
            enqueue(caller);
        }
    }

    public void removeIf(Predicate<T> isUnwanted) {
        size = 0;
        for (Caller<T> caller : callers) {
            caller.reads.removeIf(isUnwanted);
            size += caller.reads.size();
        }
        callers.removeIf(caller -> caller.reads.isEmpty());
        byId.values().removeIf(caller -> caller.reads.isEmpty());
    }

    private void enqueue(Caller<T> caller) {
        caller.position = ++positions;
        callers.add(caller);
    }
}
