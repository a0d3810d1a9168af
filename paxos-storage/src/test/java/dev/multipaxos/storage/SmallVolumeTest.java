package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.DiskSpace.Level;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.directory.MemoryDisk;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the default watermarks (the thresholds for low and exhausted disk space) on volumes of many sizes. */
class SmallVolumeTest {
    private static final int SEGMENT_BYTES = 64 * 1024;

    private final MemoryDisk disk = new MemoryDisk();
    private long slot;

    private FileStorage storage(long volumeBytes) {
        disk.volume = volumeBytes;
        disk.capacity = volumeBytes;
        return Fixture.on(disk).withSegmentBytes(SEGMENT_BYTES);
    }

    private void write(FileStorage storage, int bytes) throws StorageException {
        Stored.of(1, ++slot, bytes).appendTo(storage);
        storage.sync();
    }

    /**
     * Imitates a node that takes a snapshot because the level of free space has changed. The node appends more values
     * while it takes the snapshot, and then trims the journal.
     */
    private void snapshot(FileStorage storage) throws StorageException {
        long taken = slot;
        for (int i = 0; i < 5; i++) {
            write(storage, 1_000);
        }
        storage.trim(1, taken, storage.durablePosition(), 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {60, 63, 66, 75, 90, 120, 160, 200, 400, 640, 800, 2_000})
    @Tag("long")
    @Tag("extended")
    void a_journal_that_is_trimmed_can_write_many_times_more_bytes_than_the_volume_holds(int tenthsOfSegments)
            throws StorageException {
        long volume = (long) tenthsOfSegments * SEGMENT_BYTES / 10;
        try (FileStorage storage = storage(volume)) {
            start(storage);
            Level level = storage.space().level();
            for (int refused = 0; storage.durablePosition() < 5 * volume; ) {
                if (storage.space().isFull()) {
                    assertThat(refused++)
                            .as("consecutive refusals on a volume of %d bytes", volume)
                            .isLessThan(20);
                    storage.idle();
                } else {
                    refused = 0;
                    write(storage, 9_000);
                }
                Level now = storage.space().level();
                if (now != level && now != Level.PLENTY) {
                    snapshot(storage);
                }
                level = now;
            }
        }
    }

    /** Another program may fill the volume between two free-space checks, while many records are in flight. */
    @Test
    void a_storage_can_still_write_and_reopen_after_another_program_fills_the_volume() throws StorageException {
        for (int before = 0; before < 25; before++) {
            MemoryDisk volume = new MemoryDisk();
            volume.volume = 8 * SEGMENT_BYTES;
            volume.capacity = volume.volume;
            try (FileStorage storage = Fixture.on(volume).withSegmentBytes(SEGMENT_BYTES)) {
                start(storage);
                for (int i = 0; i < before; i++) {
                    write(storage, 5_000);
                }
                volume.capacity = volume.used();
                for (int i = 0; i < 10; i++) {
                    write(storage, 5_000);
                }
                assertThat(storage.space().isFull()).isTrue();
            }
            try (FileStorage again = Fixture.on(volume).withSegmentBytes(SEGMENT_BYTES)) {
                assertThat(start(again)).hasSize(before + 10);
            }
        }
    }

    @Test
    void a_large_volume_is_low_below_16_free_segments_and_full_below_4() throws StorageException {
        try (FileStorage storage = storage(1L << 40)) {
            start(storage);
            disk.capacity = disk.used() + 16 * SEGMENT_BYTES;
            storage.idle();
            assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
            disk.capacity--;
            storage.idle();
            assertThat(storage.space().level()).isEqualTo(Level.LOW);
            disk.capacity = disk.used() + 4 * SEGMENT_BYTES;
            storage.idle();
            assertThat(storage.space().level()).isEqualTo(Level.LOW);
            disk.capacity--;
            storage.idle();
            assertThat(storage.space().level()).isEqualTo(Level.FULL);
        }
    }

    @Test
    void a_volume_that_is_too_small_is_refused_with_the_required_size_and_the_setting_to_change() {
        try (FileStorage storage = storage(300_000)) {
            assertThatThrownBy(() -> start(storage))
                    .isInstanceOf(StorageException.class)
                    .hasMessage(
                            "IO_FAILED: memory/: the volume has 300000 bytes, and segments of 65536 bytes need 393216."
                                    + " Use a larger volume, or segments of at most 49152 bytes"
                                    + " (FileStorage.withSegmentBytes).");
        }
    }

    @Test
    void explicit_free_space_thresholds_are_accepted_on_any_volume() throws StorageException {
        try (FileStorage storage = storage(300_000).withSpaceWatermarks(2, 1)) {
            start(storage);
            write(storage, 1_000);
            assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
        }
    }
}
