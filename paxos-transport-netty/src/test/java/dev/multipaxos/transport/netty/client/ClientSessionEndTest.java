package dev.multipaxos.transport.netty.client;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.ManualClient.Kind;
import dev.multipaxos.transport.netty.ModelCluster;
import dev.multipaxos.transport.netty.SteppedClient;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests a remote client whose session ends while commands are in flight. Each retry sends another copy of a command,
 * but no command may be executed twice. If a call fails as "not executed", the command must remain unexecuted, even
 * after every copy that the client sent has been chosen.
 */
@Tag("scaled")
class ClientSessionEndTest {

    private static final String COMMAND = "command";
    private static final Duration DEADLINE = ofSeconds(30);

    /** The state of the command when the session ends. */
    enum Flight {
        /** No member is reachable. */
        QUEUED,
        /** Every copy was refused, because there is no leader. */
        REFUSED,
        /** The leader has the only copy, which is not chosen yet. */
        SENT,
        /** The command was executed, and the response was lost. */
        CHOSEN,
        /** The first copy was lost in a failover, and the new leader has the second. */
        RESENT,
        /** The first copy was executed before a failover, and the new leader has the second. */
        CHOSEN_AND_RESENT,
        /** The first copy was executed, and all later ones were refused because there is no leader. */
        CHOSEN_AND_REFUSED,
        /** The first copy was executed, and all later ones were rejected by an overloaded leader. */
        CHOSEN_AND_OVERLOADED;

        boolean wasExecuted() {
            return name().startsWith("CHOSEN");
        }

        boolean wasProposed() {
            return this != QUEUED && this != REFUSED;
        }
    }

    static Stream<Arguments> flights() {
        return Stream.of(Kind.values())
                .flatMap(kind -> Stream.of(Flight.values()).map(flight -> Arguments.of(kind, flight)));
    }

    private static ClientCall<Object> launch(SteppedClient client, Flight flight) {
        ModelCluster cluster = client.cluster;
        client.execute("opens the session");
        cluster.chooses = flight.wasExecuted();
        cluster.responds = false;
        if (flight == Flight.QUEUED) {
            ModelCluster.MEMBERS.forEach(cluster::stop);
        } else if (flight == Flight.REFUSED) {
            cluster.elect(0);
        }
        client.settle();
        ClientCall<Object> call = client.propose(COMMAND, DEADLINE);
        client.settle();
        cluster.chooses = false;
        switch (flight) {
            case RESENT, CHOSEN_AND_RESENT -> {
                cluster.stop(1);
                cluster.dropProposals();
                cluster.elect(2);
            }
            case CHOSEN_AND_REFUSED -> cluster.elect(0);
            case CHOSEN_AND_OVERLOADED -> {
                cluster.rejection = Status.OVERLOADED;
                cluster.elect(2);
            }
            case QUEUED, REFUSED, SENT, CHOSEN -> {}
        }
        client.loop.runFor(ofMillis(500));
        if (flight == Flight.REFUSED) {
            client.loop.runUntil(call::isUnsent, ofMillis(1));
        }
        assertThat(call).isNotDone();
        assertThat(cluster.executions(COMMAND)).isEqualTo(flight.wasExecuted() ? 1 : 0);
        return call;
    }

    /** Ends all faults, chooses every copy that a leader still has, and gives the client time for its retries. */
    private static void heal(SteppedClient client) {
        ModelCluster cluster = client.cluster;
        ModelCluster.MEMBERS.forEach(cluster::start);
        cluster.hung.clear();
        cluster.rejection = null;
        cluster.chooses = true;
        cluster.responds = true;
        if (cluster.leader() == 0) {
            cluster.elect(3);
        }
        cluster.chooseAll();
        client.loop.runFor(ofMinutes(1));
    }

    private static PaxosException failure(ClientCall<Object> call) {
        assertThat(call).isCompletedExceptionally();
        return (PaxosException) call.handle((result, failure) -> failure).join();
    }

    @ParameterizedTest
    @MethodSource("flights")
    void a_command_is_executed_once_if_its_session_survives(Kind kind, Flight flight) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> call = launch(client, flight);

            heal(client);

