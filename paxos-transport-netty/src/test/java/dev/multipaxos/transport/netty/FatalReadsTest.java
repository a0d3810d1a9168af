package dev.multipaxos.transport.netty;

import static dev.multipaxos.transport.netty.SteppedClient.NO_DEADLINE;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.ManualClient.Kind;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.ClientWatch;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that a client resends a read unless a member is running it or names it as the cause of its stop. */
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

    private static void assertNamedAsCause(CompletableFuture<?> read) {
        assertThatThrownBy(() -> read.getNow(null))
                .hasCauseInstanceOf(PaxosException.QueryFailed.class)
                .hasMessageContaining("stopped the member");
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_read_survives_a_series_of_crashes(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            onQueries(client, 6, member -> {
                ModelCluster.MEMBERS.forEach(client.cluster::start);
                client.cluster.stop(member);
            });

            assertThat(read(client, guarantee)).isCompletedWithValue("state");
            assertThat(victims).hasSize(6);
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_read_stops_only_one_member_with_an_error(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            onQueries(client, 3, client.cluster::failInQuery);

            assertNamedAsCause(read(client, guarantee));
            assertThat(victims).hasSize(1);
        }
    }

    /** Starts a read of ten seconds, and moves the leadership while it runs. Later queries take no time. */
    private ClientCall<Object> slowReadAcrossTransfer(SteppedClient client, Guarantee guarantee, Duration deadline) {
        client.execute("first");
        client.cluster.onQuery = victims::add;
        client.cluster.queryMillis = 10_000;
        ClientCall<Object> read = client.read(guarantee, deadline);
        client.loop.runFor(ofSeconds(1));
        client.cluster.queryMillis = 0;
        client.cluster.elect(victims.get(0) % 3 + 1);
        client.settle();
        return read;
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_running_read_stays_with_its_member_while_the_other_calls_move_on(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> slow = slowReadAcrossTransfer(client, guarantee, NO_DEADLINE);
            client.cluster.hung.add(victims.get(0));

            client.execute("second");
            assertThat(read(client, guarantee)).isCompletedWithValue("state");
            assertThat(slow).isNotDone();

            client.loop.runFor(ofSeconds(10));
            assertThat(slow).isCompletedWithValue("state");
            assertThat(slow.tries()).isOne();
            client.loop.runFor(ofSeconds(5)); // An idle client closes parked connections at this interval.
            assertThat(client.cluster.connections(victims.get(0))).isEqualTo(kind == Kind.HOST_CLIENT ? 1 : 0);
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_running_read_ends_at_its_deadline(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> slow = slowReadAcrossTransfer(client, guarantee, ofSeconds(3));

            client.loop.runFor(ofSeconds(3));

            assertThatThrownBy(() -> slow.getNow(null)).hasCauseInstanceOf(PaxosException.Unavailable.class);
            assertThat(victims).hasSize(1);
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_running_read_is_retried_as_soon_as_its_member_crashes(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> slow = slowReadAcrossTransfer(client, guarantee, NO_DEADLINE);

            client.cluster.stop(victims.get(0));
            client.loop.runFor(SteppedClient.RETRY_INTERVAL.dividedBy(2));

            assertThat(slow).isCompletedWithValue("state");
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_running_read_is_retried_when_the_reports_cease(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> slow = slowReadAcrossTransfer(client, guarantee, NO_DEADLINE);

            client.cluster.blockOpenConnections(victims.get(0));
            client.loop.runFor(ofSeconds(5));

            assertThat(slow).isCompletedWithValue("state");
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void a_read_survives_a_long_rolling_restart(Kind kind, Guarantee guarantee) {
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
    void a_read_survives_lost_connections_to_running_members(Kind kind, Guarantee guarantee) {
        try (SteppedClient client = new SteppedClient(kind)) {
            onQueries(client, 6, member -> client.network.resetAll());

            assertThat(read(client, guarantee)).isCompletedWithValue("state");
            assertThat(victims).hasSize(6);
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_watch_survives_a_series_of_crashes_and_ends_when_it_stops_a_member(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientWatch<Object> watch = client.watch(result -> {});
            for (int crash = 0; crash < 9; crash++) {
                client.loop.runFor(ofSeconds(2));
                ModelCluster.MEMBERS.forEach(client.cluster::start);
                client.loop.runFor(ofSeconds(2));
                ModelCluster.MEMBERS.forEach(client.cluster::stop);
            }
            ModelCluster.MEMBERS.forEach(client.cluster::start);
            client.loop.runFor(ofSeconds(2));
            assertThat(watch.ended()).isNotDone();

            onQueries(client, 3, client.cluster::failInQuery);
            client.loop.runFor(ofMinutes(5));

            assertNamedAsCause(watch.ended());
            assertThat(victims).hasSize(1);
        }
    }
}
