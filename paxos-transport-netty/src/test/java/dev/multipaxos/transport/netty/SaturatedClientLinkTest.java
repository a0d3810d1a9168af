package dev.multipaxos.transport.netty;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.ManualClient.Kind;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.wire.client.ClientMessage.Submit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a client whose link to the leader is the bottleneck, in simulated time. */
class SaturatedClientLinkTest {
    private static final String COMMAND = "x".repeat(10_000);
    private static final Duration DEADLINE = ofSeconds(10);

    /** Creates a client whose link carries the given number of commands per second. */
    private static SteppedClient client(Kind kind, int commandsPerSecond, int roundTripMillis) {
        SteppedClient client = new SteppedClient(kind, 64 << 20);
        client.execute("opens the session");
        client.cluster.echoes = false;
        client.cluster.bytesPerSecond = (long) commandsPerSecond * COMMAND.length();
        client.cluster.roundTrip = ofMillis(roundTripMillis);
        return client;
    }

    private static List<ClientCall<Object>> burst(SteppedClient client, int commands, Duration deadline) {
        return Stream.generate(() -> client.propose(COMMAND, deadline))
                .limit(commands)
                .toList();
    }

    private static @Nullable Throwable failure(ClientCall<Object> call) {
        assertThat(call).isDone();
        return call.handle((result, why) -> why).getNow(null);
    }

    private static long successes(List<ClientCall<Object>> calls) {
        return calls.stream()
                .filter(call -> call.isDone() && failure(call) == null)
                .count();
    }

    private static long count(List<ClientCall<Object>> calls, Class<? extends PaxosException> type) {
        return calls.stream().filter(call -> type.isInstance(failure(call))).count();
    }

    @ParameterizedTest
    @CsvSource({"PAXOS_CLIENT, 40, 10", "HOST_CLIENT, 40, 10", "PAXOS_CLIENT, 25, 2", "PAXOS_CLIENT, 100, 3"})
    void the_link_stays_useful_and_the_excess_is_refused_unsent(Kind kind, int perSecond, int deadlineSeconds) {
        try (SteppedClient client = client(kind, 20, 150)) {
            List<ClientCall<Object>> calls = new ArrayList<>();
            for (int i = 0; i < 60 * perSecond; i++) {
                calls.add(client.propose(COMMAND, ofSeconds(deadlineSeconds)));
                client.loop.runFor(ofMillis(1_000 / perSecond));
            }
            client.loop.runFor(DEADLINE);

            long succeeded = calls.size() - count(calls, PaxosException.class);
            long unknown = count(calls, PaxosException.OutcomeUnknown.class);
            assertThat(succeeded).isGreaterThan(60 * 20 * 9 / 10);
            assertThat((long) client.cluster.executions(COMMAND)).isBetween(succeeded, succeeded + unknown);
            List<ClientCall<Object>> late = calls.subList(calls.size() / 2, calls.size());
            assertThat(count(late, PaxosException.Overloaded.class))
                    .isPositive()
                    .isEqualTo(count(late, PaxosException.class));
        }
    }

    /** The burst leaves a large window behind, so the first commands of the overload expire on the link. */
    @Test
    @Tag("extended")
    void the_link_stays_useful_when_shorter_deadlines_follow_a_burst() {
        SoftAssertions.assertSoftly(softly -> {
            for (int roundTripMillis : List.of(2, 150)) {
                for (int perSecond : List.of(25, 50, 100)) {
                    for (int deadlineMillis : List.of(700, 1_500, 3_000)) {
                        softly.assertThat(lateShare(roundTripMillis, perSecond, ofMillis(deadlineMillis)))
                                .as("%d ms away, %d per second, %d ms left", roundTripMillis, perSecond, deadlineMillis)
                                .isGreaterThan(deadlineMillis < 1_000 ? 0.5 : 0.9); // A flight takes most of 700 ms.
                    }
                }
            }
        });
    }

