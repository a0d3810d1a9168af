package dev.multipaxos.storage.directory;

import static dev.multipaxos.storage.Fixture.SEGMENT_BYTES;
import static dev.multipaxos.storage.Fixture.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DiskSpace.Level;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.io.RedundantFile;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a disk that fills up and later has free space again. */
class DiskSpaceTest {

    private static final int RECORD_BYTES = 1_000;
    private static final String REASON = "values are refused below 200000 free bytes and accepted again from 300000,"
            + " and the warning threshold is 400000; see FileStorage.withSpaceWatermarks";

    private final MemoryDisk disk = new MemoryDisk();
    private final List<Stored> synced = new ArrayList<>();

    private void write(FileStorage storage) throws StorageException {
        Stored record = Stored.of(1, synced.size() + 1L, RECORD_BYTES);
        record.appendTo(storage);
        storage.sync();
        synced.add(record);
    }

    /** Sets the free space of the disk. */
    private void setFreeBytes(long bytes) {
        disk.capacity = disk.used() + bytes;
    }

    private static void idle(FileStorage storage, int times) throws StorageException {
        for (int i = 0; i < times; i++) {
            storage.idle();
        }
    }

    @Test
    void a_disk_becomes_low_then_full_and_stays_full_until_free_space_is_halfway_between_the_thresholds()
            throws StorageException {
        setFreeBytes(1_000_000);
        try (FileStorage storage = Fixture.on(disk).withSpaceWatermarks(400_000, 200_000)) {
            start(storage);
            assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
            assertThat(storage.space().usableBytes()).isEqualTo(disk.usableBytes());

            setFreeBytes(399_999);
            storage.idle();
            assertThat(storage.space()).isEqualTo(new DiskSpace(Level.LOW, 399_999, REASON));
            setFreeBytes(199_999);
            storage.idle();
            assertThat(storage.space()).isEqualTo(new DiskSpace(Level.FULL, 199_999, REASON));
            assertThat(storage.space().isFull()).isTrue();

            setFreeBytes(299_999);
            storage.idle();
            assertThat(storage.space().level()).isEqualTo(Level.FULL);
            setFreeBytes(300_000);
            storage.idle();
            assertThat(storage.space().level()).isEqualTo(Level.LOW);
            setFreeBytes(400_000);
            storage.idle();
            assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
        }
    }

    @Test
    void free_space_is_checked_while_a_segment_is_being_filled() throws StorageException {
        try (FileStorage storage = Fixture.on(disk)) {
            start(storage);
            setFreeBytes(3 * SEGMENT_BYTES);
            for (int i = 0; i < 3; i++) {
                write(storage);
            }
            assertThat(storage.space().isFull()).isTrue();
        }
    }

    @Test
    void a_storage_that_starts_on_a_full_disk_reports_full() throws StorageException {
        try (FileStorage storage = Fixture.on(disk)) {
            start(storage);
            write(storage);
        }
        setFreeBytes(2 * SEGMENT_BYTES);
        try (FileStorage storage = Fixture.on(disk)) {
            assertThat(start(storage)).isEqualTo(synced);
            assertThat(storage.space().isFull()).isTrue();
        }
    }

    @Test
    void a_journal_can_be_trimmed_with_no_free_space() throws StorageException {
        try (FileStorage storage = Fixture.on(disk)) {
            start(storage);
            while (synced.size() < 3 * SEGMENT_BYTES / RECORD_BYTES) {
                write(storage);
            }
            setFreeBytes(0);
            storage.idle();
            storage.trim(1, synced.size(), storage.durablePosition(), 0);
            assertThat(storage.trimmedUpTo(1)).isEqualTo(synced.size());
            write(storage);
        }
    }

    @Test
    void a_failed_preallocation_reports_full_while_the_current_segment_still_has_space() throws StorageException {
        try (FileStorage storage = Fixture.on(disk).withSpaceWatermarks(2, 1)) {
            start(storage);
            setFreeBytes(SEGMENT_BYTES - 1);
            while (!storage.space().isFull()) {
                write(storage);
            }
            assertThat(storage.space().reason())
                    .isEqualTo("the next segment or the reserve file, " + SEGMENT_BYTES
                            + " bytes each, could not be created; see FileStorage.withSegmentBytes");
            assertThat(disk.journals()).hasSize(1);
            write(storage);
            write(storage);

            disk.capacity = Long.MAX_VALUE;
            storage.idle();
            assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
            assertThat(disk.journals()).hasSize(2);
            for (int i = 0; i < 30; i++) {
                write(storage);
            }
        }
        assertThat(Fixture.contents(disk)).isEqualTo(synced);
    }

    /**
     * The trimmed segment becomes a spare (a file that is ready for use as a new segment) while another segment is
     * being preallocated.
     */
    @Test
    void a_failed_preallocation_does_not_report_full_if_a_trimmed_segment_can_be_reused() throws StorageException {
        Queue<Runnable> background = new ArrayDeque<>();
        try (FileStorage storage = FileStorage.on(disk, background::add, disk.ids::nextLong)
                .withSegmentBytes(SEGMENT_BYTES)
                .withSpaceWatermarks(2, 1)) {
            start(storage);
            while (disk.journals().size() < 4) {
                write(storage);
                while (!background.isEmpty()) {
                    background.remove().run();
                }
            }
            while (background.isEmpty()) {
                write(storage);
            }
            Runnable make = background.remove();
            storage.trim(1, 100, storage.durablePosition(), 0);
            disk.beforeNextSegment = background.remove();
            make.run();
            assertThat(disk.spares()).isNotEmpty();
            assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
            storage.idle();
            assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
        }
    }

