package dev.multipaxos.live;

import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.util.OneLineLog;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the most recent status of the ranges. A query may take as long as the client's timeout, so {@link #poll} never
 * waits: it only starts a background refresh. At most one refresh runs at a time. No query is sent unless {@code poll}
 * is called. Thread-safe; all state is guarded by {@code this}.
 */
final class RangeStatusCache implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(RangeStatusCache.class);
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** After this long without a poll, the previous sample is too old to give a current rate. */
    private static final long UNWATCHED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Supplier<List<RangeStatus>> status;
    private final LongSupplier nanos;
    private final CallRates rates = new CallRates();

    private List<Map<String, @Nullable Object>> ranges = List.of(); // empty until the first response
    private long rangesNanos; // when the cached status was requested
    private String problem = ""; // why the last query failed
    private @Nullable Thread refreshThread;
    private long requestedNanos;
    private long endedNanos;
    private boolean closed;

    RangeStatusCache(Supplier<List<RangeStatus>> status, LongSupplier nanos) {
        this.status = status;
        this.nanos = nanos;
        this.endedNanos = nanos.getAsLong() - PAUSE_NANOS;
    }

    /** {@return the cached status, for {@link Json}} */
    synchronized Map<String, Object> poll() {
        long now = nanos.getAsLong();
        if (refreshThread == null && !closed && now - endedNanos >= PAUSE_NANOS) {
            if (now - endedNanos > UNWATCHED_NANOS) {
                rates.reset();
            }
            requestedNanos = now;
            Thread thread = new Thread(this::queryStatus, "paxos-live-ranges");
            thread.setDaemon(true);
            thread.start();
            refreshThread = thread;
        }
        return Map.of(
                "ranges",
                ranges,
                "ageMillis",
                ranges.isEmpty() ? 0 : TimeUnit.NANOSECONDS.toMillis(now - rangesNanos),
                "waitingMillis",
                refreshThread == null ? 0 : TimeUnit.NANOSECONDS.toMillis(now - requestedNanos),
                "problem",
                problem);
    }

    private void queryStatus() {
        try {
            onResponse(status.get());
        } catch (RuntimeException e) {
            LOG.debug("failed to list the ranges", e);
            failed(e);
        }
    }

    /**
     * Stores a response. The request counters in the response are treated as if they were read when the query started.
     * That is accurate even for a slow query: the responsive ranges answer at once, and the rest of the time is spent
     * waiting for the unresponsive ones.
     */
    private synchronized void onResponse(List<RangeStatus> response) {
        Map<Integer, Double> perSecond = rates.next(response, requestedNanos);
        ranges = response.stream()
                .map(range -> fields(range, perSecond.get(range.range())))
                .toList();
        rangesNanos = requestedNanos;
        problem = "";
        ended();
    }

    private synchronized void failed(RuntimeException failure) {
        problem = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        ended();
    }

    private void ended() {
        endedNanos = nanos.getAsLong();
        refreshThread = null;
    }

    private static Map<String, @Nullable Object> fields(RangeStatus range, @Nullable Double callsPerSecond) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("range", range.range());
        fields.put("start", shownStart(range));
        fields.put("pinned", range.pinned());
        fields.put("answers", range.answers());
        fields.put("hosts", range.hosts());
        fields.put("leader", range.leader());
        fields.put("bytes", range.bytes());
        fields.put("rate", callsPerSecond == null ? null : Math.round(callsPerSecond * 10) / 10.0);
        fields.put("held", range.held());
        fields.put("decided", range.decided());
        fields.put("transferring", range.transferring());
        return fields;
    }

    /** A range that was split automatically begins at a stored key, which is the user's data. */
    private static String shownStart(RangeStatus range) {
        int slash = range.start().indexOf('/');
        return range.pinned() || slash < 0 ? range.start() : range.start().substring(0, slash) + "/…";
    }

    /** Interrupts the pending query and prevents further ones. */
    @Override
    public synchronized void close() {
        closed = true;
        if (refreshThread != null) {
            refreshThread.interrupt();
        }
    }
}
