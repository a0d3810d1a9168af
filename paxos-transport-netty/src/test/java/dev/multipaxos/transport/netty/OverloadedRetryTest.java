package dev.multipaxos.transport.netty;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.transport.netty.ManualClient.Kind;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Submit;
import org.junit.jupiter.api.Test;

/** Tests in simulated time that a client reports {@code Overloaded} only for a command that was not applied. */
class OverloadedRetryTest {

    @Test
    void a_command_whose_first_copy_is_in_the_log_outlasts_the_refusal_of_its_retry() {
        for (Kind kind : Kind.values()) {
            try (SteppedClient client = new SteppedClient(kind)) {
                client.execute("opens the session");
                client.cluster.responds = false;
                ClientCall<Object> call = client.propose("logged");
                client.settle();
                assertThat(client.cluster.executions("logged")).isEqualTo(1);

                client.cluster.responds = true;
                client.cluster.rejection = Status.OVERLOADED;
                client.cluster.requests.clear();
                client.cluster.stop(1);
                client.cluster.elect(2);
                client.loop.runFor(ofSeconds(3));
                assertThat(client.cluster.requests).anyMatch(request -> request.message() instanceof Submit);
                assertThat(call).isNotDone();

                client.cluster.rejection = null;
                client.loop.runUntil(call::isDone, ofSeconds(5));
                assertThat(call).isCompletedWithValue("logged");
                assertThat(client.cluster.executions("logged")).isEqualTo(1);
            }
        }
    }
}
