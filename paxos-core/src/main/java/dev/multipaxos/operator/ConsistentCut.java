package dev.multipaxos.operator;

import dev.multipaxos.PaxosException;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Extends a full backup to a state that all groups had at one moment, as if the cluster had crashed at that moment.
 *
 * <p>The end of each group's log is confirmed twice, and the second round begins after the first has finished. If the
 * two rounds agree, the groups had exactly these logs between the rounds. That argument needs no clocks. The hosts are
 * asked to pause their proposals only so that the rounds can agree under load.
 */
final class ConsistentCut {
    /** The prefix of the group types of {@code paxos-ranges}, whose transactions span groups. */
    private static final String RANGES = "ranges/";

    /** The length of one pause. A pause ends by itself, so a backup that is killed cannot block the cluster. */
    private static final int PAUSE_MILLIS = 2_000;

    private static final int ROUNDS_PER_PAUSE = 4;
    private static final int ATTEMPTS_MIN = 3;

    /** Confirms the last slot of each group. */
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

    /** {@return whether a group is correct only together with the state that other groups had at the same moment} */
    static boolean isNeededBy(GroupEntry group) {
        return group.type().startsWith(RANGES);
    }

    void copy() throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        for (int attempt = 0; attempt < ATTEMPTS_MIN || System.nanoTime() - deadline < 0; attempt++) {
            copier.copyLogsUpTo(group -> Long.MAX_VALUE);
            confirm();
            task.await(copier, copier::groups, GroupCursor::isComplete);
            copier.copyLogsUpTo(group -> 0);
            Map<Integer, Long> cut = find();
            if (!cut.isEmpty() && copyUpTo(cut)) {
                return;
            }
        }
        throw new PaxosException.Unavailable("no backup was taken: the groups kept changing although the hosts were"
                + " asked to pause them, so no consistent state was found. Check that all hosts that lead groups are"
                + " reachable, and that they permit OPERATE for every group");
    }

    /** {@return the last slot of each group and of the catalog at one moment; empty if the groups kept changing} */
    private Map<Integer, Long> find() throws IOException {
        copier.hosts().pause(PAUSE_MILLIS);
        try {
            return repeatUntilEqual(this::confirm);
        } finally {
            copier.hosts().pause(0);
        }
    }

    /** {@return the result of two consecutive rounds that agree; empty if a few rounds produce no such pair} */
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

    private Map<Integer, Long> confirm() throws IOException {
        copier.all().forEach(GroupCursor::reconfirm);
        GroupCursor catalog = copier.catalog();
        task.await(copier, copier::all, group -> group.equals(catalog) ? group.isComplete() : group.isConfirmed());
        return slots(GroupCursor::confirmedSlot);
    }

    /** {@return whether the backup now ends at the cut} It does not if a group's log was trimmed in the meantime. */
    private boolean copyUpTo(Map<Integer, Long> cut) throws IOException {
        copier.copyLogsUpTo(group -> cut.getOrDefault(group.id(), 0L));
        task.await(copier, copier::groups, group -> group.slot() >= cut.getOrDefault(group.id(), 0L));
        Map<Integer, Long> copied = slots(GroupCursor::slot);
        copied.put(BootstrapConfig.CATALOG, cut.get(BootstrapConfig.CATALOG)); // Only its list of groups matters.
        return copied.equals(cut);
    }

    private Map<Integer, Long> slots(ToLongFunction<GroupCursor> slot) {
        Map<Integer, Long> slots = new HashMap<>();
        copier.all().forEach(group -> slots.put(group.id(), slot.applyAsLong(group)));
        return slots;
    }
}
