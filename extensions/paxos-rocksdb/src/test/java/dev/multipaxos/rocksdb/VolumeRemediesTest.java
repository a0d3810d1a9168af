package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.GrownCluster.LONG;
import static dev.multipaxos.rocksdb.GrownCluster.copy;
import static dev.multipaxos.rocksdb.GrownCluster.eventually;
import static dev.multipaxos.rocksdb.GrownCluster.files;
import static dev.multipaxos.rocksdb.Machine.Kind.HOST;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE_WITH_STORE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.SmallFileSystem;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.rocksdb.Machine.Kind;
import dev.multipaxos.util.Directories;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Executes the remedies for a volume that is full, too small or failing. Mounting a small volume needs root. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs tmpfs and /proc")
class VolumeRemediesTest extends RemedyTestBase {

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void the_full_volume_of_a_journal_gets_free_space_or_is_enlarged(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        Machine first = cluster.machine(1);
        try (SmallFileSystem volume = SmallFileSystem.mount(cluster.path("volume"), 48)) {
            first.data = moveToVolume(cluster, first.data);
            cluster.start(1, 2, 3);
            cluster.assertWhole(1, 2, 3);
            for (boolean enlarges : List.of(false, true)) {
                eventually(() -> {
                    volume.fill(2 << 20); // The member itself may free space meanwhile.
                    assertThat(first.health().has(Reason.DISK_FULL)).isTrue();
                    assertThat(first.health().toString())
                            .contains("Free up space or enlarge the volume", "recovers automatically");
                });
                incrementWithoutFirst(cluster);

                if (enlarges) {
                    volume.resize(96);
                } else {
                    volume.free();
                }
                eventually(() -> assertThatNoException().isThrownBy(() -> GrownCluster.pad(first)));
                cluster.assertWhole(1, 2, 3);
            }
        }
    }

    @Test
    void the_full_volume_of_a_store_is_enlarged() throws IOException {
        GrownCluster cluster = grown(HOST);
        Machine first = cluster.machine(1);
        try (SmallFileSystem volume = SmallFileSystem.mount(cluster.path("volume"), 48)) {
            first.store = moveToVolume(cluster, first.store);
            cluster.start(1, 2, 3);
            cluster.assertWhole(1, 2, 3);
            eventually(() -> {
                volume.fill(0);
                GrownCluster.pad(cluster.machine(2));
                assertThat(first.failure()).isNotNull();
            });
            assertThat(cluster.awaitFailure(1)).contains("Free space or enlarge the volume, and restart this member");
            first.stop();
            volume.fill(0);
            assertThat(cluster.failedStart(1)).contains("Free space or enlarge the volume");
            cluster.trimJournals();
            cluster.assertWhole(2, 3);

            volume.resize(96);
            cluster.start(1);
            cluster.assertWhole(1, 2, 3);
        }
    }

    @Test
    void space_is_freed_for_the_checkpoint_that_rebuilds_a_store() throws IOException {
        GrownCluster cluster = grown(NODE_WITH_STORE);
        cluster.start(2, 3);
        try (SmallFileSystem volume = SmallFileSystem.mount(cluster.path("volume"), 48)) {
            cluster.machine(1).store = cluster.path("volume").resolve("empty");
            volume.fill(300_000); // An empty database fits, but the rows do not.
            assertThat(cluster.failedStart(1))
                    .contains("checkpoint")
                    .containsPattern("Free .*space.* restart this member");

            volume.free();
            cluster.start(1);
            cluster.assertWhole(1, 2, 3);
        }
    }

    @Test
    void deleted_rows_are_compacted_after_a_restart_or_a_deletion_once_there_is_space() throws IOException {
        GrownCluster cluster = grown(NODE_WITH_STORE);
        Machine first = cluster.machine(1);
        // RocksDB itself must not compact the rows.
        first.storeOptions =
                store -> store.withFamilyOptions((family, options) -> options.setLevel0FileNumCompactionTrigger(100));
        try (SmallFileSystem volume = SmallFileSystem.mount(cluster.path("volume"), 48)) {
            first.store = moveToVolume(cluster, first.store);
            cluster.start(1, 2, 3);
            first.node().propose("fill 100 2000").join();
            first.stop(); // Closing writes the rows to a file.
            cluster.start(1);

            long before = deleteWithoutSpace(first, volume, "delete 100 700");
            volume.resize(96);
            first.stop();
            cluster.start(1);
            eventually(() -> assertThat(tableBytes(first)).isLessThan(before - (2 << 20)));

            long after = deleteWithoutSpace(first, volume, "delete 700 1300");
            volume.free();
            first.node().propose("delete 1300 1301").join();
            eventually(() -> assertThat(tableBytes(first)).isLessThan(after - (2 << 20)));

            first.node().propose("delete 1301 2100").join();
            cluster.assertWhole(1, 2, 3);
        }
    }

