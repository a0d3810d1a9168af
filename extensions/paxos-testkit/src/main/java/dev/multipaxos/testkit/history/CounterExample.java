package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Shrinks a non-linearizable history to a readable size without introducing false violations. The history is cut at the
 * earliest response at which the results so far can no longer be explained by any order of the operations. Then as many
 * operations as possible are <i>excused</i>. The result of an excused operation is ignored. The search for a valid
 * order may assume that such an operation was executed before it returned, or that it was never executed. Excusing an
 * operation can only permit more orders, so it cannot create a violation.
 *
 * <p>If trying both assumptions makes the search too expensive, the search assumes that the excused operations were
 * executed, and ignores only their results. This fallback is cheaper for long histories, but more expensive for short
 * histories with many clients.
 *
 * <p>The counterexample consists of the operations that are not excused: no order explains their results. An operation
 * is never simply removed from the history, because its effect may be needed to explain the result of another
 * operation.
 */
final class CounterExample<S extends @Nullable Object, C, R extends @Nullable Object> {

    private static final int SHOWN_MAX = 20;

    /**
     * Shrinking runs many searches, which share one budget of steps. The limit of each search is the remaining budget
     * divided by this constant, so some steps are always left for the next search.
     */
    private static final int ATTEMPTS = 10;

    private final Specification<S, C, R> specification;
    private final Object partition;
    // the operations that are not excused
    private List<Operation<C, R>> blamed;
    // Every operation that was invoked before the last return in the initial `blamed` list.
    private final List<Operation<C, R>> all;
    private final long end;
    private long stepsLeft;
    private boolean wereExecuted; // whether a search had to assume that the excused operations were executed

    /**
     * Creates a counterexample from the operations of one partition. {@code end} is the time of the first response at
     * which no order can explain the results so far.
     */
    CounterExample(
            Specification<S, C, R> specification,
            long stepsMax,
            Object partition,
            List<Operation<C, R>> operations,
            long end) {
        this.specification = specification;
        this.partition = partition;
        this.end = end;
        this.blamed = operations.stream()
                .filter(operation -> operation.isExecuted() && operation.invokedAt() <= end)
                .toList();
        long last = blamed.stream().mapToLong(Operation::returnedAt).max().orElse(end);
        this.all = operations.stream()
                .filter(operation -> operation.invokedAt() <= last)
                .toList();
        this.stepsLeft = stepsMax;
    }

    Verdict<C, R> verdict(long steps) {
        long stepsBefore = stepsLeft;
        List<Operation<C, R>> phantoms = phantoms();
        excuse();
        return new Verdict<>(Verdict.Kind.NOT_LINEARIZABLE, blamed, steps + stepsBefore - stepsLeft, message(phantoms));
    }

    /** Creates a search in which all operations except the given ones are excused. */
    private Search<S, C, R> search(List<Operation<C, R>> operations, Collection<Operation<C, R>> required) {
        Set<Long> excused = ids(operations);
        excused.removeAll(ids(required));
        return new Search<>(specification, operations, excused, Math.max(0, stepsLeft / ATTEMPTS));
    }

    private Search.Result run(Search<S, C, R> search) {
        Search.Result result = search.run();
        stepsLeft -= search.steps();
        return result;
    }

    private Set<Long> ids(Collection<Operation<C, R>> operations) {
        return operations.stream().map(Operation::id).collect(Collectors.toSet());
    }

    /** Returns operations that were reported as not executed, but whose execution would explain the history. */
    private List<Operation<C, R>> phantoms() {
        List<Operation<C, R>> failed =
                all.stream().filter(Operation::isNotExecuted).toList();
        if (failed.isEmpty()) {
            return failed;
        }
        Search<S, C, R> search = search(
                all.stream()
                        .map(operation ->
                                operation.isNotExecuted() ? operation.with(new Outcome.Unknown<>()) : operation)
                        .toList(),
                blamed);
        if (run(search) != Search.Result.FOUND) {
            return List.of();
        }
        return only(search.order()).stream().filter(Operation::isNotExecuted).toList();
    }

    // ---- minimization ----

