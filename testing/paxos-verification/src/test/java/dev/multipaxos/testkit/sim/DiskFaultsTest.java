package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the faults that the simulated disk injects, and checks that a cluster tolerates these faults. */
@Tag("slow")
@Tag("search")
class DiskFaultsTest {
    private static final long EVENTS = 5_000;
    private static final String JOURNAL = "journal-1";

    private final SplittableRandom random = new SplittableRandom(1);
    private final SimulatedDisk disk = new SimulatedDisk("disk");

    // ---- clusters ----

    @ParameterizedTest
    @EnumSource(names = {"ROT", "LOST_WRITE", "MISDIRECTED_WRITE"})
    void corruption_on_one_disk_is_detected_and_the_other_nodes_continue(Fault damage) {
        int found = 0;
        for (long seed = 1; seed <= 40; seed++) {
            Simulation simulation = new Simulation(
                    seed, new SimulationConfig(3, 5, List.of(damage, Fault.POWER_LOSS)).withUnboundedEvery(0));
            simulation.run(EVENTS); // The run fails unless the cluster makes progress at the end.
            found += found(simulation).size();
        }
        assertThat(found)
                .as("nodes that detected corruption and then stopped or were repaired")
                .isGreaterThan(5);
    }

    @Test
    void bit_rot_in_unread_data_is_detected_by_the_scrubber_and_repaired() {
        Coverage coverage = new Coverage();
        for (long seed = 1; seed <= 40; seed++) {
            coverage.add(new Simulation(seed, new SimulationConfig(3, 5, List.of(Fault.ROT)).withUnboundedEvery(0))
                    .run(EVENTS)
                    .coverage());
        }
        assertThat(coverage.count(Situation.SCRUB_FOUND_DAMAGE)).isGreaterThan(2);
        assertThat(coverage.count(Situation.DAMAGE_REPAIRED)).isPositive();
    }

    @ParameterizedTest
    @CsvSource({"'nodes=3..5', 5000", "'groups=1..3', 3000"})
    @Tag("extended")
    void a_cluster_survives_the_deletion_of_segments_and_snapshots(String members, int events) {
        SimulationConfig config = SimulationConfig.parse(members + ",force=ROT,faults=ROT+KILL,unbounded=0");
        Set<String> kinds = new TreeSet<>();
        for (long seed = 1_000_001; seed <= 1_000_100 && kinds.size() < 2; seed++) {
            if (Swarm.deletesFiles(seed)) {
                Simulation simulation = new Simulation(seed, config);
                simulation.run(events);
                for (SimulatedProcess member : simulation.cluster().nodes()) {
                    member.disk().lostFiles().forEach(file -> kinds.add(file.substring(0, file.indexOf('-'))));
                }
            }
        }
        assertThat(kinds).containsExactly("journal", "snapshot");
    }

    @Test
    void a_disk_that_loses_a_restored_snapshot_stops_only_its_own_node() {
        SeedSearch.failDisksUntil(
                "nodes=3,faults=none,force=PARTITION",
                "node (\\d+) +· completes SnapshotTransfer\\[from=\\d+, to=\\1,",
                "but that could not be recorded on the disk");
    }

    @Test
    void safety_holds_even_if_all_disks_may_be_corrupted() {
        int lost = 0;
        List<Fault> faults = List.of(Fault.ROT, Fault.LOST_WRITE, Fault.MISDIRECTED_WRITE, Fault.POWER_LOSS);
        for (long seed = 1; seed <= 40; seed++) {
            Simulation simulation = new Simulation(seed, new SimulationConfig(3, 3, faults).withUnboundedEvery(1));
            simulation.run(EVENTS);
            lost += found(simulation).size() > 1 ? 1 : 0;
        }
        assertThat(lost)
                .as("runs with more corrupt disks than the cluster can tolerate")
                .isGreaterThan(5);
    }

    private static List<SimulatedNode> found(Simulation simulation) {
        List<SimulatedNode> found = new ArrayList<>(((NodeSimulation) simulation.cluster()).nodes());
        found.removeIf(node -> !node.disk().wasFound());
        return found;
    }

