package dev.multipaxos.testkit;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests an election with large promises. A leader has up to 8 MiB of values in flight, and a
 * promise must report all of these values.
 */
@Timeout(300)
class LargePromiseOverTcpTest {

    /** A leader always proposes up to 1 MiB and one more value, even before it has measured its links. */
    private static final List<Integer> VALUE_BYTES = List.of(250_000, 250_000, 250_000, 250_000, 7_500_000);

    private static final Limits LIMITS =
            Limits.defaults().withValueBytes(7_600_000).withFrameBytes(8_000_000);

    private static final class Discarding implements StateMachine<Bytes, Bytes> {
        @Override
        public Bytes apply(Context at, Bytes command) {
            return Bytes.EMPTY;
        }

        @Override
        public Bytes query(Bytes query) {
            return Bytes.EMPTY;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private final MemoryStorage[] disks = new MemoryStorage[4];

    @SuppressWarnings("unchecked")
    private final PaxosNode<Bytes, Bytes>[] nodes = (PaxosNode<Bytes, Bytes>[]) new PaxosNode<?, ?>[4];

    @AfterEach
    void closeAll() {
        releaseDisks();
        for (PaxosNode<?, ?> node : nodes) {
            if (node != null) {
                node.close();
            }
        }
    }

    private void releaseDisks() {
        for (int id = 1; id <= 3; id++) {
            disks[id].release();
        }
    }

    private static void await(BooleanSupplier condition) {
        Cluster.await(Duration.ofMinutes(5), condition);
    }

    private int leader() {
        for (int id = 1; id <= 3; id++) {
            if (nodes[id] != null && nodes[id].status().isLeader()) {
                return id;
            }
        }
        return 0;
    }

    private int awaitLeader() {
        AtomicInteger leader = new AtomicInteger();
        await(() -> {
            leader.set(leader());
            return leader.get() != 0;
        });
        return leader.get();
    }

    /** Blocks the disks of the followers, so that no other node can become leader. {@return the leader} */
    private int awaitLeaderAndHoldTheOthers() {
        while (true) {
            int leader = awaitLeader();
            // Opens the leader's session while values can still be chosen.
            nodes[leader].propose(Bytes.wrap(new byte[1])).join();
            for (int id = 1; id <= 3; id++) {
                if (id != leader) {
                    disks[id].hold();
                }
            }
            if (nodes[leader].status().isLeader()) {
                return leader;
            }
            releaseDisks();
        }
    }

    @Test
    @Tag("slow")
    void two_survivors_elect_a_leader_after_the_leader_dies_with_a_full_pipeline() throws IOException {
        startAll();
        int dies = awaitLeaderAndHoldTheOthers(); // No follower votes until the leader has died.
        while (!sendValues(dies)) { // The leader lost leadership on a busy machine, so start again.
            closeAll();
            startAll();
            dies = awaitLeaderAndHoldTheOthers();
        }
        nodes[dies].close();
        nodes[dies] = null;
        releaseDisks();
        awaitLeader();
    }

    private void startAll() throws IOException {
        int[] ports = Ports.free(3);
        Membership members =
                Membership.of("1=127.0.0.1:" + ports[0], "2=127.0.0.1:" + ports[1], "3=127.0.0.1:" + ports[2]);
        for (int id = 1; id <= 3; id++) {
            disks[id] = new MemoryStorage();
            nodes[id] = PaxosNode.builder(new Discarding(), Codec.bytes(), Codec.bytes())
                    .member(id, members)
                    .limits(LIMITS)
                    .storage(disks[id])
                    .transport(NettyTransport.tcp())
                    .start();
        }
        // A member never votes if its disk blocks during the bootstrap.
        Cluster.awaitBootstrapped(nodes[1], nodes[2], nodes[3]);
    }

    /** Proposes all values and waits until every member holds them. {@return whether the node is still the leader} */
    @SuppressWarnings("FutureReturnValueIgnored") // No command is executed before the leader dies.
    private boolean sendValues(int leader) {
        long total = 0;
        for (int bytes : VALUE_BYTES) {
            nodes[leader].propose(Bytes.wrap(new byte[bytes]));
            total += bytes;
            long held = total;
            for (int id = 1; id <= 3; id++) {
                int node = id;
                await(() -> nodes[node].status().load().memoryBytes() >= held
                        || !nodes[leader].status().isLeader());
            }
        }
        return nodes[leader].status().isLeader();
    }
}
