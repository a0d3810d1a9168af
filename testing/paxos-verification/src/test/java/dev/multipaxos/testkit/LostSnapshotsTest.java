package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.fixtures.Cluster.awaitBootstrapped;
import static dev.multipaxos.testkit.SnapshotSupport.ON_DEMAND;
import static dev.multipaxos.testkit.SnapshotSupport.recordSnapshots;
import static dev.multipaxos.testkit.SnapshotSupport.store;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests nodes whose snapshot is corrupt or temporarily unreadable. */
@Timeout(120)
class LostSnapshotsTest {

    private final Queue<Long> taken = new ConcurrentLinkedQueue<>();
    private final Cluster single = newCluster(1);
    private final Cluster cluster = newCluster(3);

    private Cluster newCluster(int size) {
        Cluster created = new Cluster(size);
        created.retention = ON_DEMAND;
        created.listener = recordSnapshots(taken);
        return created;
    }

    @AfterEach
    void close() {
        single.close();
        cluster.close();
    }

    private static long increment(PaxosNode<Long, Long> node) {
        return node.propose(1L).join();
    }

    @Test
    void a_node_with_a_corrupt_snapshot_fetches_the_trimmed_slots_from_its_peers() {
        Retention keepsAll = ON_DEMAND.withKeepBytes(1 << 30);
        for (int id = 1; id <= 3; id++) {
            cluster.retention = id == 3 ? ON_DEMAND : keepsAll;
            cluster.start(id);
        }
        for (int i = 0; i < 40; i++) {
            increment(cluster.node(1));
        }
        await(() -> cluster.counter(3).sum == 40);
        long slot = cluster.node(3).snapshot().join();
        await(() -> cluster.disk(3).trimmedUpTo(1) == slot);
        cluster.disk(3).damageSnapshot(1);
        cluster.crash(3);

        PaxosNode<Long, Long> again = cluster.start(3);
        await(() -> cluster.counter(3).sum == 40 && !again.status().log().rebuilding());
        assertThat(cluster.counter(3).restored).isZero();
        assertThat(increment(again)).isEqualTo(41);
        assertThat(again.snapshot().join()).isGreaterThan(slot);
    }

    @Test
    void a_node_whose_newest_snapshot_is_corrupt_restores_an_older_one_and_fetches_the_rest() throws IOException {
        Retention keepsAll = ON_DEMAND.withKeepBytes(1 << 30);
        for (int id = 1; id <= 3; id++) {
            cluster.retention = id == 3 ? ON_DEMAND : keepsAll;
            cluster.start(id);
        }
        for (int i = 0; i < 20; i++) {
            increment(cluster.node(3));
        }
        long older = cluster.node(3).snapshot().join();
        SnapshotStore store = cluster.disk(3).snapshots();
        // The open reader keeps the older snapshot from being deleted when a newer one is taken.
        try (SnapshotStore.Reader reader = store.open(Objects.requireNonNull(store.latest(1)))) {
            assertThat(reader).isNotNull();
            for (int i = 0; i < 20; i++) {
                increment(cluster.node(3));
            }
            long newer = cluster.node(3).snapshot().join();
            await(() -> cluster.disk(3).trimmedUpTo(1) == newer);
            cluster.disk(3).damageSnapshot(1);
            cluster.crash(3);

            taken.clear();
            PaxosNode<Long, Long> again = cluster.start(3);
            assertThat(cluster.counter(3).restored).isEqualTo(1);
            assertThat(again.status().snapshot().slot()).isGreaterThanOrEqualTo(older);
            await(() -> cluster.counter(3).sum == 40 && !again.status().log().rebuilding());
            assertThat(cluster.counter(3).applied)
                    .as("the commands after the older snapshot")
                    .isEqualTo(20);
            await(() -> again.status().snapshot().slot() >= newer); // The node takes a new snapshot immediately.
            await(() -> !taken.isEmpty()); // The status changes before the listener is notified.
            assertThat(taken).hasSize(1);
        }
    }

    /**
     * A snapshot can be ahead of the journal after a crash: the node has stored a received snapshot durably, but has
     * lost the journal records that it had appended before installing that snapshot.
     */
    @Test
    void a_snapshot_ahead_of_the_journal_is_recorded_in_the_journal_only_at_the_first_start() throws IOException {
        for (int id = 1; id <= 3; id++) {
            cluster.start(id);
        }
        increment(cluster.node(1));
        await(() -> cluster.counter(3).sum == 1);
        awaitBootstrapped(cluster.node(1), cluster.node(2));
        cluster.crash(3);
        for (int i = 0; i < 20; i++) {
            increment(cluster.node(1));
        }
        long slot = cluster.node(1).snapshot().join();
        byte[] content = content(cluster.disk(1).snapshots(), slot);

        List<Long> installed = new CopyOnWriteArrayList<>();
        cluster.start(3, recordingInstalls(cluster.disk(3), installed, () -> store(cluster.disk(3), slot, content)));
        assertThat(cluster.counter(3).sum).isGreaterThanOrEqualTo(21);
        // Wait until the journal is trimmed. Each trim records the snapshot in the journal again, so this trim must not
        // be left to the next start.
        await(() -> cluster.disk(3).trimmedUpTo(1) == slot);
        assertThat(installed).as("recorded at startup and again for the trim").containsExactly(slot, slot);
        assertThat(increment(cluster.node(3))).isEqualTo(22);
        await(() -> cluster.counter(3).sum == 22);
        cluster.node(3).close();

        installed.clear();
        cluster.start(3, recordingInstalls(cluster.disk(3), installed, () -> {}));
        assertThat(increment(cluster.node(3))).isEqualTo(23);
        assertThat(installed).isEmpty();
    }

