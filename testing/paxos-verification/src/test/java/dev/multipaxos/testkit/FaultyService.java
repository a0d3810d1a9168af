package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** Three members over TCP. All traffic to a member, from peers or clients, passes through a {@link FaultyRelay}. */
final class FaultyService implements AutoCloseable {

    /** Counts the executions of each command and returns the new count. */
    static class ExecutionCounts implements StateMachine<Long, Long> {
        private final Map<Long, Long> times = new HashMap<>();

        @Override
        public Long apply(Context at, Long command) {
            return times.merge(command, 1L, Long::sum);
        }

        @Override
        public Long query(Long command) {
            return times.getOrDefault(command, 0L);
        }

        Map<Long, Long> all() {
            return new HashMap<>(times);
        }

        @Override
        public Snapshot snapshot() {
            Map<Long, Long> captured = all();
            return out -> {
                DataOutputStream data = new DataOutputStream(out);
                data.writeInt(captured.size());
                for (Map.Entry<Long, Long> each : captured.entrySet()) {
                    data.writeLong(each.getKey());
                    data.writeLong(each.getValue());
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            DataInputStream data = new DataInputStream(in);
            times.clear();
            for (int left = data.readInt(); left > 0; left--) {
                times.put(data.readLong(), data.readLong());
            }
        }
    }

    final Map<Integer, PaxosNode<Long, Long>> nodes = new TreeMap<>();
    final Relays relays;
    private final MemoryStorage[] disks = new MemoryStorage[Relays.SIZE + 1];
    private final SplittableRandom random;

    FaultyService(SplittableRandom random) throws IOException {
        this.random = random;
        relays = new Relays(random);
        for (int id = 1; id <= Relays.SIZE; id++) {
            disks[id] = new MemoryStorage();
            start(id);
        }
        Cluster.awaitBootstrapped(nodes.values().toArray(PaxosNode[]::new));
    }

    private void start(int id) {
        nodes.put(
                id,
                PaxosNode.builder(new ExecutionCounts(), Codec.int64(), Codec.int64())
                        .member(id, relays.membership())
                        .bind(relays.port(id))
                        .storage(disks[id])
                        .transport(NettyTransport.tcp(NettyOptions.defaults().withPingInterval(Duration.ofMillis(500))))
                        .start());
    }

    PaxosNode<Long, Long> node(int id) {
        return requireNonNull(nodes.get(id));
    }

    /** Injects a fault at a random member: resets its connections, or restarts it. */
    void injectFault() {
        int id = 1 + random.nextInt(Relays.SIZE);
        if (random.nextInt(4) > 0) {
            relays.cut(id);
            return;
        }
        MemoryStorage left = random.nextBoolean() ? disks[id] : disks[id].crash();
        node(id).close();
        disks[id] = left;
        start(id);
    }

    /** {@return the execution count of each command, from a linearizable read} */
    Map<Long, Long> executed() {
        return node(1).reader(ExecutionCounts.class)
                .read(Consistency.LINEARIZABLE, ExecutionCounts::all)
                .join();
    }

    @Override
    public void close() throws IOException {
        nodes.values().forEach(PaxosNode::close);
        relays.close();
    }
}
