package dev.multipaxos.live;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;

/** Three nodes of a named cluster with their pages. The nodes start with empty directories, a few at a time. */
final class LifeScene implements AutoCloseable {
    private static final int SIZE = 3;

    /** The members' addresses. The bootstrap assigns the ids in this order. */
    final List<String> addresses = Ports.freeAddresses(SIZE).stream().sorted().toList();

    private final String name;
    private final List<String> pageAddresses = Ports.freeAddresses(SIZE);
    private final List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
    private final List<LivePage> pages = new ArrayList<>();

    LifeScene(String name) {
        this.name = name;
    }

    /** Starts nodes until the given number of them has been started. */
    void start(int count) {
        for (int index = nodes.size(); index < count; index++) {
            PaxosNode<Long, Long> node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                    .cluster(name, addresses, addresses.get(index))
                    .storage(new MemoryStorage())
                    .transport(NettyTransport.tcp())
                    .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                    .start();
            nodes.add(node);
            List<String> others = new ArrayList<>(pageAddresses);
            String own = others.remove(index);
            pages.add(LivePage.of(node, own, others.toArray(String[]::new)));
        }
    }

    void startAll() {
        start(SIZE);
    }

    PaxosNode<Long, Long> node(int id) {
        return nodes.get(id - 1);
    }

    /** Ends a node together with its page, as the end of its process would. */
    void crash(int id) {
        pages.get(id - 1).close();
        node(id).close();
    }

    /** {@return the page of node 1} */
    URI address() {
        return pages.get(0).address();
    }

    @Override
    public void close() {
        pages.forEach(LivePage::close);
        nodes.forEach(PaxosNode::close);
    }
}
