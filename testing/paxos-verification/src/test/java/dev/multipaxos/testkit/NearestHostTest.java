package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests reads from the nearest host, with real threads, files and sockets. The nearest host is the first one to respond
 * when the client looks up the group. A query returns the id of the host that runs it.
 */
class NearestHostTest {

    private static final Duration NEVER = Duration.ofHours(1);

    private final Hosts hosts;
    private final Map<Integer, GroupType<Counter, Long, Long>> types = new HashMap<>();

    /** These hosts do not respond to group lookups, so they are never the nearest. They still respond to requests. */
    private volatile Set<Integer> far = Set.of();

    /**
     * These hosts do not respond to requests. They still respond to group lookups, unless they are also in {@link
     * #far}.
     */
    private volatile Set<Integer> mute = Set.of();

    /** These hosts report slot 0 in their query results, as a host does while a group is moving to it. */
    private volatile Set<Integer> empty = Set.of();

    NearestHostTest(@TempDir Path directory) {
        this.hosts = new Hosts(directory);
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private void start(int... ids) {
        for (int id : ids) {
            GroupType<Counter, Long, Long> type = GroupType.of(
                    "where",
                    name -> new Counter() {
                        @Override
                        public Long query(Long ignored) {
                            return (long) id;
                        }
                    },
                    Codec.int64(),
                    Codec.int64());
            types.put(id, type);
            hosts.settings = host -> host.types(type).transport(transport(id));
            hosts.start(id);
        }
    }

    private Transport transport(int id) {
        Transport real = NettyTransport.tcp();
        InvocationHandler faults = (proxy, method, arguments) -> {
            if (method.getName().equals("sendToClient")) {
                ClientMessage message = decode((Bytes) arguments[1], (Bytes) arguments[2]);
                if ((message instanceof ClientMessage.Located && far.contains(id))
                        || (message instanceof ClientMessage.Routed && mute.contains(id))) {
                    return true;
                } else if (empty.contains(id)
                        && message instanceof ClientMessage.Routed routed
                        && ClientCodec.decode(routed.frame()) instanceof ClientMessage.QueryResult result) {
                    var early = new ClientMessage.QueryResult(result.id(), result.status(), result.payload(), 0);
                    arguments[1] = ClientCodec.routedHead(routed.group(), ClientCodec.head(early), result.payload());
                    arguments[2] = result.payload();
                }
            }
            return method.invoke(real, arguments);
        };
        return (Transport)
                Proxy.newProxyInstance(Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, faults);
    }

    private static ClientMessage decode(Bytes head, Bytes body) throws WireException {
        byte[] frame = ByteBuffer.allocate(head.length() + body.length())
                .put(head.toArray())
                .put(body.toArray())
                .array();
        return ClientCodec.decode(Bytes.wrap(frame, 0, frame.length));
    }

    private PaxosGroup<Counter, Long, Long> create(int replicas) {
        GroupType<Counter, Long, Long> type = requireNonNull(types.get(1));
        return hosts.get(1).create(type, "alice", replicas).join();
    }

    /** Starts three hosts and creates a group on all of them, with host 1 as its leader. */
    private void bootstrap() {
        start(1, 2, 3);
        var group = create(3);
        group.propose(1L).join();
        group.prefer(1).join();
        await(() -> hosts.get(1).status().leading() == 1
                && IntStream.of(2, 3).allMatch(id -> hosts.get(id).status().groups() == 1));
        types.forEach((id, type) -> hosts.get(id)
                .group(type, "alice")
                .read(Consistency.LINEARIZABLE, counter -> counter.sum)
                .join());
    }

    private HostClient.Builder through(int host) {
        return HostClient.builder().servers(hosts.address(host)).deadline(Cluster.LONG);
    }

    private static HostClient.Group<Long, Long> alice(HostClient client) {
        return client.group("alice", Codec.int64(), Codec.int64());
    }

    private static void awaitReadsOn(long host, HostClient client) {
        await(() -> alice(client).readNearest(0L).join() == host);
    }

    @Test
    @Tag("slow")
    void nearest_reads_go_to_the_host_that_responds_first_and_other_requests_to_the_leader() {
        bootstrap();
        far = Set.of(1, 2);
        try (HostClient client = through(3).start()) {
            awaitReadsOn(3, client);
            assertThat(Hosts.all(50, i -> alice(client).readNearest(0L))).containsOnly(3L);
            assertThat(alice(client).propose(1L).join()).isEqualTo(2);
            await(() -> alice(client).read(Consistency.LOCAL, 0L).join() == 1);
            assertThat(alice(client).readNearest(0L).join()).isEqualTo(3);

            far = Set.of(1, 3);

            awaitReadsOn(2, client);
        }
    }

    @Test
    @Tag("slow")
    void nearest_reads_continue_after_their_host_stops_and_without_a_majority() {
        bootstrap();
        far = Set.of(2, 3);
        try (HostClient client = through(1).retryInterval(NEVER).start()) {
            awaitReadsOn(1, client);
            far = Set.of(1, 2);
            awaitReadsOn(3, client);
            mute = Set.of(3);
            CompletableFuture<Long> open = alice(client).readNearest(0L);
            far = Set.of(2, 3);

            hosts.stop(3);

            assertThat(open.join()).isEqualTo(1);
            far = Set.of(1, 3);
            awaitReadsOn(2, client);

            hosts.stop(1, 2);
            start(2);

            try (HostClient late = through(2).start()) {
                assertThat(alice(late).readNearest(0L).join()).isEqualTo(2);
            }
            far = Set.of();
            assertThat(alice(client).readNearest(0L).join()).isEqualTo(2);
        }
    }

    @Test
    @Tag("slow")
    void a_host_that_responds_first_to_lookups_but_never_to_reads_is_skipped() {
        bootstrap();
        far = Set.of(1, 2);
        try (HostClient client = through(3).start()) {
            awaitReadsOn(3, client);

            mute = Set.of(3);

            assertThat(alice(client).readNearest(0L).join()).isNotEqualTo(3);
        }
    }

    /** The read's deadline is shorter than the client's retry interval. */
    @Test
    @Tag("slow")
    void a_read_with_a_short_deadline_fails_over_from_an_unresponsive_host() {
        bootstrap();
        far = Set.of(1, 3);
        try (HostClient client = through(2).retryInterval(NEVER).start()) {
            awaitReadsOn(2, client);
            far = Set.of(1, 2);
            awaitReadsOn(3, client);

            mute = Set.of(3);
            far = Set.of(1, 3);

            assertThat(alice(client).readNearest(0L, Duration.ofSeconds(8)).join())
                    .isEqualTo(2);
        }
    }

    @Test
    void reads_follow_a_group_that_moves_and_an_idle_client_lets_the_group_become_quiescent() {
        start(1, 2, 3);
        var group = create(1);
        try (HostClient client = through(1).start()) {
            alice(client).propose(1L).join();
            int home = alice(client).readNearest(0L).join().intValue();
            int other = home % 3 + 1;

            group.move(home, other).join();
            await(() -> hosts.get(home).status().groups() == 0);

            assertThat(alice(client).readNearest(0L).join()).isEqualTo(other);
            await(() -> hosts.get(other).status().resting() == 1);
            assertThat(alice(client).readNearest(0L).join()).isEqualTo(other);
        }
    }

    @Test
    void a_read_falls_back_to_the_leader_when_the_nearest_host_has_executed_no_slot() {
        bootstrap();
        far = Set.of(1, 2);
        try (HostClient client = through(3).start()) {
            awaitReadsOn(3, client);

            empty = Set.of(3);

            awaitReadsOn(1, client);
        }
    }

    @Test
    @Tag("slow")
    void reads_fail_after_a_group_is_removed_and_succeed_after_it_is_recreated() {
        bootstrap();
        try (HostClient client = through(2).start()) {
            alice(client).readNearest(0L).join();
            assertThat(alice(client).propose(1L).join()).isEqualTo(2);
            hosts.get(1).remove("alice").join();
            await(() ->
                    IntStream.of(1, 2, 3).allMatch(id -> hosts.get(id).status().groups() == 0));

            assertThatThrownBy(alice(client).readNearest(0L)::join).hasCauseInstanceOf(PaxosException.NotHere.class);

            create(3).propose(1L).join();
            assertThat(alice(client).readNearest(0L).join()).isBetween(1L, 3L);
            assertThat(alice(client).propose(5L).join()).isEqualTo(6);
        }
    }

    @Test
    void reads_fail_at_their_deadline_and_when_the_client_is_closed() {
        CompletableFuture<Long> open;
        try (HostClient client = through(1).start()) {
            assertThatThrownBy(() -> alice(client).readNearest(0L, Duration.ZERO))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(alice(client).readNearest(0L, Duration.ofMillis(1))::join)
                    .hasCauseInstanceOf(PaxosException.Unavailable.class);
            open = alice(client).readNearest(0L);
        }
        assertThatThrownBy(open::join).hasCauseInstanceOf(PaxosException.NodeStopped.class);
    }

    @Test
    void initial_and_joining_hosts_report_their_advertised_address() {
        hosts.start(1, 2);
        hosts.settings = host -> host.bind(hosts.address(5));
        hosts.start(3);
        assertThat(hosts.get(1).address()).isEqualTo(hosts.address(1));
        assertThat(hosts.get(3).address()).isEqualTo(hosts.address(3));
        hosts.stop(3);
        start(3, 4);
        assertThat(hosts.get(4).address()).isEqualTo(hosts.address(4));
    }
}
