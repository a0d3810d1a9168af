package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Without an authorizer, a client may propose, read, see the status and use the change feed, and nothing else. */
@Timeout(180)
class DefaultPermissionsTest {
    private static final String SECRET = "Vn2xq0e6c8mJ1tYw5uHb7rKd9sAz3fGp4LiNoEQ=";
    private static final Tls MEMBER = Tls.secret(SECRET).withOperators("listed");
    private static final Tls BILLING = Tls.token(MEMBER.clientToken("billing"));

    @TempDir
    private Path files;

    private String at = "";

    @BeforeEach
    void create_the_tokens() throws IOException {
        String secret =
                Files.writeString(files.resolve("secret"), SECRET + "\r\n").toString();
        for (String words : List.of("billing", "listed", "ann --operator")) {
            CommandOutput token = CommandOutput.paxos(("token " + words + " --secret-file " + secret).split(" "));
            Files.writeString(files.resolve(words.split(" ", -1)[0]), token.out());
        }
    }

    private CommandOutput paxos(String caller, String command) {
        return CommandOutput.paxos(Stream.concat(
                        Stream.of(command.split(" ")),
                        Stream.of(
                                "--at",
                                at,
                                "--timeout=1h", // A denial must not wait for the timeout.
                                caller.equals("secret") ? "--secret-file" : "--token-file",
                                files.resolve(caller).toString()))
                .toArray(String[]::new));
    }

    private void permits(String caller, String... commands) {
        for (String command : commands) {
            CommandOutput output = paxos(caller, command);
            assertThat(output.code())
                    .as(command + ": " + output.out() + output.err())
                    .isZero();
        }
    }

    private void denies(String caller, String... commands) {
        for (String command : commands) {
            CommandOutput output = paxos(caller, command);
            assertThat(output.code())
                    .as(command + ": " + output.out() + output.err())
                    .isEqualTo(1);
            assertThat(output.out() + output.err())
                    .as(command)
                    .contains("client " + caller + " may not", "paxos token --operator");
        }
    }

    private PaxosClient<Long, Long> client(Tls tls, String server) {
        return PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(server)
                .deadline(Cluster.LONG)
                .tls(tls)
                .start();
    }

    @Test
    void only_operators_operate_nodes() throws IOException {
        try (Cluster cluster = new Cluster(3).overTcp().onFiles(files)) {
            cluster.customizer = (id, builder) -> builder.transport(NettyTransport.tls(MEMBER));
            int follower = cluster.startAll().follower(cluster.awaitLeader());
            at = cluster.address(1);
            try (PaxosClient<Long, Long> billing = client(BILLING, at)) {
                assertThat(billing.propose(5L).join()).isEqualTo(5);
                assertThat(billing.read(Consistency.LINEARIZABLE, 0L).join()).isEqualTo(5);
                assertThat(billing.changeFeed().openCursor("mine").join().name())
                        .isEqualTo("mine");
            }
            Await.until("a healthy cluster", () -> paxos("billing", "status").code() == 0);
            permits("billing", "members", "cursors");
            Path backup = files.resolve("copy.paxos");
            denies(
                    "billing",
                    "snapshot 1",
                    "transfer " + follower,
                    "rotate-keys 1",
                    "members remove 3",
                    "backup --to " + backup);
            assertThat(backup).doesNotExist();

            permits("ann", "backup --to " + backup);
            permits("listed", "snapshot 1");
            permits("secret", "members remove 3");
        }
    }

    @Test
    void only_operators_operate_hosts() {
        GroupType<Counter, Long, Long> type = GroupType.of("counter", _ -> new Counter(), Codec.int64(), Codec.int64());
        at = Ports.freeAddresses(1).getFirst();
        try (PaxosHost host = PaxosHost.builder()
                        .member(1, Membership.of("1=" + at))
                        .storage(FileStorage.at(files.resolve("host")))
                        .transport(NettyTransport.tls(MEMBER))
                        .types(type)
                        .start();
                HostClient billing = HostClient.builder()
                        .servers(at)
                        .deadline(Cluster.LONG)
                        .tls(BILLING)
                        .start()) {
            host.create(type, "orders").join();
            var orders = billing.group("orders", Codec.int64(), Codec.int64());
            assertThat(orders.propose(5L).join()).isEqualTo(5);
            assertThat(orders.read(Consistency.LINEARIZABLE, 0L).join()).isEqualTo(5);
            assertThat(paxos("billing", "status --groups").out()).contains("orders");
            permits("billing", "status", "status --group orders", "cursors --group orders");
            Path backup = files.resolve("copy.paxos");
            denies("billing", "snapshot 1 --group orders", "rotate-keys 1", "members spread", "backup --to " + backup);

            permits("ann", "snapshot 1 --group orders", "members spread", "backup --to " + backup);
        }
    }

    @Test
    void an_authorizer_sees_the_names_and_alone_decides() {
        Set<String> asked = ConcurrentHashMap.newKeySet();
        try (Cluster cluster = new Cluster(1).overTcp()) {
            cluster.customizer = (id, builder) ->
                    builder.transport(NettyTransport.tls(Tls.secret(SECRET)).withAuthorizer((client, action) -> {
                        asked.add(client + " " + action);
                        return client.equals("billing");
                    }));
            at = cluster.startAll().address(1);
            try (PaxosClient<Long, Long> ann = client(Tls.token(MEMBER.operatorToken("ann")), at);
                    PaxosClient<Long, Long> member = client(MEMBER, at)) {
                assertThatThrownBy(() -> ann.propose(1L).join()).hasMessageContaining("client ann may not propose");
                assertThatThrownBy(() -> member.changeFeed().cursors().join())
                        .hasMessageContaining("client node/member");
            }
            permits("billing", "snapshot 1");
            assertThat(asked).contains("ann PROPOSE", "node/member OPERATE", "billing OPERATE");
        }
    }
}
