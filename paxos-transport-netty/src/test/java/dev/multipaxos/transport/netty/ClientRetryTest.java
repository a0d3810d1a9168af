package dev.multipaxos.transport.netty;

import static dev.multipaxos.transport.netty.SteppedClient.KEEP_ALIVE_INTERVAL;
import static dev.multipaxos.transport.netty.SteppedClient.NO_DEADLINE;
import static dev.multipaxos.transport.netty.SteppedClient.RETRY_INTERVAL;
import static dev.multipaxos.transport.netty.io.MemoryNetwork.assertIntervals;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.transport.netty.ManualClient.Kind;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.ClientWatch;
import dev.multipaxos.transport.netty.io.MemorySocket;
import dev.multipaxos.wire.client.ClientMessage.Query;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Submit;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that a client retries neither too often nor too rarely after hundreds of failures, and that a success resets
 * the client's retry delays.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Some calls only provide traffic.
class ClientRetryTest {

    private static final int FAILURES = 300;

    /** Checks the intervals from the twentieth attempt on. By then, every delay has reached its maximum. */
    private static void assertSteady(List<Duration> times, Duration min, Duration max) {
        assertThat(times.size()).isGreaterThanOrEqualTo(FAILURES);
        assertIntervals(times, 20, min, max);
    }

    private static void runUntilRequests(SteppedClient client, int count, Duration limit) {
        client.cluster.requests.clear();
        client.loop.runUntil(() -> client.cluster.requests.size() >= count, limit);
    }

    private static void runUntilQueries(SteppedClient client, int count, Duration limit) {
        List<ModelCluster.Request> requests = client.cluster.requests;
        requests.clear();
        client.loop.runUntil(
                () -> {
                    requests.removeIf(request -> !(request.message() instanceof Query));
                    return requests.size() >= count;
                },
                limit);
    }

    private static int lastMember(SteppedClient client) {
        return client.cluster.requests.get(client.cluster.requests.size() - 1).member();
    }

