package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.Transaction.Status;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;

/**
 * Checks histories by brute force, directly from the definition of serializability. This class tries every order of
 * every subset of the transactions. It shares no code with the {@link TransactionChecker}.
 */
final class SerialOrders {

    private SerialOrders() {}

    /**
     * {@return whether some serial order produces the recorded reads} Only orders in which the writes to each register
     * have rising timestamps are considered.
     */
    static boolean anyExplains(List<Transaction<String, Integer>> history, Order order) {
        return search(
                history,
                List.of(),
                Map.of(),
                (a, b) -> !precedes(b, a, order) && (stamp(a) < stamp(b) || !share(a, b, SerialOrders::writeRegister)));
    }

    /** {@return whether running the transactions in timestamp order produces the recorded reads} */
    static boolean timestampsExplain(List<Transaction<String, Integer>> history, Order order) {
        return search(history, List.of(), Map.of(), (a, b) -> {
            if (stamp(a) != stamp(b)) {
                return stamp(a) < stamp(b) && !precedes(b, a, order);
            }
            if (writes(b)) {
                return writes(a)
                        && !precedes(a, b, order)
                        && !precedes(b, a, order)
                        && !share(a, b, (x, y) -> isWrite(x) || isWrite(y));
            }
            return !writes(a) || !precedes(b, a, order);
        });
    }

    private static boolean search(
            List<Transaction<String, Integer>> left,
            List<Transaction<String, Integer>> done,
            Map<String, List<Integer>> state,
            BiPredicate<Transaction<String, Integer>, Transaction<String, Integer>> mayStandBefore) {
        if (left.stream().noneMatch(t -> t.status() == Status.COMMITTED)) {
            return true;
        }
        for (int i = 0; i < left.size(); i++) {
            List<Transaction<String, Integer>> rest = new ArrayList<>(left);
            Transaction<String, Integer> next = rest.remove(i);
            Map<String, List<Integer>> after = new HashMap<>(state);
            if (next.status() != Status.ABORTED
                    && done.stream().allMatch(t -> mayStandBefore.test(t, next))
                    && next.steps().stream().allMatch(step -> run(step, after))) {
                List<Transaction<String, Integer>> longer = new ArrayList<>(done);
                longer.add(next);
                if (search(rest, longer, after, mayStandBefore)) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Applies a step to a state. The state represents a register as a list of at most one value.
     *
     * @return false if the step is a read that does not match the state
     */
    static boolean run(Step<String, Integer> step, Map<String, List<Integer>> state) {
        List<Integer> has = state.getOrDefault(step.key(), List.of());
        if (step instanceof Step.Append<String, Integer> append) {
            List<Integer> longer = new ArrayList<>(has);
            longer.add(append.element());
            state.put(step.key(), longer);
        } else if (step instanceof Step.Write<String, Integer> write) {
            Integer value = write.value();
            state.put(step.key(), value == null ? List.of() : List.of(value));
        } else if (step instanceof Step.Read<String, Integer> read) {
            return Objects.equals(read.value(), has.isEmpty() ? null : has.get(0));
        } else if (step instanceof Step.ReadList<String, Integer> read) {
            return read.elements().equals(has);
        }
        return true;
    }

    private static boolean precedes(Transaction<?, ?> a, Transaction<?, ?> b, Order order) {
        return a.status() == Status.COMMITTED
                && a.end() < b.begin()
                && (order == Order.REAL_TIME || (order == Order.CLIENT && a.client() == b.client()));
    }

    private static boolean share(Transaction<?, ?> a, Transaction<?, ?> b, BiPredicate<Step<?, ?>, Step<?, ?>> how) {
        for (Step<?, ?> x : a.steps()) {
            for (Step<?, ?> y : b.steps()) {
                if (x.key().equals(y.key()) && how.test(x, y)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean writeRegister(Step<?, ?> x, Step<?, ?> y) {
        return x instanceof Step.Write && y instanceof Step.Write;
    }

    private static boolean writes(Transaction<?, ?> t) {
        return t.steps().stream().anyMatch(SerialOrders::isWrite);
    }

    static boolean isWrite(Step<?, ?> step) {
        return step instanceof Step.Append || step instanceof Step.Write;
    }

    private static long stamp(Transaction<?, ?> t) {
        return t.timestamp().orElseThrow();
    }
}
