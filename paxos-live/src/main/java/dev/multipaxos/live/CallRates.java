package dev.multipaxos.live;

import dev.multipaxos.ranges.RangeStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Makes calls a second of the counts that ranges tell. Used by one thread at a time. */
final class CallRates {

    private Map<Integer, RangeStatus> before = Map.of();
    private long beforeNanos;

    /**
     * Takes the next counts.
     *
     * @return the rate since the last counts, by the number of the range. A range is missing if its two counts cannot be
     *     compared: each host counts for itself, and begins anew when it starts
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

    void forget() {
        before = Map.of();
    }
}
