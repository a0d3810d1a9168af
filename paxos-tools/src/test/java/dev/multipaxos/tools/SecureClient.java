package dev.multipaxos.tools;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import java.time.Duration;

/**
 * The client of {@code docs/guide/tls.md}, for {@link SecureDrillIT}. It keeps incrementing and reading the counter
 * until its input ends, and prints each acknowledged value. It repeats no call, and exits at the first failure.
 */
final class SecureClient {
    private static final Duration PAUSE = Duration.ofMillis(10);

    private SecureClient() {}

    /** The arguments are the servers. The system property {@code deadline} limits each call. */
    static void main(String[] servers) throws InterruptedException {
        Duration deadline = Duration.parse(System.getProperty("deadline"));
        PaxosClient<Long, Long> client = PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(servers)
                .tls(Tls.token(System.getenv("PAXOS_TOKEN")))
                .start();
        try (client) {
            Thread input = Thread.startVirtualThread(IO::readln);
            do {
                long written = client.propose(1L, deadline).join();
                IO.println("acknowledged " + written);
                long read = client.read(Consistency.LINEARIZABLE, 0L, deadline).join();
                if (read < written) {
                    throw new IllegalStateException("read " + read + " after writing " + written);
                }
            } while (!input.join(PAUSE));
        }
    }
}
