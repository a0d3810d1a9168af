package dev.multipaxos.testkit.sim;

import dev.multipaxos.testkit.history.History;
import dev.multipaxos.testkit.history.Operation;
import dev.multipaxos.testkit.history.Outcome;
import dev.multipaxos.testkit.history.Specification;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Reduces the results of a history and of its specification to the parts that are compared.
 *
 * @param comparable the state machine's {@link dev.multipaxos.StateMachine#comparable}
 */
record ComparableParts<R extends @Nullable Object>(UnaryOperator<R> comparable) {

    <C> History<C, R> of(History<C, R> history) {
        return History.of(history.operations().stream().map(this::of).toList());
    }

    private <C> Operation<C, R> of(Operation<C, R> call) {
        Outcome<R> outcome = call.outcome() instanceof Outcome.Answered<R> answered
                ? new Outcome.Answered<>(comparable.apply(answered.answer()))
                : call.outcome();
        return new Operation<>(call.id(), call.client(), call.command(), call.invokedAt(), call.returnedAt(), outcome);
    }

    <S extends @Nullable Object, C> Specification<S, C, R> of(Specification<S, C, R> specification) {
        return new Specification<>() {
            @Override
            public S initial() {
                return specification.initial();
            }

            @Override
            public Step<S, R> step(S state, C command) {
                Step<S, R> step = specification.step(state, command);
                return new Step<>(step.state(), comparable.apply(step.answer()));
            }

            @Override
            public Object partition(C command) {
                return specification.partition(command);
            }
        };
    }
}
