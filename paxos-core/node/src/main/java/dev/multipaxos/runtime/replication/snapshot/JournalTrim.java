package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.Retention;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.util.OneLineLog;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * Decides which part of the journal may be truncated. Slots may be truncated if a snapshot or the state machine's own
 * store covers them. However, if a member or a backup is receiving a snapshot, the journal retains the slots after that
 * snapshot for as long as the receiver needs them. If the journal is corrupt or disk space is low, no log is retained
 * for members that merely lag. Owned by the event loop.
 */
public final class JournalTrim {
    private static final OneLineLog LOG = NodeLog.of(JournalTrim.class);

    /** A restart reads this many bytes of the journal so quickly that skipping them is not worth a trim. */
    private static final long SKIPPED_BYTES_MIN = 4 << 20;

    /** If little log is retained, a trim is worth it for the retained bytes divided by this number. */
    private static final int SKIPPED_SHARE = 16;

    private final int self;
    private final Retention retention;
    private final JournalQueue storage;
    private final LongUnaryOperator lowestNeeded;
    private final LongConsumer snapshotted;
    private final LongConsumer discardBefore;
    private final JournalHold hold;
    private LongUnaryOperator backups = from -> Long.MAX_VALUE;
    private LongSupplier cursors = () -> Long.MAX_VALUE;
    private final long trimmedBefore; // Earlier runs trimmed the journal up to this slot.

    private long snapshotSlot; // A snapshot covers the log up to this slot.
    private long stored; // The state machine's own store covers the log up to this slot.
    private boolean due; // Whether the node's previous run ended before it had trimmed the journal.
    private long damagedEnd; // The journal below this position contains corruption; 0 if there is none.
    private boolean isSpaceLow; // Whether disk space is low.
    // Whether the journal has switched encryption keys. If it has, old segments must be deleted even if they hold no
    // slot.
    private boolean hasRolled;
    private long snapshotBytes; // The size of the last snapshot taken in this run.
    private long trimmedUpTo; // The highest slot up to which a trim was requested.
    private long trimPosition; // The durable end of the journal at the last trim of this run, or at startup.
    private long discardedUpTo; // The snapshots up to this slot are deleted.
    private long releasedUpTo; // The last slot whose truncation was already reported in a warning.
    private long releasedCursorSlot; // The position of the cursor whose release was last reported in a warning.

    /**
     * Creates an instance.
     *
     * @param self this node's id
     * @param retention the settings of the process, because those of a hosted group would set no limit
     * @param initialSnapshotState the truncation point and the corruption found at startup
     * @param storage performs the truncation
     * @param lowestNeeded returns the lowest slot that must stay in the journal for the receiver of a
     *     snapshot, ignoring slots below its argument; {@link Long#MAX_VALUE} if there is none
     * @param snapshotted notifies the protocol that durable state of this node covers the log up to a slot
     * @param discardBefore deletes the snapshots that end before a slot
     */
    public JournalTrim(
            int self,
            Retention retention,
            InitialSnapshotState initialSnapshotState,
            JournalQueue storage,
            LongUnaryOperator lowestNeeded,
            LongConsumer snapshotted,
            LongConsumer discardBefore) {
        this.self = self;
        this.retention = retention;
        this.storage = storage;
        this.lowestNeeded = lowestNeeded;
        this.snapshotted = snapshotted;
        this.discardBefore = discardBefore;
        this.hold = new JournalHold(retention);
        this.trimmedBefore = initialSnapshotState.trimmedUpTo();
        this.trimmedUpTo = trimmedBefore;
        this.trimPosition = storage.writer().position();
        this.damagedEnd = initialSnapshotState.isDamaged() ? storage.writer().position() : 0;
    }

    /**
     * Sets the slot of the snapshot that covers the log at startup. The node's previous run may have ended before it
     * trimmed the journal up to that slot.
     */
    void begin(long slot) {
        snapshotSlot = slot;
        due = slot > trimmedBefore;
    }

    /** Sets the source of the first slot that the cursors of the change feed need. */
    public void retainForCursors(LongSupplier firstSlot) {
        cursors = firstSlot;
    }

    /** Sets the source of the first slot that backups need, which works like the one for members. */
    public void retainForBackups(LongUnaryOperator firstSlot) {
        backups = firstSlot;
    }

    /** {@return the settings of the process} */
    Retention retention() {
        return retention;
    }

    /** {@return the slot up to which a snapshot or the state machine's own store covers the log} */
    long coveredUpTo() {
        return Math.max(snapshotSlot, stored);
    }

    /** {@return the first slot that is retained for a member or a backup that receives a snapshot} */
    long heldFrom() {
        return Math.min(lowestNeeded.applyAsLong(held(hold)), backups.applyAsLong(held(hold)));
    }

    boolean isSpaceLow() {
        return isSpaceLow;
    }

    /** Trims the journal if the node's previous run ended before it had done so. */
    void trimIfDue() {
        if (due) {
            due = false;
            trim();
        }
    }

    /** {@return whether the snapshot of a slot was deleted because it is obsolete} */
    boolean isDiscarded(long slot) {
        return slot <= discardedUpTo;
    }

    /** {@return the slot up to which a snapshot covers the log} */
    long snapshotSlot() {
        return snapshotSlot;
    }

