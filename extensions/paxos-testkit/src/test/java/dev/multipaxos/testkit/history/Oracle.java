package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks very small histories by brute force, directly from the definition of linearizability. It tries every order of
 * every subset of the operations.
 */
final class Oracle {

    private Oracle() {}

    static <S, C, R> boolean isLinearizable(Specification<S, C, R> specification, History<C, R> history) {
        return isLinearizable(specification, history, List.of());
    }

    /**
     * {@return whether a history is linearizable, given that the operations in {@code excused} may be omitted and that
     * their responses are ignored}
     */
    static <S, C, R> boolean isLinearizable(
            Specification<S, C, R> specification, History<C, R> history, List<Operation<C, R>> excused) {
        List<Operation<C, R>> candidates = history.operations().stream()
                .filter(operation -> !operation.isNotExecuted())
                .toList();
        for (int choice = 0; choice < 1 << candidates.size(); choice++) {
            List<Operation<C, R>> chosen = new ArrayList<>();
            boolean whole = true;
            for (int i = 0; i < candidates.size(); i++) {
                if ((choice & 1 << i) != 0) {
                    chosen.add(candidates.get(i));
                } else {
                    whole &= !candidates.get(i).isExecuted() || excused.contains(candidates.get(i));
                }
            }
            if (whole && anyOrder(specification, chosen, 0, excused)) {
                return true;
            }
        }
        return false;
    }

    private static <S, C, R> boolean anyOrder(
            Specification<S, C, R> specification,
            List<Operation<C, R>> order,
            int fixed,
            List<Operation<C, R>> excused) {
        if (fixed == order.size()) {
            return explains(specification, order, excused);
        }
        for (int i = fixed; i < order.size(); i++) {
            Collections.swap(order, fixed, i);
            boolean found = anyOrder(specification, order, fixed + 1, excused);
            Collections.swap(order, fixed, i);
            if (found) {
                return true;
            }
        }
        return false;
    }

    /** {@return whether an order respects real time and produces the recorded responses} */
    static <S, C, R> boolean explains(Specification<S, C, R> specification, List<Operation<C, R>> order) {
        return explains(specification, order, List.of());
    }

    private static <S, C, R> boolean explains(
            Specification<S, C, R> specification, List<Operation<C, R>> order, List<Operation<C, R>> excused) {
        Map<Object, S> states = new HashMap<>();
        long latestCall = Long.MIN_VALUE;
        for (Operation<C, R> operation : order) {
            if (operation.isExecuted() && operation.returnedAt() < latestCall) {
                return false;
            }
            latestCall = Math.max(latestCall, operation.invokedAt());
            Object partition = specification.partition(operation.command());
            S state = states.getOrDefault(partition, specification.initial());
            Specification.Step<S, R> step = specification.step(state, operation.command());
            if (!excused.contains(operation)
                    && operation.outcome() instanceof Outcome.Answered<R> answered
                    && !step.answer().equals(answered.answer())) {
                return false;
            }
            states.put(partition, step.state());
        }
        return true;
    }
}
