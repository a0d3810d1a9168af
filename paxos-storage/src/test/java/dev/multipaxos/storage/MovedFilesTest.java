package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.Fixture.TolerantVisitor;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.FileSystemDisk;
import dev.multipaxos.storage.format.JournalFiles;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files that leave the path of a running storage, but continue to exist. */
class MovedFilesTest {

    private static final String WROTE_ELSEWHERE = "wrote its data to another directory";

    private final List<Stored> written = new ArrayList<>();
    private @Nullable Keys keys;

    private FileStorage on(MemoryDisk disk) {
        return Fixture.with(keys, Fixture.on(disk));
    }

    private static FileStorage at(Path directory) {
        return FileStorage.at(directory).withSegmentBytes(Fixture.SEGMENT_BYTES);
    }

    private FileStorage started(FileStorage storage) throws StorageException {
        written.clear();
        Fixture.start(storage);
        write(storage, 12);
        return storage;
    }

    private void write(FileStorage storage, int records) throws StorageException {
        for (int i = 0; i < records; i++) {
            Stored record = Stored.of(1, written.size() + 1, 300);
            record.appendTo(storage);
            storage.sync();
            written.add(record);
        }
    }

    /** {@return whether a directory starts as the original storage} If so, it must account for every record. */
    private boolean starts(MemoryDisk disk) {
        try (FileStorage storage = on(disk)) {
            if (storage.node() == 0) {
                return false;
            }
            TolerantVisitor visitor = Fixture.startToleratingCorruption(storage);
            assertThat(written)
                    .allMatch(record -> visitor.found.contains(record)
                            || visitor.lost.stream().anyMatch(lost -> lost.covers(record)));
            return true;
        } catch (StorageException refused) {
            assertThat(refused).hasMessageContaining("paxos recover");
            return false;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void at_most_one_directory_starts_after_a_power_loss_at_any_step(boolean isEncrypted) throws Exception {
        keys = isEncrypted ? new Keys("one") : null;
        boolean hasFinished = false;
        for (int step = 0; !hasFinished; step++) {
            MemoryDisk disk = new MemoryDisk();
            FileStorage storage = started(on(disk));
            MemoryDisk moved = disk.moveAway();
            disk.powerFailsAt = disk.operations + step;
            try {
                write(storage, 10);
                hasFinished = true;
            } catch (StorageException e) {
                assertThat(e).hasRootCauseInstanceOf(MemoryDisk.PowerLoss.class);
            }
            for (MemoryDisk.Survivors survivors : MemoryDisk.Survivors.values()) {
                SplittableRandom random = new SplittableRandom(step);
                boolean pathStarts = starts(disk.afterPowerLoss(survivors, random));
                assertThat(starts(moved.afterPowerLoss(survivors, random)) && pathStarts)
                        .isFalse();
                assertThat(pathStarts || !hasFinished).isTrue();
            }
        }
    }

    @Test
    void an_earlier_copy_at_the_path_knows_what_it_lacks_before_the_moved_files_are_marked() throws Exception {
        boolean hasFinished = false;
        for (int step = 0; !hasFinished; step++) {
            MemoryDisk disk = new MemoryDisk();
            FileStorage storage = started(on(disk));
            MemoryDisk earlier = disk.copy();
            write(storage, 1);
            MemoryDisk moved = disk.moveAway();
            earlier.list().forEach(name -> disk.put(name, earlier.bytes(name)));
            disk.powerFailsAt = disk.operations + step;
            try {
                storage.checkFiles();
                hasFinished = true;
            } catch (StorageException e) {
                assertThat(e).hasRootCauseInstanceOf(MemoryDisk.PowerLoss.class);
            }

            SplittableRandom random = new SplittableRandom(step);
            if (!starts(moved.afterPowerLoss(MemoryDisk.Survivors.NOTHING, random))) {
                boolean pathStarts = starts(disk.afterPowerLoss(MemoryDisk.Survivors.NOTHING, random));
                assertThat(pathStarts || !hasFinished).isTrue();
            } else {
                assertThat(hasFinished).isFalse();
            }
        }
    }

    @Test
    void a_storage_that_cannot_write_the_mark_stops() throws Exception {
        for (int write = 0; ; write++) {
            MemoryDisk disk = new MemoryDisk();
            try (FileStorage storage = started(on(disk))) {
                MemoryDisk moved = disk.moveAway();
                disk.writesFailFrom = disk.writes + write;
                disk.writesFailTo = disk.writesFailFrom + 1;
                try {
                    storage.checkFiles();
                    assertThat(starts(moved.copy())).isFalse();
                } catch (StorageException e) {
                    assertThatThrownBy(() -> write(storage, 1)).isSameAs(e);
                }
            }
            if (disk.writes < disk.writesFailTo) {
                return;
            }
        }
    }

    @Test
    void files_that_move_during_a_change_of_segments_are_marked() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        List<MemoryDisk> moved = new ArrayList<>();
        try (FileStorage storage = started(on(disk))) {
            disk.beforeNextForce = () -> moved.add(disk.moveAway()); // This is the fsync of the next header.
            Stored.of(1, 13, 6_000).appendTo(storage);
        }

        assertThatThrownBy(() -> Fixture.contents(moved.get(0))).hasMessageContaining(WROTE_ELSEWHERE);
    }

    @Test
    void a_moved_journal_of_one_segment_does_not_start() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        MemoryDisk moved;
        try (FileStorage storage = on(disk)) {
            Fixture.start(storage);
            write(storage, 1);
            storage.trim(1, 1, storage.durablePosition(), 0); // The manifest now has a mark inside that segment.
            moved = disk.moveAway();
            storage.checkFiles();
            write(storage, 1);
        }

        assertThatThrownBy(() -> Fixture.contents(moved)).hasMessageContaining(WROTE_ELSEWHERE);
    }

