package dev.multipaxos.runtime.snapshot;

import dev.multipaxos.retry.Backoff;
import dev.multipaxos.runtime.execution.Applier;

/**
 * Whether a snapshot is to take the place of what the disk has lost. Such a snapshot is taken though nothing may have been executed
 * since the last one, and taken again if it fails. From then on every trim lets go of what is damaged, as soon as that is obsolete
 * and not in the segment in use ({@link JournalTrim}). Owned by the event loop.
 */
final class Repair {

    /** A repair that failed is tried again after so many sweeps, a second; the pause doubles with each that fails. */
    private static final int PAUSE_SWEEPS = 50;

    private static final int PAUSE_SWEEPS_MAX = 64 * PAUSE_SWEEPS; // which makes it about a minute

    private final Applier apply;
    private final JournalTrim trim;
    private final long chosenUpTo; // no snapshot below stands for all that the disk has lost
    private final long damagedSlot; // the last of which the start has found records lost
    private final long lostUpTo; // a member's snapshot that ends below does not stand for all that is lost or trimmed

    private boolean due; // a snapshot is to be taken though nothing was executed since the last
    private boolean running; // the snapshot that is being taken is a repair
    private long repairedSlot = -1; // what was executed when the last one was begun that has not failed
    private int pause; // so many sweeps until the next attempt
    private int failures; // of repairs, in a row

    /**
     * Begins.
     *
     * @param past what the disk has lost before
     * @param apply says how far the state machine is
     * @param trim lets go of what is damaged
     */
    Repair(Past past, Applier apply, JournalTrim trim) {
        this.apply = apply;
        this.trim = trim;
        this.chosenUpTo = past.chosenUpTo();
        this.damagedSlot = past.damagedUpTo();
        this.lostUpTo = Math.max(past.damagedUpTo(), past.trimmedUpTo());
        boolean snapshotLost = past.snapshot().slot() < past.trimmedUpTo() && !apply.isDurable();
        this.due = past.isDamaged() || snapshotLost;
    }

    /** {@return whether something is lost for which no snapshot was begun yet} */
    boolean isDue() {
        return due;
    }

    /** {@return whether the state machine has not got back yet what the disk had lost of the log; any thread} */
    boolean isRebuilding() {
        return apply.executedUpTo() < chosenUpTo;
    }

    /** {@return what is told to who asks for a snapshot meanwhile} */
    IllegalStateException refusal() {
        return new IllegalStateException(
                "the node has lost a part of its log or its snapshot, and is getting it back from"
                        + " the other members. It can take a snapshot again when it has executed slot " + chosenUpTo);
    }

    /**
     * Looks whether it is time, once in a few ticks.
     *
     * @param taking whether a snapshot is being taken, for whatever reason
     * @return whether the repair begins now, with another one
     */
    boolean sweep(boolean taking) {
        if (pause > 0) {
            pause--;
            return false;
        }
        if (!due || taking || isRebuilding() || apply.executedUpTo() < damagedSlot) {
            return false;
        }
        due = false;
        repairedSlot = apply.executedUpTo();
        begin();
        return true;
    }

    /** The snapshot that is begun now takes the place of one that is lost, or may be: if it fails, there must be another. */
    void begin() {
        running = true;
    }

    /** {@return whether the snapshot that is being taken is a repair} */
    boolean isRunning() {
        return running;
    }

    /** The snapshot that was being taken is there, or was not needed. */
    void succeeded() {
        failures = running ? 0 : failures;
        running = false;
    }

    /** The snapshot that was being taken has failed. */
    void failed() {
        repairedSlot = -1;
        if (running) {
            due = true;
            pause = (int) Backoff.delay(PAUSE_SWEEPS, PAUSE_SWEEPS_MAX, failures);
            failures++;
        }
        running = false;
    }

    /** A member's snapshot was restored, and stands for what is lost if it goes far enough. */
    void installed(long slot) {
        due &= slot < lostUpTo;
    }

    /**
     * The journal has lost something below a position. The storage says so again and again; another snapshot is taken only if that
     * can help more than the last one did.
     *
     * @return whether it can
     */
    boolean onJournalDamaged(long upTo) {
        boolean helps = upTo > trim.damagedEnd() || apply.executedUpTo() > repairedSlot;
        if (helps) {
            trim.damaged(upTo);
            due = true;
        }
        return helps;
    }

    /**
     * A snapshot is lost, which the journal needs if the state machine has no store of its own.
     *
     * @return whether it does
     */
    boolean onSnapshotDamaged(long slot) {
        boolean needed = slot >= trim.counting() && !apply.isDurable();
        due |= needed;
        return needed;
    }
}
