package dev.multipaxos.examples.kv.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.examples.kv.KvAnswer;
import dev.multipaxos.examples.kv.KvCommand;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Checks that the verification detects each kind of anomaly. */
class VerificationTest {
    private static final List<KvCommand.Write> WRITES = List.of(
            new KvCommand.Put("p0", "zero"),
            new KvCommand.Put("p1", "one"),
            new KvCommand.Append("list", "w2 "),
            new KvCommand.Append("list", "w3 "),
            new KvCommand.Append("list", "w4 "));

    private final Ledger ledger = new Ledger(WRITES.size());
    private final NavigableMap<String, KvAnswer.Item> items = new TreeMap<>();

    private Verification verify() {
        Workload workload = new Workload() {
            @Override
            public int size() {
                return WRITES.size();
            }

            @Override
            public KvCommand.Write write(int index) {
                return WRITES.get(index);
            }
        };
        return Verification.of(workload, ledger, items);
    }

    private void holds(String key, String value) {
        items.put(key, new KvAnswer.Item(key, value, 1));
    }

    @Test
    void verification_passes_if_acknowledged_writes_are_applied_once_and_unknown_writes_at_most_once() {
        ledger.note(0, Ledger.WriteOutcome.ACKNOWLEDGED);
        ledger.note(1, Ledger.WriteOutcome.UNKNOWN);
        ledger.note(2, Ledger.WriteOutcome.ACKNOWLEDGED);
        ledger.note(3, Ledger.WriteOutcome.UNKNOWN);
        holds("p0", "zero");
        holds("list", "w3 w2 ");
        assertThat(verify().problems()).isEmpty();
        assertThat(verify().applied()).isEqualTo(3);
    }

    @Test
    void a_lost_write_is_detected() {
        ledger.note(0, Ledger.WriteOutcome.ACKNOWLEDGED);
        ledger.note(2, Ledger.WriteOutcome.ACKNOWLEDGED);
        assertThat(verify().problems()).hasSize(2).allMatch(problem -> problem.contains("lost"));
    }

    @Test
    void a_duplicated_write_is_detected_even_if_its_outcome_was_unknown() {
        ledger.note(2, Ledger.WriteOutcome.ACKNOWLEDGED);
        ledger.note(3, Ledger.WriteOutcome.UNKNOWN);
        holds("list", "w2 w3 w2 w3 ");
        assertThat(verify().problems()).hasSize(2).allMatch(problem -> problem.contains("more than once"));
        assertThat(verify().applied()).isEqualTo(4);
    }

    @Test
    void a_failed_write_that_took_effect_is_detected() {
        holds("p1", "one");
        holds("list", "w4 ");
        assertThat(verify().problems()).hasSize(2).allMatch(problem -> problem.contains("no effect"));
    }

    @Test
    void data_that_no_client_wrote_is_detected() {
        ledger.note(0, Ledger.WriteOutcome.ACKNOWLEDGED);
        holds("p0", "zer0");
        holds("list", "w9 ");
        holds("q", "");
        assertThat(verify().problems()).hasSize(3);
    }
}
