package dev.multipaxos.runtime.host.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replay;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.catalog.GroupPosition;
import org.junit.jupiter.api.Test;

/**
 * Tests when a replica reports itself to a backup as idle. A replica is idle if it has no vote in any slot beyond the
 * last slot that it knows to be chosen.
 */
class PositionReportTest {
    private static final Ballot BALLOT = new Ballot(1, 2);

    private final Replay journal = new Replay(0, (slot, value) -> {});

    PositionReportTest() {
        journal.record(new Record.Accepted(1, BALLOT, Value.NO_OP));
        journal.record(new Record.ChosenUpTo(1));
    }

    private GroupPosition position() {
        Parameters parameters = new Parameters(16, 32, 2, 10, 1, 1 << 20, 1 << 20, 1 << 20);
        return PositionReport.of(7, new Replica(1, Configuration.majority(1, 2, 3), parameters, journal.finish()));
    }

    @Test
    void a_replica_whose_votes_are_all_chosen_is_idle() {
        assertThat(position()).isEqualTo(new GroupPosition(7, 1, 2));
    }

    @Test
    void a_replica_with_a_vote_after_its_last_chosen_slot_is_not_idle() {
        journal.record(new Record.Accepted(2, BALLOT, Value.NO_OP));

        assertThat(position()).isEqualTo(new GroupPosition(7, 1, 0));
    }

    @Test
    void a_replica_that_may_have_lost_a_later_vote_is_not_idle() {
        journal.damaged(2, 3, BALLOT);

        assertThat(position()).isEqualTo(new GroupPosition(7, 1, 0));
    }
}
