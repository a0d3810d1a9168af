package dev.multipaxos.ranges.upkeep;

import java.time.Duration;

/**
 * The thresholds for automatic splits and merges; {@code RangeServer.Builder} explains each value.
 *
 * @param splitBytes the size above which a range splits
 * @param splitCallsPerSecond the request rate above which a range splits
 * @param splitAfter how long the request rate must stay above that threshold before the range splits
 * @param mergeAfter how long two small adjacent ranges must have low load before they merge
 */
public record Policy(long splitBytes, long splitCallsPerSecond, Duration splitAfter, Duration mergeAfter) {

    /**
     * {@return the size that an oversized range keeps when it splits} The range keeps its lower keys. It keeps more
     * than half of {@code splitBytes}, for two reasons. The upper keys must be copied to the new range, so a split is
     * cheaper if there are fewer of them. And if keys are inserted in ascending order, the lower range never grows
     * again, so it should be left well filled.
     */
    long keptBytes() {
        return splitBytes / 4 * 3;
    }

    /** {@return the combined size below which two adjacent ranges may merge without soon splitting again} */
    long mergeBytes() {
        return splitBytes / 4;
    }

    /** {@return the combined request rate below which two adjacent ranges may merge} */
    double mergeCallsPerSecond() {
        return splitCallsPerSecond / 10.0;
    }
}
