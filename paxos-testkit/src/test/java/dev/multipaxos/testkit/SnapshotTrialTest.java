package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.Cluster.LONG;
import static dev.multipaxos.testkit.Cluster.await;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Programs whose snapshots cannot be read, or are read in part, on all members; and what their correction finds. */
@Timeout(120)
class SnapshotTrialTest {

    /** What a program does with its snapshots. */
    private enum Program {
        RIGHT,
        /** Its {@code writeTo} forgets to flush. */
        WRITES_NOTHING,
        /** Its {@code writeTo} writes the first half twice. */
        WRITES_HALF_TWICE,
        /** Its format ends with something that its {@code restore} does not need. */
        WRITES_A_TRAILER,
        /** Its {@code restore} is content with half. */
        READS_HALF,
        /** Its {@code restore} wants more than there is. */
        READS_MORE,
        /** Its {@code restore} takes what it reads for the size of an array. */
        ASKS_FOR_ALL_MEMORY,
        /** Its {@code restore} goes on until it has seen a byte that never comes. */
        READS_FOR_EVER
    }

    /** The numbers that it was told, in order. */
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
                .start();
        nodes.add(node);
        return node;
    }

    /** Starts all members; those that refuse do so once. {@return how many did} */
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
                assertThat(e).hasMessageContaining("The next start does without this snapshot");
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

    /** A disk is full when a snapshot is written. */
    private void snapshotsFail(int size) {
        for (int id = 1; id <= size; id++) {
            disks[id].failNextSnapshot("no space left on device");
            nodes.get(id - 1).snapshot().exceptionally(failure -> 0L).join();
        }
    }

    /** Two lives of a program with a fault, each with a snapshot on every member, and a crash of all; then it is corrected. */
    private void isCorrected(int size, Program fault, Program correction) {
        startAll(size, fault);
        propose(12);
        snapshots(size, 12);
        crashAll(size);
        startAll(size, fault);
        propose(9);
        snapshotsFail(size);
        snapshots(size, 0);
        crashAll(size);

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
    void whatever_is_wrong_with_the_snapshots_of_all_members_the_corrected_program_has_everything() {
        for (Program fault : Program.values()) {
            isCorrected(3, fault, Program.RIGHT);
            Arrays.fill(disks, null);
            isCorrected(1, fault, Program.RIGHT);
            Arrays.fill(disks, null);
        }
    }

    @Test
    void a_program_that_is_not_corrected_comes_up_at_every_second_start_at_the_latest() {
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
    void a_snapshot_that_a_start_has_restored_takes_the_place_of_the_log() {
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
    void a_snapshot_on_trial_counts_as_soon_as_the_disk_has_little_room() {
        startAll(1, Program.RIGHT);
        propose(5);
        long slot = nodes.get(0).snapshot().join();
        assertThat(disks[1].trimmedUpTo(1)).isZero();
        disks[1].pretend(new DiskSpace(DiskSpace.Level.LOW, 1_000_000));
        await(() -> disks[1].trimmedUpTo(1) >= slot);
    }

    @Test
    void the_log_is_let_go_when_too_much_of_it_has_gathered() {
        disks[1] = new MemoryStorage();
        Retention little = Retention.defaults()
                .withSnapshotEveryBytes(1_000)
                .withKeepBytes(0)
                .withUnprovedBytes(4_000);
        PaxosNode<Long, Long> node = start(1, 1, Program.RIGHT, little, disks[1]);
        propose(5);
        assertThat(node.snapshot().join()).isPositive();
        assertThat(disks[1].trimmedUpTo(1)).isZero();
        while (disks[1].trimmedUpTo(1) == 0) {
            propose(1);
        }
    }

    @Test
    void files_hold_a_snapshot_on_trial_and_what_becomes_of_it(@TempDir Path directory) {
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
    void a_snapshot_that_counts_and_cannot_be_restored_stays_for_the_corrected_program() {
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
                    .hasMessageContaining("The snapshot stays");
        }
        startAll(1, Program.RIGHT);
        assertThat(machines[1].all).isEqualTo(numbers(5));
    }

    /** A snapshot counts, the log was trimmed to it, and it rots; then there is another one, on trial. */
    private void rotsBehindOneOnTrial(Program program) {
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
    void a_snapshot_on_trial_that_was_read_in_part_counts_if_the_one_before_is_damaged() {
        rotsBehindOneOnTrial(Program.WRITES_A_TRAILER);
        for (int i = 0; i < 3; i++) {
            startAndKeepNoLog(Program.WRITES_A_TRAILER);
            assertThat(machines[1].all).isEqualTo(numbers(5, 7));
            crashAll(1);
        }
    }

    @Test
    void a_snapshot_on_trial_that_cannot_be_restored_stays_if_the_one_before_is_damaged() {
        rotsBehindOneOnTrial(Program.RIGHT);
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> startAndKeepNoLog(Program.READS_MORE))
                    .isInstanceOf(PaxosException.StartFailed.class)
                    .hasMessageContaining("The snapshot stays");
        }
        startAndKeepNoLog(Program.RIGHT);
        assertThat(machines[1].all).isEqualTo(numbers(5, 7));
    }

    @Test
    void a_start_with_another_founding_is_refused_before_a_snapshot_on_trial_is_touched() {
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
                    .hasMessageContaining("founded otherwise");
        }
        assertThat(untouched.all).isEmpty();
    }

    @Test
    void snapshots_that_a_start_could_not_restore_do_not_take_the_place_of_the_log() {
        disks[1] = new MemoryStorage();
        Retention little = Retention.defaults()
                .withSnapshotEveryBytes(1_000)
                .withKeepBytes(0)
                .withUnprovedBytes(4_000);
        start(1, 1, Program.WRITES_NOTHING, little, disks[1]);
        propose(5);
        nodes.get(0).snapshot().join();
        crashAll(1);
        assertThatThrownBy(() -> start(1, 1, Program.WRITES_NOTHING, little, disks[1]))
                .hasMessageContaining("The next start does without");
        start(1, 1, Program.WRITES_NOTHING, little, disks[1]); // by a supervisor: nobody has noticed
        propose(500);
        await(() -> nodes.get(0).status().snapshot().slot() > 0);
        crashAll(1);
        assertThatThrownBy(() -> start(1, 1, Program.RIGHT, little, disks[1])) // the latest is as bad as the first
                .hasMessageContaining("The next start does without");
        start(1, 1, Program.RIGHT, little, disks[1]);
        await(() -> machines[1].all.size() >= 505); // what was chosen last is executed once the node leads
        assertThat(machines[1].all).isEqualTo(numbers(5, 500));
    }
}
