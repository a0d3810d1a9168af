package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.storage.FileStorage;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests applications with a snapshot bug: on every member, the snapshot is either unreadable or only partly read.
 * Checks that a corrected version of the application recovers all data. A snapshot is <i>unverified</i> until it has
 * been restored successfully, and is then <i>promoted</i>. Until then, the node normally keeps the log that the
 * snapshot covers.
 */
@Timeout(120)
class UnverifiedSnapshotsTest {

    /** How the application writes and restores snapshots. */
    private enum Program {
        RIGHT,
        /** Its {@code writeTo} forgets to flush. */
        WRITES_NOTHING,
        /** Its {@code writeTo} writes the first half twice. */
        WRITES_HALF_TWICE,
        /** Its snapshot ends with a trailer that {@code restore} does not read. */
        WRITES_A_TRAILER,
        /** Its {@code restore} reads only half of the numbers. */
        READS_HALF,
        /** Its {@code restore} reads past the end. */
        READS_MORE,
        /** Its {@code restore} allocates an array that is too large, as if it had misread a length. */
        ASKS_FOR_ALL_MEMORY,
        /** Its {@code restore} loops until it reads a byte that never arrives. */
        READS_FOR_EVER
    }

    /** Stores all commands in order. */
    private static final class Numbers implements StateMachine<Long, Long> {
        private final Program program;
        private final List<Long> all = new ArrayList<>();

        Numbers(Program program) {
            this.program = program;
        }

        @Override
        public Long apply(Context at, Long number) {
            all.add(number);
            return (long) all.size();
        }

