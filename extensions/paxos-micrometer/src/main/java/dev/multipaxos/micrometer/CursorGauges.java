package dev.multipaxos.micrometer;

import dev.multipaxos.CursorStatus;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.util.Delays;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps gauges for each cursor of the change feed. No event announces a cursor, so this class checks the status
 * periodically until the member stops. A status has at most 64 cursors, also on a host. Thread-safe.
 */
final class CursorGauges {
    private static final String SLOTS = "paxos.cursor.lag.slots";
    private static final String SIZE = "paxos.cursor.lag.size";
    private static final String LIMIT = "paxos.cursor.limit";

    private final StatusSource source;
    private final MeterSet meterSet;
    private final Duration interval;
    private final Map<String, List<Meter>> gauges = new HashMap<>(); // guarded by this
    private boolean isEnded; // guarded by this

    CursorGauges(StatusSource source, MeterSet meterSet, Duration interval) {
        this.source = source;
        this.meterSet = meterSet;
        this.interval = interval;
    }

    /** Registers the gauges of the current cursors, and follows later changes until {@link #end}. */
    void begin() {
        // An earlier member with the same tags may have registered gauges for cursors that were deleted since.
        List.of(SLOTS, SIZE, LIMIT).forEach(name -> meterSet.evictAll(name, "cursor"));
        refresh(source.status());
    }

    synchronized void end() {
        isEnded = true;
    }

    private synchronized void refresh(NodeStatus status) {
        if (isEnded || status.role() == NodeStatus.Role.STOPPED) {
            return;
        }
        Delays.executor(interval.toMillis(), TimeUnit.MILLISECONDS).execute(() -> refresh(source.status()));
        List<String> names =
                status.log().cursors().stream().map(CursorStatus::name).toList();
        gauges.forEach((name, meters) -> {
            if (!names.contains(name)) {
                meters.forEach(meterSet::remove);
            }
        });
        gauges.keySet().retainAll(names);
        names.forEach(name -> gauges.computeIfAbsent(name, this::register));
    }

    private List<Meter> register(String cursor) {
        return List.of(
                gauge(SLOTS, null, "Number of slots after the cursor", cursor, CursorStatus::lagSlots),
                gauge(SIZE, "bytes", "Size of the log after the cursor", cursor, CursorStatus::lagBytes),
                gauge(LIMIT, "bytes", "Most log that is kept for the cursor", cursor, CursorStatus::retainedBytesMax));
    }

    private Meter gauge(
            String name,
            @Nullable String unit,
            String description,
            String cursor,
            ToDoubleFunction<CursorStatus> value) {
        return meterSet.gauge(
                name,
                unit,
                description,
                Tags.of("cursor", cursor),
                () -> source.status().log().cursors().stream()
                        .filter(one -> one.name().equals(cursor))
                        .mapToDouble(value)
                        .findAny()
                        .orElse(Double.NaN));
    }
}
