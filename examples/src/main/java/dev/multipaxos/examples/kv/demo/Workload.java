package dev.multipaxos.examples.kv.demo;

import dev.multipaxos.examples.kv.KvCommand;

/**
 * A sequence of numbered writes whose effects can be distinguished afterwards. Each write is either a put to a unique
 * key or an append of a unique word that ends with a space. Implementations must be thread-safe.
 */
public interface Workload {

    /** {@return the number of writes} */
    int size();

    /**
     * Returns a write.
     *
     * @param index the write's index, from 0; the same index always gives the same write
     * @return a {@link KvCommand.Put} or a {@link KvCommand.Append}
     */
    KvCommand.Write write(int index);
}
