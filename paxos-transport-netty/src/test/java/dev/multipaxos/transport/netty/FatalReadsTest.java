package dev.multipaxos.transport.netty;

import static dev.multipaxos.transport.netty.SteppedClient.NO_DEADLINE;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.SteppedClient.Kind;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.ClientWatch;
import dev.multipaxos.wire.client.ClientMessage.Query;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that a client resends a read after ordinary failures, but does not let it crash one member after another. */
class FatalReadsTest {
    private final List<Integer> victims = new ArrayList<>();

    /** A linearizable read goes to the leader, and a quorum read to the nearest member. */
    static Stream<Arguments> routes() {
        return Stream.of(Kind.values())
                .flatMap(kind -> Stream.of(Guarantee.LINEARIZABLE, Guarantee.QUORUM)
                        .map(guarantee -> Arguments.of(kind, guarantee)));
    }

    /** Makes something happen to each of the next members that start a query. Their successors then lead. */
    private void onQueries(SteppedClient client, int times, IntConsumer event) {
        client.cluster.onQuery = member -> {
            if (victims.size() < times) {
                victims.add(member);
                event.accept(member);
                client.cluster.elect(member % 3 + 1);
            }
        };
    }

    private static ClientCall<Object> read(SteppedClient client, Guarantee guarantee) {
        ClientCall<Object> read = client.read(guarantee, NO_DEADLINE);
        client.loop.runUntil(read::isDone, ofMinutes(5));
        return read;
    }

    private static void assertSuspected(CompletableFuture<?> read) {
        assertThatThrownBy(() -> read.getNow(null))
                .hasCauseInstanceOf(PaxosException.QueryFailed.class)
                .hasMessageContaining("The request may be the cause");
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_new_read_crashes_only_one_member(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            onQueries(client, 3, client.cluster::stop);

            assertSuspected(read(client, guarantee));
            assertThat(victims).hasSize(1);
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_new_read_stops_only_one_member_with_an_error(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            onQueries(client, 3, client.cluster::failInQuery);

            assertSuspected(read(client, guarantee));
            assertThat(victims).hasSize(1);
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_familiar_read_survives_one_crash_but_not_two(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            assertThat(read(client, guarantee)).isCompletedWithValue("state");
            onQueries(client, 1, client.cluster::stop);
            assertThat(read(client, guarantee)).isCompletedWithValue("state");

            client.cluster.start(victims.remove(0));
            onQueries(client, 3, client.cluster::stop);
            assertSuspected(read(client, guarantee));
            assertThat(victims).hasSize(2);
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_familiar_read_that_has_become_slow_crashes_only_one_member(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            assertThat(read(client, guarantee)).isCompletedWithValue("state");
            client.cluster.queryMillis = 2_000;
            client.cluster.requests.clear();
            ClientCall<Object> read = client.read(guarantee, NO_DEADLINE);
            client.loop.runFor(ofSeconds(1));
            client.cluster.onQuery = victims::add;
            int member = client.cluster.requests.stream()
                    .filter(request -> request.message() instanceof Query)
                    .findFirst()
                    .orElseThrow()
                    .member();

            client.cluster.stop(member);
            client.cluster.elect(member % 3 + 1);
            client.loop.runFor(ofSeconds(5));

            assertSuspected(read);
            assertThat(victims).isEmpty();
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_new_read_survives_a_long_rolling_restart(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            onQueries(client, 12, member -> {
                ModelCluster.MEMBERS.forEach(client.cluster::start);
                client.cluster.shutDown(member);
            });

            assertThat(read(client, guarantee)).isCompletedWithValue("state");
            assertThat(victims).hasSize(12);
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_new_read_survives_lost_connections_to_running_members(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            onQueries(client, 6, member -> client.network.resetAll());

            assertThat(read(client, guarantee)).isCompletedWithValue("state");
            assertThat(victims).hasSize(6);
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_watch_survives_a_series_of_crashes_unless_it_causes_them(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientWatch<Object> watch = client.watch(result -> {});
            for (int crash = 0; crash < 9; crash++) {
                client.loop.runFor(ofSeconds(2));
                ModelCluster.MEMBERS.forEach(client.cluster::start);
                client.cluster.stop(crash % 3 + 1);
            }
            ModelCluster.MEMBERS.forEach(client.cluster::start);
            client.loop.runFor(ofSeconds(2));
            assertThat(watch.ended()).isNotDone();

            onQueries(client, 3, client.cluster::stop);
            client.loop.runFor(ofMinutes(5));

            assertSuspected(watch.ended());
            assertThat(victims).hasSize(2);
        }
    }
}
