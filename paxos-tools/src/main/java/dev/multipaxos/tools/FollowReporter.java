package dev.multipaxos.tools;

import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.FollowStatus;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;

/**
 * Prints the events of {@code paxos backup --follow}. It also prints how far the backup lags behind the cluster:
 * periodically, and whenever the backup stalls or resumes.
 */
final class FollowReporter implements FollowListener {
    private final Output output;
    private final long everyNanos;
    private long dueNanos = System.nanoTime(); // guarded by this
    private boolean isStalled; // guarded by this

    FollowReporter(Output output, Duration every) {
        this.output = output;
        this.everyNanos = every.toNanos();
    }

    @Override
    public void event(String message) {
        output.progress(message);
    }

    @Override
    public synchronized void status(FollowStatus status) {
        if (System.nanoTime() - dueNanos < 0 && status.isStalled() == isStalled) {
            return;
        }
        dueNanos = System.nanoTime() + everyNanos;
        isStalled = status.isStalled();
        if (!output.isJson()) {
            output.progress(String.format(
                    Locale.ROOT,
                    "copied up to slot %d, lag %d slots and at most %.1f s%s",
                    status.copiedSlot(),
                    status.lagSlots(),
                    status.lag().toMillis() / 1_000.0,
                    isStalled ? ", STALLED" : ""));
            return;
        }
        output.json(json -> {
            json.writeStartObject();
            json.writeStringProperty(
                    "time", Instant.now().truncatedTo(ChronoUnit.MILLIS).toString());
            json.writeNumberProperty("copiedSlot", status.copiedSlot());
            json.writeNumberProperty("clusterSlot", status.clusterSlot());
            json.writeNumberProperty("lagSlots", status.lagSlots());
            json.writeNumberProperty("lagMillis", status.lag().toMillis());
            json.writeBooleanProperty("stalled", status.isStalled());
            json.writeStringProperty("reason", status.stall());
            json.writeEndObject();
        });
    }
}
