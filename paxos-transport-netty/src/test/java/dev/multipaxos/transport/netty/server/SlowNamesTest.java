package dev.multipaxos.transport.netty.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.FakeNode;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.io.WriteQueue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.event.Level;

/** Tests a member whose name server never responds for some names. */
@Timeout(60)
class SlowNamesTest {
    private final Set<String> hanging = ConcurrentHashMap.newKeySet();
    private final List<String> lookups = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> testEnded = new CompletableFuture<>();
    private final EventLoops loops = new EventLoops(1, false, false, "slow-names", Level.DEBUG);
    private final Resolver resolver = new Resolver("slow-names-resolver", false, host -> {
        lookups.add(host);
        if (hanging.contains(host)) {
            testEnded.join();
        }
        return InetAddress.getAllByName("127.0.0.1");
    });

    @AfterEach
    void close() {
        testEnded.complete(true);
        resolver.close();
        loops.close();
    }

    private CompletableFuture<InetSocketAddress> resolve(HostPort address) {
        CompletableFuture<InetSocketAddress> found = new CompletableFuture<>();
        resolver.resolve(address, 0, loops.next(), (resolved, failure) -> found.complete(resolved));
        return found;
    }

    @Test
    void a_hanging_name_is_looked_up_once_and_delays_neither_other_names_nor_close() {
        hanging.add("stopped.test");
        var first = resolve(new HostPort("stopped.test", 1));
        var second = resolve(new HostPort("stopped.test", 2));

        assertThat(resolve(new HostPort("running.test", 3)).join().getPort()).isEqualTo(3);
        resolver.close();

        assertThat(first).isNotDone();
        assertThat(second).isNotDone();
        assertThat(lookups).doesNotHaveDuplicates();
    }

    @Test
    void a_connected_member_needs_no_lookup_for_further_connections_nor_to_reconnect() throws IOException {
        try (FakeNode own = FakeNode.started(1);
                FakeNode other = FakeNode.started(2)) {
            int port = HostPort.parse(other.address()).port();
            HostPort name = new HostPort("member.test", port);
            var shared = new PeerLink.Shared(NettyOptions.defaults(), loops, resolver, own, null);
            Peer peer = new Peer(shared, 2, name, 1 << 20, () -> {});
            peer.start();
            own.await("the connection", () -> own.happened("connected", 2));
            hanging.add(name.host());

            // Relays and requests resolve the name in the same way.
            assertThat(resolve(name))
                    .isCompletedWithValue(new InetSocketAddress(InetAddress.getAllByName("127.0.0.1")[0], port));
            WriteQueue queue = peer.writeQueue(20_000);
            while (queue == peer.writeQueue(1)) { // The member announces its frame kinds after its hello.
                Thread.onSpinWait();
                queue = peer.writeQueue(20_000);
            }
            queue.offer(Bytes.utf8("x".repeat(20_000)), Bytes.EMPTY);
            queue.flush();
            other.await("the long frame", () -> other.happened("peer", 1));

            own.connectTo(other); // A second connection from the same member makes the other side close the first.
            own.await("the next connection", () -> own.count("connected", 2) >= 3);

            assertThat(lookups).containsExactly(name.host());
            peer.close();
        }
    }
}
