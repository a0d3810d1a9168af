package dev.multipaxos.runtime.replication.journal;

/**
 * Measures during a replay how far the journal has grown since the last snapshot. The unit is the journal position, as
 * in a running member, so it includes headers and padding. If the storage announces no positions, only the contents of
 * the records count. Owned by the thread that replays.
 */
public final class JournalGrowth {
    private long position;
    private long startPosition = -1;

    /** Records the position at which the next records begin. */
    public void at(long next) {
        position = next;
    }

    /** Counts a record. The growth begins with the first record that {@code isNew}. */
    public void add(int bytes, boolean isNew) {
        if (isNew && startPosition < 0) {
            startPosition = position;
        }
        position += bytes;
    }

    public long bytes() {
        return startPosition < 0 ? 0 : position - startPosition;
    }
}
