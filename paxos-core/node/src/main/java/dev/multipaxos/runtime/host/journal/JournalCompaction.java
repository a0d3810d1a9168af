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
 * Compacts the shared journal. A segment can be deleted only when no group needs it, so a compaction visits all groups.
 * Each group that has executed commands takes a snapshot. Every group appends a new copy of the state that belongs to
 * no slot, such as its promise. A group that has stopped, lacks a quorum or cannot write a snapshot might still need
 * records from before the last compaction. Those records are appended again too. Finally, the storage is trimmed once
 * for all groups. On a full disk, the compaction pauses until its next step fits.
 *
 * <p>Owned by the storage thread, which runs a small step of the compaction between two fsyncs.
 */
final class JournalCompaction {

    /**
     * The more a compaction has rewritten, the longer the next compaction waits: for each rewritten byte, the journal
     * must grow by this many additional bytes. As a result, compactions cause only a limited share of all writes.
     */
    private static final int NEW_FOR_EACH_REPEATED = 4;

    private static final int REQUESTED_MAX = 256;
    private static final int STEP_BYTES = 128 << 10;

    /**
     * The approximate maximum number of bytes that a group appends again in a compaction, not counting its snapshot and
     * its log.
     */
    private static final int RESTATED_BYTES = 512;

    /**
     * The interval between compactions while disk space is low. This is then also the longest time that a compaction
     * waits for a snapshot.
     */
    private static final long URGENT_NANOS = 10_000_000_000L;

    private final SharedJournal journal;
    private final Retention retention;
    private final Runnable onStart;
    private final ArrayDeque<GroupStorage> unvisited = new ArrayDeque<>();
    private final Set<GroupStorage> requested = new LinkedHashSet<>(); // The groups that were asked for a snapshot.
    private final ArrayDeque<GroupStorage> ready = new ArrayDeque<>();
    private final List<GroupTrim> trims = new ArrayList<>();
    private final List<GroupStorage> unrepaired = new ArrayList<>(); // A repair could not copy their logs.
    private @Nullable LogRelocation copy;
    private boolean isInProgress;
    private boolean isRepair; // The journal has lost data, so even a short log needs a snapshot.
    private boolean hasTimedOut; // Snapshot requests have timed out, so this compaction waits for no more snapshots.
    private boolean wasSpaceLow; // Whether disk space was low when the last compaction began.
    private long startPosition;
    private long requestedPosition; // The journal position at the last snapshot request.
    private long requestedNanos;
    private long endedPosition;
    private long repeatedBytes;
    private long fetchBytes; // The size of the snapshots that the next compaction would fetch, when last added up.
    // The journal below this position is not retained for lagging members. 0 if the compaction is not urgent.
    private long urgentBelow;

    /**
     * Creates an instance after the journal has been replayed.
     *
     * @param onStart runs when a compaction begins
     */
    JournalCompaction(SharedJournal journal, Runnable onStart, long nowNanos) {
        this.journal = journal;
        this.retention = journal.retention();
        this.onStart = onStart;
        this.startPosition = journal.position() - journal.grownBytes();
        this.endedPosition = startPosition;
        this.requestedNanos = nowNanos - URGENT_NANOS;
    }

    boolean hasWork() {
        return isInProgress && (mayAppend() || isComplete() || mayVisit());
    }

    private boolean isComplete() {
        return copy == null && ready.isEmpty() && requested.isEmpty() && unvisited.isEmpty();
    }

    /** {@return whether a group is waiting for its records to be appended again, and the next step fits on the disk} */
    private boolean mayAppend() {
        GroupStorage next = copy != null ? copy.part() : ready.peek();
        if (next == null) {
            return false;
        }
        long logBytes = copy == null ? 0 : Math.min(next.logBytes(), GroupStorage.READ_BYTES);
        return journal.hasSpaceFor(logBytes + next.snapshots().smallBytes() + RESTATED_BYTES);
    }

    private boolean mayVisit() {
        return !unvisited.isEmpty() && requested.size() < REQUESTED_MAX;
    }

    /** {@return how many bytes of the journal are retained for lagging members} */
    long keepBytes() {
        return isSpaceLow() ? 0 : Math.min(retention.keepBytes(), Math.max(0, journal.position() - urgentBelow));
    }

    void step(long nowNanos) throws StorageException {
        journal.measureFreeSpace();
        if (!isInProgress) {
            beginIfDue(nowNanos);
            return;
        }
        boolean waitsTooLong = journal.position() - requestedPosition > intervalBytes()
                || (isSpaceLow() && nowNanos - requestedNanos > URGENT_NANOS);
        if (waitsTooLong) {
            hasTimedOut |= !requested.isEmpty();
            ready.addAll(requested);
            requested.clear();
        }
        while (mayVisit()) {
            visit(unvisited.remove(), nowNanos);
        }
        long until = repeatedBytes + STEP_BYTES;
        while (repeatedBytes < until && mayAppend()) {
            if (copy == null) {
                pass(ready.remove());
            } else {
                continueCopy(copy);
            }
            journal.measureFreeSpace();
        }
        if (isComplete()) {
            end(nowNanos);
        }
    }