    @Test
    void a_preallocation_that_a_quota_rejected_is_retried_periodically() throws StorageException {
        try (FileStorage storage = Fixture.on(disk).withSpaceWatermarks(2, 1)) {
            start(storage);
            while (!storage.space().isFull()) {
                disk.writesFailFrom = disk.writes + 1; // the write after the batch creates the next segment
                disk.writesFailTo = disk.writes + 2;
                write(storage);
            }
            idle(storage, 1);
            int writes = disk.writes;
            idle(storage, 10);
            assertThat(disk.writes).isEqualTo(writes);

            disk.writesFailFrom = Integer.MAX_VALUE;
            idle(storage, 10);
            assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
        }
    }

    /**
     * Starts a storage that has a spare segment and a reserve (a file that holds space for use on a full disk). Even if
     * the disk has no free space, this storage can still fill the rest of its active segment, the spare and the
     * reserve.
     */
    private FileStorage withSpareAndReserve() throws StorageException {
        FileStorage storage = Fixture.on(disk).withSpaceWatermarks(2, 1);
        start(storage);
        while (disk.journals().size() < 2 || !disk.list().contains(DiskReserve.FILE)) {
            write(storage);
        }
        return storage;
    }

    @Test
    void with_no_free_space_the_journal_continues_in_the_spare_and_then_in_the_reserve() throws StorageException {
        try (FileStorage storage = withSpareAndReserve()) {
            setFreeBytes(0);
            while (disk.list().contains(DiskReserve.FILE)) {
                write(storage);
            }
            assertThat(disk.journals()).hasSize(3);
            assertThat(storage.space().isFull()).isTrue();
            write(storage);
        }
        assertThat(Fixture.contents(disk)).isEqualTo(synced);
    }

    @Test
    void the_reserve_is_recreated_when_space_is_freed() throws StorageException {
        try (FileStorage storage = withSpareAndReserve()) {
            setFreeBytes(0);
            while (disk.list().contains(DiskReserve.FILE)) {
                write(storage);
            }
            disk.capacity = Long.MAX_VALUE;
            storage.idle();
            assertThat(disk.list()).contains(DiskReserve.FILE);
            assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
        }
    }

    @Test
    void a_storage_restarts_with_no_free_space() throws StorageException {
        withSpareAndReserve().close();
        setFreeBytes(0);
        for (int i = 0; i < 3; i++) {
            try (FileStorage storage = Fixture.on(disk).withSpaceWatermarks(2, 1)) {
                assertThat(start(storage)).isEqualTo(synced);
                write(storage);
            }
        }
    }

    @Test
    void when_the_reserve_is_exhausted_the_storage_fails_and_keeps_all_synced_records() throws StorageException {
        try (FileStorage storage = withSpareAndReserve()) {
            setFreeBytes(0);
            assertThatThrownBy(() -> {
                        while (true) {
                            write(storage);
                        }
                    })
                    .isInstanceOfSatisfying(
                            StorageException.class,
                            e -> assertThat(e.code()).isEqualTo(StorageException.Code.IO_FAILED))
                    .hasMessageContaining("no space left");
        }
        disk.capacity = Long.MAX_VALUE;
        assertThat(Fixture.contents(disk)).startsWith(synced.toArray(Stored[]::new));
    }

    @Test
    void a_reserve_of_the_wrong_size_is_recreated() throws StorageException {
        withSpareAndReserve().close();
        int size = disk.bytes(DiskReserve.FILE).length;
        disk.put(DiskReserve.FILE, new byte[10]);
        try (FileStorage storage = withSpareAndReserve()) {
            assertThat(disk.bytes(DiskReserve.FILE)).hasSize(size);
            storage.idle();
        }
    }

    @Test
    void an_unfinished_reserve_is_deleted_at_the_next_start() throws StorageException {
        withSpareAndReserve().close();
        disk.put(DiskReserve.FILE + RedundantFile.TEMPORARY, new byte[10]);
        assertThat(Fixture.contents(disk)).isEqualTo(synced);
        assertThat(disk.list()).doesNotContain(DiskReserve.FILE + RedundantFile.TEMPORARY);
    }

    @Test
    void invalid_free_space_thresholds_are_rejected() {
        FileStorage storage = Fixture.on(disk);
        assertThatThrownBy(() -> storage.withSpaceWatermarks(5, 5)).hasMessageContaining("must be above it");
        assertThatThrownBy(() -> storage.withSpaceWatermarks(5, 0)).hasMessageContaining("must be positive");
    }

    @Test
    void free_space_is_read_from_a_real_file_system(@TempDir Path directory) throws StorageException {
        try (FileStorage storage = FileStorage.at(directory.resolve("new")).withSegmentBytes(SEGMENT_BYTES)) {
            start(storage);
            storage.idle();
            assertThat(storage.space().usableBytes()).isBetween(1L, Long.MAX_VALUE - 1);
        }
    }
}
