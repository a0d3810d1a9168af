import com.google.protobuf.Int64Value;
import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.codecs.Protobuf;
import dev.multipaxos.locks.FencedLock;
import dev.multipaxos.locks.Locks;
import dev.multipaxos.settings.PaxosSettings;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Workload;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.Version;
import java.io.IOException;
import java.io.InputStream;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** Runs three members, a lock and the test kit on the shaded jar, beside the application's own libraries. */
public final class ShadedCluster implements StateMachine<Int64Value, Int64Value> {
    private long sum;

    @Override
    public Int64Value apply(Context at, Int64Value delta) {
        sum += delta.getValue();
        return Int64Value.of(sum);
    }

    @Override
    public Snapshot snapshot() {
        return Int64Value.of(sum)::writeTo;
    }

    @Override
    public void restore(InputStream in) throws IOException {
        sum = Int64Value.parseFrom(in).getValue();
    }

    public static void main(String[] args) throws Exception {
        PooledByteBufAllocator.DEFAULT.buffer().release();
        String members;
        try (var a = new ServerSocket(0);
                var b = new ServerSocket(0);
                var c = new ServerSocket(0)) {
            members = "1=127.0.0.1:%s,2=127.0.0.1:%s,3=127.0.0.1:%s"
                    .formatted(a.getLocalPort(), b.getLocalPort(), c.getLocalPort());
        }
        Codec<Int64Value> codec = Protobuf.codec(Int64Value.parser());
        List<PaxosNode<Int64Value, Int64Value>> nodes = new ArrayList<>();
        try {
            for (String id : List.of("1", "2", "3")) {
                PaxosSettings settings = PaxosSettings.from(Map.of(
                        "multipaxos.id", id, "multipaxos.members", members, "multipaxos.directory", "data-" + id));
                nodes.add(settings.configure(PaxosNode.builder(new ShadedCluster(), codec, codec))
                        .start());
            }
            long total = 0;
            for (var node : nodes) {
                total = node.propose(Int64Value.of(1), Duration.ofMinutes(2))
                        .join()
                        .getValue();
            }
            if (total != 3) {
                throw new AssertionError("expected the sum 3, but found " + total);
            }
            lock(nodes.get(0), nodes.get(1));
            System.out.println("Three members agreed. The application uses "
                    + Version.identify().get("netty-common"));
        } finally {
            nodes.forEach(PaxosNode::close);
        }
        useTestKit(codec);
    }

    private static void lock(PaxosNode<?, ?> first, PaxosNode<?, ?> second) throws Exception {
        long highest = 0;
        for (PaxosNode<?, ?> node : List.of(first, second)) {
            try (Locks locks = Locks.on(node).start();
                    FencedLock lock = locks.acquire("printer")) {
                if (lock.token() <= highest) {
                    throw new AssertionError("the token " + lock.token() + " follows " + highest);
                }
                highest = lock.token();
            }
        }
    }

    private static void useTestKit(Codec<Int64Value> codec) {
        try (var node = PaxosNode.builder(new ShadedCluster(), codec, codec)
                .member(1, Membership.of("1=local:1"))
                .storage(new MemoryStorage())
                .transport(new LocalNetwork(1).transport(1))
                .start()) {
            node.propose(Int64Value.of(1), Duration.ofMinutes(2)).join();
        }
        Workload<Int64Value, Int64Value> workload = new Workload<>() {
            @Override
            public StateMachine<Int64Value, Int64Value> stateMachine() {
                return new ShadedCluster();
            }

            @Override
            public Codec<Int64Value> commands() {
                return codec;
            }

            @Override
            public Codec<Int64Value> answers() {
                return codec;
            }

            @Override
            public Int64Value command(SplittableRandom random) {
                return Int64Value.of(random.nextInt(10));
            }
        };
        new Simulation(1, SimulationConfig.DEFAULT, workload).run(5_000);
        System.out.println("The test kit has run a node in memory, and a simulation");
    }
}
