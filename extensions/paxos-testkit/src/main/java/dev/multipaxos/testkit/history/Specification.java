package dev.multipaxos.testkit.history;

import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Describes the sequential behavior of an object, that is, how a single copy behaves when one caller at a time uses it.
 * A read is a command that leaves the state unchanged. The checkers call a specification very often and in any order,
 * so the specification must be deterministic, must not throw, and must have no side effects.
 *
 * @param <S> the state type: immutable, compared by value, and possibly null; small states are checked faster
 * @param <C> the command type, including reads; compared by value
 * @param <R> the result type: compared by value, and possibly null
 */
public interface Specification<S extends @Nullable Object, C, R extends @Nullable Object> {

    /** The partition key of an object that has only one partition. */
    Object WHOLE = "the whole object";

    /**
     * The effect of one command.
     *
     * @param state the state after the command
     * @param answer the result returned to the caller
     * @param <S> the state type
     * @param <R> the result type
     */
    record Step<S extends @Nullable Object, R extends @Nullable Object>(S state, R answer) {}

    /** {@return the initial state of every partition} */
    S initial();

    /**
     * Executes a command.
     *
     * @param state the state before the command
     * @return the state after the command, and the command's result
     */
    Step<S, R> step(S state, C command);

    /**
     * Returns the partition that a command accesses, for instance the command's key. Commands in different partitions
     * must be independent: each partition has its own state, starting from {@link #initial}. A history is then
     * linearizable if and only if the history of each partition is linearizable (Herlihy and Wing, 1990, §3.3:
     * locality). Checking partitions separately is faster by orders of magnitude (Horn and Kroening, 2015).
     *
     * @return a key, compared by value
     */
    default Object partition(C command) {
        return WHOLE;
    }

    /**
     * Creates a specification from a function.
     *
     * @param initial the state before the first command
     * @param step the effect of a command
     * @param <S> the state type
     * @param <C> the command type
     * @param <R> the result type
     * @return a specification with one partition
     */
    static <S extends @Nullable Object, C, R extends @Nullable Object> Specification<S, C, R> of(
            S initial, BiFunction<? super S, ? super C, Step<S, R>> step) {
        return new FunctionSpecification<>(initial, step, command -> WHOLE);
    }

    /**
     * Creates a partitioned specification from functions. If the compiler knows the target type, the lambda arguments
     * need no explicit parameter types. That is the case, for instance, when the result is assigned to a typed
     * variable. With {@link #partitionedBy}, the lambdas do need explicit types.
     *
     * @param initial the state of every partition before the first command
     * @param step the effect of a command
     * @param key computes {@link #partition}, for instance the key of a map
     * @param <S> the state type
     * @param <C> the command type
     * @param <R> the result type
     * @return the specification
     */
    static <S extends @Nullable Object, C, R extends @Nullable Object> Specification<S, C, R> of(
            S initial, BiFunction<? super S, ? super C, Step<S, R>> step, Function<? super C, ?> key) {
        return new FunctionSpecification<>(initial, step, key);
    }

    /**
     * Partitions the object.
     *
     * @param key computes {@link #partition}
     * @return a specification that differs from this specification only in its partitioning
     */
    default Specification<S, C, R> partitionedBy(Function<? super C, ?> key) {
        return new FunctionSpecification<>(initial(), this::step, key);
    }
}
