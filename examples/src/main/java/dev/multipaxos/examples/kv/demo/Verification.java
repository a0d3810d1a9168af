package dev.multipaxos.examples.kv.demo;

import dev.multipaxos.examples.kv.KvAnswer;
import dev.multipaxos.examples.kv.KvCommand;
import dev.multipaxos.examples.kv.demo.Ledger.WriteOutcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares a server's content with the outcomes that the clients observed. Every acknowledged write must be present, no
 * write may be present twice, and all content must come from a client's write.
 */
public final class Verification {
    private static final int PROBLEMS_REPORTED_MAX = 20;

    private final List<String> problems = new ArrayList<>();
    private int problemCount;
    private long applied;

    private Verification() {}

    /**
     * Runs the comparison.
     *
     * @param workload the writes
     * @param ledger the outcomes of the writes
     * @param items the server's content
     * @return the result
     */
    public static Verification of(Workload workload, Ledger ledger, NavigableMap<String, KvAnswer.Item> items) {
        Verification outcome = new Verification();
        Map<String, String> left = new HashMap<>();
        items.forEach((key, item) -> left.put(key, item.value()));
        Map<String, Map<String, Integer>> appended = new HashMap<>();
        for (int index = 0; index < workload.size(); index++) {
            WriteOutcome writeOutcome = ledger.writeOutcome(index);
            KvCommand.Write write = workload.write(index);
            if (write instanceof KvCommand.Put put) {
                outcome.checkPut(put, writeOutcome, left.remove(put.key()));
            } else if (write instanceof KvCommand.Append append) {
                Map<String, Integer> words = appended.computeIfAbsent(append.key(), key -> words(left.remove(key)));
                Integer times = words.remove(append.value());
                outcome.checkAppend(append, writeOutcome, times == null ? 0 : times);
            }
        }
        appended.forEach((key, words) -> words.keySet()
                .forEach(word -> outcome.problem("'" + key + "' holds '" + word + "', which no client appended")));
        left.keySet().forEach(key -> outcome.problem("'" + key + "' exists, but no client wrote it"));
        return outcome;
    }

    private void checkPut(KvCommand.Put put, WriteOutcome writeOutcome, @Nullable String value) {
        if (value == null) {
            if (writeOutcome == WriteOutcome.ACKNOWLEDGED) {
                problem("'" + put.key() + "' was acknowledged but is lost");
            }
            return;
        }
        applied++;
        if (writeOutcome == WriteOutcome.NONE) {
            problem("'" + put.key() + "' exists, although its write was reported to have had no effect");
        }
        if (!value.equals(put.value())) {
            problem("'" + put.key() + "' is '" + value + "', but '" + put.value() + "' was written");
        }
    }

    private void checkAppend(KvCommand.Append append, WriteOutcome writeOutcome, int times) {
        applied += times;
        if (times == 0 && writeOutcome == WriteOutcome.ACKNOWLEDGED) {
            problem("'" + append.value() + "' was acknowledged but is lost from '" + append.key() + "'");
        }
        if (times > 0 && writeOutcome == WriteOutcome.NONE) {
            problem("'" + append.value() + "' is in '" + append.key()
                    + "', although its write was reported to have had no effect");
        }
        if (times > 1) {
            problem("'" + append.value() + "' is " + times + " times in '" + append.key()
                    + "': applied more than once");
        }
    }

    private static Map<String, Integer> words(@Nullable String value) {
        Map<String, Integer> words = new HashMap<>();
        if (value != null) {
            for (int begin = 0; begin < value.length(); ) {
                int blank = value.indexOf(' ', begin);
                int end = blank < 0 ? value.length() : blank + 1;
                words.merge(value.substring(begin, end), 1, Integer::sum);
                begin = end;
            }
        }
        return words;
    }

    private void problem(String text) {
        if (++problemCount <= PROBLEMS_REPORTED_MAX) {
            problems.add(text);
        } else if (problemCount == PROBLEMS_REPORTED_MAX + 1) {
            problems.add("… and more");
        }
    }

    /** {@return the first problems that were found, or an empty list if there are none} */
    public List<String> problems() {
        return List.copyOf(problems);
    }

    /**
     * {@return how many times the workload's writes took effect} This count equals the store's revision if there were
     * no other writes and no write was applied twice.
     */
    public long applied() {
        return applied;
    }
}
