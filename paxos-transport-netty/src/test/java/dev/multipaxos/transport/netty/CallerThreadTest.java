package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.transport.netty.tls.Authority;
import io.netty.util.internal.InternalThreadLocalMap;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Netty's thread-local on an application server's thread would keep the class loader of an undeployed application. */
@Timeout(60)
class CallerThreadTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transports_and_clients_leave_no_thread_local_on_the_thread_that_uses_them(
            boolean usesTls, @TempDir Path directory) throws Exception {
        Authority authority = new Authority("our authority");
        Tls tls = authority.sign("multipaxos://orders/node/1").files(directory, authority);
        FutureTask<Object> use = new FutureTask<>(() -> {
            NettyTransport transport = usesTls ? NettyTransport.tls(tls) : NettyTransport.tcp();
            transport.check();
            try (FakeNode node = FakeNode.started(1, transport)) {
                transport.connect(2, node.address());
                var paxos = PaxosClient.builder(Codec.utf8(), Codec.utf8()).servers(node.address());
                var hosts = HostClient.builder().servers(node.address());
                try (PaxosClient<String, String> client = (usesTls ? paxos.tls(tls) : paxos).start();
                        HostClient hostClient = (usesTls ? hosts.tls(tls) : hosts).start()) {
                    client.propose("x", Duration.ofMillis(1))
                            .exceptionally(failure -> "")
                            .join();
                    hostClient
                            .group("g", Codec.utf8(), Codec.utf8())
                            .propose("x", Duration.ofMillis(1))
                            .exceptionally(failure -> "")
                            .join();
                }
            }
            return InternalThreadLocalMap.getIfSet();
        });
        new Thread(use).start();

        assertThat(use.get()).isNull();
    }
}
