package dev.multipaxos.live;

import dev.multipaxos.ranges.RangeStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Derives requests per second from the counters that ranges report. Used by one thread at a time. */
final class CallRates {

    private Map<Integer, RangeStatus> before = Map.of();
    private long beforeNanos;

    /**
     * Records the next sample of the counters.
     *
     * @return the rate since the previous sample, by range number. A range is omitted if its leader has changed,
     *     because each host has its own counter. It is also omitted if the counter has decreased, as after a restart
     */
    Map<Integer, Double> next(List<RangeStatus> ranges, long nanos) {
        Map<Integer, Double> rates = new HashMap<>();
        Map<Integer, RangeStatus> now = new HashMap<>();
        for (RangeStatus range : ranges) {
            if (range.leader() == 0) {
                continue;
            }
            now.put(range.range(), range);
            RangeStatus earlier = before.get(range.range());
            if (earlier != null && earlier.leader() == range.leader() && earlier.calls() <= range.calls()) {
                rates.put(range.range(), (range.calls() - earlier.calls()) * 1e9 / Math.max(1, nanos - beforeNanos));
            }
        }
        before = now;
        beforeNanos = nanos;
        return rates;
    }

    void reset() {
        before = Map.of();
    }
}
