package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;

/** Up to three nodes that sum, on disks in memory; for tests of snapshots. */
abstract class SummingNodes {

    static final Retention SMALL =
            Retention.defaults().withSnapshotEveryBytes(2_000).withKeepBytes(0).withUnverifiedSnapshotLogBytes(0);
    static final Retention ON_DEMAND =
            Retention.defaults().withSnapshotEveryBytes(0).withKeepBytes(0).withUnverifiedSnapshotLogBytes(0);

    /** A counter whose snapshots can be held up, or fail. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // only the apply thread writes
    static final class Sum implements StateMachine<Long, Long> {
        volatile long sum;
        volatile long applied; // in this life
        volatile int restored;
        volatile @Nullable RuntimeException inSnapshot;
        volatile @Nullable RuntimeException inWriting;
        volatile CountDownLatch mayWrite = new CountDownLatch(0);

        @Override
        public Long apply(Context at, Long delta) {
            applied++;
            sum += delta;
            return sum;
        }

        @Override
        public Snapshot snapshot() {
            if (inSnapshot != null) {
                throw inSnapshot;
            }
            long captured = sum;
            return out -> {
                try {
                    assertThat(mayWrite.await(LONG.toSeconds(), TimeUnit.SECONDS))
                            .isTrue();
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
                if (inWriting != null) {
                    throw inWriting;
                }
                new DataOutputStream(out).writeLong(captured);
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = new DataInputStream(in).readLong();
            restored++;
        }
    }

    final LocalNetwork network = new LocalNetwork(1);
    final Sum[] sums = new Sum[4];
    final MemoryStorage[] disks = {new MemoryStorage(), new MemoryStorage(), new MemoryStorage(), new MemoryStorage()};
    final PaxosNode<?, ?>[] nodes = new PaxosNode<?, ?>[4];
    final Queue<Long> taken = new ConcurrentLinkedQueue<>();

    @AfterEach
    void closeAll() {
        for (PaxosNode<?, ?> node : nodes) {
            if (node != null) {
                node.close();
            }
        }
    }

    static Membership members(int size) {
        return size == 1 ? Membership.of("1=local:1") : Membership.of("1=local:1", "2=local:2", "3=local:3");
    }

    PaxosNode<Long, Long> start(int id, int size, Retention retention) {
        return start(id, size, retention, disks[id]);
    }

    PaxosNode<Long, Long> start(int id, int size, Retention retention, DurableStorage storage) {
        sums[id] = new Sum();
        PaxosNode<Long, Long> node = PaxosNode.builder(sums[id], Codec.int64(), Codec.int64())
                .member(id, members(size))
                .storage(storage)
                .transport(network.transport(id))
                .retention(retention)
                .listener(new NodeListener() {
                    @Override
                    public void snapshotTaken(long slot, long bytes) {
                        taken.add(slot);
                    }
                })
                .start();
        nodes[id] = node;
        return node;
    }

    void crash(int id) {
        MemoryStorage left = disks[id].crash();
        nodes[id].close();
        disks[id] = left;
    }

    static long propose(PaxosNode<Long, Long> node, long delta) {
        return node.propose(delta, LONG).join();
    }

    static void store(MemoryStorage disk, long slot, byte[] content) {
        try (SnapshotStore.Writer writer = disk.snapshots().create(1, slot)) {
            writer.write(content, 0, content.length);
            writer.commit();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @SuppressWarnings("unchecked")
    PaxosNode<Long, Long> node(int id) {
        return (PaxosNode<Long, Long>) nodes[id];
    }
}
