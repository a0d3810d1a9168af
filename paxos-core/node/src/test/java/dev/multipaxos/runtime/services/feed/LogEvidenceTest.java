package dev.multipaxos.runtime.services.feed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.FeedRequest;
import dev.multipaxos.wire.client.FeedResponse;
import dev.multipaxos.wire.peer.LogPage;
import dev.multipaxos.wire.peer.LogRequest;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LogEvidenceTest {
    private static final long SLOT = 100;
    private static final int ALPHA = 4;
    private static final Register THREE = Register.founded(Configuration.majority(1, 2, 3));
    private static final Value STALE = new Value.Batch(1, Bytes.utf8("stale"));
    private static final Value CHOSEN = new Value.Batch(2, Bytes.utf8("chosen"));

    private final LogEvidence evidence = new LogEvidence(SLOT);

    private static LogPage vote(long round, Value value) {
        return new LogPage(SLOT, Map.of(SLOT, new Record.Accepted(SLOT, new Ballot(round, 1), value)));
    }

    private List<Value> values(Register register) {
        return evidence.values(SLOT + 1, register, ALPHA);
    }

    private static Register changedIn(long slot, Register before, int... members) {
        return before.after(slot, new Value.Reconfigure(slot, before.version(), Configuration.majority(members)));
    }

    @Test
    void one_member_that_knows_the_chosen_value_is_enough() {
        evidence.add(1, vote(1, STALE));
        evidence.add(7, LogPage.ofChosen(SLOT, List.of(CHOSEN)));

        assertThat(values(THREE)).containsExactly(CHOSEN);
    }

    @Test
    void the_highest_vote_of_a_quorum_decides() {
        evidence.add(1, vote(1, STALE));
        assertThat(values(THREE)).isEmpty();

        evidence.add(2, vote(2, CHOSEN));
        assertThat(values(THREE)).containsExactly(CHOSEN);
    }

    @Test
    void a_member_that_has_not_voted_counts_but_one_that_may_have_lost_its_vote_does_not() {
        evidence.add(1, vote(1, CHOSEN));
        evidence.add(2, LogPage.EMPTY);
        assertThat(values(THREE)).isEmpty();

        evidence.add(3, new LogPage(SLOT, Map.of()));
        assertThat(values(THREE)).containsExactly(CHOSEN);
    }

    @Test
    void only_the_members_that_voted_in_the_slot_form_a_quorum() {
        Register unsettled = changedIn(SLOT - ALPHA + 1, THREE, 1, 4, 5);
        evidence.add(1, vote(1, STALE));
        evidence.add(4, new LogPage(SLOT, Map.of()));
        assertThat(values(unsettled)).isEmpty();

        evidence.add(2, vote(2, CHOSEN));
        assertThat(values(unsettled)).containsExactly(CHOSEN);
    }

    @Test
    void votes_decide_nothing_if_the_members_of_the_slot_are_no_longer_known() {
        Register settled = changedIn(SLOT, THREE, 1, 4, 5).after(SLOT + 10, new Value.Settled(SLOT));
        evidence.add(1, vote(1, STALE));
        evidence.add(4, new LogPage(SLOT, Map.of()));

        assertThat(values(settled)).isEmpty();
        assertThat(values(changedIn(SLOT + 20, settled, 1, 4, 6))).isEmpty();
    }

    @Test
    void requests_and_pages_are_told_apart_from_those_of_earlier_versions() throws WireException {
        LogRequest request = new LogRequest(SLOT, SLOT + 9, 1_000);
        FeedResponse earlier =
                FeedResponse.page(List.of(new FeedResponse.Executed(SLOT, 0, Bytes.utf8("a"), false)), 101, 0);

        assertThat(LogRequest.decode(request.encode())).isEqualTo(request);
        assertThat(FeedRequest.decode(request.encode())).isEqualTo(new FeedRequest(null, SLOT, 0, 0));
        assertThat(LogRequest.decode(new FeedRequest(null, SLOT, 0, 0).encode()))
                .isNull();
        assertThat(LogPage.decode(vote(2, CHOSEN).encode())).isEqualTo(vote(2, CHOSEN));
        assertThat(LogPage.decode(LogPage.EMPTY.encode())).isEqualTo(LogPage.EMPTY);
        assertThat(LogPage.decode(earlier.encode())).isNull();
    }
}
