package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Lost;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.format.JournalFiles;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests what a read of old slots returns, where it stops, and how it reports corruption. */
class JournalReaderTest extends SmallSegments {
    private Fixture.TolerantVisitor reader = new Fixture.TolerantVisitor();

    private void batch(int bytes, long... slots) throws StorageException {
        for (long one : slots) {
            Stored.of(1, one, bytes).appendTo(storage);
        }
        storage.sync();
    }

    private long read(long from, long to, long maxBytes) throws StorageException {
        reader = new Fixture.TolerantVisitor();
        return storage.read(1, from, to, maxBytes, reader);
    }

    private List<Long> slots() {
        return reader.found.stream().map(Stored::slotFrom).toList();
    }

    @Test
    void a_read_stops_at_the_slot_that_fills_its_budget_regardless_of_write_order() throws Exception {
        batch(100, 7, 6, 5, 4, 3, 2, 1);
        assertThat(read(2, 7, 300)).isEqualTo(4);
        assertThat(slots()).containsExactly(4L, 3L, 2L);
        assertThat(read(2, 7, 301)).isEqualTo(5);
        assertThat(read(2, 7, 0)).isEqualTo(2);
        assertThat(slots()).containsExactly(2L);
    }

    @Test
    void a_read_returns_all_records_of_a_slot_even_if_they_are_far_apart_and_exceed_the_budget() throws Exception {
        write(1, 6);
        batch(3_000, 1);
        assertThat(read(1, 6, 1)).isEqualTo(1);
        assertThat(slots()).containsExactly(1L, 1L);
    }

    @Test
    void a_read_skips_missing_slots() throws Exception {
        batch(3_000, 1, 100);
        batch(3_000, 50);
        assertThat(read(10, 60, 1)).isEqualTo(50);
        assertThat(slots()).containsExactly(50L);
        assertThat(read(101, Long.MAX_VALUE, 1)).isEqualTo(100);
        assertThat(slots()).isEmpty();
    }

    @Test
    void a_read_with_a_small_budget_reads_few_bytes_from_the_disk() throws Exception {
        for (long down = 12; down > 0; down--) {
            batch(3_000, down);
        }
        disk.bytesRead = 0;
        assertThat(read(1, 12, 1)).isEqualTo(1);
        assertThat(disk.bytesRead).isLessThan(7_000);
    }

    /** A host's compaction copies a log in this way, while the group goes on writing. */
    @Test
    void copying_a_log_between_new_slots_reads_it_about_once() throws Exception {
        storage.close();
        disk = new MemoryDisk();
        storage = fresh().withSegmentBytes(1 << 20);
        Fixture.start(storage);
        int last = 1_000;
        batch(8_000, LongStream.rangeClosed(1, last).toArray());

        disk.bytesRead = 0;
        long newest = last;
        for (long from = 1; from <= last; ) {
            long to = read(from, last, 128 << 10);
            assertThat(slots())
                    .isEqualTo(LongStream.rangeClosed(from, to).boxed().toList());
            batch(8_000, LongStream.rangeClosed(from, to).toArray());
            batch(8_000, ++newest);
            from = to + 1;
        }
        assertThat(disk.bytesRead).isLessThan(2 * 8_000L * last);

        // A block that has both old and new slots is delivered once.
        assertThat(read(1, newest, Long.MAX_VALUE)).isEqualTo(newest);
        assertThat(slots()).hasSize((int) newest + last);
    }

    @Test
    void each_slot_that_remains_in_large_segments_after_a_trim_can_be_read() throws Exception {
        storage.close();
        disk = new MemoryDisk();
        storage = fresh().withSegmentBytes(160 * 1024);
        Fixture.start(storage);
        SplittableRandom random = new SplittableRandom(1);
        List<Stored> all = new ArrayList<>();
        for (slot = 1; slot <= 50; slot++) {
            Stored record = Stored.of(1, slot, random.nextInt(5_000, 15_000));
            record.appendTo(storage);
            all.add(record);
        }
        storage.sync();
        trim(1, 20);
        assertThat(read(1, 1, 1)).as("trimmed").isZero();
        for (Stored record : all.subList(20, 50)) {
            assertThat(read(record.slotFrom(), 50, 1)).as("seed 1").isEqualTo(record.slotFrom());
            assertThat(reader.found).as("seed 1").containsExactly(record);
            assertThat(reader.lost).as("seed 1").isEmpty();
        }
    }

    @Test
    void a_read_reports_corruption_that_startup_found_at_the_end_of_a_segment() throws Exception {
        write(1, 5);
        storage.close();
        String first = JournalFiles.segment(disk, 0);
        JournalFiles.damage(disk, first, JournalFiles.batch(disk, first, 2));
        storage = fresh();
        Fixture.startToleratingCorruption(storage);
        assertThat(read(2, 3, Long.MAX_VALUE)).isEqualTo(3);
        assertThat(reader.lost).containsExactly(new Lost(1, 2, 2, 0, 0));
        assertThat(slots()).containsExactly(3L);
    }

    @Test
    void a_read_reports_exactly_the_corrupt_slots_that_no_later_intact_record_replaces() throws Exception {
        batch(10, 1, 2, 3, 4, 5, 6, 7);
        batch(10, 6, 2, 3, 9);
        batch(10, 4);
        batch(10, 10);
        String segment = JournalFiles.segment(disk, 0);
        JournalFiles.damage(disk, segment, JournalFiles.record(disk, segment, 1));
        JournalFiles.damage(disk, segment, JournalFiles.record(disk, segment, 3));
        restartToleratingCorruption();

        read(1, 10, Long.MAX_VALUE);

        assertThat(slots()).containsExactly(6L, 2L, 3L, 9L, 10L);
        assertThat(reader.lost)
                .containsExactly(
                        new Lost(1, 1, 1, 0, 0),
                        new Lost(1, 4, 5, 0, 0),
                        new Lost(1, 7, 7, 0, 0),
                        new Lost(1, 4, 4, 0, 0));
    }

    @Test
    void a_read_whose_only_file_is_trimmed_concurrently_returns_no_records_and_no_corruption() throws Exception {
        write(1, 5);
        almostFull();
        disk.beforeNextRead = () -> {
            try {
                trim(1, 2);
            } catch (StorageException e) {
                throw new AssertionError(e);
            }
            runBackgroundTasks();
        };
        assertThat(read(1, 2, Long.MAX_VALUE)).isZero();
        assertThat(reader.lost).isEmpty();
    }

    @Test
    void the_error_for_a_tampered_encrypted_record_states_the_offset() throws Exception {
        storage.close();
        disk = new MemoryDisk();
        storage = fresh().withKeys(new Keys("2026"));
        Fixture.start(storage);
        batch(100, 1);
        String segment = JournalFiles.segment(disk, 0);
        JournalFiles.forge(disk, segment, 1);
        assertThatThrownBy(() -> storage.read(1, 1, 1, 1, (group, kind, from, to, body) -> {}))
                .hasMessageContaining(segment + ": offset " + JournalFiles.record(disk, segment, 1));
    }
}