    @ParameterizedTest
    @EnumSource(names = {"READ_ERROR", "DISK_FULL", "REORDERED_NAMES"})
    @Tag("extended")
    void a_cluster_survives_transient_disk_faults(Fault fault) {
        long crashes = 0;
        for (long seed = 1; seed <= 20; seed++) {
            crashes += new Simulation(
                            seed, new SimulationConfig(3, 5, List.of(fault, Fault.POWER_LOSS)).withUnboundedEvery(0))
                    .run(EVENTS)
                    .crashes();
        }
        assertThat(crashes).isGreaterThan(20);
    }

    /**
     * After a failed fsync, a restarted process must read the tail of the journal with direct I/O and must not rely on
     * the page cache.
     */
    @Test
    @Tag("extended")
    void a_cluster_survives_a_page_cache_that_shows_unwritten_data_after_a_failed_fsync() {
        long crashes = 0;
        for (long seed = 1; seed <= 100; seed++) {
            crashes += new Simulation(
                            seed,
                            new SimulationConfig(3, 3, List.of(Fault.LYING_PAGE_CACHE, Fault.POWER_LOSS))
                                    .withUnboundedEvery(0))
                    .run(EVENTS)
                    .crashes();
        }
        assertThat(crashes).isGreaterThan(100);
    }

    // ---- the disk ----

    private DiskFile written(String name, int... batches) throws IOException {
        DiskFile file = disk.create(name);
        int at = 0;
        for (int bytes : batches) {
            write(file, at, bytes, 7);
            file.sync(false);
            at += bytes;
        }
        disk.syncDirectory();
        return file;
    }

    private static void write(DiskFile file, int position, int bytes, int value) throws IOException {
        byte[] data = new byte[bytes];
        Arrays.fill(data, (byte) value);
        file.write(new ByteBuffer[] {ByteBuffer.wrap(data)}, position);
    }