        @Override
        public Snapshot snapshot() {
            List<Long> captured = List.copyOf(all);
            return out -> {
                DataOutputStream data =
                        new DataOutputStream(program == Program.WRITES_NOTHING ? new BufferedOutputStream(out) : out);
                data.writeInt(captured.size());
                for (int i = 0; i < captured.size(); i++) {
                    data.writeLong(captured.get(program == Program.WRITES_HALF_TWICE ? i / 2 : i));
                }
                if (program == Program.WRITES_HALF_TWICE || program == Program.WRITES_A_TRAILER) {
                    data.writeInt(0);
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            DataInputStream data = new DataInputStream(in);
            int count = data.readInt();
            switch (program) {
                case READS_HALF -> count /= 2;
                case READS_MORE -> count++;
                case ASKS_FOR_ALL_MEMORY ->
                    assertThat(new long[Integer.MAX_VALUE]).isNotEmpty();
                default -> {}
            }
            for (int i = 0; i < count; i++) {
                all.add(data.readLong());
            }
            int last = 0;
            while (program == Program.READS_FOR_EVER && last != 77) {
                last = in.read();
            }
        }
    }

    private final LocalNetwork network = new LocalNetwork(1);
    private final MemoryStorage[] disks = new MemoryStorage[4];
    private final Numbers[] machines = new Numbers[4];
    private final List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
    private int responseFormat;

    @AfterEach
    void closeAll() {
        nodes.forEach(PaxosNode::close);
    }

    private PaxosNode<Long, Long> start(
            int id, int size, Program program, Retention retention, DurableStorage storage) {
        machines[id] = new Numbers(program);
        PaxosNode<Long, Long> node = PaxosNode.builder(machines[id], Codec.int64(), Codec.int64())
                .member(
                        id,
                        size == 1 ? Membership.of("1=local:1") : Membership.of("1=local:1", "2=local:2", "3=local:3"))
                .storage(storage)
                .transport(network.transport(id))
                .retention(retention)
                .responseFormat(responseFormat)
                .start();
        nodes.add(node);
        return node;
    }

    /** Starts all members, and retries a failed start once. {@return the number of failed starts} */
    private int startAll(int size, Program program) {
        int refused = 0;
        for (int id = 1; id <= size; id++) {
            disks[id] = disks[id] == null ? new MemoryStorage() : disks[id];
            try {
                start(id, size, program, Retention.defaults(), disks[id]);
            } catch (PaxosException.StartFailed e) {
                assertThat(e)
                        .hasMessageContaining("restore")
                        .hasMessageContaining("writeTo")
                        .hasMessageContaining("flush()");
                assertThat(e).hasMessageContaining("The next start skips this snapshot");
                refused++;
                start(id, size, program, Retention.defaults(), disks[id]);
            }
        }
        return refused;
    }

    private void crashAll(int size) {
        for (int id = 1; id <= size; id++) {
            MemoryStorage left = disks[id].crash();
            nodes.get(id - 1).close();
            disks[id] = left;
        }
        nodes.clear();
    }

    private void propose(int count) {
        for (int i = 0; i < count; i++) {
            nodes.get(i % nodes.size()).propose((long) i, LONG).join();
        }
    }

    private static List<Long> numbers(int... counts) {
        return IntStream.of(counts)
                .boxed()
                .flatMap(count -> IntStream.range(0, count).mapToObj(i -> (long) i))
                .toList();
    }

    private void snapshots(int size, int numbers) {
        for (int id = 1; id <= size; id++) {
            Numbers machine = machines[id];
            await(() -> machine.all.size() >= numbers);
            assertThat(nodes.get(id - 1).snapshot().join()).isPositive();
        }
    }

    /** Requests a snapshot on every member. Each snapshot fails with a simulated full disk. */
    private void snapshotsFail(int size) {
        for (int id = 1; id <= size; id++) {
            disks[id].failNextSnapshot("no space left on device");
            nodes.get(id - 1).snapshot().exceptionally(failure -> 0L).join();
        }
    }

    /**
     * Runs a buggy application twice. In each run, every member takes a snapshot and then crashes. The method then
     * starts the corrected application and checks that no command was lost.
     */
    private void assertRecoversAfterFix(int size, Program fault, Program correction) {
        startAll(size, fault);
        propose(12);
        snapshots(size, 12);
        crashAll(size);
        startAll(size, fault);
        propose(9);
        snapshotsFail(size);
        snapshots(size, 0);
        crashAll(size);

        // With half of the numbers, the members have given wrong responses, which the correction changes.
        responseFormat += fault == Program.READS_HALF ? 1 : 0;
        startAll(size, correction);
        nodes.get(0).propose(0L, LONG).join();
        for (int id = 1; id <= size; id++) {
            Numbers machine = machines[id];
            await(() -> machine.all.size() >= 22);
            assertThat(machine.all).as(fault + " at node " + id).isEqualTo(numbers(12, 9, 1));
        }
        crashAll(size);
    }

    @Test
    @Tag("slow")
    void a_fixed_application_recovers_all_commands_after_any_snapshot_bug_on_all_members() {
        for (Program fault : Program.values()) {
            assertRecoversAfterFix(3, fault, Program.RIGHT);
            Arrays.fill(disks, null);
            assertRecoversAfterFix(1, fault, Program.RIGHT);
            Arrays.fill(disks, null);
        }
    }

    @Test
    void an_application_with_a_snapshot_bug_starts_on_the_second_attempt() {
        int numbers = 0;
        for (int life = 0; life < 5; life++) {
            int refused = startAll(1, Program.WRITES_NOTHING);
            assertThat(refused).isEqualTo(life == 0 ? 0 : 1);
            propose(5);
            numbers += 5;
            assertThat(machines[1].all).hasSize(numbers);
            snapshots(1, numbers);
            crashAll(1);
        }
    }

    @Test
    void a_snapshot_that_was_restored_at_startup_replaces_the_log() {
        startAll(1, Program.RIGHT);
        propose(5);
        long slot = nodes.get(0).snapshot().join();
        assertThat(disks[1].trimmedUpTo(1)).isZero();
        crashAll(1);
        startAll(1, Program.RIGHT);
        await(() -> disks[1].trimmedUpTo(1) == slot);
        assertThat(machines[1].all).isEqualTo(numbers(5));
    }

    @Test
    void an_unverified_snapshot_is_promoted_when_disk_space_is_low() {
        startAll(1, Program.RIGHT);
        propose(5);
        long slot = nodes.get(0).snapshot().join();
        assertThat(disks[1].trimmedUpTo(1)).isZero();
        disks[1].pretend(new DiskSpace(DiskSpace.Level.LOW, 1_000_000));
        await(() -> disks[1].trimmedUpTo(1) >= slot);
    }

    @Test
    void the_log_is_trimmed_when_it_exceeds_the_limit_for_unverified_snapshots() {
        disks[1] = new MemoryStorage();
        Retention little = Retention.defaults()
                .withSnapshotEveryBytes(1_000)
                .withKeepBytes(0)
                .withUnverifiedSnapshotLogBytes(4_000);
        PaxosNode<Long, Long> node = start(1, 1, Program.RIGHT, little, disks[1]);
        propose(5);
        assertThat(node.snapshot().join()).isPositive();
        assertThat(disks[1].trimmedUpTo(1)).isZero();
        while (disks[1].trimmedUpTo(1) == 0) {
            propose(1);
        }
    }

    @Test
    void file_storage_persists_unverified_snapshots_and_their_promotion_or_dismissal(@TempDir Path directory) {
        int numbers = 0;
        for (Program program : List.of(
                Program.WRITES_NOTHING, Program.WRITES_NOTHING, Program.READS_HALF, Program.RIGHT, Program.RIGHT)) {
            FileStorage storage = FileStorage.at(directory.resolve("node-1"));
            PaxosNode<Long, Long> node;
            try {
                node = start(1, 1, program, Retention.defaults(), storage);
            } catch (PaxosException.StartFailed e) {
                node = start(1, 1, program, Retention.defaults(), FileStorage.at(directory.resolve("node-1")));
            }
            if (program == Program.RIGHT) {
                assertThat(machines[1].all).hasSize(numbers);
            }
            node.propose(1L, LONG).join();
            numbers++;
            assertThat(node.snapshot().join()).isPositive();
            node.close();
        }
    }

    @Test
    void a_verified_snapshot_that_cannot_be_restored_is_kept_for_the_fixed_application() {
        startAll(1, Program.RIGHT);
        propose(5);
        nodes.get(0).snapshot().join();
        crashAll(1);
        startAll(1, Program.RIGHT);
        await(() -> disks[1].trimmedUpTo(1) > 0);
        crashAll(1);
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> start(1, 1, Program.READS_MORE, Retention.defaults(), disks[1]))
                    .isInstanceOf(PaxosException.StartFailed.class)
                    .hasMessageContaining("The snapshot is kept");
        }
        startAll(1, Program.RIGHT);
        assertThat(machines[1].all).isEqualTo(numbers(5));
    }

