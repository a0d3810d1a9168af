package dev.multipaxos.testkit.history;

import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A specification defined by functions. */
record FunctionSpecification<S extends @Nullable Object, C, R extends @Nullable Object>(
        S initial, BiFunction<? super S, ? super C, Specification.Step<S, R>> function, Function<? super C, ?> key)
        implements Specification<S, C, R> {

    @Override
    public Step<S, R> step(S state, C command) {
        return function.apply(state, command);
    }

    @Override
    public Object partition(C command) {
        return key.apply(command);
    }
}
