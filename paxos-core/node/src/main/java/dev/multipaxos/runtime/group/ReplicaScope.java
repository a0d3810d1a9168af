package dev.multipaxos.runtime.group;

import dev.multipaxos.work.WorkScope;
import org.jspecify.annotations.Nullable;

/**
 * The scope of work that uses a group's replica in this process.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public interface ReplicaScope<C, R> extends WorkScope {

    /** {@return the current replica; null if there is none} */
    @Nullable
    GroupRuntime<C, R> replica();
}
