package dev.multipaxos.examples.ledger;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What tellers have said of their transfers, and whether their counters in the books agree. Thread-safe. */
final class Tally {

    /** What a teller says: that a transfer has begun, and then one of the others, unless it is killed. */
    enum Step {
        BEGUN,
        ACKNOWLEDGED,
        FAILED,
        UNKNOWN
    }

    private static final Pattern LINE = Pattern.compile("(BEGUN|ACKNOWLEDGED|FAILED|UNKNOWN) (\\S+)");

    private final Map<String, Map<Step, Long>> tellers = new TreeMap<>();

    /** Takes a line of a client's output; its log is there, too. */
    synchronized void add(String line) {
        Matcher said = LINE.matcher(line);
        if (said.matches()) {
            tellers.computeIfAbsent(said.group(2), teller -> new EnumMap<>(Step.class))
                    .merge(Step.valueOf(said.group(1)), 1L, Long::sum);
        }
    }

    synchronized long count(Step step) {
        return tellers.keySet().stream()
                .mapToLong(teller -> count(teller, step))
                .sum();
    }

    /** {@return how many transfers have begun and not ended} */
    synchronized long open() {
        return count(Step.BEGUN) - count(Step.ACKNOWLEDGED) - count(Step.FAILED) - count(Step.UNKNOWN);
    }

    private long count(String teller, Step step) {
        return tellers.getOrDefault(teller, Map.of()).getOrDefault(step, 0L);
    }

    /** {@return a line for each teller whose counter lacks an acknowledged transfer, or has one that cannot be} */
    synchronized List<String> differences(Map<String, Long> counters) {
        Set<String> all = new TreeSet<>(tellers.keySet());
        all.addAll(counters.keySet());
        List<String> differences = new ArrayList<>();
        for (String teller : all) {
            long least = count(teller, Step.ACKNOWLEDGED);
            long most = count(teller, Step.BEGUN) - count(teller, Step.FAILED);
            long counted = counters.getOrDefault(teller, 0L);
            if (counted < least || counted > most) {
                differences.add("teller " + teller + " has " + counted + " transfers in the books, but " + least
                        + " were acknowledged and " + (most - least) + " more may have taken effect");
            }
        }
        return differences;
    }
}
