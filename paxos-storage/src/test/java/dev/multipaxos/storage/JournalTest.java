package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.SEGMENT_BYTES;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.DiskSpace.Level;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.directory.MemoryDisk.Survivors;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.io.RedundantFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests when data is written to the journal, and where a segment ends. A durability mark is an empty batch that records
 * that all earlier data is durable.
 */
class JournalTest {
    private final MemoryDisk disk = new MemoryDisk();
    private final FileStorage storage = Fixture.on(disk);

    @AfterEach
    void close() {
        storage.close();
    }

    private List<Stored> durable() throws StorageException {
        return Fixture.contents(disk.afterPowerLoss(Survivors.NOTHING, new SplittableRandom(1)));
    }

    private static void assertThatNoSegmentHasGrown(MemoryDisk disk) throws IOException {
        for (String name : disk.journals()) {
            try (DiskFile file = disk.open(name, false)) {
                SegmentHeader header = requireNonNull(SegmentHeader.read(file, name));
                assertThat(file.size()).isEqualTo(header.bytes());
            }
        }
    }

    @Test
    void appended_records_are_synced_when_the_storage_is_idle_and_before_a_trim() throws Exception {
        Fixture.start(storage);
        Stored.of(1, 1, 10).appendTo(storage);
        storage.idle();
        assertThat(durable()).hasSize(1);
        Stored.of(1, 2, 10).appendTo(storage);
        storage.trim(2, 1, 0, 0);
        assertThat(durable()).hasSize(2);
    }

    @Test
    void many_appends_between_two_syncs_do_not_enlarge_a_segment() throws Exception {
        Fixture.start(storage);
        for (int slot = 1; slot <= 10; slot++) {
            Stored.of(1, slot, 3_000).appendTo(storage);
        }
        storage.sync();
        assertThat(disk.journals()).allMatch(name -> disk.bytes(name).length == SEGMENT_BYTES);
        assertThat(durable()).hasSize(10);
    }

    /**
     * A record of about 8,000 bytes nearly fills the first segment. A record of about 12,000 bytes gets a larger
     * segment, and nearly fills that one.
     */
    @ParameterizedTest
    @ValueSource(ints = {7_900, 7_930, 7_960, 7_990, 8_020, 12_130, 12_138, 12_146})
    void neither_a_record_nor_the_following_durability_mark_exceeds_the_end_of_a_segment(int bytes) throws Exception {
        Keys keys = new Keys("2025");
        Stored record = Stored.of(1, 1, bytes);
        try (FileStorage writing = storage.withKeys(keys)) {
            Fixture.start(writing);
            record.appendTo(writing);
            writing.sync();
            writing.idle();
        }
        assertThatNoSegmentHasGrown(disk);
        try (FileStorage reading = storage.withKeys(keys)) {
            assertThat(Fixture.start(reading)).containsExactly(record);
        }
    }

    @Test
    void a_batch_may_have_hundreds_of_groups_and_be_larger_than_all_earlier_batches() throws Exception {
        List<Stored> large = new ArrayList<>();
        for (int group = 1; group <= 200; group++) {
            large.add(Stored.of(group, 1, 100));
        }
        large.add(Stored.of(1, 1, 270_000));
        List<List<Stored>> batches = List.of(large, List.of(Stored.of(1, 2, 10)));
        assertThat(Fixture.contents(Fixture.written(batches, 320 * 1024))).isEqualTo(Fixture.flat(batches));
    }

    /** The offsets are from "Batch header" in docs/internals/storage.md. */
    @Test
    void a_batch_header_contains_its_body_length_and_record_count() throws Exception {
        Fixture.start(storage);
        int at = SegmentHeader.BYTES + (int) storage.durablePosition();
        Stored.of(1, 1, 10).appendTo(storage);
        Stored.of(1, 2, 10).appendTo(storage);
        storage.sync();
        ByteBuffer file = ByteBuffer.wrap(disk.bytes(disk.journals().get(0))).order(ByteOrder.LITTLE_ENDIAN);
        assertThat(file.getInt(at + 20)).isEqualTo(file.getInt(at) - 24 - 4);
        assertThat(file.getInt(at + 40)).isEqualTo(2);
    }

    @Test
    void free_space_is_checked_at_each_rotation() throws Exception {
        Fixture.start(storage);
        Stored.of(1, 1, 5_000).appendTo(storage);
        storage.sync();
        disk.capacity = disk.used() + SEGMENT_BYTES;
        Stored.of(1, 2, 5_000).appendTo(storage);
        assertThat(storage.space().level()).isNotEqualTo(Level.PLENTY);
    }

    @Test
    void a_write_of_zero_bytes_fails_and_the_error_contains_the_segment_name() throws Exception {
        Fixture.start(storage);
        Stored.of(1, 1, 10).appendTo(storage);
        disk.writeBytesMax = 0;
        disk.writesFailFrom = disk.writes + 1;
        assertThatThrownBy(storage::sync)
                .hasMessageContainingAll(
                        "IO_FAILED", "memory/" + disk.journals().get(0), "wrote nothing");
    }

    @Test
    void a_start_records_the_recovered_position_in_the_manifest() throws Exception {
        Fixture.start(storage);
        Stored.of(1, 1, 10).appendTo(storage);
        storage.sync();
        long end = storage.durablePosition();
        storage.idle();
        storage.close();
        Fixture.start(storage);
        RedundantFile file = new RedundantFile(disk, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT);
        assertThat(Manifest.decode(file.read()).durable()).isGreaterThanOrEqualTo(end);
    }

    @Test
    void several_groups_are_trimmed_in_one_call() throws Exception {
        Fixture.start(storage);
        assertThat(storage.trimsGroups()).isTrue();
        storage.trimGroups(List.of(new GroupTrim(1, 5, 0, 0), new GroupTrim(2, 7, 0, 0)), 0);
        assertThat(storage.trimmedUpTo(1)).isEqualTo(5);
        assertThat(storage.trimmedUpTo(2)).isEqualTo(7);
    }

    @Test
    void an_invalid_append_or_trim_is_rejected_and_the_journal_remains_usable() throws Exception {
        Fixture.start(storage);
        long beyond = storage.durablePosition() + 1;
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Stored.of(0, 1, 10).appendTo(storage));
        assertThatIllegalArgumentException().isThrownBy(() -> storage.trim(1, 5, beyond, 0));
        assertThatIllegalArgumentException().isThrownBy(() -> storage.trimGroups(List.of(), -1));
        assertThat(storage.trimmedUpTo(1)).isZero();
        Stored.of(1, 1, 10).appendTo(storage);
        storage.sync();
        assertThat(durable()).hasSize(1);
    }
}