    private static byte[] content(SnapshotStore store, long slot) throws IOException {
        SnapshotStore.Id id = Objects.requireNonNull(store.latest(1));
        assertThat(id.slot()).isEqualTo(slot);
        try (SnapshotStore.Reader reader = Objects.requireNonNull(store.open(id))) {
            return reader.read(0, (int) id.bytes()).toArray();
        }
    }

    /**
     * Wraps a disk. The wrapper runs an action after the disk is opened, and collects the slot of each Installed record
     * that is appended.
     */
    private DurableStorage recordingInstalls(MemoryStorage disk, List<Long> installed, Runnable opened) {
        return (DurableStorage) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DurableStorage.class}, (proxy, method, arguments) -> {
                    Object result = method.invoke(disk, arguments);
                    if (method.getName().equals("open")) {
                        opened.run();
                    } else if (method.getName().equals("append")) {
                        int kind = (int) arguments[1];
                        if (kind == RecordCodec.kind(new Record.Installed(1))) {
                            Bytes record = joined((Bytes) arguments[6], (Bytes) arguments[7]);
                            installed.add(((Record.Installed) RecordCodec.decode(kind, record)).slot());
                        }
                    }
                    return result;
                });
    }

    private static Bytes joined(Bytes head, Bytes body) {
        byte[] both = Arrays.copyOf(head.toArray(), head.length() + body.length());
        System.arraycopy(body.toArray(), 0, both, head.length(), body.length());
        return Bytes.wrap(both);
    }

    /** Starts three nodes that each take a snapshot and trim the journal. {@return the snapshot slot of node 3} */
    private long threeThatKeepSnapshotsOnly() {
        for (int id = 1; id <= 3; id++) {
            cluster.start(id);
        }
        for (int i = 0; i < 40; i++) {
            increment(cluster.node(1));
        }
        for (int id = 1; id <= 3; id++) {
            int each = id;
            await(() -> cluster.counter(each).sum == 40);
            long slot = cluster.node(id).snapshot().join();
            await(() -> cluster.disk(each).trimmedUpTo(1) == slot);
        }
        return cluster.node(3).status().snapshot().slot();
    }

    @Test
    void a_node_that_cannot_read_its_snapshot_at_startup_restores_it_once_it_is_readable() {
        long slot = threeThatKeepSnapshotsOnly();
        for (int id = 1; id <= 3; id++) {
            cluster.crash(id);
        }
        cluster.disk(3).failSnapshotReads("input/output error");
        PaxosNode<Long, Long> again = cluster.start(3); // No peer is running that could send a snapshot.
        assertThat(again.status().log().rebuilding()).isTrue();
        assertThat(again.status().snapshot().slot()).isZero();
        assertThatThrownBy(() -> again.snapshot().join()).hasMessageContaining("executed slot " + slot);

        cluster.disk(3).failSnapshotReads(null);
        await(() -> cluster.counter(3).sum == 40
                && !again.status().log().rebuilding()
                && again.status().snapshot().slot() == slot);
        cluster.start(1);
        assertThat(increment(again)).isEqualTo(41);
    }

    @Test
    void a_single_node_does_not_start_until_its_snapshot_is_readable() {
        PaxosNode<Long, Long> node = single.start(1);
        increment(node);
        long slot = node.snapshot().join();
        await(() -> single.disk(1).trimmedUpTo(1) == slot);
        node.close();
        single.disk(1).failSnapshotReads("input/output error");
        assertThatThrownBy(() -> single.start(1))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("IO_FAILED")
                .hasMessageContaining("input/output error");

        single.disk(1).failSnapshotReads(null);
        assertThat(increment(single.start(1))).isEqualTo(2);
    }

    @Test
    void a_single_node_does_not_start_from_an_older_snapshot_while_the_newest_is_unreadable() throws IOException {
        PaxosNode<Long, Long> node = single.start(1);
        increment(node);
        node.snapshot().join();
        SnapshotStore store = single.disk(1).snapshots();
        // The open reader keeps the older snapshot from being deleted when a newer one is taken.
        try (SnapshotStore.Reader reader = store.open(Objects.requireNonNull(store.latest(1)))) {
            assertThat(reader).isNotNull();
            increment(node);
            long newer = node.snapshot().join();
            await(() -> single.disk(1).trimmedUpTo(1) == newer);
            single.disk(1).failSnapshotReads(1, "input/output error");
            node.close();
            assertThatThrownBy(() -> single.start(1))
                    .isInstanceOf(PaxosException.StartFailed.class)
                    .hasMessageContaining("IO_FAILED")
                    .hasMessageContaining("input/output error");
        }
        single.disk(1).failSnapshotReads(1, null);
        assertThat(increment(single.start(1))).isEqualTo(3);
    }
}
