package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.Retention;
import java.util.ArrayDeque;

/**
 * Limits how much of the journal is retained for a member or a backup that receives a snapshot. It next needs the
 * log that follows the snapshot. Without a limit, the journal would grow indefinitely if a receiver caught up
 * more slowly than the log grows. A receiver that exceeds the limit needs a newer snapshot, so the limit is generous:
 * only a receiver that is unlikely ever to catch up reaches it. Owned by the event loop.
 */
final class JournalHold {

    /** The limit is the larger of two values. The first value is this multiple of the journal's usual maximum size. */
    private static final int TRIMS = 8;

    /**
     * The second value is this multiple of the snapshot size. It allows the log to grow a few times faster than a
     * snapshot is sent.
     */
    private static final int SNAPSHOTS = 4;

    // About this many journal positions (marks) are recorded while the journal grows by the limit.
    private static final int MARKS = 16;

    /** The slots up to {@code slot} are stored before {@code position} in the journal. */
    private record Mark(long slot, long position) {}

    private final boolean isBounded;
    private final long usualBytesMax;
    private final ArrayDeque<Mark> marks = new ArrayDeque<>(); // In ascending order.
    private long settledPosition; // The position of the mark before the last one.
    private long bytesMax;
    private long lowest;

    /**
     * Creates the limit. If snapshots are taken only on demand, the application controls the journal size and no limit
     * applies.
     */
    JournalHold(Retention retention) {
        isBounded = retention.snapshotEveryBytes() > 0;
        usualBytesMax = TRIMS * (retention.snapshotEveryBytes() + retention.keepBytes());
        bytesMax = usualBytesMax;
    }

    /** Records that the slots up to {@code slot} were executed when the journal ended at {@code position}. */
    void passed(long slot, long position) {
        Mark last = marks.peekLast();
        if (!isBounded || slot < (last == null ? lowest : last.slot() + 1)) {
            return;
        }
        if (marks.size() > 1 && position - settledPosition < bytesMax / MARKS) {
            marks.removeLast();
        } else if (last != null) {
            settledPosition = last.position();
        }
        marks.add(new Mark(slot, position));
    }

    /**
     * {@return the lowest slot for which the journal is retained} Receivers that need a lower slot no longer block
     * truncation.
     *
     * @param position the end of the journal
     * @param snapshotBytes the size of a snapshot
     */
    long lowest(long position, long snapshotBytes) {
        bytesMax = Math.max(usualBytesMax, SNAPSHOTS * snapshotBytes);
        while (!marks.isEmpty() && position - marks.element().position() > bytesMax) {
            lowest = marks.remove().slot() + 1;
        }
        return lowest;
    }
}
