package dev.multipaxos.runtime.calls.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.SteppedLoop;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.calls.LeaderLink;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.ControlMessage.ServiceRequest;
import dev.multipaxos.wire.peer.ControlMessage.ServiceResponse;
import dev.multipaxos.wire.peer.ControlMessage.ServiceResponse.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests when node 1 sends its requests to the leader, and how it limits the requests of other members. */
class RequestBridgeTest {

    private static final long DEADLINE_NANOS = 10 * LeaderCalls.RETRY_NANOS;
    private static final long FIRST_ID = 101;
    private static final Bytes PAYLOAD = Bytes.utf8("text");

    private final List<Integer> receivers = new ArrayList<>();
    private final List<ControlMessage> sent = new ArrayList<>();
    private final List<Runnable> applyTasks = new ArrayList<>();
    private final List<Bytes> served = new ArrayList<>();
    private final RequestBudget budget = new RequestBudget(1, 100);
    private final Mailbox<CallEvents> mailbox = new Mailbox<>(1 << 20);

    private final ServiceRequestHandler.Peers peers = new ServiceRequestHandler.Peers() {
        @Override
        public boolean send(int to, ControlMessage message) {
            receivers.add(to);
            return sent.add(message);
        }

        @Override
        public boolean isSilent(int node) {
            return false;
        }
    };

    private final SteppedLoop loop = new SteppedLoop();
    private final LeaderCalls calls = new LeaderCalls(1, leader -> LeaderLink.UNMEASURED, loop.deadlines());
    private final RequestBridge requests = new RequestBridge(
            1,
            new ServiceRequestHandler.Parts(
                    peers, mailbox, budget, applyTasks::add, (request, requester) -> served.add(request), () -> 100),
            calls,
            loop.deadlines(),
            node -> false,
            DEADLINE_NANOS,
            FIRST_ID - 1);

    private CompletableFuture<String> call() {
        assertThat(budget.enter(1, PAYLOAD.length())).isTrue();
        RequestBridge.Outgoing<String> call =
                requests.new Outgoing<>(budget, PAYLOAD, Codec.utf8(), loop.nanoTime() + DEADLINE_NANOS);
        calls.add(call);
        return call.future();
    }

    private void pass(long nanos) {
        loop.pass(nanos);
    }

    private void respond(int from, Status status) {
        requests.onResponse(from, new ServiceResponse(FIRST_ID, status, PAYLOAD));
    }

    @Test
    void a_request_is_sent_at_once_when_a_leader_appears_changes_or_reconnects() {
        CompletableFuture<String> call = call();
        assertThat(receivers).isEmpty();

        calls.leaderChanged(2);
        calls.onConnected(3);
        calls.onConnected(2);
        calls.leaderChanged(0);
        calls.leaderChanged(3);

        assertThat(receivers).containsExactly(2, 2, 3);
        assertThat(sent).containsOnly(new ServiceRequest(FIRST_ID, PAYLOAD));
        respond(3, Status.OK);
        assertThat(call).isCompletedWithValue("text");
        assertThat(budget.bytes()).isZero();
    }

    @Test
    void a_request_that_the_codec_of_the_leader_does_not_know_fails_as_unsupported() {
        calls.leaderChanged(2);
        CompletableFuture<String> call = call();

        Bytes why = Bytes.utf8("not a valid request to a SQL database, or one from a later version of paxos-sql");
        requests.onResponse(2, new ServiceResponse(FIRST_ID, Status.FAILED, why));

        assertThatThrownBy(() -> call.getNow("")).cause().matches(ErrorCode.UNSUPPORTED::isAttachedTo);
    }

    @Test
    void a_request_follows_the_leadership_through_a_rolling_restart() {
        calls.leaderChanged(2);
        CompletableFuture<String> call = call();

        for (int restart = 0; restart < 10; restart++) {
            calls.leaderChanged(3 - restart % 2);
        }
        respond(2, Status.OK);

        assertThat(call).isCompletedWithValue("text");
    }

    @Test
    void a_refused_request_is_repeated_after_a_pause_and_an_unanswered_one_after_a_second() {
        calls.leaderChanged(2);
        CompletableFuture<String> call = call();

        for (Status refusal : List.of(Status.REDIRECTED, Status.OVERLOADED)) {
            sent.clear();
            respond(2, refusal);
            pass(LeaderCalls.PAUSE_NANOS - 1);
            assertThat(sent).isEmpty();
            pass(1);
            assertThat(sent).hasSize(1);
        }
        respond(3, Status.REDIRECTED); // from a former leader
        pass(LeaderCalls.RETRY_NANOS - 1);
        assertThat(sent).hasSize(1);
        pass(1);
        assertThat(sent).hasSize(2);
        assertThat(call).isNotDone();
    }

    @Test
    void the_requests_of_members_count_against_the_pending_request_limit_until_they_expire() {
        requests.onRequest(2, new ServiceRequest(7, PAYLOAD));
        requests.onRequest(3, new ServiceRequest(8, PAYLOAD));
        assertThat(sent).containsExactly(new ServiceResponse(8, Status.OVERLOADED, Bytes.EMPTY));
        assertThat(applyTasks).hasSize(1);

        pass(DEADLINE_NANOS);
        applyTasks.forEach(Runnable::run);

        assertThat(served).isEmpty();
        assertThat(budget.count()).isZero();
        assertThat(budget.bytes()).isZero();
    }
}
