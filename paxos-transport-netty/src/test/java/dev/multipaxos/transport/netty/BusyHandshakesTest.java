package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.multipaxos.Codec;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The member finishes no handshake while a test holds the monitor of its cluster. */
@Timeout(60)
class BusyHandshakesTest extends LeakChecked {
    private static final Tls SECRET = Tls.secret("s".repeat(32));

    private static PaxosClient.Builder<String, String> client(FakeCluster cluster) {
        return PaxosClient.builder(Codec.utf8(), Codec.utf8())
                .servers(cluster.address(1))
                .deadline(Duration.ofMinutes(1))
                .connectDeadline(Duration.ofMillis(100));
    }

    private static boolean hasTimedOutAfter(int millis) {
        return logged(Level.WARN, "was not admitted within " + millis + " ms");
    }

    private static void awaitTimeout(int millis) throws InterruptedException {
        while (!hasTimedOutAfter(millis)) {
            Thread.sleep(10); // This keeps the monitor.
        }
    }

    @Test
    void a_client_allows_more_time_after_each_tls_handshake_that_times_out_until_a_call_has_a_result()
            throws Exception {
        try (FakeCluster cluster = new FakeCluster(1, () -> NettyTransport.tls(SECRET));
                PaxosClient<String, String> client = client(cluster).tls(SECRET).start()) {
            client.propose("first").join();
            for (int outage = 0; outage < 2; outage++) {
                LOG.clear();
                CompletableFuture<String> call;
                synchronized (cluster) {
                    cluster.disconnectClients(1);
                    awaitTimeout(100);
                    call = client.propose("during " + outage);
                    awaitTimeout(200);
                    awaitTimeout(400);
                }
                call.join();
            }
            assertThat(cluster.executed()).containsExactly("first", "during 0", "during 1");
        }
    }

    @Test
    void a_plaintext_handshake_keeps_its_timeout() throws Exception {
        try (FakeCluster cluster = new FakeCluster(1);
                PaxosClient<String, String> client = client(cluster).start()) {
            client.propose("first").join();
            synchronized (cluster) {
                cluster.disconnectClients(1);
                awaitTimeout(100);
                assertThat(client.propose("lost", Duration.ofMillis(700))).failsWithin(Duration.ofMinutes(1));
            }
            assertThat(hasTimedOutAfter(200)).isFalse();
        }
    }
}