            assertThat(call).isCompletedWithValue(COMMAND);
            assertThat(client.cluster.executions(COMMAND)).isOne();
        }
    }

    @ParameterizedTest
    @MethodSource("flights")
    void an_expired_session_fails_the_command_and_reports_whether_it_may_have_run(Kind kind, Flight flight) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> call = launch(client, flight);

            client.cluster.expireSessions();
            heal(client);
            client.execute("opens the next session");

            assertThat(failure(call)).isInstanceOf(PaxosException.SessionExpired.class);
            assertThat(failure(call).mayHaveBeenApplied()).isEqualTo(flight.wasExecuted() || flight == Flight.RESENT);
            assertThat(client.cluster.executions(COMMAND)).isEqualTo(flight.wasExecuted() ? 1 : 0);
        }
    }

    @ParameterizedTest
    @MethodSource("flights")
    void closing_the_client_fails_the_command_and_reports_whether_it_may_have_run(Kind kind, Flight flight) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> call = launch(client, flight);

            client.closeSession();
            heal(client);

            assertThat(failure(call)).isInstanceOf(PaxosException.NodeStopped.class);
            assertThat(failure(call).mayHaveBeenApplied()).isEqualTo(flight.wasProposed());
            assertThat(client.cluster.executions(COMMAND)).isEqualTo(flight.wasProposed() ? 1 : 0);
        }
    }

    @ParameterizedTest
    @MethodSource("flights")
    void a_passed_deadline_fails_the_command_and_reports_whether_it_may_have_run(Kind kind, Flight flight) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> call = launch(client, flight);

            client.loop.runUntil(call::isDone, DEADLINE);
            client.settle();
            heal(client);

            assertTruthful(client, call);
            if (flight != Flight.REFUSED) { // With REFUSED, the deadline may pass while a refusal is in flight.
                assertThat(failure(call).mayHaveBeenApplied()).isEqualTo(flight.wasProposed());
            }
            assertThat(client.cluster.executions(COMMAND)).isEqualTo(flight.wasProposed() ? 1 : 0);
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_command_reaches_a_recreated_group_only_if_the_old_group_never_accepted_it(Flight flight) {
        try (SteppedClient client = new SteppedClient(Kind.HOST_CLIENT)) {
            ClientCall<Object> call = launch(client, flight);

            client.cluster.recreateGroup();
            heal(client);

            assertTruthful(client, call);
            if (flight.wasProposed()) {
                assertThat(failure(call)).isInstanceOf(PaxosException.OutcomeUnknown.class);
                assertThat(client.cluster.executions(COMMAND)).isEqualTo(flight.wasExecuted() ? 1 : 0);
            }
        }
    }

    /**
     * The client learns of the session's expiry from the response to one command, and must decide by itself how to end
     * the other pending commands.
     */
    @ParameterizedTest
    @EnumSource
    void commands_without_a_response_are_not_moved_to_the_next_session(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            ClientCall<Object> executed = launch(client, Flight.CHOSEN);
            ClientCall<Object> lost = client.propose("lost");
            client.settle();
            client.cluster.dropProposals();
            client.cluster.expireSessions();
            client.cluster.chooses = true;
            client.cluster.responds = true;

            ClientCall<Object> last = client.propose("finds the session expired");
            heal(client);

            assertThat(failure(executed).mayHaveBeenApplied()).isTrue();
            assertThat(failure(lost).mayHaveBeenApplied()).isTrue();
            assertThat(failure(last).mayHaveBeenApplied()).isFalse();
            assertThat(client.cluster.executions(COMMAND)).isOne();
            assertThat(client.cluster.executions("lost")).isZero();
        }
    }

    /**
     * A session can have only {@code Limits.SESSION_WINDOW} commands in flight. Further commands wait in the client and
     * are not sent, so they can safely move to the next session.
     */
    @ParameterizedTest
    @EnumSource
    void unsent_commands_run_once_in_the_next_session(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            for (int i = 0; i < 2 * Limits.SESSION_WINDOW; i++) {
                ClientCall<Object> unused = client.propose("raises the limit of flow control " + i);
            }
            client.settle();
            client.cluster.responds = false;
            List<ClientCall<Object>> calls = IntStream.range(0, Limits.SESSION_WINDOW + 10)
                    .mapToObj(i -> client.propose("command " + i))
                    .toList();
            client.settle();

            client.cluster.expireSessions();
            heal(client);

            for (int i = 0; i < calls.size(); i++) {
                assertTruthful(client, calls.get(i));
                assertThat(calls.get(i).isCompletedExceptionally()).isEqualTo(i < Limits.SESSION_WINDOW);
                assertThat(client.cluster.executions("command " + i)).isOne();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void random_faults_never_execute_a_command_twice_or_misreport_it(Kind kind) {
        int seeds = Boolean.getBoolean("test.quick") ? 3 : 20;
        for (int seed = 1; seed <= seeds; seed++) {
            Random random = new Random(seed);
            List<ClientCall<Object>> calls = new ArrayList<>();
            // The write queue is small, so that frames are also rejected inside the client.
            try (SteppedClient client = new SteppedClient(kind, 16 << 10)) {
                for (int step = 0; step < 300; step++) {
                    for (int i = random.nextInt(4); i > 0; i--) {
                        String command = "seed " + seed + " command " + calls.size() + " ".repeat(random.nextInt(800));
                        calls.add(client.propose(command, ofMillis(1L << random.nextInt(15))));
                    }
                    injectFault(client, random);
                    client.loop.runFor(Duration.ofNanos(50_000L << random.nextInt(16)));
                }
                heal(client);

                calls.forEach(call -> assertTruthful(client, call));
                assertThat(calls).anyMatch(call -> !call.isCompletedExceptionally());
            }
        }
    }

    private static void injectFault(SteppedClient client, Random random) {
        ModelCluster cluster = client.cluster;
        int member = 1 + random.nextInt(3);
        boolean healthy = random.nextInt(3) > 0;
        switch (random.nextInt(12)) {
            case 0 -> cluster.elect(healthy ? member : 0);
            case 1 -> cluster.stop(member);
            case 2 -> ModelCluster.MEMBERS.forEach(cluster::start);
            case 3 -> client.network.resetAll();
            case 4 -> cluster.chooses = healthy;
            case 5 -> cluster.responds = healthy;
            case 6 -> cluster.rejection = healthy ? null : Status.OVERLOADED;
            case 7 -> {
                cluster.expireSessions();
                cluster.responds = true; // The client learns of the expiry while earlier responses are missing.
            }
            case 8 -> cluster.dropProposals();
            case 9 -> cluster.chooseAll();
            case 10 -> cluster.hung.add(member);
            default -> cluster.hung.clear();
        }
    }

    private static void assertTruthful(SteppedClient client, ClientCall<Object> call) {
        String command = call.payload.toUtf8();
        var executions = assertThat(client.cluster.executions(command)).as("executions of %s", command.strip());
        if (!call.isCompletedExceptionally()) {
            assertThat(call).isCompletedWithValue(command);
            executions.isOne();
        } else if (failure(call).mayHaveBeenApplied()) {
            executions.isBetween(0, 1);
        } else {
            executions.isZero();
        }
    }
}
