package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests bursts of calls whose responses together are far larger than a server's queues. */
@Isolated("needs much of the heap")
class LargeResponsesTest {
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final Timing TIMING = Timing.defaults().withCallDeadline(DEADLINE);
    private static final long LARGE = 256 << 10;
    private static final int CALLS = 300;

    /** Encodes a number as that many bytes. */
    private static final Codec<Long> PADDED = Codec.of(size -> new byte[size.intValue()], bytes -> (long) bytes.length);

    private final String address = Ports.freeAddresses(1).get(0);

    @ParameterizedTest
    @CsvSource({"true", "false"})
    @Tag("slow")
    void a_node_responds_to_all_calls(boolean reads) {
        PaxosNode<Long, Long> node = PaxosNode.builder(new Echo(), Codec.int64(), PADDED)
                .member(1, Membership.of("1=" + address))
                .timing(TIMING)
                .storage(new MemoryStorage())
                .transport(NettyTransport.tcp())
                .start();
        try (node;
                PaxosClient<Long, Long> client = PaxosClient.builder(Codec.int64(), PADDED)
                        .servers(address)
                        .deadline(DEADLINE)
                        .start()) {
            callSmallThenLarge(List.of(client), reads);
        }
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    @Tag("extended")
    void groups_that_share_a_connection_respond_to_all_calls(boolean reads) {
        GroupType<Echo, Long, Long> type = GroupType.of("echo", name -> new Echo(), Codec.int64(), PADDED);
        try (PaxosHost host = PaxosHost.builder()
                        .member(1, Membership.of("1=" + address))
                        .types(type)
                        .timing(TIMING)
                        .storage(new MemoryStorage())
                        .transport(NettyTransport.tcp())
                        .start();
                HostClient client =
                        HostClient.builder().servers(address).deadline(DEADLINE).start()) {
            List<RemoteGroup<Long, Long>> groups = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                host.create(type, "echo-" + i, 1).join();
                groups.add(client.group("echo-" + i, Codec.int64(), PADDED));
            }
            callSmallThenLarge(groups, reads);
        }
    }

    @Test
    @Tag("slow")
    void many_clients_keep_their_sessions_when_their_results_exceed_the_session_table() {
        PaxosNode<Long, Long> node = PaxosNode.builder(new Echo(), Codec.int64(), PADDED)
                .member(1, Membership.of("1=" + address))
                .timing(TIMING)
                .storage(new MemoryStorage())
                .transport(NettyTransport.tcp())
                .start();
        List<PaxosClient<Long, Long>> clients = new ArrayList<>();
        try (node) {
            for (int i = 0; i < 4; i++) {
                clients.add(PaxosClient.builder(Codec.int64(), PADDED)
                        .servers(address)
                        .deadline(DEADLINE)
                        .start());
            }
            List<RemoteGroup<Long, Long>> groups = List.copyOf(clients);

            call(groups, false, clients.size(), 1);
            call(groups, false, 160, 3 * LARGE);
        } finally {
            clients.forEach(PaxosClient::close);
        }
    }

    private static void callSmallThenLarge(List<RemoteGroup<Long, Long>> groups, boolean reads) {
        call(groups, reads, 30, 1);
        call(groups, reads, CALLS, LARGE);
        call(groups, reads, CALLS, 1);
    }

    private static void call(List<RemoteGroup<Long, Long>> groups, boolean reads, int count, long size) {
        List<CompletableFuture<Long>> calls = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            RemoteGroup<Long, Long> group = groups.get(i % groups.size());
            calls.add(reads ? group.read(Consistency.LINEARIZABLE, size) : group.propose(size));
        }
        calls.forEach(call -> assertThat(call.join()).isEqualTo(size));
    }

    private static final class Echo extends Counter {
        @Override
        public Long apply(Context at, Long size) {
            return size;
        }

        @Override
        public Long query(Long size) {
            return size;
        }
    }
}
