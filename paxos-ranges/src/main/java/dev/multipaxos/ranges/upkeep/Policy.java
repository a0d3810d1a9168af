package dev.multipaxos.ranges.upkeep;

import java.time.Duration;

/**
 * When ranges split and merge by themselves; {@code RangeServer.Builder} explains each value.
 *
 * @param splitBytes a larger range splits
 * @param splitCallsPerSecond a busier range splits
 * @param splitAfter for how long it must have been so busy
 * @param mergeAfter for how long two small neighbours must have been quiet
 */
public record Policy(long splitBytes, long splitCallsPerSecond, Duration splitAfter, Duration mergeAfter) {

    /** {@return two neighbours merge only below this size, so that they do not split again soon} */
    long mergeBytes() {
        return splitBytes / 4;
    }

    /** {@return two neighbours are quiet below this rate} */
    double mergeCallsPerSecond() {
        return splitCallsPerSecond / 10.0;
    }
}