    /** Also checks that a success resets the delay. */
    @ParameterizedTest
    @EnumSource
    void refused_connections_are_retried_at_a_steady_rate(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ModelCluster.MEMBERS.forEach(client.cluster::stop);

            client.loop.runUntil(() -> client.network.attempts.size() == FAILURES, ofMinutes(5));

            assertSteady(client.network.attempts, ofMillis(320), ofMillis(641));
            ModelCluster.MEMBERS.forEach(client.cluster::start);
            assertThat(client.execute("first")).isLessThan(ofSeconds(1));
            client.network.resetAll();
            client.network.attempts.clear();
            client.loop.runUntil(() -> !client.network.attempts.isEmpty(), ofMillis(1));
        }
    }

    /** Also checks that a success resets the delay. */
    @ParameterizedTest
    @Tag("extended")
    @EnumSource
    void a_command_is_retried_at_a_steady_rate_while_there_is_no_leader(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            client.cluster.elect(0);
            ClientCall<Object> call = client.propose("command");

            runUntilRequests(client, 3 * FAILURES, ofMinutes(15));

            assertSteady(client.cluster.times(Submit.class), ofMillis(160), ofMillis(700));
            client.cluster.elect(2);
            client.loop.runUntil(call::isDone, ofSeconds(2));
            client.cluster.elect(3);
            assertThat(client.execute("next")).isLessThan(ofMillis(100));
            assertThat(client.cluster.executions("command")).isOne();
        }
    }

    @ParameterizedTest
    @EnumSource
    void unknown_outcomes_are_retried_at_a_steady_rate(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            client.cluster.rejection = Status.UNKNOWN;
            ClientCall<Object> command = client.propose("command");
            ClientCall<Object> read = client.read(Guarantee.LINEARIZABLE, NO_DEADLINE);

            runUntilRequests(client, 3 * FAILURES, ofMinutes(15));

            assertSteady(client.cluster.times(Submit.class), ofMillis(160), ofMillis(700));
            assertSteady(client.cluster.times(Query.class), ofMillis(160), ofMillis(700));
            client.cluster.rejection = null;
            client.loop.runUntil(() -> command.isDone() && read.isDone(), ofSeconds(1));
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_timeout_for_a_silent_leader_grows_to_at_most_16_retry_intervals_and_resets_on_success(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            client.cluster.responds = false;
            ClientCall<Object> call = client.propose("command");
            client.cluster.requests.clear();

            client.loop.runFor(RETRY_INTERVAL.multipliedBy(16 * 150));

            // Count only the commands that reach the leader. Other requests are keep-alives, or go to followers, which
            // refuse them.
            List<Duration> times = client.cluster.requests.stream()
                    .filter(request -> request.member() == 1 && request.message() instanceof Submit)
                    .map(ModelCluster.Request::time)
                    .toList();
            assertThat(times.size()).isBetween(130, 500);
            assertIntervals(times, 0, Duration.ZERO, ofSeconds(19));
            client.cluster.responds = true;
            client.loop.runUntil(call::isDone, ofSeconds(19));
            assertThat(client.cluster.executions("command")).isOne();
            assertHungLeaderIsLeftPromptly(client);
        }
    }

    @ParameterizedTest
    @EnumSource
    void refused_connections_in_the_past_do_not_lengthen_the_wait_for_a_hung_leader(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ModelCluster.MEMBERS.forEach(client.cluster::stop);
            client.loop.runUntil(() -> client.network.attempts.size() == FAILURES, ofMinutes(5));
            client.cluster.start(1);
            client.loop.runFor(ofMinutes(1));
            ModelCluster.MEMBERS.forEach(client.cluster::start);
            client.loop.runFor(ofMinutes(1));
            client.cluster.hung.add(1);
            client.cluster.elect(2);

            // The failover must take well under the default deadline of a call, which is 10 s.
            assertThat(client.execute("command")).isLessThan(ofSeconds(5));
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_command_does_not_wait_after_the_connection_to_a_healthy_leader_was_reset(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");

            client.network.resetAll();

            assertThat(client.execute("command")).isLessThan(ofMillis(100));
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_slow_leader_gets_each_command_once(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            client.cluster.chooses = false;
            client.cluster.requests.clear();
            client.network.attempts.clear();
            ClientCall<Object> call = client.propose("command");

            client.loop.runFor(ofSeconds(12));
            client.cluster.chooseAll();
            client.settle();

            assertThat(call).isCompletedWithValue("command");
            assertThat(client.cluster.times(Submit.class)).hasSize(1);
            assertThat(client.network.attempts).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_slow_leader_is_left_promptly_when_it_is_deposed_without_a_notice(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            client.cluster.chooses = false;
            ClientCall<Object> call = client.propose("command");
            client.loop.runFor(ofSeconds(5));

            client.cluster.hung.add(1);
            client.cluster.elect(2);
            client.cluster.chooses = true;

            assertThat(client.loop.runUntil(call::isDone, ofSeconds(20))).isLessThan(ofMillis(1_200));
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_dropped_command_is_resent_after_a_later_command_has_its_result(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> dropped = proposeAndDrop(client, NO_DEADLINE);

            client.execute("later");

            assertThat(client.loop.runUntil(dropped::isDone, ofSeconds(20))).isLessThan(ofSeconds(3));
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_dropped_command_without_a_successor_is_resent_before_its_deadline(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> dropped = proposeAndDrop(client, ofMillis(1_500));

            client.loop.runUntil(dropped::isDone, ofSeconds(2));

            assertThat(dropped).isCompletedWithValue("dropped");
        }
    }

    @ParameterizedTest
    @EnumSource
    void commands_that_queue_up_in_the_client_are_not_refused_while_they_fit_their_deadlines(Kind kind) {
        for (boolean isOverloaded : List.of(false, true)) {
            try (SteppedClient client = new SteppedClient(kind)) {
                client.execute("opens the session");
                client.cluster.chooses = false;
                List<ClientCall<Object>> calls = new ArrayList<>();
                for (int i = 0; i < 5_000; i++) {
                    calls.add(client.propose("command " + i));
                }

                // In each round, the leader executes one window of commands, or refuses it.
                for (int round = 0; round < 12; round++) {
                    client.loop.runFor(ofMillis(200));
                    client.cluster.endProposals(isOverloaded && round % 2 == 0 ? Status.OVERLOADED : null);
                }
                client.cluster.chooses = true;
                client.cluster.chooseAll();
                client.settle();

                ClientCall<Object> last = calls.get(calls.size() - 1);
                assertThat(last).isCompleted();
                assertThat(client.cluster.executions("command 4999")).isEqualTo(1);
            }
        }
    }

    private static ClientCall<Object> proposeAndDrop(SteppedClient client, Duration deadline) {
        client.execute("opens the session");
        client.cluster.chooses = false;
        ClientCall<Object> call = client.propose("dropped", deadline);
        client.settle();
        client.cluster.dropProposals();
        client.cluster.chooses = true;
        return call;
    }

    @ParameterizedTest
    @EnumSource
    void a_frame_carries_the_longest_remaining_time_of_its_commands(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.propose("short", ofSeconds(3));
            client.propose("long", ofSeconds(7));

            client.settle();

            assertThat(client.cluster
                            .requests
                            .get(client.cluster.requests.size() - 1)
                            .message())
                    .isInstanceOfSatisfying(
                            Submit.class,
                            submit -> assertThat(submit.timeoutMillis()).isBetween(6_900, 7_000));
        }
    }

    private static void assertHungLeaderIsLeftPromptly(SteppedClient client) {
        client.cluster.hung.add(1);
        client.cluster.elect(2);
        assertThat(client.execute("after the hang")).isBetween(RETRY_INTERVAL, RETRY_INTERVAL.multipliedBy(2));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("extended")
    void a_command_whose_responses_are_lost_is_resent_at_most_16_retry_intervals_apart(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            client.cluster.responds = false;
            ClientCall<Object> call = client.propose("command");
            int tries = 0;
            List<Duration> times = new ArrayList<>();

            while (tries < 100 && client.loop.elapsed().compareTo(ofHours(1)) < 0) {
                client.read(Guarantee.LINEARIZABLE, NO_DEADLINE); // The read's response shows that the leader is alive.
                client.loop.runFor(ofMillis(900));
                if (call.submissions() > tries) {
                    tries = call.submissions();
                    times.add(client.loop.elapsed());
                }
            }

            assertIntervals(times, 4, ofSeconds(15), ofSeconds(17));
            assertThat(client.cluster.executions("command")).isOne();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_read_at_the_nearest_member_keeps_a_bounded_timeout_after_hundreds_of_attempts(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.cluster.rejection = Status.STOPPED;
            ClientCall<Object> read = client.read(Guarantee.QUORUM, NO_DEADLINE);
            client.loop.runUntil(() -> read.tries() > FAILURES, ofMinutes(15));
            assertSteady(client.cluster.times(Query.class), ofMillis(160), ofMillis(700));
            client.cluster.hung.addAll(ModelCluster.MEMBERS);

            client.cluster.requests.clear();
            client.loop.runFor(ofMinutes(10));

            assertThat(client.cluster.requests).hasSizeBetween(2, 50);
            client.cluster.hung.clear();
            client.cluster.rejection = null;
            client.loop.runUntil(read::isDone, RETRY_INTERVAL.multipliedBy(260));
            assertThat(read).isCompletedWithValue("state");
        }
    }

    /** Also checks that a success resets the delay. */
    @ParameterizedTest
    @EnumSource
    void a_failing_watch_is_retried_every_32_seconds(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            List<Object> seen = new ArrayList<>();
            client.cluster.rejection = Status.OVERLOADED;
            ClientWatch<Object> watch = client.watch(seen::add);

            runUntilQueries(client, FAILURES, ofHours(3));

            assertSteady(client.cluster.times(Query.class), ofSeconds(32), ofSeconds(33));
            client.cluster.rejection = null;
            client.loop.runUntil(() -> !seen.isEmpty(), ofSeconds(33));
            client.cluster.rejection = Status.OVERLOADED;
            runUntilQueries(client, 2, ofSeconds(2));
            watch.close();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_watch_switches_away_from_a_hung_member_promptly_even_after_a_long_idle_period(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            List<Object> seen = new ArrayList<>();
            ClientWatch<Object> watch = client.watch(seen::add);
            runUntilRequests(client, FAILURES, ofHours(1));

            client.cluster.hung.add(lastMember(client));
            client.cluster.state = "changed";

            assertThat(client.loop.runUntil(() -> seen.size() == 2, ofHours(1))).isLessThan(ofSeconds(8));
            watch.close();
        }
    }

    @ParameterizedTest
    @EnumSource
    void an_idle_session_is_renewed_on_time_through_hundreds_of_leader_crashes(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ModelCluster cluster = client.cluster;
            client.execute("opens the session");

            for (int crash = 0; crash < FAILURES; crash++) {
                int crashed = cluster.leader();
                int renewed = cluster.keepAlives;
                cluster.stop(crashed);
                cluster.elect((crashed + 1) % 3 + 1);
                client.settle();
                cluster.start(crashed);

                // The client checks for a due keep-alive only four times per keep-alive interval, so the limit allows
                // some extra time.
                assertThat(client.loop.runUntil(() -> cluster.keepAlives > renewed, ofMinutes(5)))
                        .isLessThan(KEEP_ALIVE_INTERVAL.plusSeconds(7));
                client.settle();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_rejected_keep_alive_is_retried_at_a_steady_rate_until_it_succeeds(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            client.cluster.rejection = Status.OVERLOADED;

            runUntilRequests(client, FAILURES, ofHours(5));

            assertSteady(client.cluster.times(Submit.class), ofMillis(160), ofMillis(700));
            client.cluster.rejection = null;
            client.loop.runUntil(() -> client.cluster.keepAlives > 0, ofSeconds(1));
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void hundreds_of_reconnects_with_calls_in_flight_leak_no_queue_space_timer_or_socket(Kind kind) {
        // The write queue has space for the calls of a few rounds, so a leak would soon fill the queue.
        try (SteppedClient client = new SteppedClient(kind, 16 << 10)) {
            client.execute("opens the session");
            client.read(Guarantee.QUORUM, NO_DEADLINE);
            client.loop.runFor(ofSeconds(10));
            long timers = client.loop.pendingTasks();
            int sockets = client.network.sockets.size();

            for (int round = 0; round < FAILURES; round++) {
                if (round % 2 == 0) {
                    client.network.sockets.forEach(MemorySocket::stall);
                }
                String command = round + " ".repeat(4_000);
                List<ClientCall<Object>> calls = List.of(
                        client.propose(command),
                        client.read(Guarantee.LINEARIZABLE, NO_DEADLINE),
                        client.read(Guarantee.QUORUM, NO_DEADLINE));
                client.network.resetAll();
                client.loop.runUntil(() -> calls.stream().allMatch(ClientCall::isDone), ofSeconds(3));
                client.loop.runFor(ofSeconds(1));

                assertThat(calls).noneMatch(ClientCall::isCompletedExceptionally);
                assertThat(client.cluster.executions(command)).isOne();
            }

            client.loop.runFor(ofSeconds(10));
            assertThat(client.network.sockets).hasSize(sockets);
            assertThat(client.loop.pendingTasks()).isLessThanOrEqualTo(timers + 2L * sockets); // Pings are in flight.
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_query_that_is_still_running_is_not_sent_again(Kind kind) {
        for (Guarantee guarantee : Guarantee.values()) {
            try (SteppedClient client = new SteppedClient(kind)) {
                client.execute("opens the session");
                client.cluster.queryMillis = 8_000;

                ClientCall<Object> read = client.read(guarantee, NO_DEADLINE);

                client.loop.runUntil(read::isDone, ofSeconds(9));
                assertThat(client.cluster.times(Query.class))
                        .as("%s", guarantee)
                        .hasSize(1);
            }
        }
    }
}
