package dev.multipaxos.testkit.sim;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.core.Register;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a node may report that a membership change was not executed. Member 1 receives each request. */
class ChangeOutcomeTest {

    private final SteppedCluster cluster = new SteppedCluster(id -> new SteppedCluster.Sum(), ofMillis(50));

    private void lead(int id) throws Exception {
        cluster.pass(ofSeconds(2));
        var transfer = cluster.member(id).node.transferLeadership(id, ofSeconds(1));
        cluster.pass(ofSeconds(1));
        assertThat(transfer).isCompletedWithValue(id);
    }

    /** Requests a change that waits for a node which does not exist. */
    private MembershipChange request(int caller) throws Exception {
        lead(1);
        MembershipChange change = cluster.member(caller)
                .node
                .changeMembers(new Members.Request(7, Set.of(), Set.of(4), 0, 0, ofSeconds(10)));
        cluster.pass(ofSeconds(1));
        assertThat(change.progress().node()).isEqualTo(4);
        return change;
    }

    private void assertEnds(MembershipChange change, boolean cancels, Class<? extends PaxosException> failure)
            throws Exception {
        if (cancels) {
            change.cancel();
        }
        cluster.pass(ofSeconds(cancels ? 1 : 10));
        assertThatThrownBy(() -> change.future().getNow(Set.of())).hasCauseInstanceOf(failure);
    }

    @ParameterizedTest
    @CsvSource({"1, true", "1, false", "2, true", "2, false"})
    void a_change_that_is_withdrawn_in_the_same_term_is_not_executed(int caller, boolean cancels) throws Exception {
        assertEnds(request(caller), cancels, PaxosException.NotExecuted.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void the_outcome_is_unknown_after_the_connection_to_the_leader_has_changed(boolean cancels) throws Exception {
        MembershipChange change = request(2);

        cluster.member(2).loseConnectionTo(1);

        assertEnds(change, cancels, PaxosException.OutcomeUnknown.class);
    }

    @Test
    void a_leader_does_not_refuse_a_change_that_it_may_have_forgotten() throws Exception {
        lead(1);
        for (int id = 1; id <= Register.CHANGES_MAX + 2; id++) {
            MembershipChange change = cluster.member(1)
                    .node
                    .changeMembers(new Members.Request(id, Set.of(), Set.of(), 2, 2 + id % 2, ofSeconds(10)));
            while (!change.future().isDone()) {
                cluster.pass(ofMillis(50));
            }
            change.future().join();
        }
        ChangeRequest withdrawal = new ChangeRequest(2, 0, Set.of(), Set.of(), 2, 2, true, null, false);

        cluster.member(1).receiver().onClient(9, ClientCodec.head(new ClientMessage.ChangeMembers(withdrawal)));
        cluster.settle();

        assertThat(ClientCodec.decode(cluster.member(1).toClients.get(0)).toString())
                .contains("unknown whether this change took effect", "refused=false");
    }

    @Test
    void a_lost_connection_to_another_follower_leaves_the_outcome_known() throws Exception {
        MembershipChange change = request(2);

        cluster.member(2).loseConnectionTo(3);

        assertEnds(change, true, PaxosException.NotExecuted.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void the_outcome_is_unknown_after_the_same_leader_was_elected_again(int caller) throws Exception {
        MembershipChange change = request(caller);

        for (int next : new int[] {3, 1}) { // No time passes, so the request is not repeated to member 3.
            var transfer = cluster.member(next).node.transferLeadership(next, ofSeconds(1));
            cluster.settle();
            assertThat(cluster.member(next).node.replica().isLeader())
                    .as("%s", transfer)
                    .isTrue();
        }

        assertEnds(change, true, PaxosException.OutcomeUnknown.class);
    }

    @Test
    void a_node_that_stops_reports_that_its_pending_change_may_take_effect() throws Exception {
        MembershipChange change = request(2);

        cluster.member(2).node.close();

        assertThatThrownBy(() -> change.future().getNow(Set.of()))
                .cause()
                .isInstanceOfSatisfying(
                        PaxosException.NodeStopped.class,
                        stopped -> assertThat(stopped.mayHaveBeenApplied()).isTrue());
    }
}
