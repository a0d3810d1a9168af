package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.testkit.Hosts.COUNTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ReadTerms;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link HostClient} with real threads, files and sockets. */
class HostClientTest {

    private final Path directory;
    private final Hosts hosts;

    HostClientTest(@TempDir Path directory) {
        this.directory = directory;
        this.hosts = new Hosts(directory);
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private HostClient.Builder through(int host) {
        return HostClient.builder().servers(hosts.address(host)).deadline(Cluster.LONG);
    }

    private static HostClient.Group<Long, Long> counter(HostClient client, String name) {
        return client.group(name, Codec.int64(), Codec.int64());
    }

    private Membership one() {
        return Membership.of("1=" + hosts.address(1));
    }

    private PaxosHost.Builder alone() {
        return hosts.builder(1).member(1, one());
    }

    private static void assertFails(CompletableFuture<?> call, Class<? extends PaxosException> kind, String text) {
        assertThatThrownBy(call::join).cause().isInstanceOf(kind).hasMessageContaining(text);
    }

    @Test
    void a_client_reaches_every_group_through_any_host() {
        hosts.start(1, 2, 3);
        Hosts.all(60, i -> hosts.get(1).create(COUNTER, "g" + i, 1));
        try (HostClient client = through(2).start()) {
            assertThat(Hosts.all(60, i -> counter(client, "g" + i).propose((long) i)))
                    .isEqualTo(LongStream.range(0, 60).boxed().toList());
            for (Consistency each : Consistency.values()) {
                assertThat(counter(client, "g7").read(each, 0L).join()).isEqualTo(7);
            }
            await(() -> IntStream.of(1, 2, 3)
                            .map(id -> hosts.get(id).status().resting())
                            .sum()
                    == 60);
            assertThat(counter(client, "g7").propose(1L).join()).isEqualTo(8);
        }
    }

    @Test
    @Tag("extended")
    void commands_are_executed_once_while_hosts_stop_join_and_retire() {
        hosts.start(1, 2, 3);
        Hosts.all(12, i -> hosts.get(1).create(COUNTER, "g" + i));
        try (HostClient client = through(3).start()) {
            Hosts.all(12, i -> counter(client, "g" + i).propose(0L));
            CompletableFuture<Void> changes = CompletableFuture.runAsync(() -> {
                hosts.stop(3);
                hosts.start(4);
                hosts.get(1).retire(3).join();
                Hosts.all(12, i -> hosts.counter(1, "g" + i).prefer(4));
                await(() -> hosts.get(4).status().leading() == 12);
            });
            long sum = 0;
            for (boolean isLast = false; !isLast; sum += 3) {
                isLast = changes.isDone();
                List<Long> answers =
                        Hosts.all(36, i -> counter(client, "g" + i / 3).propose(1L));
                for (int i = 0; i < 36; i += 3) {
                    assertThat(answers.subList(i, i + 3)).containsExactlyInAnyOrder(sum + 1, sum + 2, sum + 3);
                }
            }
            changes.join();
        }
    }

    @Test
    @Tag("slow")
    void a_client_follows_a_group_to_another_host_and_back_without_reconnecting() {
        Set<List<Object>> connections = ConcurrentHashMap.newKeySet();
        hosts.settings = host -> host.transport(recordingTransport(connections));
        hosts.start(1, 2, 3);
        hosts.get(1).create(COUNTER, "alice", 1).join();
        try (HostClient client = through(1).start()) {
            var alice = counter(client, "alice");
            alice.propose(1L).join();
            int home = IntStream.of(1, 2, 3)
                    .filter(id -> hosts.get(id).status().groups() == 1)
                    .sum();
            hosts.counter(1, "alice").move(home, home % 3 + 1).join();
            assertThat(alice.propose(1L).join()).isEqualTo(2);
            hosts.counter(1, "alice").move(home % 3 + 1, home).join();
            assertThat(alice.propose(1L).join()).isEqualTo(3);
        }
        assertThat(connections).hasSize(2);
    }

    /** {@return a transport that records the client connections on which groups respond} */
    private static Transport recordingTransport(Set<List<Object>> connections) {
        Transport real = NettyTransport.tcp();
        InvocationHandler notes = (proxy, method, arguments) -> {
            if (method.getName().equals("sendToClient") && ((Bytes) arguments[2]).length() > 0) {
                connections.add(List.of(real, arguments[0]));
            }
            return method.invoke(real, arguments);
        };
        return (Transport)
                Proxy.newProxyInstance(Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, notes);
    }

    @Test
    @Tag("slow")
    void requests_to_unknown_stopped_and_removed_groups_fail_and_report_why_while_other_groups_work() {
        hosts.start(1, 2, 3);
        hosts.createCounters(2);
        try (HostClient client = through(1).start()) {
            assertFails(counter(client, "bob").propose(1L), PaxosException.NotHere.class, "no group \"bob\"");
            var broken = counter(client, "g0");
            assertFails(broken.propose(-1L), PaxosException.NodeStopped.class, "has stopped on hosts");
            assertFails(broken.read(Consistency.LINEARIZABLE, 0L), PaxosException.NodeStopped.class, "\"g0\"");
            hosts.get(2).remove("g0").join();
            await(() ->
                    IntStream.of(1, 2, 3).allMatch(id -> hosts.get(id).status().groups() == 1));
            assertFails(broken.propose(1L), PaxosException.NotHere.class, "no group \"g0\"");
            assertThat(counter(client, "g1").propose(1L).join()).isEqualTo(2);
        }
    }

    @Test
    void a_recreated_group_gets_neither_the_commands_nor_the_sessions_of_the_removed_group() {
        CompletableFuture<Boolean> executing = new CompletableFuture<>();
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        GroupType<Counter, Long, Long> slow = GroupType.of(
                "slow",
                name -> new Counter() {
                    @Override
                    public Long apply(Context at, Long delta) {
                        if (delta == 100) {
                            executing.complete(true);
                            release.join();
                        }
                        return super.apply(at, delta);
                    }
                },
                Codec.int64(),
                Codec.int64());
        try (PaxosHost host = alone().types(slow, COUNTER).start();
                HostClient idle = through(1).start();
                HostClient busy = through(1).start()) {
            host.create(slow, "alice").join();
            counter(idle, "alice").propose(1L).join();
            CompletableFuture<Long> open = counter(busy, "alice").propose(100L);
            executing.join();
            host.remove("alice")
                    .whenComplete((done, failure) -> release.complete(true))
                    .join();
            var again = host.create(COUNTER, "alice").join();
            again.propose(5L).join();
            again.propose(5L).join();

            assertFails(open, PaxosException.OutcomeUnknown.class, "was removed");
            assertThat(counter(idle, "alice").propose(1L).join()).isEqualTo(11);
            assertThat(counter(busy, "alice").propose(1L).join()).isEqualTo(12);
        }
    }

    /** Returns the session id of each command. */
    static class Sessions extends Counter {
        @Override
        public Long apply(Context at, Long ignored) {
            return at.sessionId();
        }
    }

    /** When a session ends, stores that session's id in the {@code sum} field. */
    static final class SessionAware extends Sessions {
        @Override
        public void sessionEnded(Context at, long session) {
            sum = session;
        }
    }

    @Test
    void an_idle_session_is_kept_alive_only_if_the_state_machine_handles_session_ends() {
        var plain = GroupType.of("plain", name -> new Sessions(), Codec.int64(), Codec.int64());
        var sessionAware = GroupType.of("minding", name -> new SessionAware(), Codec.int64(), Codec.int64());
        assertThatThrownBy(through(1).sessionIdle(Duration.ofMinutes(1))::start).hasMessageContaining("sessionIdle");
        HostClient.Builder shortIdle = through(1).sessionIdle(Duration.ofMillis(50));
        try (PaxosHost host = alone().types(plain, sessionAware).start()) {
            host.create(plain, "plain").join();
            var locks = host.create(sessionAware, "locks").join();
            long kept;
            try (HostClient client = shortIdle.start()) {
                long lapsed = counter(client, "plain").propose(0L).join();
                kept = counter(client, "locks").propose(0L).join();
                long plainSlots = slots(host, "plain");
                long lockSlots = slots(host, "locks");

                await(() -> slots(host, "locks") >= lockSlots + 4);

                assertThat(slots(host, "plain")).isEqualTo(plainSlots);
                assertThat(counter(client, "plain").propose(0L).join()).isNotEqualTo(lapsed);
                assertThat(counter(client, "locks").propose(0L).join()).isEqualTo(kept);
            }
            await(() -> locks.read(Consistency.LOCAL, state -> state.sum).join() == kept);
        }
    }

    private static long slots(PaxosHost host, String name) {
        return host.groups().stream()
                .filter(group -> group.name().equals(name))
                .findAny()
                .orElseThrow()
                .chosenUpTo();
    }

    @Test
    @SuppressWarnings("try") // The operator only starts and closes the transport.
    void the_pending_reads_of_a_disconnected_client_are_dropped() throws IOException {
        Timing patient = Timing.defaults().withCallDeadline(Duration.ofHours(1));
        Transport asker = NettyTransport.tcp();
        try (PaxosHost host = alone().types(COUNTER).timing(patient).start()) {
            host.create(COUNTER, "alice").join().propose(1L).join();
            await(() -> host.status().pendingCalls() == 0);
            try (Operator unused = Operator.start(asker)) {
                var never = new ClientMessage.Query(1, ReadTerms.of("LOCAL", 1_000_000, 0), 0, Bytes.EMPTY);
                CompletableFuture<Bytes> read = ask(asker, routed(idOfAlice(asker), never));
                await(() -> host.status().pendingCalls() == 1 || read.isCompletedExceptionally());
            }
            await(() -> host.status().pendingCalls() == 0);
        }
    }

    private int idOfAlice(Transport asker) throws WireException {
        Bytes answer = ask(asker, new ClientMessage.Locate(1, "alice")).join();
        return ((ClientMessage.Located) ClientCodec.decode(answer)).group();
    }

    @Test
    void pending_requests_are_limited_and_fail_when_the_client_is_closed() {
        HostClient.Group<Long, Long> alice;
        CompletableFuture<Long> open;
        try (HostClient client = through(1).inFlight(1, 100).start()) {
            alice = counter(client, "alice");
            open = alice.propose(1L);
            assertFails(counter(client, "bob").propose(1L), PaxosException.Overloaded.class, "inFlight");
            assertThatThrownBy(() -> counter(client, "")).isInstanceOf(IllegalArgumentException.class);
        }
        assertFails(open, PaxosException.NodeStopped.class, "the client was closed");
        assertFails(alice.propose(1L), PaxosException.NodeStopped.class, "the client was closed");
    }

    @Test
    void the_wrong_kind_of_client_gets_an_error_that_names_the_right_one() throws IOException {
        Duration brief = Duration.ofMillis(50);
        try (PaxosHost host = alone().types(COUNTER).start();
                var client = PaxosClient.builder(Codec.int64(), Codec.int64())
                        .servers(hosts.address(1))
                        .start();
                Operator operator = Operator.start(NettyTransport.tcp())) {
            await(() -> failure(client.propose(1L, brief)).contains("call its groups with HostClient"));
            assertThat(operator.hostStatus(hosts.address(1)).join().host()).isEqualTo(1);
            assertThat(host.status().running()).isTrue();
        }
        try (var node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                        .member(1, one())
                        .storage(new MemoryStorage())
                        .transport(NettyTransport.tcp())
                        .start();
                HostClient client = through(1).start()) {
            await(() -> failure(counter(client, "alice").propose(1L, brief)).contains("call it with PaxosClient"));
            assertThat(node.propose(0L).join()).isZero();
        }
    }

    private static String failure(CompletableFuture<?> call) {
        return call.handle((answer, failure) -> String.valueOf(failure)).join();
    }

    @Test
    void clients_can_send_neither_commands_to_the_catalog_group_nor_admin_requests_to_a_group() throws WireException {
        Transport transport = NettyTransport.tcp();
        try (PaxosHost host = alone().types(COUNTER).transport(transport).start()) {
            host.create(COUNTER, "alice").join();
            int alice = idOfAlice(transport);
            ClientMessage submit = new ClientMessage.Submit(7, Bytes.EMPTY);
            ClientMessage operate = new ClientMessage.AdminRequest(Task.STATUS, 0, 0);

            assertThat(failure(ask(transport, submit))).contains("closed the connection");
            assertThat(failure(ask(transport, routed(alice, operate)))).contains("closed the connection");
            assertThat(ClientCodec.decode(ask(transport, routed(BootstrapConfig.CATALOG, submit))
                            .join()))
                    .isEqualTo(routed(BootstrapConfig.CATALOG, new ClientMessage.NotLeader(7, 0, Map.of())));
        }
    }

    private static ClientMessage routed(int group, ClientMessage message) {
        return new ClientMessage.Routed(group, ClientCodec.head(message));
    }

    private CompletableFuture<Bytes> ask(Transport transport, ClientMessage message) {
        Bytes hello = HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, 0, BootstrapConfig.CATALOG));
        Bytes question = message instanceof ClientMessage.Routed routed
                ? ClientCodec.routedHead(routed.group(), routed.frame(), Bytes.EMPTY)
                : ClientCodec.head(message);
        CompletableFuture<Bytes> answer = new CompletableFuture<>();
        transport.ask(hosts.address(1), hello, question, new Transport.Answer() {
            @Override
            public void answered(Bytes frame) {
                answer.complete(frame);
            }

            @Override
            public void failed(String why) {
                answer.completeExceptionally(new IOException(why));
            }
        });
        return answer;
    }

    @Test
    @Tag("slow")
    void the_authorizer_identifies_clients_by_their_certificates() throws IOException, InterruptedException {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is needed to make certificates");
        certify("ca", "");
        Transport guarded = NettyTransport.tls(tls("node/1"))
                .withAuthorizer(
                        (identity, action) -> identity.equals("writer") == (action == Authorizer.Action.PROPOSE));
        try (PaxosHost host = alone().types(COUNTER).transport(guarded).start();
                HostClient writer = through(1).tls(tls("client/writer")).start();
                HostClient reader = through(1).tls(tls("client/reader")).start()) {
            host.create(COUNTER, "alice").join();
            counter(writer, "alice").propose(3L).join();

            assertFails(counter(reader, "alice").propose(1L), PaxosException.NotExecuted.class, "may not propose");
            assertFails(
                    counter(writer, "alice").read(Consistency.LOCAL, 0L),
                    PaxosException.QueryFailed.class,
                    "may not read");
            assertThat(counter(reader, "alice")
                            .read(Consistency.LINEARIZABLE, 0L)
                            .join())
                    .isEqualTo(3);
        }
    }

    @Test
    @Tag("slow")
    void a_host_and_its_client_use_spiffe_ids() throws IOException, InterruptedException {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is needed to make certificates");
        CertificateAuthority authority = new CertificateAuthority(directory);
        String member = "spiffe://example.org/sa/meta";
        String writer = "spiffe://example.org/sa/writer";
        Transport guarded = NettyTransport.tls(
                        authority.issue("host", member).withMembers(member).withClients("spiffe://example.org/sa/*"))
                .withAuthorizer((identity, action) -> identity.equals(writer));
        try (PaxosHost host = alone().types(COUNTER).transport(guarded).start();
                HostClient client = through(1)
                        .tls(authority.issue("writer", writer).withMembers(member))
                        .start()) {
            host.create(COUNTER, "alice").join();
            assertThat(counter(client, "alice").propose(3L).join()).isEqualTo(3);
        }
    }

    private Tls tls(String identity) throws IOException, InterruptedException {
        String file = identity.replace('/', '-');
        String signed = " -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE"
                + " -addext subjectAltName=URI:multipaxos://hosts/" + identity;
        certify(file, signed);
        return Tls.pem(directory.resolve(file + ".pem"), directory.resolve(file + ".key"), directory.resolve("ca.pem"));
    }

    private void certify(String file, String more) throws IOException, InterruptedException {
        String arguments = "req -x509 -days 365 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=" + file
                + " -keyout " + file + ".key -out " + file + ".pem" + more;
        CertificateAuthority.openssl(directory, arguments);
    }
}
