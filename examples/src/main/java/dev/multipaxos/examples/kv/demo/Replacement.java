package dev.multipaxos.examples.kv.demo;

import dev.multipaxos.MembershipChange.Stage;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/** Records how long a membership change spends in each stage. The caller must poll frequently. Not thread-safe. */
public final class Replacement {
    private final int removed;
    private final int added;
    private final Map<Stage, Long> nanos = new EnumMap<>(Stage.class);
    private Stage seen = Stage.WAITING;
    private long seenNanos;

    /**
     * Starts timing. Call this when the new server is started.
     *
     * @param removed the id of the dead server
     * @param added the id of the new server
     * @param nowNanos the current time
     */
    public Replacement(int removed, int added, long nowNanos) {
        this.removed = removed;
        this.added = added;
        this.seenNanos = nowNanos;
    }

    /**
     * Records the current stage. The time since the previous call is attributed to the previous stage.
     *
     * @param now the current stage
     * @param nowNanos the current time
     */
    public void recordStage(Stage now, long nowNanos) {
        nanos.merge(seen, nowNanos - seenNanos, Long::sum);
        seen = now;
        seenNanos = nowNanos;
    }

    private double seconds(Stage stage) {
        return nanos.getOrDefault(stage, 0L) / 1e9;
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "server %d by %d in %.1f s: waiting %.1f s, catching up %.1f s, proposed %.1f s, settling" + " %.1f s",
                removed,
                added,
                nanos.values().stream().mapToLong(Long::longValue).sum() / 1e9,
                seconds(Stage.WAITING),
                seconds(Stage.CATCHING_UP),
                seconds(Stage.PROPOSED),
                seconds(Stage.GOVERNS));
    }
}
