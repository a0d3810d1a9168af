package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Searches for an order of operations that explains their results. An executed operation is <i>required</i>: it must be
 * in the order, between its invocation and its return. The other operations are <i>optional</i>. An operation of
 * unknown outcome may be placed anywhere after its invocation. An <i>excused</i> operation, whose result the search is
 * asked to ignore, may be placed between its invocation and its return.
 *
 * <p>This is Wing and Gong's backtracking search ("Testing and verifying concurrent objects", 1993). An operation can
 * come next if it was invoked before the earliest return among the remaining required operations. If the specification
 * contradicts that operation's result, the search tries another operation. When no operation is left to try, the search
 * backtracks. Lowe's memoization ("Testing for linearizability", 2017) makes the search practical: if two orders
 * contain the same operations and lead to the same state, only the first order is explored further ({@link Visited}). A
 * read does not change the state, so when its result matches the current state, no alternative to that read is tried
 * ({@link Reads}). An optional operation is used only where it changes the state, and the search uses as few
 * consecutive optional operations as possible.
 */
final class Search<S extends @Nullable Object, C, R extends @Nullable Object> {

    enum Result {
        FOUND,
        IMPOSSIBLE,
        GIVEN_UP
    }

    /** A possibly empty sequence of optional operations between two required ones. */
    private static final class Way<S extends @Nullable Object> {
        final @Nullable Way<S> before;
        final int last; // the last optional operation; valid only if before is not null
        final S state;
        boolean isEnd; // extending this sequence cannot succeed

        Way(@Nullable Way<S> before, int last, S state) {
            this.before = before;
            this.last = last;
            this.state = state;
        }

        /** {@return the optional operations in reverse order} */
        List<Integer> back() {
            List<Integer> all = new ArrayList<>();
            for (Way<S> at = this; at.before != null; at = at.before) {
                all.add(at.last);
            }
            return all;
        }

        List<Integer> forth() {
            List<Integer> all = back();
            Collections.reverse(all);
            return all;
        }
    }

    /**
     * A choice point that follows a required operation. It holds the sequences of optional operations that can come
     * next, with the shortest sequence first.
     */
    private static final class Junction<S extends @Nullable Object> {
        final List<Way<S>> ways = new ArrayList<>(1);
        int tried; // the index of the sequence being tried
        int extended; // the number of sequences already extended by an optional operation
        int next; // the operation to try after the sequence, or NONE if none is left

        Junction(S state, int next) {
            ways.add(new Way<>(null, Candidates.NONE, state));
            this.next = next;
        }

        Way<S> way() {
            return ways.get(tried);
        }
    }

    private final Specification<S, C, R> specification;
    private final long stepsMax;
    private final Candidates<C, R> candidates;
    private final Reads<C> reads;
    private final Visited<S> visited = new Visited<>();
    private final List<Junction<S>> path = new ArrayList<>();
    private long steps;
    private long end = Long.MIN_VALUE;

    /**
     * Creates a search. Operations whose id is in {@code excused} need not be in the order, and their results are
     * ignored.
     */
    Search(Specification<S, C, R> specification, List<Operation<C, R>> all, Set<Long> excused, long stepsMax) {
        this.specification = specification;
        this.stepsMax = stepsMax;
        this.candidates = new Candidates<>(all, excused);
        this.reads = new Reads<>(all);
    }

    Result run() {
        Result result;
        do {
            visited.begin(specification.initial());
            result = backtrack();
        } while (result == Result.IMPOSSIBLE && wereReadsWrong());
        return steps >= stepsMax && result == Result.IMPOSSIBLE ? Result.GIVEN_UP : result;
    }

    private Result backtrack() {
        push(specification.initial());
        while (!candidates.isComplete()) {
            if (steps >= stepsMax) {
                return Result.GIVEN_UP;
            }
            Junction<S> here = path.get(path.size() - 1);
            if (here.next != Candidates.NONE) {
                tryNext(here);
            } else if (!tryNextWay(here)) {
                path.remove(path.size() - 1);
                if (path.isEmpty()) {
                    return Result.IMPOSSIBLE;
                }
                failed(path.get(path.size() - 1), here.ways.get(0).state);
            }
        }
        return Result.FOUND;
    }

    private void push(S state) {
        path.add(new Junction<>(state, candidates.firstMust()));
        end = Math.max(end, candidates.firstReturn());
    }

    private void tryNext(Junction<S> here) {
        Operation<C, R> operation = candidates.operation(here.next);
        Specification.Step<S, R> step = step(here.way().state, operation.command());
        if (!operation.mayGet(step.answer())) {
            here.next = candidates.mustAfter(here.next);
            return;
        }
        candidates.take(here.next);
        if (visited.add(candidates, step.state())) {
            push(step.state());
        } else {
            failed(here, step.state());
        }
    }

    /** Backtracks from an operation that led to a dead end although its result matched. */
    private void failed(Junction<S> here, S after) {
        candidates.putBack(here.next);
        boolean wasRead = Objects.equals(here.way().state, after)
                && !candidates.excludes(here.next)
                && reads.relyOn(candidates.operation(here.next).command());
        here.way().isEnd = wasRead;
        here.next = wasRead ? Candidates.NONE : candidates.mustAfter(here.next);
    }

    /** Moves to the next sequence after the current one has failed. Longer sequences are tried last. */
    private boolean tryNextWay(Junction<S> here) {
        here.way().back().forEach(candidates::putBack);
        here.tried++;
        while (here.tried == here.ways.size() && here.extended < here.ways.size()) {
            extend(here, here.ways.get(here.extended++));
        }
        if (here.tried == here.ways.size()) {
            return false;
        }
        here.way().forth().forEach(candidates::take);
        here.next = candidates.firstMust();
        return true;
    }

    private void extend(Junction<S> here, Way<S> way) {
        way.forth().forEach(candidates::take);
        int may = way.isEnd ? Candidates.NONE : candidates.firstMay();
        for (; may != Candidates.NONE && steps < stepsMax; may = candidates.mayAfter(may)) {
            S state = step(way.state, candidates.operation(may).command()).state();
            if (!Objects.equals(state, way.state)) {
                candidates.take(may);
                if (visited.add(candidates, state)) {
                    here.ways.add(new Way<>(way, may, state));
                }
                candidates.putBack(may);
            }
        }
        way.back().forEach(candidates::putBack);
    }

    private Specification.Step<S, R> step(S state, C command) {
        steps++;
        Specification.Step<S, R> step = specification.step(state, command);
        if (!Objects.equals(step.state(), state)) {
            reads.changes(command);
        }
        return step;
    }

    private boolean wereReadsWrong() {
        for (C command : reads.reliedOn()) {
            for (S state : visited.states()) {
                if (steps < stepsMax) {
                    step(state, command);
                }
            }
        }
        return reads.wereWrong();
    }

    // ---- results ----

    /** {@return the number of calls to the specification} */
    long steps() {
        return steps;
    }

    /** {@return the order that was found} */
    List<Operation<C, R>> order() {
        List<Operation<C, R>> order = new ArrayList<>();
        for (Junction<S> junction : path.subList(0, path.size() - 1)) {
            junction.way().forth().forEach(may -> order.add(candidates.operation(may)));
            order.add(candidates.operation(junction.next));
        }
        return order;
    }

    /**
     * Returns the time of the first response after which no order can explain the results so far. The value is
     * meaningful only if the search found that no order exists. Operations that were invoked after this time are
     * irrelevant to the violation.
     */
    long end() {
        return end;
    }
}