    /** {@return the size of the store's tables, once the store has warned that it cannot compact them} */
    private static long deleteWithoutSpace(Machine machine, SmallFileSystem volume, String command) throws IOException {
        try (Warnings warnings = new Warnings()) {
            volume.fill(2 << 20);
            machine.node().propose(command).join();
            warnings.await(
                    machine.store.toString(),
                    "Free that much or enlarge the volume. The next deletion or restart tries again");
            return tableBytes(machine);
        }
    }

    /** RocksDB may delete a file at any time, so this method uses calls that tolerate a missing file. */
    private static long tableBytes(Machine machine) {
        return Stream.of(requireNonNull(machine.store.toFile().listFiles((parent, name) -> name.startsWith("db-"))))
                .flatMap(database ->
                        Stream.of(requireNonNull(database.listFiles((parent, name) -> name.endsWith(".sst")))))
                .mapToLong(File::length)
                .sum();
    }

    @Test
    @SuppressWarnings("try") // The volume only has to stay mounted.
    void a_new_member_on_a_small_volume_gets_the_suggested_segments() throws IOException {
        GrownCluster cluster = grown(NODE);
        cluster.start(2, 3);
        Machine fourth = cluster.machine(4);
        try (SmallFileSystem unused = SmallFileSystem.mount(fourth.data, 48)) {
            fourth.segmentBytes = 64 << 20;
            fourth.segmentBytes = (int) suggested(cluster.failedStart(4), "or segments of at most (\\d+) bytes");
            cluster.replace(1, 4);
            cluster.assertWhole(2, 3, 4);
        }
    }

    /** A directory in the place of RocksDB's next file makes a flush fail. */
    @Test
    void a_store_that_cannot_be_written_is_restarted_and_one_that_cannot_be_read_is_moved_away() throws IOException {
        GrownCluster cluster = grown(NODE_WITH_STORE);
        Machine first = cluster.machine(1);
        Path database = requireNonNull(files(first.store, "LOCK").stream()
                .filter(file -> !file.toString().contains("checkpoints"))
                .findFirst()
                .orElseThrow()
                .getParent());
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        List<File> obstacles = IntStream.range(0, 1_000)
                .mapToObj(number -> database.resolve(String.format(Locale.ROOT, "%06d.sst", number))
                        .toFile())
                .filter(File::mkdir)
                .toList();
        Cluster.await(LONG, () -> {
            GrownCluster.pad(cluster.machine(2));
            return first.failure() != null;
        });
        assertThat(cluster.awaitFailure(1)).contains("has failed. Check the disk, and restart this member");
        first.stop();
        cluster.assertWhole(2, 3);
        for (File obstacle : obstacles) {
            Files.deleteIfExists(obstacle.toPath());
        }
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);

        first.stop();
        for (Path manifest : files(first.store, "MANIFEST-")) {
            Files.delete(manifest);
            Files.createSymbolicLink(manifest, Path.of("/proc/self/mem")); // Reading its start fails with EIO.
        }
        assertThat(cluster.failedStart(1)).contains("Input/output error", "Check the disk, move that directory away");
        Files.move(first.store, cluster.path("away"));
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    private static Path moveToVolume(GrownCluster cluster, Path directory) throws IOException {
        Path moved = cluster.path("volume").resolve("files");
        copy(directory, moved);
        Directories.delete(directory);
        return moved;
    }

    private static void incrementWithoutFirst(GrownCluster cluster) {
        cluster.machine(2).groups().forEach((name, group) -> {
            group.propose("increment").join();
            cluster.expectIncrement(name);
        });
    }
}
