package dev.multipaxos.core;

import static dev.multipaxos.core.Cluster.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Unknown;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a replica's initial state is rebuilt from its journal, including a trimmed or corrupt journal. */
class ReplayTest {

    private static final Ballot FIRST = new Ballot(1, 1);
    private static final Ballot SECOND = new Ballot(2, 2);
    private static final long RESUMED = 2 + RestoreGap.of(-7);

    private final List<Long> executed = new ArrayList<>();

    private Replay replay(long done, long trimmedUpTo) {
        return new Replay(done, trimmedUpTo, (slot, value) -> executed.add(slot));
    }

    private static Record.Accepted vote(long slot, Ballot ballot) {
        return new Record.Accepted(slot, ballot, value("v" + slot));
    }

    @Test
    void a_missing_chosen_value_without_known_corruption_is_an_invariant_violation() {
        Replay replay = replay(0, 2);
        replay.record(vote(3, FIRST));
        replay.record(vote(5, FIRST));
        assertThatThrownBy(() -> replay.record(new Record.ChosenUpTo(5)))
                .isInstanceOf(InvariantViolation.class)
                .hasMessageContaining("slot 4");
    }

    /** Replays slots 1 and 2, a gap, and the two slots after it. One range of slots is lost instead. */
    private Durable replayGap(long lostFrom, long lostTo) {
        Replay replay = replay(0, 0);
        replay.damaged(lostFrom, lostTo, FIRST);
        for (long slot : List.of(1L, 2L, RESUMED, RESUMED + 1)) {
            if (slot < lostFrom || slot > lostTo) {
                replay.record(new Record.Chosen(slot, Value.NO_OP));
            }
        }
        replay.record(new Record.ChosenUpTo(RESUMED + 1));
        return replay.finish();
    }

    @Test
    void the_gap_of_a_restore_is_skipped() {
        assertThat(replayGap(0, 0).isRebuilding()).isFalse();
        assertThat(executed).containsExactly(1L, 2L, RESUMED, RESUMED + 1);
    }

    @Test
    void lost_records_beside_a_gap_are_not_skipped() {
        assertThat(List.of(
                        replayGap(2, 2), replayGap(2, RESUMED), replayGap(3, RESUMED - 1), replayGap(RESUMED, RESUMED)))
                .allMatch(durable -> durable.base() == RESUMED + 1)
                .extracting(Durable::executed)
                .containsExactly(1L, 1L, 2L, 2L);
    }

    @Test
    void a_value_that_is_missing_before_a_gap_is_an_invariant_violation() {
        Replay replay = replay(0, 0);
        replay.record(vote(1, FIRST));
        replay.record(new Record.Chosen(RESUMED, Value.NO_OP));
        assertThatThrownBy(() -> replay.record(new Record.ChosenUpTo(RESUMED)))
                .isInstanceOf(InvariantViolation.class)
                .hasMessageContaining("slot 2");
    }

    @Test
    void a_vote_for_a_learned_slot_leaves_it_chosen_and_must_agree() {
        Replay replay = replay(0, 0);
        replay.record(new Record.Chosen(2, value("v2")));
        replay.record(vote(2, FIRST));

        assertThat(replay.finish().entries()).containsExactly(new Entry(2, FIRST, value("v2"), true));
        assertThatThrownBy(() -> replay.record(new Record.Accepted(2, SECOND, value("other"))))
                .isInstanceOf(InvariantViolation.class);
    }

    @Test
    void records_of_the_last_executed_slot_are_skipped() {
        Replay replay = replay(2, 0);
        replay.record(new Record.Chosen(2, value("v2")));
        replay.record(vote(2, FIRST));

        assertThat(replay.finish().entries()).isEmpty();
    }

    @Test
    void a_later_record_replaces_the_lost_record_of_its_slot() {
        Replay replay = replay(0, 0);
        replay.damaged(1, 3, FIRST);
        replay.record(vote(1, FIRST));
        replay.record(new Record.Chosen(3, value("v3")));

        assertThat(replay.lost()).isEqualTo(SlotRanges.of(2, 2));
    }

    @Test
    void records_that_remain_among_trimmed_slots_leave_no_entry() {
        Replay replay = replay(0, 3);
        replay.record(vote(2, FIRST));
        replay.record(vote(4, FIRST));

        Durable durable = replay.finish();

        assertThat(durable.base()).isEqualTo(3);
        assertThat(durable.entries()).extracting(Entry::slot).containsExactly(4L);
    }

    @Test
    void an_installed_snapshot_does_not_change_the_promised_ballot() {
        Replay replay = replay(5, 0);
        replay.record(new Record.Promised(SECOND));
        replay.record(new Record.Installed(5));
        assertThat(replay.finish().promised()).isEqualTo(SECOND);
    }

