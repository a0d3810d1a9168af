package dev.multipaxos.runtime.replication.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Retention;
import org.junit.jupiter.api.Test;

/** Tests the limit on how much of the journal is retained for members that are receiving a snapshot. */
class JournalHoldTest {
    private static final Retention RETENTION =
            Retention.defaults().withSnapshotEveryBytes(1_000).withKeepBytes(500);

    @Test
    void the_retained_journal_is_limited_to_eight_times_the_journal_size_between_trims() {
        JournalHold hold = new JournalHold(RETENTION);
        for (long position = 1_000; position <= 100_000; position += 1_000) {
            hold.passed(position / 100, position); // A slot takes 100 bytes here.
            long held = position - 100 * Math.max(0, hold.lowest(position, 0) - 1);
            assertThat(held).isBetween(Math.min(position, 12_000), 13_000L);
        }
    }

    @Test
    void a_large_snapshot_raises_the_limit_of_the_retained_journal() {
        JournalHold hold = new JournalHold(RETENTION);
        hold.passed(10, 1_000);
        assertThat(hold.lowest(1_000 + 40_000, 10_000)).isZero();
        assertThat(hold.lowest(1_001 + 40_000, 10_000)).isEqualTo(11);
    }

    @Test
    void frequent_snapshots_do_not_shorten_the_retained_journal() {
        JournalHold hold = new JournalHold(RETENTION);
        for (int i = 1; i <= 100; i++) {
            hold.passed(i, 1_000 + i);
        }
        assertThat(hold.lowest(13_001, 0)).isZero();
        assertThat(hold.lowest(13_002, 0)).as("only the journal bytes count").isEqualTo(2);
    }

    @Test
    void the_retained_journal_is_unlimited_if_snapshots_are_taken_only_on_demand() {
        JournalHold hold = new JournalHold(RETENTION.withSnapshotEveryBytes(0));
        hold.passed(10, 1_000);
        assertThat(hold.lowest(1L << 40, 1)).isZero();
    }
}
