package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adds two listeners to a builder. Each of them throws. */
class SeveralListenersTest {
    private final Set<FaultyListener> called = ConcurrentHashMap.newKeySet();

    @Test
    void a_node_calls_both_listeners() {
        try (Cluster cluster = new Cluster(1)) {
            cluster.customizer =
                    (id, builder) -> builder.listener(new FaultyListener()).listener(new FaultyListener());
            cluster.startAll();
            await(() -> called.size() == 2);
        }
    }

    @Test
    void a_host_calls_both_listeners(@TempDir Path directory) {
        var type = GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());
        try (PaxosHost host = PaxosHost.builder()
                .member(1, Membership.of("1=" + Ports.freeAddresses(1).get(0)))
                .types(type)
                .storage(FileStorage.at(directory))
                .transport(NettyTransport.tcp())
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .listener(new FaultyListener())
                .listener(new FaultyListener())
                .start()) {
            host.create(type, "a").thenCompose(group -> group.propose(1L)).join();
            host.remove("a").join();
            await(() -> called.size() == 2);
        }
    }

    private final class FaultyListener implements NodeListener, HostListener {
        @Override
        public void leaderChanged(int leader) {
            fail();
        }

        @Override
        public void groupLeft(String group, int store) {
            fail();
        }

        @Override
        public void stopped(Throwable cause) {}

        private void fail() {
            called.add(this);
            throw new IllegalStateException("a bug in the listener");
        }
    }
}
