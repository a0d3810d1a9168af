package dev.multipaxos.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Nodes of one process that add up numbers. */
final class Sums implements AutoCloseable {

    private static final class Sum implements StateMachine<Long, Long> {
        private final Runnable beforeApply;
        private long sum;

        Sum(Runnable beforeApply) {
            this.beforeApply = beforeApply;
        }

        @Override
        public Long apply(Context at, Long delta) {
            beforeApply.run();
            sum += delta;
            return sum;
        }

        @Override
        public Snapshot snapshot() {
            long captured = sum;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = new DataInputStream(in).readLong();
        }
    }

    static final GroupType<?, Long, Long> TYPE =
            GroupType.of("sum", name -> new Sum(() -> {}), Codec.int64(), Codec.int64());

    /** {@return a host that is alone} */
    static PaxosHost host() {
        return host(new MemoryStorage());
    }

    static PaxosHost host(DurableStorage storage) {
        return PaxosHost.builder()
                .member(1, Membership.of("1=local:1"))
                .storage(storage)
                .transport(new LocalNetwork(1).transport(1))
                .types(TYPE)
                .start();
    }

    final LocalNetwork network = new LocalNetwork(1);
    final List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
    final List<MemoryStorage> disks = new ArrayList<>();
    volatile IntConsumer beforeApply = node -> {};
    private final Membership members;

    Sums(int size) {
        members = Membership.of(IntStream.rangeClosed(1, size)
                .mapToObj(id -> id + "=local:" + id)
                .toArray(String[]::new));
        for (int id = 1; id <= size; id++) {
            start(id, new MemoryStorage());
        }
        await(() -> nodes.stream()
                .allMatch(node -> node.status().membership().awaitedFounders().isEmpty()));
    }

    PaxosNode<Long, Long> start(int id, MemoryStorage storage) {
        PaxosNode<Long, Long> node = PaxosNode.builder(
                        new Sum(() -> beforeApply.accept(id)), Codec.int64(), Codec.int64())
                .member(id, members)
                .storage(storage)
                .transport(network.transport(id))
                .start();
        nodes.add(node);
        disks.add(storage);
        return node;
    }

    PaxosNode<Long, Long> node(int id) {
        return nodes.get(id - 1);
    }

    static void await(BooleanSupplier condition) {
        long until = System.nanoTime() + Duration.ofSeconds(30).toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime()).as("waited too long").isLessThan(until);
            LockSupport.parkNanos(1_000_000);
        }
    }

    @Override
    public void close() {
        nodes.forEach(PaxosNode::close);
    }
}