    @Test
    void replaying_a_trimmed_journal_without_a_snapshot_executes_no_slot_and_keeps_the_open_votes() {
        Replay replay = replay(0, 5_000_000_000L);
        replay.record(vote(5_000_000_001L, FIRST));
        replay.record(vote(5_000_000_003L, FIRST));
        replay.record(new Record.ChosenUpTo(5_000_000_001L));
        Durable durable = replay.finish();
        assertThat(executed).isEmpty();
        assertThat(durable.executed()).isZero();
        assertThat(durable.isRebuilding()).isTrue();
        assertThat(durable.base()).isEqualTo(5_000_000_001L);
        assertThat(durable.entries()).extracting(Entry::slot).containsExactly(5_000_000_003L);
    }

    @Test
    void chosen_slots_after_the_snapshot_are_executed_from_the_journal() {
        Replay replay = replay(7, 9);
        for (long slot = 6; slot <= 10; slot++) {
            replay.record(vote(slot, FIRST));
        }
        Durable durable = replay.finish();
        assertThat(executed).containsExactly(8L, 9L);
        assertThat(durable.isRebuilding()).isFalse();
        assertThat(durable.base()).isEqualTo(9);
        assertThat(durable.entries()).hasSize(1);
    }

    /** A vote is lost if its journal record is corrupt. */
    @Test
    void an_older_vote_does_not_replace_a_lost_vote() {
        Replay replay = replay(0, 0);
        replay.record(vote(1, FIRST));
        replay.record(new Record.Accepted(2, FIRST, value("old")));
        replay.damaged(2, 2, SECOND);
        replay.record(new Record.ChosenUpTo(2));
        replay.record(vote(3, SECOND));
        Durable durable = replay.finish();
        assertThat(executed).containsExactly(1L);
        assertThat(durable.executed()).isEqualTo(1);
        assertThat(durable.base()).isEqualTo(2);
        assertThat(durable.unknown()).isEmpty();
        assertThat(replay.lost()).isEqualTo(SlotRanges.of(2, 2));
    }

    @Test
    void a_corrupt_slot_after_the_chosen_prefix_is_unknown_until_a_later_record_covers_it() {
        Replay replay = replay(0, 0);
        replay.record(vote(1, FIRST));
        replay.record(vote(2, FIRST));
        replay.record(new Record.Chosen(3, value("c")));
        replay.damaged(1, 6, SECOND);
        replay.record(vote(4, new Ballot(3, 3)));
        replay.record(new Record.Chosen(5, value("d")));
        Durable durable = replay.finish();
        assertThat(durable.promised()).isEqualTo(new Ballot(3, 3));
        assertThat(durable.unknown()).containsExactly(new Unknown(1, 2, SECOND), new Unknown(6, 6, SECOND));
        assertThat(durable.entries()).extracting(Entry::slot).containsExactly(3L, 4L, 5L);
    }

    @Test
    void corruption_in_already_executed_slots_needs_no_rebuilding() {
        Replay replay = replay(3, 0);
        replay.damaged(1, 3, SECOND);
        replay.damaged(0, 0, new Ballot(5, 1));
        Durable durable = replay.finish();
        assertThat(durable.isRebuilding()).isFalse();
        assertThat(durable.unknown()).isEmpty();
        assertThat(durable.promised()).isEqualTo(new Ballot(5, 1));
    }

    @Test
    void a_stale_vote_is_not_executed_when_the_snapshot_that_superseded_it_is_lost() {
        Replay replay = replay(0, 0); // The snapshot at slot 5 is corrupt.
        replay.record(vote(1, FIRST));
        replay.record(new Record.ChosenUpTo(1));
        replay.record(vote(2, FIRST)); // A different value was chosen, and this node never saw it.
        replay.record(new Record.Installed(5));
        replay.record(vote(6, SECOND));
        replay.record(new Record.ChosenUpTo(6));
        Durable durable = replay.finish();
        assertThat(executed).containsExactly(1L);
        assertThat(durable.executed()).isEqualTo(1);
        assertThat(durable.base()).isEqualTo(6);
    }

    @Test
    void a_stale_vote_is_not_executed_when_the_record_of_the_installed_snapshot_is_also_lost() {
        Replay replay = replay(0, 5);
        replay.record(vote(1, FIRST));
        replay.record(new Record.ChosenUpTo(1));
        replay.record(vote(2, FIRST));
        replay.damaged(0, 0, FIRST); // This was the Installed record of the snapshot at slot 5.
        replay.record(vote(6, SECOND));
        replay.record(new Record.ChosenUpTo(6));
        Durable durable = replay.finish();
        assertThat(executed).containsExactly(1L);
        assertThat(durable.base()).isEqualTo(6);
    }
}
