package dev.multipaxos.testkit;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Starts nodes over TCP on named data directories, so that a test can deliberately give a node the wrong directory,
 * store or cluster.
 */
final class NamedNodes implements AutoCloseable {

    /** The maximum number of slots that a node reads ahead of its state machine. */
    static final int RING = 32;

    private final Path root;
    private final int[] ports = Ports.free(5);
    private final List<PaxosNode<Long, Long>> started = new ArrayList<>();

    NamedNodes() throws IOException {
        this.root = Files.createTempDirectory("paxos-nodes-");
    }

    String address(int id) {
        return "127.0.0.1:" + ports[id - 1];
    }

    Path directory(String name) {
        return root.resolve(name);
    }

    /**
     * Starts a member. The ids in {@code initial} are the cluster's initial members. If that list is empty, the node
     * bootstraps a cluster alone.
     */
    PaxosNode<Long, Long> member(String directory, int id, StateMachine<Long, Long> machine, int... initial) {
        Membership members = Membership.of(IntStream.of(initial.length == 0 ? new int[] {id} : initial)
                .mapToObj(node -> new Member(node, address(node)))
                .toList());
        return keep(builder(directory, machine).member(id, members).start());
    }

    PaxosNode<Long, Long> join(String directory, int id, StateMachine<Long, Long> machine, int... seeds) {
        String[] addresses = IntStream.of(seeds).mapToObj(this::address).toArray(String[]::new);
        return keep(builder(directory, machine)
                .join(new Member(id, address(id)), addresses)
                .start());
    }

    private PaxosNode.Builder<Long, Long> builder(String directory, StateMachine<Long, Long> machine) {
        return PaxosNode.builder(machine, Codec.int64(), Codec.int64())
                .storage(FileStorage.at(directory(directory)).withSegmentBytes(1 << 20))
                .transport(NettyTransport.tcp())
                .limits(Limits.defaults().withAlpha(8).withRing(RING))
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG));
    }

    private PaxosNode<Long, Long> keep(PaxosNode<Long, Long> node) {
        started.add(node);
        return node;
    }

    @Override
    public void close() throws IOException {
        started.forEach(PaxosNode::close);
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