    /** {@return the slot up to which the state machine's own store is known to cover the log; 0 if it has none} */
    long storedSlot() {
        return stored;
    }

    /** Records how far the log is executed, which tells later how much of the journal follows a slot. */
    void executed(long slot) {
        hold.passed(slot, storage.writer().position());
    }

    /** Records that a local snapshot covers the log up to a slot. */
    void coveredBySnapshot(long slot) {
        snapshotSlot = Math.max(snapshotSlot, slot);
        onCovered(slot);
    }

    /** Records that the state machine's own store covers the log up to a slot. */
    void stored(long slot) {
        // A snapshot is useless once the log after it is gone. The storage retains the end of the trimmed log for a
        // while, so a recent snapshot stays useful after this trim, and a member may be about to request it. Therefore
        // delete only the snapshots that end before the slot of the previous trim.
        long obsolete = Math.min(slot, trimmedUpTo);
        if (obsolete > 0) {
            discarded(obsolete - 1);
            discardBefore.accept(obsolete);
        }
        stored = slot;
        onCovered(slot);
    }

    private void onCovered(long slot) {
        snapshotted.accept(slot);
        trim();
    }

    /** Records that a snapshot from another member covers the log up to a slot. */
    void installed(long slot) {
        snapshotSlot = slot;
    }

    /** Records a new snapshot. Its size is an estimate for the next snapshot that is sent to a member. */
    void taken(SnapshotStore.Id id) {
        snapshotBytes = id.bytes();
        replaced(id.slot());
    }

    /** Records that a snapshot of this slot exists, even if an earlier one of the same slot was deleted. */
    void replaced(long slot) {
        discardedUpTo = Math.min(discardedUpTo, slot - 1);
    }

    /** Records that the snapshots up to a slot are being deleted. */
    void discarded(long upTo) {
        discardedUpTo = Math.max(discardedUpTo, upTo);
    }

    /** {@return the journal position below which there is corruption; 0 if there is none} */
    long damagedEnd() {
        return damagedEnd;
    }

    /** Records that the journal is corrupt below a position, so that this part is not retained. */
    void damaged(long upTo) {
        damagedEnd = Math.max(damagedEnd, upTo);
    }

    /** Records whether disk space is low. */
    void onDiskSpace(boolean tight) {
        isSpaceLow = tight;
    }

    /**
     * Switches the journal to the current encryption key. From now on, trimming does not keep the older segments for
     * lagging members.
     */
    void roll() {
        hasRolled = true;
        storage.roll();
    }

    /** Trims the journal if the last trim had to keep slots that are covered. */
    void trimIfHeld() {
        if (trimmedUpTo < coveredUpTo()) {
            trim();
        }
    }

    /**
     * Handles an unverified snapshot, which does not allow any slot to be truncated. The journal is trimmed anyway,
     * because a trim copies the state that belongs to no slot. A restart from the snapshot can then skip the older
     * segments ({@code docs/decisions/0101}).
     */
    void onUnverifiedSnapshot() {
        long bytesMin = Math.min(SKIPPED_BYTES_MIN, retention.unverifiedSnapshotLogBytes() / SKIPPED_SHARE);
        if (storage.writer().position() - trimPosition >= bytesMin) {
            trim(true);
        }
    }

    /** Truncates as much of the journal as possible. */
    void trim() {
        trim(hasRolled || damagedEnd > 0); // A trim also writes the promise again.
    }

    private void trim(boolean evenWithoutSlots) {
        long upTo = Math.min(coveredUpTo(), heldFrom() - 1);
        if (!isSpaceLow) {
            upTo = Math.min(upTo, Math.max(trimmedUpTo, cursors.getAsLong() - 1));
        }
        if (upTo > 0 || (upTo == 0 && evenWithoutSlots)) {
            trimPosition = storage.writer().position();
            trimmedUpTo = Math.max(trimmedUpTo, upTo);
            logRelease(Math.min(lowestNeeded.applyAsLong(0), backups.applyAsLong(0)), upTo);
            logCursorRelease(upTo);
            storage.trim(upTo, isSpaceLow ? 0 : retention.keepBytes(), damagedEnd);
        }
    }

    private long held(JournalHold limit) {
        return isSpaceLow ? Long.MAX_VALUE : limit.lowest(storage.writer().position(), snapshotBytes);
    }

    private void logCursorRelease(long upTo) {
        long needed = cursors.getAsLong();
        if (isSpaceLow && needed <= upTo && needed != releasedCursorSlot) {
            releasedCursorSlot = needed;
            LOG.warn(
                    "node {} truncates the log up to slot {} because disk space is low, although a cursor of the change"
                            + " feed needs it from slot {} on. The consumer loses changes if the other members"
                            + " do the same. Free disk space, and let the consumer catch up",
                    self,
                    upTo,
                    needed);
        }
    }

    private void logRelease(long needed, long upTo) {
        if (needed <= upTo && needed > releasedUpTo) {
            releasedUpTo = upTo;
            LOG.warn(
                    "node {} truncates the log from slot {} on, although a member or a backup that is receiving"
                            + " a snapshot will need those slots next: {}. It will receive a newer snapshot instead",
                    self,
                    needed,
                    isSpaceLow ? "disk space is low" : "too much log has accumulated after the snapshot");
        }
    }
}
