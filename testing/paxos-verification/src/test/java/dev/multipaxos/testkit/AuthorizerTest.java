package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.util.Completions;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the authorization of clients over TCP. */
@Timeout(120)
class AuthorizerTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    private final String[] addresses = new String[2];
    private volatile Set<Action> permitted = EnumSet.allOf(Action.class);
    private volatile boolean fails;

    @BeforeEach
    void choose() throws IOException {
        int[] ports = Ports.free(2);
        addresses[0] = "127.0.0.1:" + ports[0];
        addresses[1] = "127.0.0.1:" + ports[1];
    }

    private PaxosNode.Builder<Long, Long> node() {
        Authorizer authorizer = (client, action) -> {
            if (fails) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("no list of clients");
            }
            return client.isEmpty() && permitted.contains(action);
        };
        return PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .storage(new MemoryStorage())
                .transport(NettyTransport.tcp().withAuthorizer(authorizer));
    }

    private PaxosNode<Long, Long> started() {
        return node().member(1, Membership.of("1=" + addresses[0])).start();
    }

    private static PaxosClient<Long, Long> client(String address) {
        return PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(address)
                .deadline(LONG)
                .start();
    }

    private static void refuses(ThrowingCallable call, Class<? extends PaxosException> how, String why) {
        assertThatThrownBy(call).hasCauseInstanceOf(how).hasMessageContaining(why);
    }

    @Test
    void permitted_actions_succeed_and_other_actions_get_a_rejection_that_explains_why() {
        try (PaxosNode<Long, Long> node = started();
                PaxosClient<Long, Long> client = client(addresses[0])) {
            assertThat(node.propose(1L, LONG).join()).isEqualTo(1);

            permitted = EnumSet.of(Action.READ);
            assertThat(client.read(Consistency.LINEARIZABLE, 0L).join()).isEqualTo(1);
            refuses(
                    () -> client.propose(1L).join(),
                    PaxosException.NotExecuted.class,
                    "a client without a name may not propose commands");
            refuses(
                    () -> client.members().add(7).future().join(),
                    PaxosException.NotExecuted.class,
                    "a client without a name may not change the members");

            permitted = EnumSet.of(Action.PROPOSE);
            assertThat(client.propose(1L).join()).isEqualTo(2);
            refuses(
                    () -> client.read(Consistency.LOCAL, 0L).join(),
                    PaxosException.QueryFailed.class,
                    "a client without a name may not read");

            permitted = EnumSet.noneOf(Action.class);
            refuses(
                    () -> client.propose(1L).join(),
                    PaxosException.NotExecuted.class,
                    "a client without a name may not propose commands");
            assertThat(node.propose(1L, LONG).join()).isEqualTo(3);
        }
    }

    @Test
    void operator_requests_are_authorized_too(@TempDir Path directory) throws IOException {
        try (PaxosNode<Long, Long> node = started();
                Operator operator = Operator.start(NettyTransport.tcp())) {
            assertThat(operator.status(addresses[0]).join().node())
                    .isEqualTo(node.status().node());

            permitted = EnumSet.complementOf(EnumSet.of(Action.OPERATE));
            refuses(
                    () -> operator.status(addresses[0]).join(),
                    PaxosException.NotExecuted.class,
                    "a client without a name may not operate this member");
            List<String> members = List.of(addresses[0]);
            OutputStream nowhere = OutputStream.nullOutputStream();
            assertDenied(() -> operator.snapshot(addresses[0]).join());
            assertDenied(() -> operator.finishKeyRotation(addresses[0]).join());
            assertDenied(() -> operator.transferLeadership(addresses[0], 1).join());
            assertDenied(() -> operator.transferLeadership(members, 0));
            assertDenied(() -> operator.transferLeadership(members, 1));
            assertDenied(() -> operator.follower(members));
            assertDenied(() -> operator.backUp(addresses[0], nowhere));
            assertDenied(() -> operator.backUp(members, nowhere, BackupOptions.defaults()));
            assertDenied(() -> operator.backUp(members, directory.resolve("file"), BackupOptions.defaults()));
            assertDenied(() -> operator.follow(directory.resolve("continuous"), members, LONG, event -> {}));
        }
    }

    /** Checks that an operator's call fails with the denial, and not with an exception that invites a retry. */
    static void assertDenied(ThrowingCallable call) {
        assertThat(Completions.unwrap(catchThrowable(call)))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining("denied by the authorizer")
                .hasMessageNotContainingAny("does not respond", "no member", "no host");
    }

    @Test
    void an_authorizer_that_throws_rejects_the_client_and_does_not_stop_the_member() {
        fails = true;
        try (PaxosNode<Long, Long> node = started();
                PaxosClient<Long, Long> client = client(addresses[0])) {
            String why = "the authorizer of this member failed for a client without a name: no list of clients";
            refuses(() -> client.propose(1L).join(), PaxosException.NotExecuted.class, why);
            refuses(() -> client.read(Consistency.LINEARIZABLE, 0L).join(), PaxosException.QueryFailed.class, why);
            refuses(() -> client.members().add(7).future().join(), PaxosException.NotExecuted.class, why);
            assertThat(node.propose(1L, LONG).join()).isEqualTo(1);
        }
    }

    @Test
    void a_joining_node_uses_its_authorizer_too() {
        try (PaxosNode<Long, Long> first = started();
                PaxosNode<Long, Long> second =
                        node().join(new Member(2, addresses[1]), addresses[0]).start()) {
            assertThat(first.propose(1L, LONG).join()).isEqualTo(1);
            second.status();
            permitted = EnumSet.noneOf(Action.class);
            try (PaxosClient<Long, Long> client = client(addresses[1])) {
                refuses(
                        () -> client.read(Consistency.LOCAL, 0L).join(),
                        PaxosException.QueryFailed.class,
                        "a client without a name may not read");
            }
        }
    }
}
