package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.PortForwarder;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests clients and operators that cannot use the addresses in the member list. Those addresses are black holes or
 * refuse connections, and the members reach each other on other ports.
 */
class RelayedClientsTest {
    private final Map<Integer, PaxosNode<Long, Long>> nodes = new TreeMap<>();
    private final Map<Integer, PortForwarder> listed = new TreeMap<>();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final Set<String> senders = ConcurrentHashMap.newKeySet();
    private int[] ports = new int[0];

    /** The forwarders through which the other members reach a member. Closing one looks like a crash. */
    private final Map<Integer, PortForwarder> fronts = new ConcurrentHashMap<>();

    /** Runs at the start of each query. */
    private volatile Runnable onQuery = () -> {};

    @TempDir
    private Path directory;

    @BeforeEach
    void listBlackHoles() throws IOException {
        ports = Ports.free(4);
        for (int id = 1; id <= 3; id++) {
            listed.put(id, closeLater(new PortForwarder(() -> PortForwarder.NOWHERE)));
        }
    }

    @AfterEach
    void close() throws Exception {
        for (int i = open.size() - 1; i >= 0; i--) {
            open.get(i).close();
        }
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        open.add(resource);
        return resource;
    }

    private PortForwarder listed(int id) {
        return Objects.requireNonNull(listed.get(id));
    }

    private PaxosNode<Long, Long> node(int id) {
        return Objects.requireNonNull(nodes.get(id));
    }

    private Membership membership() {
        return Membership.of(
                "1=" + listed(1).address(),
                "2=" + listed(2).address(),
                "3=" + listed(3).address());
    }

    private String real(int id) {
        return "127.0.0.1:" + ports[id];
    }

    /** {@return a transport that connects to the ports on which the members really listen} */
    private Transport rerouted(Transport transport) {
        InvocationHandler handler = (self, method, arguments) -> {
            if (method.getName().equals("connect")) {
                PortForwarder front = fronts.get((int) arguments[0]);
                arguments[1] = front == null ? real((int) arguments[0]) : front.address();
            }
            return method.invoke(transport, arguments);
        };
        return (Transport)
                Proxy.newProxyInstance(Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, handler);
    }

    private void startNode(int id, Transport transport) {
        nodes.put(
                id,
                closeLater(PaxosNode.builder(new AdmittingCounter(), Codec.int64(), Codec.int64())
                        .member(id, membership())
                        .bind(real(id))
                        .storage(new MemoryStorage())
                        .transport(rerouted(transport))
                        .start()));
    }

    private void startNodes() {
        IntStream.of(1, 2, 3).forEach(id -> startNode(id, NettyTransport.tcp()));
    }

    /** Waits until all nodes are ready, and returns the leader. */
    private int leader() {
        nodes.values().forEach(node -> node.propose(0L, LONG).join());
        await(() -> node(1).status().leader() != 0);
        return node(1).status().leader();
    }

    private PortForwarder loadBalancer() throws IOException {
        AtomicInteger turn = new AtomicInteger();
        return closeLater(new PortForwarder(() -> ports[turn.getAndIncrement() % 3 + 1]));
    }

    /** {@return a client that would wait for a black hole for longer than its calls may take} */
    private static PaxosClient.Builder<Long, Long> client(String... servers) {
        return PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(servers)
                .deadline(LONG)
                .connectDeadline(LONG.multipliedBy(2));
    }

    @Test
    void a_client_that_reaches_one_follower_uses_every_kind_of_call() {
        startNodes();
        int follower = leader() % 3 + 1;
        PaxosClient<Long, Long> client = closeLater(
                client(listed(1).address(), listed(2).address(), real(follower)).start());

        assertThat(Hosts.all(200, i -> client.propose(1L)))
                .isEqualTo(LongStream.rangeClosed(1, 200).boxed().toList());
        assertThat(client.read(Consistency.LINEARIZABLE, 0L).join()).isEqualTo(200);
        assertThat(client.read(Consistency.QUORUM, 0L).join()).isEqualTo(200);
        ChangeFeed.Position end = client.changeFeed().end().join();
        client.propose(7L).join();
        assertThat(client.changeFeed().read(end, LONG).join().changes())
                .extracting(ChangeFeed.Change::command)
                .endsWith(7L);
    }

