package dev.multipaxos.sql.machine;

import dev.multipaxos.sql.proto.SqlProto.ApplyReport;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The followers that are still applying the chunks of one batch, as they have told the leader. A linearizable read on
 * such a follower would have to wait for that work once the batch's last command is chosen. The leader therefore holds
 * that command back, but at most for as long again as its own work took. Thread-safe.
 */
final class BusyFollowers {
    /** How often a busy follower reports. */
    static final long REPORT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A follower that is silent for this long is not waited for, because it may have failed. */
    static final long SILENCE_NANOS = 5 * REPORT_NANOS;

    private final long batchId;
    private final long startNanos;
    private final Map<Long, Long> reportedNanos = new HashMap<>(); // by follower

    /** Creates an instance when the leader begins to apply the batch. */
    BusyFollowers(long batchId, long startNanos) {
        this.batchId = batchId;
        this.startNanos = startNanos;
    }

    synchronized void onReport(ApplyReport report, long nowNanos) {
        if (report.getBatch() != batchId) {
            return;
        }
        reportedNanos.values().removeIf(at -> nowNanos - at >= SILENCE_NANOS);
        if (report.getBusy()) {
            reportedNanos.put(report.getFollower(), nowNanos);
        } else {
            reportedNanos.remove(report.getFollower());
            notifyAll();
        }
    }

    /**
     * {@return how much longer the leader waits, unless another report arrives}
     *
     * @param doneNanos when the leader finished its own work
     */
    synchronized long delayNanos(long doneNanos, long nowNanos) {
        long untilSilence = reportedNanos.values().stream()
                .mapToLong(at -> SILENCE_NANOS - (nowNanos - at))
                .max()
                .orElse(0);
        return Math.max(0, Math.min(untilSilence, (doneNanos - startNanos) - (nowNanos - doneNanos)));
    }

    /** Waits for the followers. The leader calls this when it has finished its own work. */
    synchronized void await() throws InterruptedException {
        long doneNanos = System.nanoTime();
        for (long nanos = delayNanos(doneNanos, doneNanos);
                nanos > 0;
                nanos = delayNanos(doneNanos, System.nanoTime())) {
            TimeUnit.NANOSECONDS.timedWait(this, nanos);
        }
    }
}