    private static byte[] contents(DiskFile file) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
        file.read(bytes, 0);
        return bytes.array();
    }

    /** A batch is the data that is written between two fsyncs. */
    @Test
    void bit_rot_spares_the_last_batch_of_a_journal_but_may_hit_any_part_of_other_files() throws Exception {
        DiskFile journal = written(JOURNAL, 1000, 1000);
        DiskFile other = written("MANIFEST", 1000);
        byte[] last = Arrays.copyOfRange(contents(journal), 1000, 2000);
        byte[] first = Arrays.copyOf(contents(journal), 1000);
        byte[] whole = contents(other);
        for (int i = 0; i < 100; i++) {
            disk.rot(random);
        }
        assertThat(Arrays.copyOfRange(contents(journal), 1000, 2000)).isEqualTo(last);
        assertThat(Arrays.copyOf(contents(journal), 1000)).isNotEqualTo(first);
        assertThat(contents(other)).isNotEqualTo(whole);
        assertThat(disk.isDamaged()).isTrue();
    }

    @Test
    void the_loss_of_a_write_shows_only_after_a_later_batch_and_a_power_loss() throws Exception {
        DiskFile journal = written(JOURNAL, 1000);
        disk.loseNextWrite(random, false);
        write(journal, 1000, 1000, 8);
        journal.sync(false);
        write(journal, 2000, 1000, 9);
        journal.sync(false);
        assertThat(contents(journal)[1500]).isEqualTo((byte) 8);
        disk.losePower(random);
        assertThat(contents(journal)).hasSize(3000);
        assertThat(contents(journal)[500]).isEqualTo((byte) 7);
        assertThat(contents(journal)[1500]).isEqualTo((byte) 0);
        assertThat(contents(journal)[2500]).isEqualTo((byte) 9);
    }

    @Test
    void a_misdirected_write_is_missing_from_its_position_after_a_power_loss() throws Exception {
        DiskFile journal = written(JOURNAL, 1024);
        DiskFile other = written("MANIFEST", 1024);
        disk.loseNextWrite(random, true);
        write(journal, 1024, 512, 8);
        journal.sync(false);
        write(journal, 1536, 512, 9);
        journal.sync(false);
        int before = count(contents(other), 8) + count(contents(journal), 8);
        disk.losePower(random);
        assertThat(before).isEqualTo(512);
        assertThat(contents(journal)[1024 + 100]).isNotEqualTo((byte) 8);
    }

    private static int count(byte[] bytes, int value) {
        int count = 0;
        for (byte each : bytes) {
            count += each == value ? 1 : 0;
        }
        return count;
    }

    @Test
    void a_full_disk_allows_overwrites_but_rejects_growth_until_space_is_freed() throws Exception {
        DiskFile file = written(JOURNAL, 1000);
        disk.fill(100);
        write(file, 0, 1000, 1);
        write(file, 1000, 100, 1);
        assertThatThrownBy(() -> write(file, 1100, 1, 1)).hasMessageContaining("no space left");
        assertThat(disk.hasFailed()).isTrue();
        disk.freeSpace();
        write(file, 1100, 1, 1);
        assertThat(file.size()).isEqualTo(1101);
    }

    @Test
    void after_a_failed_fsync_the_page_cache_can_show_data_that_is_not_on_the_disk() throws Exception {
        behave(Fault.LYING_PAGE_CACHE);
        DiskFile file = written(JOURNAL, 8192);
        write(file, 0, 8192, 8);
        disk.failIn(0);
        assertThatThrownBy(() -> file.sync(false)).isInstanceOf(IOException.class);
        disk.release();
        file.sync(false);
        assertThat(contents(file)[0]).isEqualTo((byte) 8);
        write(file, 5000, 1, 9);
        file.sync(false);
        disk.losePower(random);
        assertThat(contents(file)[0]).as("a page that was not written again").isEqualTo((byte) 7);
        assertThat(contents(file)[4999]).as("a page that was written again").isEqualTo((byte) 8);
    }

    @Test
    void directory_entries_may_become_durable_out_of_order() throws Exception {
        boolean lastWithoutFirst = false;
        for (int i = 0; i < 30; i++) {
            SimulatedDisk copy = disk.copy();
            copy.behave(drawn(Fault.REORDERED_NAMES), random);
            copy.create("first");
            copy.create("last");
            copy.losePower(random);
            lastWithoutFirst |= copy.list().equals(List.of("last"));
        }
        assertThat(lastWithoutFirst).isTrue();
    }

    /**
     * On a full disk, the storage renames the preallocated file {@code RESERVE} and uses it as a journal segment. The
     * simulated disk must then treat the file like any other segment. In particular, the disk must never lose the last
     * writes to the file, because no storage implementation could detect that loss.
     */
    @Test
    void a_segment_renamed_from_the_reserve_file_loses_a_write_only_if_another_write_follows() throws Exception {
        disk.create("RESERVE").close();
        disk.rename("RESERVE", JOURNAL);
        disk.syncDirectory();
        try (DiskFile file = disk.open(JOURNAL, true)) {
            disk.loseNextWrite(random, false);
            file.write(new ByteBuffer[] {ByteBuffer.wrap(new byte[] {1, 2, 3})}, 0);
            file.sync(false);
            disk.losePower(random);
        }
        try (DiskFile file = disk.open(JOURNAL, true)) {
            assertThat(byteAt(file, 0)).isEqualTo((byte) 1);
            disk.loseNextWrite(random, false);
            file.write(new ByteBuffer[] {ByteBuffer.wrap(new byte[] {4, 5, 6})}, 3);
            file.sync(false);
            file.write(new ByteBuffer[] {ByteBuffer.wrap(new byte[] {7, 8, 9})}, 6);
            file.sync(false);
            disk.losePower(random);
        }
        try (DiskFile file = disk.open(JOURNAL, true)) {
            assertThat(byteAt(file, 3)).isEqualTo((byte) 0);
            assertThat(byteAt(file, 6)).isEqualTo((byte) 7);
        }
    }

    private static byte byteAt(DiskFile file, long place) throws IOException {
        ByteBuffer one = ByteBuffer.allocate(1);
        assertThat(file.read(one, place)).isEqualTo(1);
        return one.get(0);
    }

    private void behave(Fault fault) {
        disk.behave(drawn(fault), random);
    }

    private static Swarm drawn(Fault fault) {
        SplittableRandom seeds = new SplittableRandom(1);
        SimulationConfig config = new SimulationConfig(3, 3, List.of(fault));
        Swarm swarm = Swarm.draw(seeds, config, 1, 18);
        while (!swarm.has(fault)) {
            swarm = Swarm.draw(seeds, config, 1, 18);
        }
        return swarm;
    }
}