    @Test
    void a_client_behind_a_load_balancer_executes_each_command_once_although_the_leader_stops() throws IOException {
        startNodes();
        int leader = leader();
        PaxosClient<Long, Long> client =
                closeLater(client(loadBalancer().address()).start());
        client.propose(1L).join();

        List<CompletableFuture<Long>> calls =
                IntStream.range(0, 50).mapToObj(i -> client.propose(1L)).toList();
        node(leader).close();

        calls.forEach(CompletableFuture::join);
        assertThat(client.propose(1L).join()).isEqualTo(52);
    }

    @Test
    @Tag("slow")
    void a_client_leaves_its_relay_when_the_address_of_the_leader_begins_to_work() throws IOException {
        startNodes();
        int leader = leader();
        listed.values().forEach(address -> address.target = () -> ports[0]); // Nobody listens there.
        PortForwarder gateway = closeLater(new PortForwarder(() -> ports[leader % 3 + 1]));
        PaxosClient<Long, Long> client = closeLater(client(gateway.address()).start());
        long sum = client.propose(1L).join();

        listed.forEach((id, address) -> address.target = () -> ports[id]);

        long deadline = System.nanoTime() + LONG.toNanos();
        while (!gateway.isIdle() && System.nanoTime() - deadline < 0) {
            assertThat(client.propose(1L).join()).isEqualTo(++sum);
        }
        assertThat(gateway.isIdle()).isTrue();
        assertThat(client.propose(1L).join()).isEqualTo(sum + 1);
    }

    /** Closes a forwarder during the next query. */
    private void crashDuringQuery(PortForwarder victim) {
        onQuery = () -> {
            onQuery = () -> {};
            victim.close();
        };
    }

    @Test
    void a_read_survives_the_crash_of_a_member_behind_a_relay() throws IOException {
        for (int id : List.of(1, 2, 3)) {
            fronts.put(id, closeLater(new PortForwarder(() -> ports[id])));
        }
        startNodes();
        int leader = leader();
        PaxosClient<Long, Long> client = closeLater(client(real(leader % 3 + 1)).start());
        client.propose(1L).join();

        onQuery = () -> {
            onQuery = () -> {};
            Objects.requireNonNull(fronts.get(node(1).status().leader())).close();
        };

        assertThat(client.read(Consistency.LINEARIZABLE, 0L).join()).isEqualTo(1);
    }

    @Test
    void a_read_survives_the_crash_of_a_relay() throws IOException {
        startNodes();
        int follower = leader() % 3 + 1;
        PortForwarder relay = closeLater(new PortForwarder(() -> ports[follower]));
        PortForwarder spare = closeLater(new PortForwarder(() -> PortForwarder.NOWHERE));
        PaxosClient<Long, Long> client =
                closeLater(client(relay.address(), spare.address()).start());
        client.propose(1L).join();
        spare.target = () -> ports[follower % 3 + 1];

        crashDuringQuery(relay);

        assertThat(client.read(Consistency.LINEARIZABLE, 0L).join()).isEqualTo(1);
    }

