package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.Retention;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.StorageException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the journal short. A segment can go only when every group can do without it, so a sweep visits them all: each
 * takes a snapshot if it has executed something, and says again what touches no slot. What a group still needs of the
 * time before the last sweep is appended again, be it that the group has stopped, lacks a quorum, or cannot write a
 * snapshot. Then the storage is trimmed once. On a full disk the sweep pauses until its next step fits.
 *
 * <p>Owned by the storage thread, which does a little of it between two forces.
 */
final class JournalSweep {

    /** The next sweep waits until four times as much is new as the last one has written a second time. */
    private static final int NEW_FOR_EACH_REPEATED = 4;

    private static final int ASKED_MAX = 256;
    private static final int STEP_BYTES = 128 << 10;

    /** About the most that a group appends again besides its snapshot and its log. */
    private static final int RESTATED_BYTES = 512;

    /** Where room is short or the journal damaged, sweeps are so far apart, and wait no longer for a snapshot. */
    private static final long URGENT_NANOS = 10_000_000_000L;

    private final SharedJournal journal;
    private final Retention retention;
    private final Runnable begun;
    private final ArrayDeque<GroupStorage> unvisited = new ArrayDeque<>();
    private final Set<GroupStorage> asked = new LinkedHashSet<>(); // for a snapshot
    private final ArrayDeque<GroupStorage> ready = new ArrayDeque<>();
    private final List<GroupTrim> trims = new ArrayList<>();
    private @Nullable LogCopy copy;
    private boolean isUnderWay;
    private boolean isImpatient; // snapshots have not come, so this sweep waits for no more
    private boolean wasTight; // when the last sweep began
    private long begunPosition;
    private long askedPosition; // when a snapshot was last asked for, or came
    private long askedNanos;
    private long endedPosition;
    private long repeatedBytes;
    private long urgentBelow; // nothing below this position is kept for its own sake; 0 if the sweep is not urgent

    /**
     * Begins behind what the start has read.
     *
     * @param begun is run when a sweep begins
     * @param foundBytes how much of the journal the start has found that no snapshot stands for
     */
    JournalSweep(SharedJournal journal, Retention retention, Runnable begun, long foundBytes, long nowNanos) {
        this.journal = journal;
        this.retention = retention;
        this.begun = begun;
        this.begunPosition = journal.position() - foundBytes;
        this.endedPosition = begunPosition;
        this.askedNanos = nowNanos - URGENT_NANOS;
    }

    boolean hasWork() {
        return isUnderWay && (mayAppend() || isComplete() || mayVisit());
    }

    private boolean isComplete() {
        return copy == null && ready.isEmpty() && asked.isEmpty() && unvisited.isEmpty();
    }

    /** {@return whether a group waits for its records to be appended again, and the disk has room for the next step} */
    private boolean mayAppend() {
        GroupStorage next = copy != null ? copy.part() : ready.peek();
        if (next == null) {
            return false;
        }
        long logBytes = copy == null ? 0 : Math.min(next.logBytes(), GroupStorage.READ_BYTES);
        return journal.hasRoomFor(logBytes + next.snapshots().smallBytes() + RESTATED_BYTES);
    }

    private boolean mayVisit() {
        return !unvisited.isEmpty() && asked.size() < ASKED_MAX;
    }

    /** {@return how much of the journal stays for members that lag} */
    long keepBytes() {
        return isTight() ? 0 : Math.min(retention.keepBytes(), journal.position() - urgentBelow);
    }

    void step(long nowNanos) throws StorageException {
        journal.measureRoom();
        if (!isUnderWay) {
            beginIfDue(nowNanos);
            return;
        }
        boolean waitsTooLong = journal.position() - askedPosition > intervalBytes()
                || (isTight() && nowNanos - askedNanos > URGENT_NANOS);
        if (waitsTooLong) {
            isImpatient |= !asked.isEmpty();
            ready.addAll(asked);
            asked.clear();
        }
        while (mayVisit()) {
            visit(unvisited.remove(), nowNanos);
        }
        long until = repeatedBytes + STEP_BYTES;
        while (repeatedBytes < until && mayAppend()) {
            if (copy == null) {
                pass(ready.remove());
            } else {
                goOn(copy);
            }
            journal.measureRoom();
        }
        if (isComplete()) {
            end(nowNanos);
        }
    }

    private long intervalBytes() {
        return retention.snapshotEveryBytes() + NEW_FOR_EACH_REPEATED * repeatedBytes;
    }

    private boolean isTight() {
        return journal.space().level() != DiskSpace.Level.PLENTY;
    }

    private void beginIfDue(long nowNanos) throws StorageException {
        long urgent = 0;
        if (nowNanos - askedNanos >= URGENT_NANOS) {
            // A sweep that writes more than has come since the last one only fills the disk.
            wasTight &= isTight();
            boolean mayMakeRoom =
                    isTight() && (!wasTight || journal.position() - endedPosition > repeatedBytes + STEP_BYTES);
            urgent = mayMakeRoom ? journal.position() : journal.takeDamage();
        }
        if (journal.takeRolled()) { // a key rotation is being finished, so nothing older may stay
            journal.sync();
            urgent = journal.position();
        }
        if (urgent > 0 || journal.position() - begunPosition >= intervalBytes()) {
            journal.sync();
            isUnderWay = true;
            isImpatient = false;
            wasTight = isTight();
            urgentBelow = Math.min(urgent, journal.position());
            begunPosition = journal.position();
            repeatedBytes = 0;
            unvisited.addAll(journal.parts().values());
            begun.run();
        }
    }

    private void visit(GroupStorage part, long nowNanos) {
        GroupStorage.Owner owner = part.owner();
        if (owner == null || !part.wantsSnapshot()) {
            ready.add(part);
            return;
        }
        (isImpatient ? ready : asked).add(part);
        askedPosition = journal.position();
        askedNanos = nowNanos;
        owner.takeSnapshot(() -> journal.later(() -> {
            if (asked.remove(part)) {
                ready.add(part);
            }
        }));
    }

    /** A disk that is nearly full has no room for a second copy of a long log. */
    private void pass(GroupStorage part) throws StorageException {
        long last = part.pass(urgentBelow > 0);
        if (last == 0 || part.logBytes() > journal.space().usableBytes() / 2) {
            restate(part, 0);
        } else {
            copy = new LogCopy(journal, part, last);
        }
    }

    private void goOn(LogCopy under) throws StorageException {
        repeatedBytes += under.step();
        if (under.isOver()) {
            if (!under.isWhole()) {
                under.part().cannotBeCopied();
            }
            copy = null;
            restate(under.part(), under.isWhole() ? begunPosition : 0);
        }
    }

    private void restate(GroupStorage part, long copiedFrom) throws StorageException {
        repeatedBytes += part.restate();
        trims.add(new GroupTrim(part.number(), part.trimmedUpTo(part.number()), begunPosition, copiedFrom));
    }

    private void end(long nowNanos) throws StorageException {
        trims.removeIf(trim -> !journal.has(trim.group()));
        journal.sync();
        journal.storage().trimGroups(trims, keepBytes());
        trims.forEach(trim -> journal.part(trim.group()).trimmed(trim.upTo()));
        trims.clear();
        isUnderWay = false;
        endedPosition = journal.position();
        askedNanos = nowNanos;
    }
}
