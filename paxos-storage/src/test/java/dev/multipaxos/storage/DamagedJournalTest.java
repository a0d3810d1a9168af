package dev.multipaxos.storage;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.Fixture.Lost;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.format.JournalBounds;
import dev.multipaxos.storage.format.JournalFiles;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.RecordLayout;
import dev.multipaxos.storage.format.SegmentHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests how the storage handles inconsistent segments at startup, and how precisely it reports lost records. A run
 * lasts from one start of the storage to the next stop.
 */
class DamagedJournalTest extends SmallSegments {
    private void assertStartFails(String file, String why) {
        assertThatThrownBy(this::restartToleratingCorruption)
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.code()).isEqualTo(Code.DAMAGED))
                .hasMessageContaining(file)
                .hasMessageContaining(why);
    }

    private void damageHeader(int segment, int batch) throws IOException {
        String name = JournalFiles.segment(disk, segment);
        JournalFiles.damage(disk, name, JournalFiles.batch(disk, name, batch));
    }

    /** Writes two slots that leave no byte of the first segment unused, and returns the second. */
    private Stored fillFirstSegment() throws Exception {
        write(1, 1);
        long room = (long) Fixture.SEGMENT_BYTES - JournalFiles.batch(disk, JournalFiles.segment(disk, 0), 2);
        Stored last = Stored.of(1, ++slot, (int) (room - RecordLayout.headerLength(2) - RecordLayout.length(0)));
        last.appendTo(storage);
        storage.sync();
        return last;
    }

    @Test
    void a_salvage_reports_a_missing_segment_that_follows_a_full_one() throws Exception {
        fillFirstSegment();
        write(1, 4);
        storage.close();
        disk.remove(JournalFiles.segment(disk, 1));
        disk.remove(Manifest.FILE);

        storage = fresh();
        storage.salvage();

        assertThat(Fixture.startToleratingCorruption(storage).lost).contains(new Lost(1, 1, 3, 5, Fixture.NODE));
    }

    @Test
    void a_segment_of_another_storage_is_not_mistaken_for_an_empty_journal() throws Exception {
        write(1, 1);
        MemoryDisk other = new MemoryDisk();
        other.ids = new SplittableRandom(2);
        assertThat(Fixture.contents(other)).isEmpty();
        String only = JournalFiles.segment(disk, 0);
        disk.put(only, other.bytes(JournalFiles.segment(other, 0)));
        assertStartFails(only, "the file was replaced");
    }

    @Test
    void a_truncated_last_segment_is_fatal_corruption_and_not_a_torn_write() throws Exception {
        write(1, 4);
        String segment = JournalFiles.segment(disk, 1);
        JournalFiles.cut(disk, segment, SegmentHeader.BYTES + 5_000);

        assertStartFails(segment, "the file ends here");
    }

    @Test
    void a_segment_with_a_wrong_link_to_its_predecessor_fails_the_start() throws Exception {
        write(1, 3);
        String second = JournalFiles.segment(disk, 1);
        JournalFiles.rewritePredecessor(
                disk, second, 1234, JournalFiles.header(disk, second).previousCrc());
        assertStartFails(second, "does not follow");
    }

    @Test
    void a_segment_that_follows_other_records_than_those_on_disk_fails_the_start() throws Exception {
        write(1, 3);
        String second = JournalFiles.segment(disk, 1);
        SegmentHeader header = JournalFiles.header(disk, second);
        JournalFiles.rewritePredecessor(disk, second, header.previousSegment(), header.previousCrc() + 1);

        assertStartFails(JournalFiles.segment(disk, 0), "not the one that the next segment refers to");
    }

    @Test
    void the_next_segment_describes_the_last_batch_of_a_segment() throws Exception {
        write(1, 5);
        damageHeader(0, 2);

        assertThat(restartToleratingCorruption().lost).containsExactly(new Lost(1, 2, 2, 5, Fixture.NODE));
    }

    @Test
    void the_next_segment_describes_no_batch_but_the_last() throws Exception {
        write(2, 1);
        write(1, 4);
        damageHeader(0, 1);
        damageHeader(0, 2);

        assertThat(restartToleratingCorruption().lost).contains(new Lost(2, 1, 1, 5, Fixture.NODE));
    }

    /** A later loss of these batches is reported from the bounds. */
    @Test
    void a_start_after_a_crash_adds_intact_corrupt_and_copied_batches_to_the_bounds() throws Exception {
        for (int group = 1; group <= 4; group++) {
            Stored.of(group, 10 + group, 100).appendTo(storage);
            storage.sync();
        }
        damageHeader(0, 2);

        restartToleratingCorruption();

        assertThat(requireNonNull(JournalFiles.manifest(disk).bounds()).groups().values())
                .map(JournalBounds.Group::slot)
                .containsExactly(11L, 12L, 13L, 14L);
    }

    @Test
    void two_corrupt_batch_headers_at_the_end_of_a_segment_are_reported() throws Exception {
        write(1, 5);
        damageHeader(0, 1);
        damageHeader(0, 2);
        assertThat(restartToleratingCorruption().lost).contains(new Lost(1, 1, 4, 5, Fixture.NODE));
    }

    @Test
    void two_corrupt_batch_headers_around_a_segment_boundary_are_reported() throws Exception {
        write(1, 5);
        damageHeader(0, 2);
        damageHeader(1, 0);
        assertThat(restartToleratingCorruption().lost).contains(new Lost(1, 1, 4, 5, Fixture.NODE));
    }

    @Test
    void a_manifest_from_an_earlier_run_is_detected_even_if_a_corrupt_header_hides_the_later_run() throws Exception {
        write(1, 1);
        storage.idle();
        byte[] old = disk.bytes(Manifest.FILE).clone();
        restart();
        write(1, 1);
        damageHeader(0, 1);
        disk.put(Manifest.FILE, old);
        assertStartFails(Manifest.FILE, "it is an old copy");
    }

    @Test
    void losing_the_empty_first_batch_of_a_run_loses_no_records() throws Exception {
        write(1, 1);
        damageHeader(0, 0);
        assertThat(restart()).containsExactly(Stored.of(1, 1, 3_000));
    }

    /** A batch header repeats the groups and slots of the previous batch, in case that batch's header is lost. */
    @Test
    void a_batch_that_exactly_fills_its_segment_still_describes_the_previous_batch() throws Exception {
        Stored last = fillFirstSegment();
        assertThat(JournalFiles.batch(disk, JournalFiles.segment(disk, 0), 3)).isEqualTo(Fixture.SEGMENT_BYTES);
        damageHeader(0, 1);
        Fixture.TolerantVisitor tolerantVisitor = restartToleratingCorruption();
        assertThat(tolerantVisitor.lost).containsExactly(new Lost(1, 1, 1, 5, Fixture.NODE));
        assertThat(tolerantVisitor.found).containsExactly(last);
    }

    @Test
    void a_lost_batch_is_reported_once_per_group_with_its_slots_and_last_promise() throws Exception {
        int[] groups = new SplittableRandom(1).ints(33, 1, Integer.MAX_VALUE).toArray();
        for (int round = 1; round <= 2; round++) {
            for (int i = 0; i < groups.length; i++) {
                storage.append(groups[i], 2, i + round, i + round, 10L * i + round, round, Bytes.EMPTY, Bytes.EMPTY);
            }
        }
        storage.sync();
        storage.idle();
        damageHeader(0, 1);
        List<Lost> expected = new ArrayList<>();
        for (int i = 0; i < groups.length; i++) {
            expected.add(new Lost(groups[i], i + 1, i + 2, 10L * i + 2, 2));
        }
        assertThat(restartToleratingCorruption().lost).as("seed 1").isEqualTo(expected);
    }
}