    @Test
    @Tag("extended")
    void the_authorizer_and_admit_see_the_certificate_name_of_a_relayed_client() throws Exception {
        assumeTrue(CertificateAuthority.isAvailable());
        CertificateAuthority authority = new CertificateAuthority(directory);
        for (int id = 1; id <= 3; id++) {
            startNode(
                    id,
                    NettyTransport.tls(authority.issue("node" + id, "multipaxos://orders/node/" + id))
                            .withAuthorizer((client, action) -> !client.equals("guest")));
        }
        String follower = real(leader() % 3 + 1);
        PaxosClient<Long, Long> billing = closeLater(client(follower)
                .tls(authority.issue("billing", "multipaxos://orders/client/billing"))
                .start());
        PaxosClient<Long, Long> guest = closeLater(client(follower)
                .tls(authority.issue("guest", "multipaxos://orders/client/guest"))
                .start());
        Operator operator = closeLater(
                Operator.start(NettyTransport.tls(authority.issue("admin", "multipaxos://orders/client/admin"))));

        assertThat(billing.propose(1L).join()).isEqualTo(1);
        assertThat(senders).containsExactly("billing");
        assertThatThrownBy(() -> guest.propose(1L).join()).hasMessageContaining("client guest may not propose");
        assertSurveysAll(operator, follower);
    }

    private static void assertSurveysAll(Operator operator, String seed) throws IOException {
        ClusterSurvey survey = operator.survey(List.of(seed), id -> true);
        assertThat(survey.responding()).hasSize(3);
        for (ClusterSurvey.Entry member : survey.members()) {
            assertThat(Objects.requireNonNull(member.status()).node()).isEqualTo(member.id());
            assertThat(operator.status(member.reachedAt()).join().node()).isEqualTo(member.id());
        }
    }

    @Test
    @Tag("slow")
    void an_operator_behind_a_load_balancer_reaches_each_member() throws IOException {
        startNodes();
        int follower = leader() % 3 + 1;
        Operator operator = closeLater(Operator.start(NettyTransport.tcp()));
        String seed = loadBalancer().address();

        assertSurveysAll(operator, seed);
        LeadershipTransfer.complete(() -> operator.transferLeadership(List.of(seed), follower) == follower);
        assertThat(operator.backUp(List.of(seed), OutputStream.nullOutputStream(), BackupOptions.defaults())
                        .slot())
                .isPositive();
    }

    @Test
    @Tag("slow")
    void a_host_client_and_an_operator_behind_a_load_balancer_reach_every_group() throws IOException {
        List<PaxosHost> hosts = IntStream.of(1, 2, 3)
                .mapToObj(id -> closeLater(PaxosHost.builder()
                        .member(id, membership())
                        .bind(real(id))
                        .types(Hosts.COUNTER)
                        .storage(FileStorage.at(directory.resolve("host" + id)).withSegmentBytes(Hosts.SEGMENT_BYTES))
                        .transport(rerouted(NettyTransport.tcp()))
                        .start()))
                .toList();
        await(() -> hosts.stream().allMatch(host -> host.status().catalogLeader() != 0));
        Hosts.all(6, i -> hosts.get(0).create(Hosts.COUNTER, "g" + i, i < 3 ? 1 : 3));
        String seed = loadBalancer().address();
        HostClient client = closeLater(HostClient.builder()
                .servers(seed)
                .deadline(LONG)
                .connectDeadline(LONG.multipliedBy(2))
                .start());

        assertThat(Hosts.all(
                        6,
                        i -> client.group("g" + i, Codec.int64(), Codec.int64()).propose(1L)))
                .containsOnly(1L);

        for (int i = 0; i < 6; i++) {
            try (Operator operator = Operator.start(NettyTransport.tcp())) {
                assertThat(operator.group("g" + i)
                                .survey(List.of(seed), id -> true)
                                .responding())
                        .hasSize(i < 3 ? 1 : 3);
            }
        }
        assertSurveysAll(closeLater(Operator.start(NettyTransport.tcp())), seed);
    }

    private final class AdmittingCounter extends Counter implements AdmittingStateMachine<Long, Long> {
        @Override
        public Long query(Long ignored) {
            onQuery.run();
            return sum;
        }

        @Override
        public Long admit(Sender sender, Long command) {
            if (command > 0) {
                senders.add(sender.client());
            }
            return command;
        }
    }
}
