package dev.multipaxos.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.PersistentDirectory;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the store as on a separate machine. A hosts file maps the machine's name to loopback. */
@Tag("extended")
class SecretIT {
    private static final String SECRET = "the-secret-of-the-store-in-this-test\n";

    @TempDir(factory = PersistentDirectory.class)
    private Path directory;

    @Test
    void a_server_with_a_secret_waits_for_init_and_then_serves_a_client_with_a_token() throws IOException {
        PersistentDirectory.assumeAvailable();
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 db1\n");
        Files.writeString(directory.resolve("secret"), SECRET);
        int port = Ports.free(1)[0];
        String at = "db1:" + port;
        String start = "server --cluster " + at + " --address " + at + " --data data --segment-mib 1";
        assertThat(kv(start).run().assertCode(Kv.FAILED)).contains("loopback");

        try (ChildProcess server = kv(start + " --secret-file secret").start()) {
            server.awaitOutput("is waiting for its cluster on port");
            try (Operator operator = Operator.start(NettyTransport.tls(Tls.secret(SECRET)))) {
                assertThat(operator.withTimeouts(KvCluster.TIMEOUT, KvCluster.TIMEOUT)
                                .init(List.of("127.0.0.1:" + port)))
                        .isTrue();
            }
            Files.writeString(directory.resolve("token"), Tls.secret(SECRET).clientToken("shop") + "\n");

            String connection = " --token-file token --timeout 120 --servers " + at;
            assertThat(kv("put fruit apple" + connection).run().assertCode(Kv.OK))
                    .contains("revision 1");
            assertThat(kv("status" + connection).run().assertCode(Kv.OK)).contains("leads");
        }
    }

    private Launcher kv(String words) {
        return Launcher.java(Kv.class)
                .options(Launcher.SHORT_RUN)
                .options("-Djdk.net.hosts.file=hosts")
                .arguments(words.split(" "))
                .directory(directory);
    }
}
