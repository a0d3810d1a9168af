package dev.multipaxos.examples.kv.demo;

import dev.multipaxos.examples.kv.KvCommand;

/**
 * A workload that appends unique words, so that a lost or duplicated write is detectable.
 *
 * @param size the number of writes
 */
public record Appends(int size) implements Workload {
    private static final int WORDS_PER_KEY = 64;

    @Override
    public KvCommand.Write write(int index) {
        return new KvCommand.Append("list/" + index / WORDS_PER_KEY, "w" + index + " ");
    }
}