    @Test
    void a_marked_segment_needs_format_3_and_is_salvaged_as_a_journal_without_its_end() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        MemoryDisk moved;
        try (FileStorage storage = started(on(disk))) {
            moved = disk.moveAway();
            storage.checkFiles();
        }

        ByteBuffer file =
                ByteBuffer.wrap(moved.bytes(JournalFiles.segment(moved, 0))).order(ByteOrder.LITTLE_ENDIAN);
        assertThat(List.of(file.getInt(8), file.getInt(4_096 + 8))).containsOnly(0x0003_0003);
        try (FileStorage storage = on(moved)) {
            storage.salvage();
            TolerantVisitor visitor = Fixture.startToleratingCorruption(storage);
            assertThat(visitor.found).isEqualTo(written);
            assertThat(visitor.lost).isNotEmpty();
        }
        assertThat(starts(moved)).isFalse();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a directory with open files cannot be moved")
    void an_exact_copy_is_not_taken_for_the_open_files(@TempDir Path root) throws Exception {
        Path data = root.resolve("data");
        Path moved = root.resolve("moved");
        try (FileStorage storage = at(data)) {
            Fixture.start(storage);
            Files.move(data, moved);
            Files.createDirectory(data);
            for (String name : new FileSystemDisk(moved).list()) {
                Files.copy(moved.resolve(name), data.resolve(name));
            }
            storage.checkFiles();
            write(storage, 1);
        }

        try (FileStorage original = at(moved);
                FileStorage copy = at(data)) {
            assertThatThrownBy(() -> Fixture.start(original)).hasMessageContainingAll(WROTE_ELSEWHERE, "mount point");
            assertThat(Fixture.start(copy)).isEqualTo(written);
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a directory with open files cannot be moved")
    void a_storage_whose_path_leads_nowhere_stops_and_leaves_the_moved_files_usable(@TempDir Path root)
            throws Exception {
        try (FileStorage storage = at(root.resolve("data"))) {
            Fixture.start(storage);
            Files.move(root.resolve("data"), root.resolve("moved"));
            write(storage, 1);
            assertThatThrownBy(storage::checkFiles).isInstanceOf(StorageException.class);
        }

        try (FileStorage storage = at(root.resolve("moved"))) {
            assertThat(Fixture.start(storage)).isEqualTo(written);
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a locked file cannot be replaced")
    void a_lock_file_that_is_moved_away_and_back_is_locked_again(@TempDir Path data) throws Exception {
        Path lock = data.resolve("LOCK");
        try (FileStorage storage = started(at(data))) {
            Files.move(lock, data.resolve("away"));
            storage.checkFiles();
            Files.move(data.resolve("away"), lock, StandardCopyOption.ATOMIC_MOVE);
            storage.checkFiles();

            try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.WRITE)) {
                assertThatThrownBy(channel::tryLock).isInstanceOf(OverlappingFileLockException.class);
            }
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a locked file cannot be replaced")
    void no_sync_succeeds_after_a_second_process_has_got_in_before_the_next_check(@TempDir Path data) throws Exception {
        try (FileStorage first = at(data);
                FileStorage second = at(data)) {
            Fixture.start(first);
            Files.move(Files.createFile(data.resolve("other")), data.resolve("LOCK"), StandardCopyOption.ATOMIC_MOVE);
            write(first, 1);
            System.clearProperty("dev.multipaxos.storage.locked:" + data.toRealPath()); // as in another process

            assertThat(Fixture.start(second)).isEqualTo(written);
            assertThatThrownBy(() -> write(first, 1)).hasMessageContaining("another process has opened");
        }
    }
}
