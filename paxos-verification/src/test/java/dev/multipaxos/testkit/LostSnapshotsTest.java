package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.fixtures.Cluster.awaitFounded;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests nodes whose snapshot is corrupt or temporarily unreadable. */
@Timeout(120)
class LostSnapshotsTest extends SummingNodes {

    @Test
    void a_node_with_a_corrupt_snapshot_fetches_the_trimmed_slots_from_its_peers() {
        Retention keepsAll = ON_DEMAND.withKeepBytes(1 << 30);
        for (int id = 1; id <= 3; id++) {
            start(id, 3, id == 3 ? ON_DEMAND : keepsAll);
        }
        for (int i = 0; i < 40; i++) {
            propose(node(1), 1);
        }
        await(() -> sums[3].sum == 40);
        long slot = node(3).snapshot().join();
        await(() -> disks[3].trimmedUpTo(1) == slot);
        disks[3].damageSnapshot(1);
        crash(3);

        PaxosNode<Long, Long> again = start(3, 3, ON_DEMAND);
        await(() -> sums[3].sum == 40 && !again.status().log().rebuilding());
        assertThat(sums[3].restored).isZero();
        assertThat(propose(again, 1)).isEqualTo(41);
        assertThat(again.snapshot().join()).isGreaterThan(slot);
    }

    @Test
    void a_node_whose_newest_snapshot_is_corrupt_restores_an_older_one_and_fetches_the_rest() throws IOException {
        Retention keepsAll = ON_DEMAND.withKeepBytes(1 << 30);
        for (int id = 1; id <= 3; id++) {
            start(id, 3, id == 3 ? ON_DEMAND : keepsAll);
        }
        for (int i = 0; i < 20; i++) {
            propose(node(3), 1);
        }
        long older = node(3).snapshot().join();
        SnapshotStore store = disks[3].snapshots();
        // The open reader prevents deletion.
        try (SnapshotStore.Reader reader = store.open(Objects.requireNonNull(store.latest(1)))) {
            assertThat(reader).isNotNull();
            for (int i = 0; i < 20; i++) {
                propose(node(3), 1);
            }
            long newer = node(3).snapshot().join();
            await(() -> disks[3].trimmedUpTo(1) == newer);
            disks[3].damageSnapshot(1);
            crash(3);

            taken.clear();
            PaxosNode<Long, Long> again = start(3, 3, ON_DEMAND);
            assertThat(sums[3].restored).isEqualTo(1);
            assertThat(again.status().snapshot().slot()).isGreaterThanOrEqualTo(older);
            await(() -> sums[3].sum == 40 && !again.status().log().rebuilding());
            assertThat(sums[3].applied)
                    .as("the commands after the older snapshot")
                    .isEqualTo(20);
            await(() -> again.status().snapshot().slot() >= newer); // It takes a new snapshot immediately.
            await(() -> !taken.isEmpty()); // The status changes before the listener is notified.
            assertThat(taken).hasSize(1);
        }
    }

    /** A received snapshot may be durable while the journal records from before its installation are lost. */
    @Test
    void a_snapshot_ahead_of_the_journal_is_recorded_in_the_journal_only_at_the_first_start() throws IOException {
        for (int id = 1; id <= 3; id++) {
            start(id, 3, ON_DEMAND);
        }
        propose(node(1), 1);
        await(() -> sums[3].sum == 1);
        awaitFounded(node(1), node(2));
        crash(3);
        for (int i = 0; i < 20; i++) {
            propose(node(1), 1);
        }
        long slot = node(1).snapshot().join();
        byte[] content = content(disks[1].snapshots(), slot);

        List<Long> installed = new CopyOnWriteArrayList<>();
        start(3, 3, ON_DEMAND, recordingInstalls(disks[3], installed, () -> store(disks[3], slot, content)));
        assertThat(sums[3].sum).isGreaterThanOrEqualTo(21);
        await(() -> disks[3].trimmedUpTo(1) == slot); // Otherwise the next run would trim and record it again.
        assertThat(installed).as("recorded at startup and again for the trim").containsExactly(slot, slot);
        assertThat(propose(node(3), 1)).isEqualTo(22);
        await(() -> sums[3].sum == 22);
        nodes[3].close();

        installed.clear();
        start(3, 3, ON_DEMAND, recordingInstalls(disks[3], installed, () -> {}));
        assertThat(propose(node(3), 1)).isEqualTo(23);
        assertThat(installed).isEmpty();
    }

