package dev.multipaxos.transport.netty;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.ManualClient.Kind;
import dev.multipaxos.transport.netty.client.ClientCall;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests, in simulated time, how soon a client finds a new leader, and what its search costs the members. */
class ClientFailoverTest {
    /** Some round trips of the simulated network, but less than any backoff. */
    private static final Duration NO_PAUSE = ofMillis(4);

    private static SteppedClient connected(Kind kind) {
        SteppedClient client = new SteppedClient(kind);
        client.execute("connects");
        client.settle();
        client.network.attempts.clear();
        return client;
    }

    @ParameterizedTest
    @EnumSource
    void a_waiting_command_completes_right_after_the_election_however_long_the_outage_was(Kind kind) {
        for (int millis = 30; millis < 6_000; millis += 97) {
            for (int winner = 2; winner <= 3; winner++) {
                try (SteppedClient client = connected(kind)) {
                    client.cluster.stop(1);
                    client.cluster.elect(0);
                    ClientCall<Object> call = client.propose("waits");
                    client.loop.runFor(ofMillis(millis));

                    client.cluster.electAndAnnounce(winner);

                    client.loop.runUntil(call::isDone, NO_PAUSE);
                    assertThat(call).isCompletedWithValue("waits");
                }
            }
        }
    }

    @Test
    void a_client_stays_connected_to_the_only_running_member() {
        try (SteppedClient client = connected(Kind.PAXOS_CLIENT)) {
            client.cluster.stop(1);
            client.cluster.stop(2);
            client.cluster.elect(0);
            ClientCall<Object> call = client.propose("waits");
            client.loop.runFor(NO_PAUSE);

            for (int step = 0; step < 2_000; step++) {
                assertThat(client.cluster.connections(3)).isPositive();
                client.loop.runFor(ofMillis(5));
            }
            assertThat(call).isNotDone();
        }
    }

    @Test
    void a_client_hears_the_announcement_while_it_dials_a_silent_former_leader() {
        try (SteppedClient client = connected(Kind.PAXOS_CLIENT)) {
            client.cluster.stop(1);
            client.network.listeners.put(1, socket -> frame -> {});
            ClientCall<Object> call = client.propose("waits");
            client.loop.runFor(ofMillis(600));

            client.cluster.electAndAnnounce(3);

            client.loop.runUntil(call::isDone, NO_PAUSE);
            assertThat(call).isCompletedWithValue("waits");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 400, 1_800})
    void a_failover_costs_the_members_two_connections_even_if_they_are_slow(int handshakeMillis) {
        try (SteppedClient client = connected(Kind.PAXOS_CLIENT)) {
            client.cluster.handshakeMillis = handshakeMillis;
            client.cluster.stop(1);
            client.cluster.elect(0);
            ClientCall<Object> call = client.propose("waits");
            client.loop.runFor(ofMillis(handshakeMillis + 900L));

            client.cluster.electAndAnnounce(3);

            client.loop.runUntil(call::isDone, ofSeconds(2));
            assertThat(call).isCompletedWithValue("waits");
            assertThat(client.network.attempts).hasSize(2);
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_client_without_room_fails_long_before_its_deadline_and_succeeds_once_there_is_room(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.cluster.clientsMax = 0;
            assertFailsForLackOfRoom(client);

            client.cluster.clientsMax = 1;
            client.loop.runFor(ofSeconds(1));
            client.execute("admitted");
        }
    }

    @Test
    void a_call_of_a_host_client_fails_if_only_the_host_of_its_leader_is_full() {
        try (SteppedClient client = new SteppedClient(Kind.HOST_CLIENT)) {
            client.cluster.full.add(1);
            assertFailsForLackOfRoom(client);
        }
    }

    private static void assertFailsForLackOfRoom(SteppedClient client) {
        ClientCall<Object> call = client.propose("refused");
        client.loop.runUntil(call::isDone, ofSeconds(2));

        assertThatThrownBy(call::join)
                .hasCauseInstanceOf(PaxosException.Unavailable.class)
                .hasMessageContaining("clientConnectionsMax");
        assertThat(client.cluster.executions("refused")).isZero();
    }

    @Test
    void a_command_that_may_be_in_the_log_outlasts_a_lack_of_room() {
        try (SteppedClient client = connected(Kind.PAXOS_CLIENT)) {
            client.cluster.responds = false;
            ClientCall<Object> call = client.propose("sent");
            client.settle();
            client.cluster.clientsMax = 0;
            client.network.resetAll();
            client.loop.runFor(ofSeconds(5));
            assertThat(call).isNotDone();

            client.cluster.clientsMax = 1;
            client.cluster.responds = true;

            client.loop.runUntil(call::isDone, ofSeconds(2));
            assertThat(call).isCompletedWithValue("sent");
            assertThat(client.cluster.executions("sent")).isOne();
        }
    }
}
