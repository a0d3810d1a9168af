package dev.multipaxos.operator;

import dev.multipaxos.PaxosException;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Adds each group's log to a full backup, until the backup shows a state that all groups had at one moment. The result
 * is the same as if the cluster had crashed at that moment.
 *
 * <p>The logs are copied in rounds. In each round, a quorum of every group confirms the current end of the group's log,
 * and the log is copied up to that slot. If a round adds no commands, the backup shows the state at the start of that
 * round. The backup then has every command that was acknowledged before the round, and every command in the backup was
 * chosen before the round. That argument needs no clocks. The hosts are asked to pause their proposals, because under
 * load every round would otherwise add commands. Correctness does not depend on the pause.
 */
final class ConsistentCut {
    /** The prefix of the group types of {@code paxos-ranges}, whose transactions span groups. */
    private static final String RANGES = "ranges/";

    /** The length of one pause. A pause ends by itself, so a backup that is killed cannot block the cluster. */
    private static final int PAUSE_MILLIS = 5_000;

    private static final int ROUNDS_PER_PAUSE = 4;
    private static final int ATTEMPTS_MIN = 3;

    /**
     * Copies each group's log up to its newly confirmed end. Returns, for each group id, the last slot that contains
     * commands.
     */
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

    /** {@return whether a group can be restored correctly only if other groups are restored to the same moment} */
    static boolean isNeededBy(GroupEntry group) {
        return group.type().startsWith(RANGES);
    }

    void copy() throws IOException {
        copier.allowLogs();
        long deadline = System.nanoTime() + timeout.toNanos();
        for (int attempt = 0; attempt < ATTEMPTS_MIN || System.nanoTime() - deadline < 0; attempt++) {
            copyRound(); // Catch up first, so that the pause is short.
            if (copyWhilePaused()) {
                return;
            }
        }
        throw new PaxosException.Unavailable("no backup was taken: the groups kept changing although the hosts were"
                + " asked to pause them, so no consistent state was found. Check that all hosts that lead groups are"
                + " reachable, and that they permit OPERATE for every group");
    }

    /** {@return whether the copied logs now end at one moment} */
    private boolean copyWhilePaused() throws IOException {
        try {
            Round paused = () -> {
                copier.hosts().pause(PAUSE_MILLIS);
                return copyRound();
            };
            return !repeatUntilEqual(paused).isEmpty();
        } finally {
            copier.hosts().pause(0);
        }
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

    /** Copies every log up to a newly confirmed slot. {@return the last slot with commands, for each group} */
    private Map<Integer, Long> copyRound() throws IOException {
        copier.all().forEach(GroupCursor::reconfirm);
        task.await(copier, copier::all, GroupCursor::isComplete);
        return copier.all().stream().collect(Collectors.toMap(GroupCursor::id, GroupCursor::commandSlot));
    }
}
