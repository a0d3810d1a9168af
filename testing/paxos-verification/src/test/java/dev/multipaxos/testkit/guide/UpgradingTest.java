package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Runs the examples of {@code docs/guide/upgrading.md}. */
class UpgradingTest {

    private static CompletableFuture<Long> move(PaxosNode<Stock.Command, Long> node, String from, String to) {
        if (node.status().membership().version() >= 2) {
            return node.propose(new Stock.Move(from, to, 1));
        }
        return node.propose(new Stock.Put(from, -1)).thenCompose(left -> node.propose(new Stock.Put(to, 1)));
    }

    @Test
    void a_member_moves_stock_before_and_after_an_upgrade() {
        MemoryStorage storage = new MemoryStorage();
        try (PaxosNode<Stock.Command, Long> node = start(storage, 1, new CompletableFuture<>())) {
            assertThat(move(node, "box", "shelf").join()).isEqualTo(1);
        }
        CompletableFuture<Integer> risen = new CompletableFuture<>();
        try (PaxosNode<Stock.Command, Long> node = start(storage, Stock.VERSION, risen)) {
            assertThat(risen.join()).isEqualTo(3);
            assertThat(move(node, "box", "shelf").join()).isEqualTo(2);
            assertThat(node.propose(new Stock.Put("box", 5)).join()).isEqualTo(5);
        }
    }

    /**
     * Uses a remote client to move stock. The version request is executed in log order, so later commands can rely on
     * its result.
     */
    private static CompletableFuture<Long> move(PaxosClient<Stock.Command, Long> client, String from, String to) {
        return client.propose(new Stock.AskVersion()).thenCompose(version -> {
            if (version >= 2) {
                return client.propose(new Stock.Move(from, to, 1));
            }
            return client.propose(new Stock.Put(from, -1)).thenCompose(left -> client.propose(new Stock.Put(to, 1)));
        });
    }

    @Test
    void a_client_learns_the_new_version_even_if_no_other_command_is_proposed() throws IOException {
        String address = "127.0.0.1:" + Ports.free(1)[0];
        MemoryStorage storage = new MemoryStorage();
        try (PaxosClient<Stock.Command, Long> client = PaxosClient.builder(Stock.COMMANDS, Codec.int64())
                .servers(address)
                .deadline(Duration.ofSeconds(90))
                .start()) {
            try (PaxosNode<Stock.Command, Long> node =
                    start(storage, 1, new CompletableFuture<>(), address, NettyTransport.tcp())) {
                assertThat(move(client, "box", "shelf").join()).isEqualTo(1);
                assertThat(node.status().membership().version()).isEqualTo(1);
            }
            CompletableFuture<Integer> risen = new CompletableFuture<>();
            try (PaxosNode<Stock.Command, Long> node =
                    start(storage, Stock.VERSION, risen, address, NettyTransport.tcp())) {
                assertThat(risen.join()).isEqualTo(3);
                assertThat(client.propose(new Stock.AskVersion()).join()).isEqualTo(3);
                assertThat(move(client, "box", "shelf").join()).isEqualTo(2);
                assertThat(node.propose(new Stock.Put("box", 5)).join()).isEqualTo(5);
            }
        }
    }

    private static PaxosNode<Stock.Command, Long> start(
            MemoryStorage storage, int version, CompletableFuture<Integer> risen) {
        return start(storage, version, risen, "local:1", new LocalNetwork(1).transport(1));
    }

    private static PaxosNode<Stock.Command, Long> start(
            MemoryStorage storage, int version, CompletableFuture<Integer> risen, String address, Transport transport) {
        return PaxosNode.builder(new Stock(), Stock.COMMANDS, Codec.int64())
                .version(version)
                .listener(new NodeListener() {
                    @Override
                    public void versionChanged(int now) {
                        if (now == version) {
                            risen.complete(now);
                        }
                    }
                })
                .member(1, Membership.of("1=" + address))
                .storage(storage)
                .transport(transport)
                .start();
    }
}
