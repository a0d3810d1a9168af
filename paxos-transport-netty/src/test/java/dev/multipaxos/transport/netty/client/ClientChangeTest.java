package dev.multipaxos.transport.netty.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.MembershipChange.Stage;
import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.FakeCluster;
import dev.multipaxos.transport.netty.LeakChecked;
import dev.multipaxos.transport.netty.MemberList;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.FeatureLevels;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests membership changes from a client, against members with scripted responses. */
@Timeout(90)
@Tag("long")
class ClientChangeTest extends LeakChecked {

    private FakeCluster cluster;

    @BeforeEach
    void open() throws IOException {
        cluster = new FakeCluster(4);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private PaxosClient<String, String> client(int server) {
        return PaxosClient.builder(Codec.utf8(), Codec.utf8())
                .servers(cluster.address(server))
                .retryInterval(Duration.ofHours(1)) // The client must not leave a member that is merely slow.
                .deadline(Duration.ofSeconds(30))
                .start();
    }

    private static ChangeStatus waiting(ChangeRequest changeRequest, int node, long slots, String why) {
        return new ChangeStatus(changeRequest.change(), node, slots, why, false);
    }

    private static ChangeStatus inLog(ChangeRequest changeRequest, boolean governs, boolean settled) {
        return new ChangeStatus(changeRequest.change(), 0, 0, "", false, 10, settled, governs);
    }

    private void await(MembershipChange change, Stage stage) throws InterruptedException {
        cluster.await("the stage " + stage, () -> change.progress().stage() == stage);
    }

    private static Throwable failure(MembershipChange change) throws Exception {
        try {
            throw new AssertionError("succeeded with " + change.future().get(60, TimeUnit.SECONDS));
        } catch (ExecutionException e) {
            return Objects.requireNonNull(e.getCause());
        }
    }

    @Test
    void a_client_sends_a_change_to_the_leader_and_tracks_the_change_to_completion() throws Exception {
        cluster.lead(2);
        cluster.changeHandler = changeRequest -> waiting(changeRequest, 4, 0, "node 4 does not respond");
        try (PaxosClient<String, String> client = client(1)) {
            MembershipChange change = client.members().replace(3, 4);
            cluster.await("the reason for the delay", () -> change.progress().node() == 4);
            assertThat(change.progress())
                    .isEqualTo(new MembershipChange.Progress(Stage.WAITING, 4, 0, "node 4 does not respond"));
            cluster.changeHandler = changeRequest -> waiting(changeRequest, 4, 300, "it lags");
            await(change, Stage.CATCHING_UP);
            assertThat(change.progress().slots()).isEqualTo(300);
            cluster.changeHandler = changeRequest -> waiting(changeRequest, 0, 0, "");
            await(change, Stage.PROPOSED);
            cluster.changeHandler = changeRequest -> inLog(changeRequest, true, false);
            await(change, Stage.GOVERNS);
            assertThat(change.future()).isNotDone();
            cluster.lead(3); // The new leader continues the change.
            cluster.changeHandler = changeRequest -> inLog(changeRequest, true, true);
            await(change, Stage.SETTLED);
            cluster.change(change.id(), 1, 2, 4);
            assertThat(change.future().get()).containsExactly(1, 2, 4);
        }
        assertThat(cluster.changeRequests).allSatisfy(changeRequest -> {
            assertThat(changeRequest.removed()).containsExactly(3);
            assertThat(changeRequest.added()).containsExactly(4);
        });
    }

    @Test
    void a_change_that_completed_earlier_is_not_requested_again() throws Exception {
        cluster.change(77, 1, 2, 4);
        cluster.change(78, 1, 2);
        try (PaxosClient<String, String> client = client(1)) {
            Set<Integer> members =
                    client.members().withId(77).replace(3, 4).future().get();
            assertThat(members).containsExactly(1, 2);
        }
        assertThat(cluster.changeRequests).isEmpty();
    }

    @Test
    void a_failed_change_reports_an_unknown_outcome_only_if_it_may_be_in_the_log() throws Exception {
        cluster.changeHandler = changeRequest -> changeRequest.added().contains(4)
                ? changeRequest.withdrawn()
                        ? new ChangeStatus(changeRequest.change(), 0, 0, "the change was withdrawn", true)
                        : waiting(changeRequest, 4, 0, "node 4 does not respond")
                : changeRequest.added().contains(5)
                        ? waiting(changeRequest, 0, 0, "")
                        : null; // The leader does not respond to other changes.
        try (PaxosClient<String, String> client = client(1)) {
            client.listMembers().get(); // Connect first, so that connecting does not use up the short deadline.
            Members members = client.members().withDeadline(Duration.ofSeconds(1));
            MembershipChange late = members.add(4);
            MembershipChange proposed = members.add(5);
            MembershipChange silent = members.add(6);
            MembershipChange cancelled = client.members().add(4);
            await(proposed, Stage.PROPOSED);
            proposed.cancel();
            cancelled.cancel();
            assertThat(failure(cancelled))
                    .isInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContaining("cancelled");
            assertThat(failure(late))
                    .isInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContaining("node 4 does not respond");
            assertThat(failure(silent)).isInstanceOf(PaxosException.OutcomeUnknown.class);
            assertThat(failure(proposed))
                    .isInstanceOf(PaxosException.OutcomeUnknown.class)
                    .hasMessageContaining("withId(" + proposed.id() + "L)");

            cluster.changeHandler =
                    changeRequest -> new ChangeStatus(changeRequest.change(), 0, 0, "node 4 is already a member", true);
            assertThat(failure(client.members().add(4)))
                    .isInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContaining("already a member");
        }
    }

    private static ChangeStatus refusal(ChangeRequest changeRequest) {
        return new ChangeStatus(changeRequest.change(), 0, 0, "refused", true);
    }

    @ParameterizedTest
    @ValueSource(strings = {"restarted", "deposed", "elected again"})
    void the_outcome_of_a_cancelled_change_is_unknown_once_the_connection_or_term_has_ended(String event)
            throws Exception {
        cluster.changeHandler = changeRequest -> changeRequest.withdrawn() ? refusal(changeRequest) : null;
        try (PaxosClient<String, String> client = client(1)) {
            MembershipChange change = client.members().add(4);
            cluster.await("the request", () -> !cluster.changeRequests.isEmpty());

            switch (event) {
                case "restarted" -> cluster.disconnectClients(1);
                case "deposed" -> cluster.announce(2);
                default -> cluster.announce(1);
            }
            change.cancel();

            assertThat(failure(change))
                    .isInstanceOf(PaxosException.OutcomeUnknown.class)
                    .hasMessageContaining("withId(" + change.id() + "L)");
        }
    }

    @Test
    void a_refused_change_is_not_executed_although_the_client_began_at_a_follower() throws Exception {
        cluster.lead(2);
        cluster.changeHandler = ClientChangeTest::refusal;
        try (PaxosClient<String, String> client = client(1)) {
            assertThat(failure(client.members().add(4))).isInstanceOf(PaxosException.NotExecuted.class);
        }
    }

    @Test
    void a_change_that_is_cancelled_before_any_member_leads_is_not_executed() throws Exception {
        cluster.lead(0);
        try (PaxosClient<String, String> client = client(1)) {
            MembershipChange change = client.members().add(4);
            cluster.await("the reason", () -> change.progress().why().equals("there is no leader"));

            change.cancel();

            assertThat(failure(change)).isInstanceOf(PaxosException.NotExecuted.class);
        }
    }

    @Test
    void a_member_whose_library_is_too_old_gets_no_request_and_the_error_has_advice() throws Exception {
        cluster.members.values().forEach(member -> member.levels = new FeatureLevels(11, 0, 0, 0));
        try (PaxosClient<String, String> client = client(1)) {
            String failure;
            do { // A short deadline may pass before the handshake.
                failure = client.read(Consistency.LOCAL, "size", Duration.ofMillis(500))
                        .handle((result, thrown) -> String.valueOf(thrown))
                        .join();
                assertThat(failure).contains("Unavailable");
            } while (!failure.contains("runs a library of feature level 11, which is too old"));
            assertThat(failure(
                            client.members().withDeadline(Duration.ofSeconds(1)).add(4)))
                    .isInstanceOf(PaxosException.NotExecuted.class);
        }
        assertThat(cluster.changeRequests).isEmpty();
    }

    @Test
    void closing_the_client_fails_its_pending_change() throws Exception {
        MembershipChange change;
        try (PaxosClient<String, String> client = client(1)) {
            change = client.members().add(4);
        }
        assertThat(failure(change)).isInstanceOf(PaxosException.NodeStopped.class);
    }

    @Test
    void a_follower_can_list_the_members() throws Exception {
        cluster.lead(2);
        cluster.change(77, 1, 2);
        try (PaxosClient<String, String> client = client(1)) {
            assertThat(client.listMembers().get())
                    .isEqualTo(new MemberList(
                            Set.of(1, 2), Map.of(1, cluster.address(1), 2, cluster.address(2)), 2, true));
        }
    }

    /**
     * The old leader stops without ever redirecting the client. The client can learn of the new members only from the
     * leader's notification of the change.
     */
    @Test
    void a_client_finds_the_new_members_after_all_its_servers_were_replaced() throws Exception {
        try (PaxosClient<String, String> client = client(1)) {
            assertThat(client.propose("a").get()).isEqualTo("a#1");
            cluster.change(77, 1, 4);
            assertThat(client.propose("b").get()).isEqualTo("b#2"); // This result arrives after the notification.
            cluster.lead(4);
            cluster.member(1).transport.close();
            assertThat(client.propose("c").get()).isEqualTo("c#3");
        }
    }
}
