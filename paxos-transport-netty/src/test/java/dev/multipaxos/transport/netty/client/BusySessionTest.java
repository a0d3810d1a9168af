package dev.multipaxos.transport.netty.client;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Limits;
import dev.multipaxos.service.CallOptions;
import dev.multipaxos.transport.netty.ManualClient.Kind;
import dev.multipaxos.transport.netty.SteppedClient;
import dev.multipaxos.wire.client.ClientMessage.Status;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A client's keep-alives and priority calls get through, whatever its other calls do. */
@SuppressWarnings("FutureReturnValueIgnored") // These calls only load the client.
class BusySessionTest {

    @ParameterizedTest
    @EnumSource
    void a_session_whose_commands_are_all_refused_is_renewed(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            client.cluster.rejection = Status.REFUSED;

            for (int second = 0; second < 50; second++) {
                client.propose("refused");
                client.loop.runFor(ofSeconds(1));
            }

            assertThat(client.cluster.loneKeepAlives()).isPositive();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_session_whose_commands_wait_for_a_long_time_is_renewed(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            client.cluster.chooses = false;

            client.propose("waits");
            client.loop.runFor(ofSeconds(50));

            assertThat(client.cluster.loneKeepAlives()).isPositive();
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_last_large_results_are_acknowledged_once(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("small");
            client.loop.runFor(ofSeconds(1));
            assertThat(client.cluster.loneKeepAlives()).isZero();

            client.propose("x".repeat(10_000));
            client.execute("y".repeat(10_000));
            client.loop.runFor(ofSeconds(5));

            assertThat(client.cluster.loneKeepAlives()).isOne();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_priority_call_passes_a_full_window(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("opens the session");
            client.cluster.chooses = false;
            for (int i = 0; i <= Limits.SESSION_WINDOW; i++) {
                client.propose("waits");
            }
            client.settle();
            client.cluster.dropProposals();
            client.cluster.chooses = true;

            ClientCall<Object> renewal = client.propose("renewal", call -> call.options = CallOptions.PRIORITY);
            client.settle();

            assertThat(renewal).isCompletedWithValue("renewal");
            assertThat(client.cluster.executions("waits")).isZero();
        }
    }
}
