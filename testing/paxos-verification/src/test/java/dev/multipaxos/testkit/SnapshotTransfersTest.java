package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.fixtures.Cluster.awaitBootstrapped;
import static dev.multipaxos.testkit.SnapshotSupport.ON_DEMAND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests snapshot transfers to a lagging node. The node stays offline until the other nodes have trimmed the slots that
 * it needs.
 */
@Timeout(120)
class SnapshotTransfersTest {

    private static final int PADDING_BYTES = 3 << 20;

    /** A counter whose snapshots are padded to a given size. */
    private static final class PaddedCounter extends Counter {
        private final int paddingBytes;

        PaddedCounter(int paddingBytes) {
            this.paddingBytes = paddingBytes;
        }

        @Override
        public Snapshot snapshot() {
            Snapshot captured = super.snapshot();
            return out -> {
                captured.writeTo(out);
                byte[] padding = new byte[1 << 16];
                for (int i = 0; i < paddingBytes / padding.length; i++) {
                    padding[i] = (byte) i;
                    out.write(padding);
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            super.restore(in);
            in.readAllBytes();
        }
    }

    private final Cluster cluster = new Cluster(3);
    private final Queue<SnapshotTransfer> begun = new ConcurrentLinkedQueue<>();
    private final Queue<SnapshotTransfer> received = new ConcurrentLinkedQueue<>();
    private int paddingBytes = PADDING_BYTES;
    private volatile boolean bulkIsFull;

    @BeforeEach
    void configure() {
        cluster.retention = ON_DEMAND;
        cluster.limits = Limits.defaults().withAlpha(4).withRing(8); // A lagging member cannot be served from memory.
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private PaxosNode<Long, Long> start(int id) {
        cluster.listener = new NodeListener() {
            @Override
            public void snapshotTransferStarted(SnapshotTransfer transfer) {
                if (transfer.to() == id) {
                    begun.add(transfer);
                }
            }

            @Override
            public void snapshotTransferEnded(SnapshotTransfer transfer, boolean whole) {
                if (whole && transfer.to() == id) {
                    received.add(transfer);
                }
            }
        };
        return cluster.start(id, new PaddedCounter(paddingBytes));
    }

    private static long propose(PaxosNode<Long, Long> node, int times) {
        long sum = 0;
        for (int i = 0; i < times; i++) {
            sum = node.propose(1L, LONG).join();
        }
        return sum;
    }

    /** Keeps node 3 offline while the others trim their logs. */
    private PaxosNode<Long, Long> leaveThreeBehind() {
        PaxosNode<Long, Long> one = start(1);
        PaxosNode<Long, Long> two = start(2);
        start(3);
        propose(one, 20);
        await(() -> cluster.counter(3).sum == 20);
        awaitBootstrapped(one, two);
        cluster.crash(3);
        propose(one, 200);
        await(() -> cluster.counter(2).sum == 220);
        long slot = one.snapshot().join();
        two.snapshot().join();
        await(() -> cluster.disk(1).trimmedUpTo(1) >= slot && cluster.disk(2).trimmedUpTo(1) > 20);
        return one;
    }

    @Test
    @Tag("slow")
    void a_node_that_was_offline_catches_up_from_a_snapshot() {
        PaxosNode<Long, Long> one = leaveThreeBehind();
        propose(one, 30);
        PaxosNode<Long, Long> three = start(3);

        await(() -> cluster.counter(3).sum == 250);
        await(() -> !received.isEmpty()); // The listener runs on its own thread.
        assertThat(cluster.counter(3).restored).isEqualTo(1);
        assertThat(received).hasSize(1);
        assertThat(received.element().bytes()).isGreaterThan(PADDING_BYTES);
        assertThat(propose(three, 1)).isEqualTo(251);
        await(() -> three.status().snapshot().transfers().isEmpty());

        cluster.crash(3); // The received snapshot is durable.
        start(3);
        await(() -> cluster.counter(3).sum == 251);
        assertThat(cluster.counter(3).restored).isEqualTo(1);
        assertThat(received).hasSize(1);
    }

    @Test
    @Tag("slow")
    void the_log_after_a_snapshot_is_retained_for_a_slow_receiver_while_newer_snapshots_are_taken() {
        cluster.retention = ON_DEMAND.withTransferBytesPerSecond(2 << 20);
        PaxosNode<Long, Long> one = leaveThreeBehind();
        start(3);
        await(() -> !begun.isEmpty());
        PaxosNode<?, ?> two = cluster.node(2);
        for (int i = 0; i < 100 && cluster.counter(3).restored == 0; i++) {
            propose(one, 20);
            one.snapshot().join();
            two.snapshot().join();
        }
        long sum = propose(one, 1);
        await(() -> cluster.counter(3).sum == sum);
        await(() -> !received.isEmpty()); // The listener runs on its own thread.
        assertThat(received).as("one transfer was enough").hasSize(1);
    }

    /**
     * Starts a snapshot transfer to node 3 that makes no progress: node 3 keeps requesting chunks, but every chunk is
     * dropped. {@return the sender}
     */
    private int startStalledTransfer() {
        paddingBytes = 1 << 16;
        cluster.retention = Retention.defaults()
                .withSnapshotEveryBytes(4 << 10)
                .withKeepBytes(0)
                .withUnverifiedSnapshotLogBytes(0);
        blockChunks();
        leaveThreeBehind();
        start(3);
        await(() -> !cluster.node(3).status().snapshot().transfers().isEmpty());
        int provider = cluster.node(3).status().snapshot().transfers().get(0).from();
        await(() -> !cluster.node(provider).status().snapshot().transfers().isEmpty());
        return provider;
    }

    private void blockChunks() {
        bulkIsFull = true;
        cluster.customizer = (id, builder) -> {
            Transport under = cluster.network.transport(id);
            builder.transport((Transport) Proxy.newProxyInstance(
                    Transport.class.getClassLoader(),
                    new Class<?>[] {Transport.class},
                    (proxy, method, arguments) -> bulkIsFull && method.getName().equals("sendBulk")
                            ? false
                            : method.invoke(under, arguments)));
        };
    }

    private void unblockAndAwaitCatchUp(PaxosNode<Long, Long> one) {
        bulkIsFull = false;
        long sum = propose(one, 1);
        await(() -> cluster.counter(3).sum == sum);
    }

    @Test
    @Tag("slow")
    void a_receiver_that_makes_no_progress_does_not_make_the_journal_grow_without_bound() {
        int provider = startStalledTransfer();
        PaxosNode<Long, Long> one = cluster.node(1);
        long sent =
                cluster.node(provider).status().snapshot().transfers().get(0).slot();
        long sum = propose(one, 10);
        await(() -> cluster.counter(provider).sum == sum);
        // No command is proposed while the snapshot is written, so the journal stays far below the retention limit.
        assertThat(cluster.node(provider).snapshot().join()).isGreaterThan(sent);
        propose(one, 10);
        assertThat(cluster.disk(provider).trimmedUpTo(1)).as("held").isLessThanOrEqualTo(sent);
        while (cluster.disk(provider).trimmedUpTo(1) <= sent) {
            propose(one, 10);
        }
        unblockAndAwaitCatchUp(one);
    }

    @Test
    @Tag("slow")
    void a_sender_that_is_low_on_disk_space_retains_no_log_for_a_receiver() {
        int provider = startStalledTransfer();
        PaxosNode<Long, Long> one = cluster.node(1);
        long sent =
                cluster.node(provider).status().snapshot().transfers().get(0).slot();
        long sum = propose(one, 10);
        // The snapshot that frees space must be newer than the one being sent.
        await(() -> cluster.counter(provider).sum == sum);
        cluster.disk(provider).pretend(new DiskSpace(DiskSpace.Level.LOW, 1_000));
        await(() -> cluster.disk(provider).trimmedUpTo(1) > sent);
        unblockAndAwaitCatchUp(one);
    }

    /** {@code FileStorage} deletes the unverified snapshot to make room for the one that the node fetches. */
    @Test
    @Tag("slow")
    void a_snapshot_requested_during_a_fetch_exists_although_nothing_was_executed(@TempDir Path directory)
            throws IOException {
        paddingBytes = 0;
        blockChunks();
        PaxosNode<Long, Long> one = start(1);
        PaxosNode<Long, Long> two = start(2);
        cluster.retention = Retention.defaults();
        PaxosNode<Long, Long> three = cluster.start(3, FileStorage.at(directory));
        propose(three, 10);
        awaitBootstrapped(one, two, three);
        three.snapshot().join();
        three.close();
        FileStorage files = FileStorage.at(directory);
        PaxosNode<Long, Long> restarted = cluster.start(3, files); // The start verifies the first snapshot.
        propose(restarted, 10);
        cluster.network.cut(3, 1);
        cluster.network.cut(3, 2);
        propose(one, 200);
        long behind = restarted.snapshot().join();
        assertThat(files.snapshots().onTrial(1)).isNotNull();
        await(() -> cluster.counter(2).sum == 220);
        long slot = Math.min(one.snapshot().join(), two.snapshot().join());
        await(() -> cluster.disk(1).trimmedUpTo(1) >= slot && cluster.disk(2).trimmedUpTo(1) >= slot);
        cluster.network.mendAll();
        await(() -> !restarted.status().snapshot().transfers().isEmpty());

        long answer = restarted.snapshot().join();

        assertThat(answer).isBetween(behind, slot - 1);
        assertThat(files.snapshots().onTrial(1)).isNotNull().returns(answer, SnapshotStore.Id::slot);
        unblockAndAwaitCatchUp(one);
    }

    @Test
    @Tag("extended")
    void commands_and_reads_continue_over_tcp_during_a_snapshot_transfer() {
        cluster.overTcp();
        // Avoids elections on a slow machine.
        cluster.timing = cluster.timing.withElectionTimeout(Duration.ofSeconds(1));
        // The transfer lasts several election timeouts.
        cluster.retention = ON_DEMAND.withTransferBytesPerSecond(512 << 10);
        PaxosNode<Long, Long> one = leaveThreeBehind();
        int leader = one.status().leader();
        start(3);
        await(() -> !begun.isEmpty());
        long during = 0;
        while (cluster.counter(3).restored == 0) {
            during = propose(one, 1);
            Counter own = cluster.counter(1);
            assertThat(one.read(Consistency.LINEARIZABLE, () -> own.sum).join()).isEqualTo(during);
        }
        long sum = propose(one, 1);
        await(() -> cluster.counter(3).sum == sum);
        await(() -> !received.isEmpty()); // The listener runs on its own thread.
        assertThat(received).hasSize(1);
        assertThat(one.status().leader()).as("the leader has not changed").isEqualTo(leader);
    }
}
