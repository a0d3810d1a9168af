package dev.multipaxos.ranges.machine;

import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/** An iterator that computes each element only when it is needed. */
abstract class LazyIterator<T> implements Iterator<T> {

    private @Nullable T next;

    /** {@return the next element; null in every call after the last element} */
    abstract @Nullable T compute();

    private @Nullable T peek() {
        if (next == null) {
            next = compute();
        }
        return next;
    }

    @Override
    public final boolean hasNext() {
        return peek() != null;
    }

    @Override
    public final T next() {
        T element = peek();
        if (element == null) {
            throw new NoSuchElementException();
        }
        next = null;
        return element;
    }
}
