package dev.multipaxos.examples.kv;

import dev.multipaxos.examples.kv.demo.Workload;

/**
 * Repeatedly overwrites a few keys with large values, so that the log is much larger than the state.
 *
 * @param size the number of writes
 * @param valueBytes the size of each value
 */
record Rewrites(int size, int valueBytes) implements Workload {
    static final int KEYS = 10;

    @Override
    public KvCommand.Write write(int index) {
        String begin = index + " ";
        return new KvCommand.Put("key/" + index % KEYS, begin + "x".repeat(valueBytes - begin.length()));
    }
}