    /** Returns the share of the link that successful commands get in the second half of an overload. */
    private static double lateShare(int roundTripMillis, int perSecond, Duration deadline) {
        try (SteppedClient client = client(Kind.PAXOS_CLIENT, 20, roundTripMillis)) {
            burst(client, 100, DEADLINE);
            client.loop.runFor(DEADLINE);
            List<ClientCall<Object>> calls = new ArrayList<>();
            long early = 0;
            for (int i = 0; i < 20 * perSecond; i++) {
                early = i == 10 * perSecond ? successes(calls) : early;
                calls.addAll(burst(client, 1, deadline));
                client.loop.runFor(ofMillis(1_000 / perSecond));
            }
            long late = successes(calls) - early;
            client.loop.runFor(DEADLINE);
            return late / 200.0;
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_leader_is_told_while_the_client_refuses_its_own_excess(Kind kind) {
        try (SteppedClient client = client(kind, 20, 150)) {
            burst(client, 100, DEADLINE);
            client.loop.runFor(DEADLINE);
            assertThat(submits(client)).noneMatch(Submit::sheds);

            for (int i = 0; i < 1_000; i++) {
                burst(client, 1, ofSeconds(3));
                client.loop.runFor(ofMillis(10));
            }
            client.loop.runFor(DEADLINE);
            assertThat(submits(client)).anyMatch(Submit::sheds);

            client.loop.runUntil(client.propose("follows the overload")::isDone, DEADLINE);
            assertThat(submits(client)).last().matches(submit -> !submit.sheds());
        }
    }

    private static List<Submit> submits(SteppedClient client) {
        return client.cluster.requests.stream()
                .map(ModelCluster.Request::message)
                .filter(Submit.class::isInstance)
                .map(Submit.class::cast)
                .toList();
    }

    @ParameterizedTest
    @EnumSource
    void a_burst_that_barely_meets_its_deadline_completes(Kind kind) {
        try (SteppedClient client = client(kind, 20, 150)) {
            List<ClientCall<Object>> calls = burst(client, 194, DEADLINE);
            client.loop.runFor(DEADLINE.plusSeconds(1));
            assertThat(count(calls, PaxosException.class)).isZero();
        }
    }

    @Test
    void callers_that_wait_for_their_results_are_not_refused() {
        try (SteppedClient client = client(Kind.PAXOS_CLIENT, 20, 150)) {
            List<ClientCall<Object>> calls = new ArrayList<>(burst(client, 160, DEADLINE));
            for (int i = 0; i < calls.size(); i++) {
                client.loop.runUntil(calls.get(i)::isDone, DEADLINE.plusSeconds(1));
                if (calls.size() < 800) {
                    calls.add(client.propose(COMMAND, DEADLINE));
                }
            }
            assertThat(count(calls, PaxosException.class)).isZero();
        }
    }

    @Test
    void a_client_fills_100_megabits_per_second_at_a_round_trip_of_300_ms() {
        try (SteppedClient client = client(Kind.PAXOS_CLIENT, 1_250, 300)) {
            List<ClientCall<Object>> calls = burst(client, 4_000, ofSeconds(5));
            client.loop.runFor(ofMillis(1_500));
            int before = client.cluster.executions(COMMAND);
            client.loop.runFor(ofSeconds(2));
            assertThat(client.cluster.executions(COMMAND) - before).isGreaterThan(2_450);
            client.loop.runFor(ofSeconds(2));
            assertThat(count(calls, PaxosException.class)).isZero();
        }
    }

    @Test
    void a_timeout_does_not_report_an_error_that_a_result_has_followed() {
        try (SteppedClient client = new SteppedClient(Kind.PAXOS_CLIENT)) {
            client.execute("opens the session");
            client.cluster.elect(2);
            client.execute("follows the redirect");
            client.cluster.responds = false;
            ClientCall<Object> call = client.propose("gets no result", ofMillis(300));
            client.loop.runFor(ofMillis(400));
            assertThat(failure(call)).hasMessageContaining("Last error: none");
        }
    }
}
