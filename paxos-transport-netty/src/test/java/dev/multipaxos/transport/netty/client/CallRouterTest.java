package dev.multipaxos.transport.netty.client;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.service.CallOptions;
import dev.multipaxos.transport.netty.ManualClient.Kind;
import dev.multipaxos.transport.netty.SteppedClient;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CallRouterTest {

    private static ClientCall<Object> renew(SteppedClient client, String command) {
        ClientCall<Object> renewal = client.propose(command, call -> call.options = CallOptions.PRIORITY);
        client.loop.runFor(ofSeconds(1).dividedBy(2));
        return renewal;
    }

    @ParameterizedTest
    @EnumSource
    void a_priority_call_succeeds_while_the_ordinary_connection_delivers_no_responses(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("connects");
            client.settle();
            assertThat(client.cluster.connections(1)).isEqualTo(1);
            client.cluster.blockOpenConnections();
            ClientCall<Object> ordinary = client.propose("ordinary");

            assertThat(renew(client, "renewal")).isCompletedWithValue("renewal");
            assertThat(ordinary).isNotDone();
        }
    }

    @ParameterizedTest
    @EnumSource
    void priority_calls_share_the_ordinary_connection_while_the_server_is_full(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.cluster.clientsMax = 1;
            client.execute("connects");

            assertThat(renew(client, "moved")).isCompletedWithValue("moved");
            assertThat(renew(client, "shares")).isCompletedWithValue("shares");

            client.cluster.clientsMax = 2;
            client.loop.runFor(ofMinutes(1));
            client.cluster.blockOpenConnections();
            assertThat(renew(client, "separate")).isCompletedWithValue("separate");
        }
    }

    @ParameterizedTest
    @EnumSource
    void both_kinds_of_calls_succeed_on_a_new_leader_that_admits_one_connection(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.cluster.stop(2);
            client.execute("connects");
            assertThat(renew(client, "before")).isCompletedWithValue("before");
            client.cluster.clientsMax = 1;
            client.cluster.start(2);
            client.cluster.elect(2);

            // This command is in flight when its connection is given up, so its outcome may be unknown.
            ClientCall<Object> during = renew(client, "during");
            client.execute("ordinary");

            assertThat(renew(client, "after")).isCompletedWithValue("after");
            assertThat(during).isDone();
            assertThat(client.cluster.executions("during")).isLessThanOrEqualTo(1);
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_priority_call_is_not_sent_to_another_cluster(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            client.execute("connects");
            client.cluster.clusterId++;

            assertThat(renew(client, "renewal")).isNotDone();
            assertThat(client.cluster.executions("renewal")).isZero();
        }
    }
}
