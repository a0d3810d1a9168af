package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a history is linearizable (Herlihy and Wing, 1990). A history is linearizable if every operation can
 * be considered to take effect at one instant between its invocation and its return. The checker needs only the history
 * and the {@link Specification}. The running time can be exponential in the number of overlapping operations, so the
 * search is bounded.
 *
 * <p>An operation of unknown outcome may have taken effect at any time after its invocation, or not at all. The checker
 * ignores operations that are known not to have been executed. A result is therefore a violation if it depends on the
 * effect of an ignored operation. A checker is immutable, so it may be used for many histories and on any thread.
 *
 * @param <S> the state type
 * @param <C> the command type
 * @param <R> the result type
 */
public final class LinearizabilityChecker<S extends @Nullable Object, C, R extends @Nullable Object> {

    /**
     * The default step limit for each partition (an independent part of the object, such as one key). A step is one
     * call to the specification. With a higher limit, the checker can reach a verdict on harder histories. Each step
     * may store one search state, which takes about 150 bytes.
     */
    public static final long STEPS_MAX = 1_000_000;

    private final Specification<S, C, R> specification;
    private final long stepsMax;

    /**
     * Creates a checker with a limit of {@link #STEPS_MAX} steps per partition.
     *
     * @param specification the expected behavior of the object
     */
    public LinearizabilityChecker(Specification<S, C, R> specification) {
        this(specification, STEPS_MAX);
    }

    /**
     * Creates a checker with the given step limit.
     *
     * @param specification the expected behavior of the object
     * @param stepsMax the maximum number of calls to the specification per partition
     * @throws IllegalArgumentException if the limit is less than 1
     */
    public LinearizabilityChecker(Specification<S, C, R> specification, long stepsMax) {
        if (stepsMax < 1) {
            throw new IllegalArgumentException("stepsMax " + stepsMax + " must be at least 1");
        }
        this.specification = specification;
        this.stepsMax = stepsMax;
    }

    /**
     * Checks a history. If any partition is not linearizable, the whole history is reported as not linearizable, even
     * if the search was inconclusive for other partitions.
     *
     * @param history the operations that the clients observed
     * @return the verdict
     */
    public Verdict<C, R> check(History<C, R> history) {
        Map<Object, List<Operation<C, R>>> partitions = new LinkedHashMap<>();
        for (Operation<C, R> operation : history.operations()) {
            partitions
                    .computeIfAbsent(specification.partition(operation.command()), key -> new ArrayList<>())
                    .add(operation);
        }
        List<List<Operation<C, R>>> orders = new ArrayList<>();
        Verdict<C, R> undecided = null;
        long steps = 0;
        for (Map.Entry<Object, List<Operation<C, R>>> partition : partitions.entrySet()) {
            List<Operation<C, R>> all = partition.getValue();
            Search<S, C, R> search = new Search<>(specification, all, Set.of(), stepsMax);
            Search.Result result = search.run();
            steps += search.steps();
            if (result == Search.Result.IMPOSSIBLE) {
                return new CounterExample<>(specification, stepsMax, partition.getKey(), all, search.end())
                        .verdict(steps);
            } else if (result == Search.Result.FOUND) {
                orders.add(search.order());
            } else if (undecided == null) {
                undecided = undecided(partition.getKey(), all, search.steps());
            }
        }
        if (undecided != null) {
            return undecided;
        }
        List<Operation<C, R>> order = merge(orders);
        return new Verdict<>(
                Verdict.Kind.LINEARIZABLE,
                order,
                steps,
                "linearizable: one order explains the results of " + order.size() + " operations in "
                        + partitions.size() + " partitions; " + steps + " steps");
    }

    private Verdict<C, R> undecided(Object partition, List<Operation<C, R>> all, long steps) {
        long open = all.stream()
                .filter(operation -> operation.executedBy() == Operation.NEVER)
                .count();
        return new Verdict<>(
                Verdict.Kind.UNDECIDED,
                all,
                steps,
                "UNDECIDED: " + steps + " steps were not enough for partition " + partition + ", " + all.size()
                        + " operations, " + open
                        + " of them without a response; raise stepsMax in LinearizabilityChecker(specification,"
                        + " stepsMax), divide the object into more partitions, or reduce the number of calls that"
                        + " overlap or end without a response");
    }

    /**
     * Merges the partitions' orders into one. Each operation is assigned a time: the latest invocation time among that
     * operation and its predecessors in the partition's order. This time is never later than the time at which the
     * operation returned. Sorting by these times therefore preserves each partition's order, and places each operation
     * between its invocation and its return.
     */
    private List<Operation<C, R>> merge(List<List<Operation<C, R>>> orders) {
        record Happened<C, R extends @Nullable Object>(long at, Operation<C, R> operation) {}
        List<Happened<C, R>> all = new ArrayList<>();
        for (List<Operation<C, R>> order : orders) {
            long at = Long.MIN_VALUE;
            for (Operation<C, R> operation : order) {
                at = Math.max(at, operation.invokedAt());
                all.add(new Happened<>(at, operation));
            }
        }
        all.sort(Comparator.comparingLong(Happened::at)); // a stable sort
        return all.stream().map(Happened::operation).toList();
    }
}
