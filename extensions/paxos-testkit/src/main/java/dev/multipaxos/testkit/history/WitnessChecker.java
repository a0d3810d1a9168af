package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the log order explains a history. The {@link LinearizabilityChecker} must search for an order, but this
 * checker takes the order from the log. The check therefore costs only a sort, regardless of the number of clients.
 * This checker also detects faults that clients cannot observe. For example, a command may have been executed although
 * it was reported as not executed. The checker detects this even if no client has read the command's effect yet.
 *
 * <p>The message for each violation begins with the name of the violated property:
 *
 * <ul>
 *   <li><b>validity</b>: every executed command was requested, and was not executed before its request
 *   <li><b>exactly once</b>: a command with a response has exactly one log position, a command of unknown outcome has
 *       at most one, and no two commands share a position; a read with a response also has a position
 *   <li><b>definite failure</b>: a command reported as not executed was not executed
 *   <li><b>real time</b>: if one operation returned before a second was invoked, the first is ordered before the
 *       second; and no client receives a response before its command is executed
 *   <li><b>answers</b>: clients received the results that the specification gives in log order, and reads do not change
 *       the state
 * </ul>
 *
 * <p>A checker is immutable, so it may be used for many histories.
 *
 * @param <S> the state type
 * @param <C> the command type
 * @param <R> the result type
 */
public final class WitnessChecker<S extends @Nullable Object, C, R extends @Nullable Object> {

    private final Specification<S, C, R> specification;

    /**
     * Creates a checker.
     *
     * @param specification the expected behavior of the object
     */
    public WitnessChecker(Specification<S, C, R> specification) {
        this.specification = specification;
    }

    /**
     * Asserts that the log explains the history.
     *
     * @param history the operations that the clients observed
     * @param log the recorded executions
     * @throws AssertionError naming every violation
     */
    public void check(History<C, R> history, LogWitness log) {
        List<String> violations = violations(history, log);
        if (!violations.isEmpty()) {
            throw new AssertionError(String.join(System.lineSeparator(), violations));
        }
    }

    /**
     * Compares a history with the log.
     *
     * @param history the operations that the clients observed
     * @param log the recorded executions
     * @return the violations; empty if the log explains the history
     */
    public List<String> violations(History<C, R> history, LogWitness log) {
        return new Comparison<>(specification, history, log).violations();
    }

    /** The comparison of one history with one log. */
    private static final class Comparison<S extends @Nullable Object, C, R extends @Nullable Object> {

        /** A client's operation, with the first log position at which it was executed. */
        private record Placed<C, R extends @Nullable Object>(LogWitness.Entry entry, Operation<C, R> operation) {
            @Override
            public String toString() {
                return operation + " " + entry;
            }
        }

        private final Specification<S, C, R> specification;
        private final History<C, R> history;
        private final LogWitness log;
        private final List<String> violations = new ArrayList<>();

        Comparison(Specification<S, C, R> specification, History<C, R> history, LogWitness log) {
            this.specification = specification;
            this.history = history;
            this.log = log;
        }

        List<String> violations() {
            List<Placed<C, R>> order = place();
            checkRealTime(order);
            checkResults(order);
            return violations;
        }

        /** Places the operations in log order. A command that was executed twice gets its first position. */
        private List<Placed<C, R>> place() {
            Map<Long, Operation<C, R>> operations = new HashMap<>();
            history.operations().forEach(operation -> operations.put(operation.id(), operation));
            Comparator<Long> byCall = Comparator.comparingLong(id -> {
                Operation<C, R> operation = operations.get(id);
                return operation == null ? Long.MIN_VALUE : operation.invokedAt();
            });
            List<Placed<C, R>> order = new ArrayList<>();
            Map<Long, LogWitness.Entry> places = new HashMap<>();
            LogWitness.Entry before = null;
            for (LogWitness.Entry entry : log.inOrder(byCall.thenComparing(Comparator.naturalOrder()))) {
                if (before != null && !entry.isRead() && entry.isSamePlace(before)) {
                    violations.add(
                            "exactly once: #" + before.id() + " and #" + entry.id() + " were both executed " + entry);
                }
                before = entry;
                Operation<C, R> operation = operations.get(entry.id());
                if (operation == null) {
                    violations.add("validity: no client requested #" + entry.id() + ", which was executed " + entry);
                    continue;
                }
                LogWitness.Entry first = places.putIfAbsent(entry.id(), entry);
                if (first != null) {
                    violations.add("exactly once: " + operation + " was executed " + first + " and again " + entry);
                    continue;
                }
                if (!entry.isRead()) {
                    checkExecution(entry, operation);
                }
                if (!entry.isRead() || operation.isExecuted()) {
                    order.add(new Placed<>(entry, operation));
                }
            }
            for (Operation<C, R> operation : history.operations()) {
                if (operation.isExecuted() && !places.containsKey(operation.id())) {
                    violations.add("exactly once: " + operation + " received a response, but was not executed");
                }
            }
            return order;
        }

        private void checkExecution(LogWitness.Entry entry, Operation<C, R> operation) {
            if (operation.isNotExecuted()) {
                violations.add("definite failure: " + operation + " was executed " + entry);
            }
            if (log.isTimeKnown(entry)) {
                long at = log.timeOf(entry);
                if (at < operation.invokedAt()) {
                    violations.add("validity: " + operation + " was executed " + entry + " at " + at
                            + ", before it was requested");
                }
                if (at > operation.executedBy()) {
                    violations.add(
                            "real time: " + operation + " returned before it was executed " + entry + " at " + at);
                }
            }
        }

        /**
         * Checks that the log order respects real time. An operation must not have returned before the invocation of
         * any operation that precedes it in the log.
         */
        private void checkRealTime(List<Placed<C, R>> order) {
            Placed<C, R> latest = null;
            for (Placed<C, R> placed : order) {
                if (latest != null && placed.operation.executedBy() < latest.operation.invokedAt()) {
                    violations.add("real time: " + placed + " returned before the call of " + latest
                            + ", but is ordered after it");
                }
                if (latest == null || placed.operation.invokedAt() > latest.operation.invokedAt()) {
                    latest = placed;
                }
            }
        }

        private void checkResults(List<Placed<C, R>> order) {
            Map<Object, S> states = new HashMap<>();
            for (Placed<C, R> placed : order) {
                Operation<C, R> operation = placed.operation;
                Object partition = specification.partition(operation.command());
                S state = states.getOrDefault(partition, specification.initial());
                Specification.Step<S, R> step = specification.step(state, operation.command());
                if (!operation.mayGet(step.answer())) {
                    violations.add("answers: " + placed + " should have returned " + step.answer());
                }
                if (placed.entry.isRead() && !step.state().equals(state)) {
                    violations.add("answers: " + placed + " is not a read: it changes the state from " + state + " to "
                            + step.state());
                }
                states.put(partition, placed.entry.isRead() ? state : step.state());
            }
        }
    }
}
