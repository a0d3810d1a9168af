package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Starts snapshots whenever the groups of a host have together executed slots for as long as a restart should replay.
 * The snapshots may take a tenth of that time. A group that knows its cost decides by itself. The other groups take
 * their snapshots one after another, the longest replay first, until that time is used up. A group that saves
 * directories takes no part, because a save costs too much to be made for the sake of other groups. Owned by the loop.
 */
final class ReplayLimiter {
    private record Candidate(HostedGroup<?, ?, ?> group, long replayNanos) {}

    private final LongAdder applyNanos = new LongAdder();
    private final List<Candidate> unmeasured = new ArrayList<>(); // The next one is the last.
    private long budgetNanos; // Negative if snapshots have taken longer than they should.

    /** {@return the apply time of all groups since the last round of snapshots} Any thread may add to it. */
    LongAdder applyNanos() {
        return applyNanos;
    }

    void startIfDue(Collection<HostedGroup<?, ?, ?>> groups) {
        if (applyNanos.sum() < Snapshots.REPLAY_NANOS_MAX) {
            return;
        }
        budgetNanos = Math.min(0, budgetNanos) + applyNanos.sumThenReset() / Snapshots.APPLY_PER_SNAPSHOT;
        unmeasured.clear();
        for (HostedGroup<?, ?, ?> group : groups) {
            RunningGroup run = group.savesDirectories() ? null : group.runningGroup();
            if (run != null && run.snapshots().costNanos() == 0) {
                unmeasured.add(new Candidate(group, run.snapshots().replayNanos()));
            } else if (run != null) {
                long costNanos = run.snapshots().costNanos();
                budgetNanos -= run.shortenReplay(() -> {}) ? costNanos : 0;
            }
        }
        unmeasured.sort(Comparator.comparingLong(Candidate::replayNanos));
        startNext(0);
    }

    private void startNext(long spentNanos) {
        budgetNanos -= spentNanos;
        boolean hasStarted = false;
        while (!hasStarted && budgetNanos > 0 && !unmeasured.isEmpty()) {
            RunningGroup run = unmeasured.remove(unmeasured.size() - 1).group().runningGroup();
            hasStarted = run != null
                    && run.shortenReplay(() -> startNext(run.snapshots().costNanos()));
        }
    }
}
