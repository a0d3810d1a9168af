package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The operations that all clients performed on an object, and the outcomes of those operations. A history is immutable.
 * A {@link Recorder} builds a history during a run.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public final class History<C, R extends @Nullable Object> {

    private final List<Operation<C, R>> operations;

    private History(List<Operation<C, R>> operations) {
        this.operations = operations;
    }

    /**
     * Creates a history from operations that were recorded elsewhere.
     *
     * @param operations the operations, in any order
     * @param <C> the command type
     * @param <R> the result type
     * @return the history
     * @throws IllegalArgumentException if two operations have the same id
     */
    public static <C, R extends @Nullable Object> History<C, R> of(Collection<Operation<C, R>> operations) {
        List<Operation<C, R>> sorted = new ArrayList<>(operations);
        sorted.sort(Comparator.comparingLong((Operation<C, R> operation) -> operation.invokedAt())
                .thenComparingLong(Operation::id));
        Set<Long> ids = new HashSet<>();
        for (Operation<C, R> operation : sorted) {
            if (!ids.add(operation.id())) {
                throw new IllegalArgumentException("two operations have the id " + operation.id());
            }
        }
        return new History<>(List.copyOf(sorted));
    }

    /** {@return the operations in the order of their invocation} */
    public List<Operation<C, R>> operations() {
        return operations;
    }

    /** {@return a human-readable table} */
    @Override
    public String toString() {
        return Table.of(operations);
    }
}
