package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.Retention;
import dev.multipaxos.runtime.state.metadata.CursorLag;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.wire.PeerText;
import java.util.List;

/**
 * Tells the operator what keeps the journal from being trimmed. A trim that was due is overdue once a snapshot has
 * failed, disk space is low, or the journal has since grown by twice its usual size. Owned by the event loop, except
 * for {@link #describe}.
 */
final class OverdueTrim {

    /** The causes of a delay. Each text ends with the remedy, in one sentence. */
    enum Cause {
        NONE(""),
        RESTORE_FAILED(
                "`restore` failed at an earlier start, or the replay after it differed, so the node keeps its whole"
                        + " log. Correct the cause that the start has named, take a snapshot, and restart the node"),
        RESTORE_PARTIAL("`restore` left a part of a snapshot unread, so the node writes no snapshots. Make `restore`"
                + " read to the end of the stream, and restart the node"),
        TRANSFER("a member or a backup that receives a snapshot needs the log after it. Wait, speed up the transfer or"
                + " end the backup; the log is released at its size limit, or when disk space is low"),
        WITNESS("this witness is waiting for a snapshot from the leader. Check the health of the leader"),
        UNFINISHED("a snapshot has not finished. Wait if the state is large; otherwise take a thread dump, and find"
                + " out what blocks `snapshot` or `writeTo`"),
        UNCHOSEN("the catalog has votes that are not chosen. Start enough hosts for a majority"),
        STORE("`durableSlot` of the state machine's store lags. Make the store flush its writes, and end its long"
                + " transactions"),
        ON_DEMAND("Retention.snapshotEveryBytes is 0. Call snapshot(), or raise that setting and restart the node");

        private final String text;

        Cause(String text) {
            this.text = text;
        }
    }

    private final long graceBytes;
    private long dueSlot; // The oldest trim that has not happened should reach this slot; 0 if there is none.
    private volatile long duePosition;
    private volatile long writePosition = Long.MAX_VALUE; // Where the snapshot in progress began.
    private volatile long storeAskedPosition;
    private volatile Cause cause = Cause.NONE;
    private volatile String failure = "";

    OverdueTrim(Retention retention) {
        long every = retention.snapshotEveryBytes();
        graceBytes = every == 0 ? Long.MAX_VALUE : 2 * (every + retention.keepBytes());
    }

    /** Records that the journal should now be trimmed up to a slot. */
    void expect(long slot, long position) {
        if (dueSlot == 0) {
            dueSlot = slot;
            duePosition = position;
        }
    }

    /**
     * Records that a snapshot is being written. It may cover more than the expected trim, because the state is captured
     * later, so it can be overdue by itself.
     */
    void onWriteBegun(long position) {
        writePosition = position;
    }

    void onWriteEnded() {
        writePosition = Long.MAX_VALUE;
    }

    long dueSlot() {
        return dueSlot;
    }

    boolean isDelayedBy(Cause why) {
        return cause == why;
    }

    /** Records why the expected trim has not happened yet. */
    void delayedBy(Cause why) {
        cause = why;
    }

    /** Records that the store was asked for its durable slot, and returns whether the trim was overdue by then. */
    boolean onStoreAsked(long position) {
        storeAskedPosition = position;
        return dueSlot != 0 && position - duePosition >= graceBytes;
    }

    /** Records that nothing prevents the expected trim. */
    void met() {
        dueSlot = 0;
        cause = Cause.NONE;
    }

    void failed(Throwable why) {
        String text = why instanceof ApplicationFailure ? ApplicationFailure.describe(why) : why.toString();
        failure = "the last snapshot failed (" + PeerText.oneLine(text)
                + "). Correct `snapshot`, `writeTo` or `save`, or make room for the snapshot; it is retried automatically";
    }

    void succeeded() {
        failure = "";
    }

    /** {@return the cause and the remedy if a trim is overdue, else empty} Any thread may call this. */
    String describe(long position, boolean isSpaceLow, List<CursorLag> cursors) {
        Cause now = cause;
        String failed = failure;
        long seenAt = now == Cause.STORE ? storeAskedPosition : position; // The store may have caught up since then.
        if (!failed.isEmpty()) {
            return failed;
        } else if (now != Cause.NONE && (isSpaceLow || seenAt - duePosition >= graceBytes)) {
            return now.text;
        } else if (position - writePosition >= graceBytes) {
            return Cause.UNFINISHED.text;
        }
        // A cursor always lags by a few slots, so its own bytes count. On a low disk, a cursor retains nothing.
        for (CursorLag cursor : cursors) {
            if (!isSpaceLow && !cursor.isOverLimit() && cursor.bytes() >= graceBytes) {
                return "cursor " + PeerText.quoted(cursor.name()) + " of the change feed retains " + cursor.bytes()
                        + " bytes of log. Let its consumer catch up, because it loses changes once disk space is low";
            }
        }
        return "";
    }
}