    /**
     * Lets the node trim its log up to a verified snapshot (a snapshot that has been restored successfully). Then
     * corrupts that snapshot and takes a newer, unverified snapshot.
     */
    private void corruptVerifiedSnapshotAndTakeAnother(Program program) {
        startAll(1, Program.RIGHT);
        propose(5);
        nodes.get(0).snapshot().join();
        crashAll(1);
        startAndKeepNoLog(program);
        await(() -> disks[1].trimmedUpTo(1) > 0);
        assertThat(disks[1].damageSnapshot(1)).isTrue();
        propose(7);
        nodes.get(0).snapshot().join();
        crashAll(1);
    }

    private void startAndKeepNoLog(Program program) {
        start(1, 1, program, Retention.defaults().withKeepBytes(0), disks[1]);
    }

    @Test
    void a_partly_read_unverified_snapshot_is_promoted_if_the_previous_snapshot_is_corrupt() {
        corruptVerifiedSnapshotAndTakeAnother(Program.WRITES_A_TRAILER);
        for (int i = 0; i < 3; i++) {
            startAndKeepNoLog(Program.WRITES_A_TRAILER);
            assertThat(machines[1].all).isEqualTo(numbers(5, 7));
            crashAll(1);
        }
    }

    @Test
    void an_unverified_snapshot_that_cannot_be_restored_is_kept_if_the_previous_snapshot_is_corrupt() {
        corruptVerifiedSnapshotAndTakeAnother(Program.RIGHT);
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> startAndKeepNoLog(Program.READS_MORE))
                    .isInstanceOf(PaxosException.StartFailed.class)
                    .hasMessageContaining("The snapshot is kept");
        }
        startAndKeepNoLog(Program.RIGHT);
        assertThat(machines[1].all).isEqualTo(numbers(5, 7));
    }

    @Test
    void a_changed_bootstrap_configuration_is_rejected_before_an_unverified_snapshot_is_restored() {
        startAll(1, Program.RIGHT);
        propose(5);
        nodes.get(0).snapshot().join();
        crashAll(1);
        Numbers untouched = new Numbers(Program.READS_MORE);
        PaxosNode.Builder<Long, Long> other = PaxosNode.builder(untouched, Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=local:1"))
                .storage(disks[1])
                .transport(network.transport(1))
                .limits(Limits.defaults().withAlpha(77));
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(other::start)
                    .isInstanceOf(PaxosException.StartFailed.class)
                    .hasMessageContaining("bootstrapped with a different configuration");
        }
        assertThat(untouched.all).isEmpty();
    }

    @Test
    void after_a_failed_restore_unverified_snapshots_do_not_replace_the_log() {
        disks[1] = new MemoryStorage();
        Retention little = Retention.defaults()
                .withSnapshotEveryBytes(1_000)
                .withKeepBytes(0)
                .withUnverifiedSnapshotLogBytes(4_000);
        start(1, 1, Program.WRITES_NOTHING, little, disks[1]);
        propose(5);
        nodes.get(0).snapshot().join();
        crashAll(1);
        assertThatThrownBy(() -> start(1, 1, Program.WRITES_NOTHING, little, disks[1]))
                .hasMessageContaining("The next start skips");
        start(1, 1, Program.WRITES_NOTHING, little, disks[1]); // Simulates an automatic restart that nobody notices.
        propose(500);
        await(() -> nodes.get(0).status().snapshot().slot() > 0);
        crashAll(1);
        assertThatThrownBy(() -> start(1, 1, Program.RIGHT, little, disks[1])) // The latest snapshot has the same bug.
                .hasMessageContaining("The next start skips");
        start(1, 1, Program.RIGHT, little, disks[1]);
        await(() -> machines[1].all.size() >= 505); // The last chosen slots are executed once the node leads.
        assertThat(machines[1].all).isEqualTo(numbers(5, 500));
    }
}
