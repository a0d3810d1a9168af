package dev.multipaxos.storage.directory;

import static dev.multipaxos.storage.Fixture.start;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.format.Manifest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests a storage with a nearly empty journal while another program repeatedly uses up all free space. The storage then
 * depends on its reserve, a file that holds space for use on a full disk. The reserve has a minimal size until the
 * journal grows. The tail is the last batch of records, which recovery copies to a new segment.
 */
class FullDiskReserveTest {

    private static final int SEGMENT_BYTES = 2 * DiskReserve.MINIMAL_SEGMENT_BYTES;

    private final MemoryDisk disk = new MemoryDisk();
    private final List<Stored> synced = new ArrayList<>();

    private FileStorage started() throws StorageException {
        FileStorage storage = Fixture.on(disk).withSegmentBytes(SEGMENT_BYTES);
        assertThat(start(storage)).isEqualTo(synced);
        return storage;
    }

    private void write(FileStorage storage, int bytes) throws StorageException {
        Stored record = Stored.of(1, synced.size() + 1L, bytes);
        record.appendTo(storage);
        storage.sync();
        synced.add(record);
    }

    private void fillDisk() {
        disk.capacity = disk.used();
    }

    @Test
    void the_manifest_is_replaced_many_times_while_another_program_takes_all_released_space() throws StorageException {
        try (FileStorage storage = started()) {
            for (int slot = 1; slot <= 30; slot++) {
                fillDisk();
                storage.trim(2, slot, 0, 0);
            }
            assertThat(storage.trimmedUpTo(2)).isEqualTo(30);
        }
    }

    @Test
    void the_manifest_of_thousands_of_groups_is_replaced_on_a_full_disk() throws StorageException {
        try (FileStorage storage = started()) {
            fillDisk();
            storage.trimGroups(
                    IntStream.rangeClosed(1, 5_000)
                            .mapToObj(group -> new GroupTrim(group, 1, 0, 0))
                            .toList(),
                    0);
            assertThat(disk.bytes(Manifest.FILE)).hasSizeGreaterThan(DiskReserve.SMALL_BYTES);
        }
    }

    @Test
    void the_identity_is_replaced_on_a_full_disk() throws StorageException {
        try (FileStorage storage = started()) {
            fillDisk();
            storage.require(Bytes.utf8("a later version"));
            assertThat(storage.required()).isEqualTo(Bytes.utf8("a later version"));
        }
    }

    @Test
    void the_write_of_a_small_file_is_retried_if_another_program_takes_the_released_space_first()
            throws StorageException {
        try (FileStorage storage = started()) {
            fillDisk();
            disk.beforeNextForce = this::fillDisk; // The next fsync comes right after the reserve is shortened.
            storage.trim(2, 1, 0, 0);
            assertThat(storage.trimmedUpTo(2)).isEqualTo(1);
        }
    }

    @Test
    void a_storage_restarts_many_times_on_a_full_disk_with_a_tail_to_copy() throws StorageException {
        for (int starts = 0; starts < 8; starts++) {
            try (FileStorage storage = started()) {
                write(storage, 1_000);
            }
            fillDisk();
        }
        started().close();
    }

    @Test
    void a_tail_larger_than_the_minimal_reserve_is_copied_on_a_full_disk() throws StorageException {
        try (FileStorage storage = Fixture.on(disk).withSegmentBytes(2 * SEGMENT_BYTES)) {
            start(storage);
            write(storage, DiskReserve.MINIMAL_SEGMENT_BYTES + 2 * DiskReserve.SMALL_BYTES);
        }
        fillDisk();
        try (FileStorage storage = Fixture.on(disk).withSegmentBytes(2 * SEGMENT_BYTES)) {
            assertThat(start(storage)).isEqualTo(synced);
        }
    }

    @Test
    void the_journal_continues_in_the_minimal_reserve_when_the_first_journal_segment_is_full() throws StorageException {
        try (FileStorage storage = started()) {
            fillDisk();
            while (disk.journals().size() < 2) {
                write(storage, 200_000);
            }
            assertThat(storage.appendableBytes()).isZero();
        }
        disk.capacity = Long.MAX_VALUE;
        started().close();
    }

    @Test
    void an_idle_storage_restores_the_minimal_reserve_when_space_is_freed() throws StorageException {
        try (FileStorage storage = started()) {
            int minimum = disk.bytes(DiskReserve.FILE).length;
            fillDisk();
            storage.trim(2, 1, 0, 0);
            assertThat(disk.bytes(DiskReserve.FILE)).hasSizeLessThan(minimum);
            disk.capacity = Long.MAX_VALUE;
            storage.idle();
            assertThat(disk.bytes(DiskReserve.FILE)).hasSize(minimum);
        }
    }
}
