package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which records without a slot a trim may remove, if an append has synced the records before it. */
class RestatedRecordsTest {
    private static final long SYNCED_BY_APPEND = 100;

    private final DurableFacts facts = new DurableFacts(1);

    private static JournalMatch.Appended record(String content) {
        return new JournalMatch.Appended(0, 0, 0, Bytes.utf8(content));
    }

    @BeforeEach
    void trim() {
        facts.append(record("before"));
        facts.append(record("after"));
        facts.appendedAt(SYNCED_BY_APPEND);
        facts.append(record("last"));
        facts.synced();
        facts.position(2 * SYNCED_BY_APPEND);
        facts.trims(0, SYNCED_BY_APPEND);
    }

    @Test
    void a_record_before_the_position_may_be_missing() {
        assertThatCode(() -> facts.recovered(List.of(record("after"), record("last"))))
                .doesNotThrowAnyException();
    }

    @Test
    void the_record_whose_append_has_synced_must_remain() {
        assertThatThrownBy(() -> facts.recovered(List.of(record("last")))).hasMessageStartingWith("recovery:");
    }
}
