package dev.multipaxos.drills.ledger;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Counts the transfers that the tellers (the threads of the client processes) report, and compares these counts with
 * the transfer counters that the ledger stores for the tellers. Thread-safe.
 */
final class Tally {

    /** A teller's report. BEGUN is followed by one of the outcomes, unless the client is killed. */
    enum Step {
        BEGUN,
        ACKNOWLEDGED,
        DECLINED,
        FAILED,
        UNKNOWN
    }

    private static final Pattern LINE =
            Pattern.compile("(BEGUN|ACKNOWLEDGED|DECLINED|FAILED|UNKNOWN) (\\S+)(?: (\\d+))?");

    private final Map<String, Map<Step, Long>> tellers = new TreeMap<>();
    private long longestMillis;

    /** Parses a line of a client's output. Lines that are not a teller's report, such as log messages, are ignored. */
    synchronized void add(String line) {
        Matcher said = LINE.matcher(line);
        if (said.matches()) {
            tellers.computeIfAbsent(said.group(2), teller -> new EnumMap<>(Step.class))
                    .merge(Step.valueOf(said.group(1)), 1L, Long::sum);
            if (said.group(3) != null) {
                longestMillis = Math.max(longestMillis, Long.parseLong(said.group(3)));
            }
        }
    }

    /** {@return the duration of the longest transfer that has ended, with any outcome, since the last call} */
    synchronized long takeLongestMillis() {
        long longest = longestMillis;
        longestMillis = 0;
        return longest;
    }

    synchronized long count(Step step) {
        return tellers.keySet().stream()
                .mapToLong(teller -> count(teller, step))
                .sum();
    }

    /** {@return the number of acknowledged transfers of each teller} */
    synchronized Map<String, Long> acknowledged() {
        Map<String, Long> counts = new TreeMap<>();
        tellers.keySet().forEach(teller -> counts.put(teller, count(teller, Step.ACKNOWLEDGED)));
        return counts;
    }

    /** {@return the number of transfers in flight} */
    synchronized long open() {
        return count(Step.BEGUN)
                - count(Step.ACKNOWLEDGED)
                - count(Step.DECLINED)
                - count(Step.FAILED)
                - count(Step.UNKNOWN);
    }

    private long count(String teller, Step step) {
        return tellers.getOrDefault(teller, Map.of()).getOrDefault(step, 0L);
    }

    /**
     * {@return a message for each teller whose stored counter is too low or too high for the transfers that the teller
     * has reported}
     */
    synchronized List<String> differences(Map<String, Long> counters) {
        Set<String> all = new TreeSet<>(tellers.keySet());
        all.addAll(counters.keySet());
        List<String> differences = new ArrayList<>();
        for (String teller : all) {
            long least = count(teller, Step.ACKNOWLEDGED);
            long most = count(teller, Step.BEGUN) - count(teller, Step.DECLINED) - count(teller, Step.FAILED);
            long counted = counters.getOrDefault(teller, 0L);
            if (counted < least || counted > most) {
                differences.add("teller " + teller + " has " + counted + " transfers in the books, but " + least
                        + " were acknowledged and " + (most - least) + " more may have taken effect");
            }
        }
        return differences;
    }
}
