package dev.multipaxos.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client's lock requests have their own connection. No deadline expires before the test's own timeout. */
@Timeout(120)
class LockConnectionTest {
    private static final Duration LONG = Duration.ofMinutes(10);
    private static final int RESULT_BYTES = 500_000;

    private final List<String> addresses = Ports.freeAddresses(2);
    private final String advertised = addresses.get(0);

    @TempDir
    private Path data;

    private static final class LargeResults implements StateMachine<String, String> {
        @Override
        public String apply(Context at, String command) {
            return "x".repeat(RESULT_BYTES);
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private PaxosNode<String, String> node(String bind, NettyOptions options) {
        return PaxosNode.builder(new LargeResults(), Codec.utf8(), Codec.utf8())
                .member(1, Membership.of("1=" + advertised))
                .bind(bind)
                .storage(FileStorage.at(data).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN))
                .transport(NettyTransport.tcp(options))
                .start();
    }

    private PaxosClient<String, String> client(PaxosNode<String, String> node) {
        Cluster.awaitBootstrapped(node);
        return PaxosClient.builder(Codec.utf8(), Codec.utf8())
                .servers(advertised)
                .deadline(LONG)
                .start();
    }

    @Test
    @Tag("slow")
    void lock_requests_pass_a_large_result_on_a_slow_link() throws Exception {
        try (var node = node(addresses.get(1), NettyOptions.defaults());
                var proxy = new ThrottlingProxy(advertised, addresses.get(1));
                var client = client(node);
                Locks locks = Locks.on(client).sessionTimeout(LONG).start()) {
            FencedLock first = locks.acquire("first");
            CompletableFuture<String> large = client.propose("large");
            proxy.throttled.await();

            assertThat(locks.acquire("second").release().get()).isTrue();
            assertThat(first.release().get()).isTrue();

            assertThat(large).isNotDone();
            proxy.released.countDown();
            assertThat(large.get()).hasSize(RESULT_BYTES);
        }
    }

    @Test
    void locks_work_if_the_server_admits_only_one_connection() throws Exception {
        try (var node = node(advertised, NettyOptions.defaults().withClientConnectionsMax(1));
                var client = client(node);
                Locks locks = Locks.on(client).sessionTimeout(LONG).start()) {
            assertThat(locks.acquire("lock").release().get()).isTrue();
        }
    }
}