    private static byte[] content(SnapshotStore store, long slot) throws IOException {
        SnapshotStore.Id id = Objects.requireNonNull(store.latest(1));
        assertThat(id.slot()).isEqualTo(slot);
        try (SnapshotStore.Reader reader = Objects.requireNonNull(store.open(id))) {
            return reader.read(0, (int) id.bytes()).toArray();
        }
    }

    /** Wraps a storage to run an action after it is opened, and to collect the slots of its Installed records. */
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
            start(id, 3, ON_DEMAND);
        }
        for (int i = 0; i < 40; i++) {
            propose(node(1), 1);
        }
        for (int id = 1; id <= 3; id++) {
            int each = id;
            await(() -> sums[each].sum == 40);
            long slot = node(id).snapshot().join();
            await(() -> disks[each].trimmedUpTo(1) == slot);
        }
        return node(3).status().snapshot().slot();
    }

    @Test
    void a_node_that_cannot_read_its_snapshot_at_startup_restores_it_once_it_is_readable() {
        long slot = threeThatKeepSnapshotsOnly();
        for (int id = 1; id <= 3; id++) {
            crash(id);
        }
        disks[3].failSnapshotReads("input/output error");
        PaxosNode<Long, Long> again = start(3, 3, ON_DEMAND); // No peer is running that could send a snapshot.
        assertThat(again.status().log().rebuilding()).isTrue();
        assertThat(again.status().snapshot().slot()).isZero();
        assertThatThrownBy(() -> again.snapshot().join()).hasMessageContaining("executed slot " + slot);

        disks[3].failSnapshotReads(null);
        await(() -> sums[3].sum == 40
                && !again.status().log().rebuilding()
                && again.status().snapshot().slot() == slot);
        start(1, 3, ON_DEMAND);
        assertThat(propose(again, 1)).isEqualTo(41);
    }

    @Test
    void a_single_node_does_not_start_until_its_snapshot_is_readable() {
        PaxosNode<Long, Long> node = start(1, 1, ON_DEMAND);
        propose(node, 1);
        long slot = node.snapshot().join();
        await(() -> disks[1].trimmedUpTo(1) == slot);
        node.close();
        disks[1].failSnapshotReads("input/output error");
        assertThatThrownBy(() -> start(1, 1, ON_DEMAND))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("IO_FAILED")
                .hasMessageContaining("input/output error");

        disks[1].failSnapshotReads(null);
        assertThat(propose(start(1, 1, ON_DEMAND), 1)).isEqualTo(2);
    }

    @Test
    void a_single_node_does_not_start_from_an_older_snapshot_while_the_newest_is_unreadable() throws IOException {
        PaxosNode<Long, Long> node = start(1, 1, ON_DEMAND);
        propose(node, 1);
        node.snapshot().join();
        SnapshotStore store = disks[1].snapshots();
        // The open reader prevents deletion.
        try (SnapshotStore.Reader reader = store.open(Objects.requireNonNull(store.latest(1)))) {
            assertThat(reader).isNotNull();
            propose(node, 1);
            long newer = node.snapshot().join();
            await(() -> disks[1].trimmedUpTo(1) == newer);
            disks[1].failSnapshotReads(1, "input/output error");
            node.close();
            assertThatThrownBy(() -> start(1, 1, ON_DEMAND))
                    .isInstanceOf(PaxosException.StartFailed.class)
                    .hasMessageContaining("IO_FAILED")
                    .hasMessageContaining("input/output error");
        }
        disks[1].failSnapshotReads(1, null);
        assertThat(propose(start(1, 1, ON_DEMAND), 1)).isEqualTo(3);
    }
}