    private long intervalBytes() {
        return retention.snapshotEveryBytes() + NEW_FOR_EACH_REPEATED * repeatedBytes;
    }

    /** A witness fetches each snapshot, so it waits until the log is at least as large, unless disk space is low. */
    private boolean isJournalLong() {
        long grownBytes = journal.position() - startPosition;
        if (grownBytes < intervalBytes()) {
            return false;
        }
        if (grownBytes >= fetchBytes) {
            fetchBytes = journal.parts().values().stream()
                    .mapToLong(GroupStorage::fetchBytes)
                    .sum();
        }
        return grownBytes >= fetchBytes || isSpaceLow();
    }

    private boolean isSpaceLow() {
        return journal.space().level() != DiskSpace.Level.PLENTY;
    }

    private void beginIfDue(long nowNanos) throws StorageException {
        long urgent = journal.takeDamage();
        if (!unrepaired.isEmpty() && unrepaired.stream().allMatch(GroupStorage::hasUntrimmed)) {
            urgent = Math.max(urgent, urgentBelow); // Later snapshots cover the slots that were in flight.
        }
        isRepair = urgent > 0;
        if (nowNanos - requestedNanos >= URGENT_NANOS) {
            // While space stays low, wait until the journal has grown by more than the last compaction rewrote, or
            // a late snapshot has released a log. Compacting sooner would only fill the disk.
            wasSpaceLow &= isSpaceLow();
            boolean hasGrown = journal.position() - endedPosition > repeatedBytes + STEP_BYTES;
            boolean mayMakeRoom = isSpaceLow() && (!wasSpaceLow || hasGrown || journal.hasNewObsolete());
            urgent = mayMakeRoom ? journal.position() : urgent;
        }
        if (journal.takeRolled()) { // A key rotation is finishing, so no older segment may remain.
            journal.sync();
            urgent = journal.position();
        }
        if (urgent > 0 || isJournalLong()) {
            journal.sync();
            isInProgress = true;
            unrepaired.clear();
            hasTimedOut = false;
            wasSpaceLow = isSpaceLow();
            // A lost segment may end with the storage's own records, which journal.position() does not count yet.
            urgentBelow = Math.min(urgent, journal.storage().durablePosition());
            startPosition = journal.position();
            repeatedBytes = 0;
            fetchBytes = 0;
            unvisited.addAll(journal.parts().values());
            onStart.run();
        }
    }

    private void visit(GroupStorage part, long nowNanos) {
        GroupStorage.Owner owner = part.owner();
        if (owner == null || !(isRepair ? part.hasLog() : part.wantsSnapshot())) {
            ready.add(part);
            return;
        }
        (hasTimedOut ? ready : requested).add(part);
        requestedPosition = journal.position();
        requestedNanos = nowNanos;
        owner.takeSnapshot(() -> journal.later(() -> {
            if (requested.remove(part)) {
                ready.add(part);
            }
        }));
    }

    /** Starts to copy a group's log, if that is needed. A long log is not copied if the disk is nearly full. */
    private void pass(GroupStorage part) throws StorageException {
        long last = part.pass(urgentBelow > 0);
        boolean isTooLong = last > 0 && part.logBytes() > journal.space().usableBytes() / 2;
        part.setTooLong(isTooLong);
        if (last == 0 || isTooLong) {
            restate(part, 0);
        } else {
            copy = new LogRelocation(journal, part, last);
        }
    }

    private void continueCopy(LogRelocation under) throws StorageException {
        repeatedBytes += under.step();
        if (under.isDone()) {
            if (!under.isComplete()) {
                under.part().cannotBeCopied();
                if (isRepair) {
                    unrepaired.add(under.part());
                }
            }
            copy = null;
            restate(under.part(), under.isComplete() ? startPosition : 0);
        }
    }

    private void restate(GroupStorage part, long copiedFrom) throws StorageException {
        repeatedBytes += part.restate();
        trims.add(new GroupTrim(part.number(), part.trimmedUpTo(part.number()), startPosition, copiedFrom));
    }

    private void end(long nowNanos) throws StorageException {
        trims.removeIf(trim -> !journal.has(trim.group()));
        journal.sync();
        journal.storage().trimGroups(trims, keepBytes());
        trims.forEach(trim -> journal.part(trim.group()).trimmed(trim.upTo()));
        journal.setNewObsolete(journal.parts().values().stream().anyMatch(GroupStorage::hasUntrimmed));
        trims.clear();
        journal.compacted();
        isInProgress = false;
        endedPosition = journal.position();
        requestedNanos = nowNanos;
    }
}
