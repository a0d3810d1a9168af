package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests what a member with a service tells its clients. */
class ServiceClientsTest {
    private final List<String> addresses = Ports.freeAddresses(2);
    private final List<NettyTransport> transports = List.of(NettyTransport.tcp(), NettyTransport.tcp());
    private final List<PaxosNode<String, String>> nodes = new ArrayList<>();

    @AfterEach
    void close() {
        nodes.forEach(PaxosNode::close);
    }

    /** Without the announcement, a client that has backed off during the election would sleep on. */
    @Test
    void a_new_leader_announces_itself_to_its_own_clients() {
        for (int id = 1; id <= 2; id++) {
            nodes.add(PaxosNode.builder(new ScriptedService(id), ScriptedService.CODEC, ScriptedService.CODEC)
                    .member(id, Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1)))
                    .storage(new MemoryStorage())
                    .transport(transports.get(id - 1))
                    .start());
        }
        Cluster.awaitBootstrapped(nodes.toArray(PaxosNode[]::new));
        nodes.get(0).propose("ready", LONG).join();
        Messages messages = new Messages();
        Bytes hello = HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, 0, 1));
        Objects.requireNonNull(transports.get(1).openLink(addresses.get(0), hello, messages))
                .send(ClientCodec.frame(new ClientMessage.Describe(1)));
        await(() -> !messages.all.isEmpty());

        await(() -> {
            for (int to : List.of(2, 1)) {
                nodes.get(0).transferLeadership(to).exceptionally(failure -> 0).join();
            }
            return messages.all.stream()
                    .anyMatch(message -> message instanceof ClientMessage.NotLeader news && news.leader() == 1);
        });
    }

    private static final class Messages implements Transport.LinkListener {
        final Queue<ClientMessage> all = new ConcurrentLinkedQueue<>();

        @Override
        public void onFrame(Bytes frame) {
            try {
                all.add(ClientCodec.decode(frame));
            } catch (WireException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void onClosed(String why) {}
    }
}
