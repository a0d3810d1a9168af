package peerbench;

import java.util.Arrays;
import java.util.Locale;

/** Tracks, for each group, how many commands were acknowledged and how many more may have been executed. */
final class Ledger {
    private final long[] acknowledged;
    private final long[] doubtful;

    Ledger(int groups) {
        acknowledged = new long[groups];
        doubtful = new long[groups];
    }

    void add(long[] moreAcknowledged, long[] moreDoubtful) {
        Arrays.setAll(acknowledged, group -> acknowledged[group] + moreAcknowledged[group]);
        Arrays.setAll(doubtful, group -> doubtful[group] + moreDoubtful[group]);
    }

    long doubtful() {
        return Arrays.stream(doubtful).sum();
    }

    /**
     * Throws if a group has executed fewer commands than were acknowledged, or more than the acknowledged commands plus
     * the commands with an unknown outcome.
     */
    void check(long[] executed) {
        for (int group = 0; group < acknowledged.length; group++) {
            long surplus = executed[group] - acknowledged[group];
            if (surplus < 0 || surplus > doubtful[group]) {
                throw new IllegalStateException(String.format(
                        Locale.ROOT,
                        "group %d has %d commands, but %d were acknowledged and %d are in doubt",
                        group,
                        executed[group],
                        acknowledged[group],
                        doubtful[group]));
            }
        }
    }
}