    /**
     * Excuses as many operations as possible. The first pass keeps only the 1, 2, 4 … operations that returned nearest
     * to {@code end}, until the kept operations show the violation. The second pass tries to excuse chunks of the kept
     * operations, and halves the chunk size until each chunk is a single operation.
     */
    private void excuse() {
        List<Operation<C, R>> nearest = nearest();
        for (int size = 1; size < nearest.size(); size *= 2) {
            if (isImpossible(nearest.subList(0, size))) {
                blamed = only(nearest.subList(0, size));
                break;
            }
        }
        for (int size = Math.max(1, blamed.size() / 2); size > 0; size /= 2) {
            int from = 0;
            while (from < blamed.size()) {
                List<Operation<C, R>> left = new ArrayList<>(blamed);
                left.subList(from, Math.min(from + size, blamed.size())).clear();
                if (isImpossible(left)) {
                    blamed = left;
                } else {
                    // This chunk is needed to show the violation. Excusing other operations later cannot change that.
                    from += size;
                }
            }
        }
    }

    private List<Operation<C, R>> nearest() {
        return blamed.stream()
                .sorted(Comparator.comparingLong(operation -> Math.abs(operation.returnedAt() - end)))
                .toList();
    }

    /** {@return the given operations in invocation order} */
    private List<Operation<C, R>> only(Collection<Operation<C, R>> some) {
        Set<Long> ids = ids(some);
        return all.stream().filter(operation -> ids.contains(operation.id())).toList();
    }

    /** {@return whether no order explains these results, even if all other operations are excused} */
    private boolean isImpossible(Collection<Operation<C, R>> required) {
        if (stepsLeft < ATTEMPTS) {
            return false;
        }
        Search.Result result = run(search(all, required));
        if (result == Search.Result.GIVEN_UP) {
            Set<Long> ids = ids(required);
            List<Operation<C, R>> ignored = all.stream()
                    .map(operation -> operation.isExecuted() && !ids.contains(operation.id())
                            ? operation.with(new Outcome.Executed<>())
                            : operation)
                    .toList();
            result = run(search(ignored, ignored));
            wereExecuted |= result == Search.Result.IMPOSSIBLE;
        }
        return result == Search.Result.IMPOSSIBLE;
    }

    // ---- formatting ----

    private String message(List<Operation<C, R>> phantoms) {
        Set<Long> blamedIds = ids(blamed);
        List<Operation<C, R>> others = all.stream()
                .filter(operation -> !operation.isNotExecuted() && !blamedIds.contains(operation.id()))
                .toList();
        List<Operation<C, R>> shown = others.subList(Math.max(0, others.size() - SHOWN_MAX), others.size());
        boolean areFew = blamed.size() <= SHOWN_MAX;
        List<Operation<C, R>> table = areFew ? blamed : only(nearest().subList(0, SHOWN_MAX));
        List<Operation<C, R>> pictured = new ArrayList<>(table);
        pictured.addAll(shown);
        pictured.addAll(phantoms);
        StringBuilder message = new StringBuilder("NOT LINEARIZABLE: no order explains ")
                .append(areFew ? "these results on " : "the results of " + blamed.size() + " operations on ")
                .append(partition)
                .append(
                        others.isEmpty()
                                ? ""
                                : wereExecuted
                                        ? ", regardless of the results of the other operations"
                                        : ", regardless of the other operations")
                .append(areFew ? "" : "; every attempted order fails at these operations:")
                .append(String.format("%n"))
                .append(Table.of(table, pictured));
        if (!shown.isEmpty()) {
            message.append(String.format(
                            Locale.ROOT,
                            "Others (%d%s):%n",
                            others.size(),
                            others.size() == shown.size() ? "" : ", the latest"))
                    .append(Table.of(shown, pictured));
        }
        if (!phantoms.isEmpty()) {
            message.append(String.format(
                            "The history is explained if these operations were executed, although they were"
                                    + " reported as not executed:%n"))
                    .append(Table.of(phantoms, pictured));
        }
        if (blamed.stream().anyMatch(operation -> operation.isAnswered() && operation.mayGet(null))) {
            message.append(
                    String.format("A null result is compared like any other. If null means that the result is unknown,"
                            + " record Outcome.Executed instead.%n"));
        }
        return message.toString();
    }
}
