package dev.multipaxos.operator.backup;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Adds each group's log to a full backup, until the backup shows a state that all groups had at one moment. The result
 * is the same as if the cluster had crashed at that moment.
 *
 * <p>The moment is found in rounds. In each round, a quorum of every group confirms the current end of the group's log.
 * If a round finds the same slots as the round before, these slots are the state at the start of that round: they
 * include every command that was acknowledged before the round, and all of them were chosen before the round. That
 * argument needs no clocks. The hosts are asked to pause their proposals, because under load every round would
 * otherwise find new slots. Correctness does not depend on the pause. The logs are copied up to the slots after the
 * pause, so its length does not depend on the amount of data.
 */
final class ConsistentCut {
    /** The first attempts pause the hosts for at most this long, which suffices unless links or hosts are slow. */
    private static final int BRIEF_PAUSE_MILLIS = 600;

    private static final int BRIEF_ATTEMPTS = 4;

    /** Later attempts pause the hosts for up to this long per round. A killed backup thus cannot block them. */
    private static final int PAUSE_MILLIS = 5_000;

    private static final int ROUNDS_PER_PAUSE = 4;
    private static final int ATTEMPTS_MIN = BRIEF_ATTEMPTS + 3;

    /** Confirms the end of each group's log. Returns these slots by group id. */
    interface Round {
        Map<Integer, Long> confirm() throws IOException;
    }

    private final HostCopier copier;
    private final HostBackupTask task;
    private final Duration timeout;

    ConsistentCut(HostCopier copier, HostBackupTask task, Duration timeout) {
        this.copier = copier;
        this.task = task;
        this.timeout = timeout;
    }

    /**
     * Copies the logs up to a common moment.
     *
     * @param insists whether long pauses follow if the brief ones fail
     * @return whether a moment was found
     */
    boolean copy(boolean insists) throws IOException {
        copier.allowLogs();
        long deadline = System.nanoTime() + timeout.toNanos();
        int attempts = insists ? ATTEMPTS_MIN : BRIEF_ATTEMPTS;
        for (int attempt = 0; attempt < attempts || (insists && System.nanoTime() - deadline < 0); attempt++) {
            // Catch up first. This also gives the hosts time to work off the commands that the last pause has queued.
            copier.all().forEach(GroupCursor::reconfirm);
            task.await(copier, copier::all, GroupCursor::isComplete);
            Map<Integer, Long> cut = findWhilePaused(attempt < BRIEF_ATTEMPTS);
            if (!cut.isEmpty() && copyUpTo(cut)) {
                return true;
            }
        }
        return false;
    }

    /** {@return the slots at which the logs ended at one moment; empty if none was found} */
    private Map<Integer, Long> findWhilePaused(boolean isBrief) throws IOException {
        try {
            if (isBrief) {
                copier.hosts().pause(BRIEF_PAUSE_MILLIS);
            }
            return repeatUntilEqual(() -> {
                if (!isBrief) {
                    copier.hosts().pause(PAUSE_MILLIS);
                }
                return confirmRound();
            });
        } finally {
            copier.hosts().pause(0);
        }
    }

    /**
     * {@return whether the copied logs now end at these slots} They do not if a group has needed a newer snapshot, or
     * was removed before its log was copied.
     */
    private boolean copyUpTo(Map<Integer, Long> cut) throws IOException {
        copier.stopAtConfirmed(true);
        task.run(copier, copier::all, GroupCursor::isComplete);
        copier.stopAtConfirmed(false);
        return cut.equals(slots(GroupCursor::slot));
    }

    /**
     * Runs rounds until two consecutive rounds return the same slots, and returns those slots. Returns an empty map if
     * that does not happen within a few rounds.
     */
    static Map<Integer, Long> repeatUntilEqual(Round rounds) throws IOException {
        Map<Integer, Long> before = rounds.confirm();
        for (int round = 1; round < ROUNDS_PER_PAUSE; round++) {
            Map<Integer, Long> after = rounds.confirm();
            if (after.equals(before)) {
                return after;
            }
            before = after;
        }
        return Map.of();
    }

    /** Confirms the end of every log. The catalog is also copied, because it may list new groups. */
    private Map<Integer, Long> confirmRound() throws IOException {
        copier.all().forEach(GroupCursor::reconfirm);
        task.await(
                copier,
                copier::all,
                group -> group.equals(copier.catalog()) ? group.isComplete() : group.isConfirmed());
        return slots(group -> Math.max(group.slot(), group.confirmedSlot()));
    }

    private Map<Integer, Long> slots(Function<GroupCursor, Long> slot) {
        return copier.all().stream().collect(Collectors.toMap(GroupCursor::id, slot));
    }
}
