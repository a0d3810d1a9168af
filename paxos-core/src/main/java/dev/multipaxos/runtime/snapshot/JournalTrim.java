package dev.multipaxos.runtime.snapshot;

import dev.multipaxos.Retention;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.loop.NodeLog;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.slf4j.Logger;

/**
 * What the journal may let go of: the log that a snapshot or the state machine's own store stands for, but for what is held for
 * members that are being sent a snapshot. Nothing is kept for those that merely lag where the journal is damaged, or the disk has
 * little room. Owned by the event loop.
 */
public final class JournalTrim {
    private static final Logger LOG = NodeLog.of(JournalTrim.class);

    private final int self;
    private final Retention retention;
    private final JournalJob storage;
    private final LongUnaryOperator lowestNeeded;
    private final LongConsumer snapshotted;
    private final JournalHold hold;
    private final long trimmedBefore; // up to this slot, by earlier lives

    private long counting; // the slot up to which a snapshot stands for the log
    private long stored; // the slot up to which the state machine has stored its state itself
    private boolean due; // the last life ended before it had trimmed
    private long damagedEnd; // a journal position: while anything below is kept, so is damage; 0 if there is none
    private boolean isTight; // the disk has little room
    private boolean hasRolled; // old segments must go even if they hold no slot
    private long snapshotBytes; // of the last one that was taken in this life
    private long letGoUpTo; // what is held below was let go, and that is logged

    /**
     * Begins.
     *
     * @param self this node
     * @param retention what is kept
     * @param past what was trimmed and what is damaged already
     * @param storage trims
     * @param lowestNeeded the lowest slot, of those from the given one on, that must stay in the journal for somebody who is being
     *     sent a snapshot; {@link Long#MAX_VALUE} if none must
     * @param snapshotted tells the core that something durable of this node's own stands for the log up to a slot
     */
    public JournalTrim(
            int self,
            Retention retention,
            Past past,
            JournalJob storage,
            LongUnaryOperator lowestNeeded,
            LongConsumer snapshotted) {
        this.self = self;
        this.retention = retention;
        this.storage = storage;
        this.lowestNeeded = lowestNeeded;
        this.snapshotted = snapshotted;
        this.hold = new JournalHold(retention);
        this.trimmedBefore = past.trimmedUpTo();
        this.damagedEnd = past.isDamaged() ? storage.writer().position() : 0;
    }

    /** The node begins with a snapshot that counts and ends here; the last life may have ended before it had trimmed. */
    void begin(long slot) {
        counting = slot;
        due = slot > trimmedBefore;
    }

    /** Does what the last life has left to do. Once in a few ticks. */
    void sweep() {
        if (due) {
            due = false;
            trim();
        }
    }

    /** {@return the slot up to which a snapshot stands for the log} */
    long counting() {
        return counting;
    }

    /** From now on a snapshot of this node's own stands for the log up to its end; what follows lies behind a journal position. */
    void counts(long slot, long position) {
        counting = Math.max(counting, slot);
        standsFor(slot, position);
    }

    /** From now on the state machine's own store stands for the log up to a slot; what follows lies behind a journal position. */
    void stored(long slot, long position) {
        stored = slot;
        standsFor(slot, position);
    }

    private void standsFor(long slot, long position) {
        hold.passed(slot, position);
        snapshotted.accept(slot);
        trim();
    }

    /** From now on a member's snapshot stands for the log up to its end. */
    void installed(long slot) {
        counting = slot;
    }

    /** A snapshot was taken: the next one that a member is sent will be about as large. */
    void taken(long bytes) {
        snapshotBytes = bytes;
    }

    /** {@return the journal position below which something is damaged; 0 if nothing is} */
    long damagedEnd() {
        return damagedEnd;
    }

    /** Something is damaged below a journal position, and is not to be kept. */
    void damaged(long upTo) {
        damagedEnd = Math.max(damagedEnd, upTo);
    }

    /** The disk has little room, or has it again. */
    void onRoom(boolean tight) {
        isTight = tight;
    }

    /** Continues the journal under the current key. From now on no trim keeps older segments for members that lag. */
    void roll() {
        hasRolled = true;
        storage.roll();
    }

    /** Lets go of all that may go. */
    void trim() {
        long held = isTight ? Long.MAX_VALUE : hold.lowest(storage.writer().position(), snapshotBytes);
        long upTo = Math.min(Math.max(counting, stored), lowestNeeded.applyAsLong(held) - 1);
        if (upTo > 0 || (upTo == 0 && hasRolled)) {
            noteLetGo(lowestNeeded.applyAsLong(0), upTo);
            storage.trim(upTo, isTight ? 0 : retention.keepBytes(), damagedEnd);
        }
    }

    private void noteLetGo(long needed, long upTo) {
        if (needed <= upTo && needed > letGoUpTo) {
            letGoUpTo = upTo;
            LOG.warn(
                    "node {} lets go of the log from slot {} on, though a member needs it behind the snapshot that it is being sent: {}."
                            + " The member gets a newer snapshot in its place",
                    self,
                    needed,
                    isTight ? "the disk has little room" : "too much log has gathered behind it");
        }
    }
}
