package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.RecordLayout;
import dev.multipaxos.storage.format.SegmentHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which trimmed segments are reused, and that their old content is never mistaken for new records. A spare is a
 * file that is ready to become the next segment.
 */
class SegmentReuseTest extends SmallSegments {
    @Test
    void trimmed_segments_are_reused_as_the_next_segments() throws Exception {
        write(1, 11);
        List<String> before = segments();
        trim(1, 8); // the first segment existed at startup, so it is deleted instead of reused
        runBackgroundTasks();
        assertThat(segments()).hasSize(before.size() - 4);
        assertThat(disk.spares()).hasSize(3);
        int made = disk.segmentsMade;
        write(2, 6);
        assertThat(segments()).hasSize(before.size() - 1);
        assertThat(disk.spares()).isEmpty();
        assertThat(disk.segmentsMade).isEqualTo(made);
        assertThat(segments().stream().filter(this::usedBefore)).hasSize(3);
        assertThat(restart()).extracting(Stored::slotFrom).containsExactly(9L, 10L, 11L, 12L, 13L, 14L, 15L, 16L, 17L);
    }

    private List<String> segments() {
        List<String> spares = disk.spares();
        return disk.journals().stream().filter(name -> !spares.contains(name)).toList();
    }

    private boolean usedBefore(String name) {
        return header(name).usedBefore();
    }

    private String last() {
        return segments().stream()
                .max(Comparator.comparingLong(name -> header(name).logicalStart()))
                .orElseThrow();
    }

    private SegmentHeader header(String name) {
        try (DiskFile file = disk.open(name, false)) {
            return Objects.requireNonNull(SegmentHeader.read(file, name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * A reused file has old content on disk. Before the operating system changes only part of a page, it may have to
     * read that page from disk. Writing the whole page avoids this read.
     */
    @Test
    void a_batch_that_starts_a_new_page_fills_the_rest_of_the_page_with_zeros() throws Exception {
        write(1, 9);
        trim(1, 6);
        runBackgroundTasks();
        write(1, 1);
        write(1, 1); // in the next segment: 3,000 bytes and two headers
        String name = segments().stream().filter(this::usedBefore).findAny().orElseThrow();
        byte[] bytes = disk.bytes(name);
        int end = (int) (storage.durablePosition() - header(name).logicalStart()) + SegmentHeader.BYTES;
        int page = SegmentHeader.roundUp(end);
        assertThat(page - end).isBetween(500, 1_500);
        assertThat(Arrays.copyOfRange(bytes, end, page)).containsOnly(0);
        assertThat(Arrays.copyOfRange(bytes, page, page + 8)).isNotEqualTo(new byte[8]);

        Stored.of(1, ++slot, 20).appendTo(storage); // fits into the partly written page
        disk.bytes(name)[page - 1] = 1;
        storage.sync();
        assertThat(disk.bytes(name)[page - 1]).isEqualTo((byte) 1);
    }

    @Test
    void at_most_three_trimmed_segments_are_kept_and_none_after_close() throws Exception {
        write(1, 19);
        trim(1, 100);
        runBackgroundTasks();
        assertThat(disk.spares()).hasSize(3);
        assertThat(segments()).hasSize(1);
        storage.close();
        assertThat(disk.spares()).isEmpty();
    }

    @Test
    void no_trimmed_segment_is_kept_on_a_nearly_full_disk() throws Exception {
        write(1, 9);
        almostFull();
        trim(1, 100);
        runBackgroundTasks();
        assertThat(segments()).hasSize(1);
        assertThat(disk.spares()).isEmpty();
    }

    @Test
    void a_segment_of_a_different_size_is_not_reused() throws Exception {
        Stored.of(1, ++slot, 20_000).appendTo(storage);
        storage.sync();
        write(1, 1);
        trim(1, 1);
        assertThat(segments()).hasSize(3);
        runBackgroundTasks();
        assertThat(disk.spares()).isEmpty();
        assertThat(segments()).hasSize(1);
    }

    @Test
    void no_segment_is_reused_if_the_directory_fsync_fails() throws Exception {
        write(1, 9);
        trim(1, 100);
        disk.directorySyncsFail = true;
        runBackgroundTasks();
        disk.directorySyncsFail = false;
        assertThat(disk.spares()).isEmpty();
        assertThat(segments()).hasSize(1);
        write(1, 4);
        assertThat(restart()).extracting(Stored::slotFrom).endsWith(9L, 10L, 11L, 12L, 13L);
    }

    @Test
    void a_file_that_is_reused_during_a_read_is_not_reported_as_corrupt() throws Exception {
        write(1, 9);
        storage.read(1, 1, 9, Long.MAX_VALUE, new Fixture.TolerantVisitor()); // opens all files
        disk.beforeNextRead = () -> {
            try {
                trim(1, 4);
                runBackgroundTasks();
                write(1, 2); // writes into a reused file
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        };
        Fixture.TolerantVisitor reader = new Fixture.TolerantVisitor();
        storage.read(1, 1, 9, Long.MAX_VALUE, reader);
        assertThat(segments().stream().filter(this::usedBefore)).hasSize(1);
        assertThat(reader.lost).isEmpty();
        assertThat(reader.found).extracting(Stored::slotFrom).containsExactly(5L, 6L, 7L, 8L, 9L);
    }

    @Test
    void a_torn_tail_is_discarded_even_if_old_records_follow_it_in_a_reused_file() throws Exception {
        write(1, 9);
        trim(1, 6);
        runBackgroundTasks();
        write(1, 2); // the last record is alone in its segment
        String last = last();
        assertThat(usedBefore(last)).isTrue();
        MemoryDisk killed = disk.copy();
        assertThat(Fixture.contents(killed)).extracting(Stored::slotFrom).containsExactly(7L, 8L, 9L, 10L, 11L);

        MemoryDisk torn = disk.copy();
        torn.bytes(last)[SegmentHeader.BYTES + 2_000] ^= 1;
        assertThat(Fixture.contents(torn)).extracting(Stored::slotFrom).containsExactly(7L, 8L, 9L, 10L);
    }

    @Test
    void segments_written_by_an_earlier_process_are_not_reused() throws Exception {
        write(1, 9);
        restart();
        write(1, 9);
        trim(1, 18);
        runBackgroundTasks();
        assertThat(disk.spares()).hasSize(3);
        restart();
        write(1, 1);
        trim(1, 19);
        runBackgroundTasks();
        assertThat(disk.spares()).isEmpty();
    }

    /**
     * Creates a record whose bytes are all 1, so that a new record can write exactly the same bytes to a sector as an
     * old record did. This exposes the wrong reuse of a file whose fsync has failed. After the failure, the old
     * record's sector is in the page cache, but not on the disk. If a new record writes the same bytes to that sector,
     * {@link MemoryDisk} skips the sector as unchanged, so the new record never reaches the disk.
     */
    private static Stored ones(long slot, int bytes) {
        byte[] body = new byte[bytes];
        Arrays.fill(body, (byte) 1);
        return new Stored(1, 2, slot, slot, Bytes.wrap(body));
    }

    private void appendAndSync(Stored record) throws StorageException {
        record.appendTo(storage);
        storage.sync();
        runBackgroundTasks();
    }

    private void failToForce(Stored record) throws StorageException {
        disk.forcesFailFrom = disk.forces;
        disk.forcesFailTo = disk.forces + 1;
        record.appendTo(storage);
        assertThatThrownBy(storage::sync).isInstanceOf(StorageException.class);
        storage.close();
        background.clear();
    }

    private void mustHoldAfterPowerLoss(long last) throws StorageException {
        MemoryDisk after = disk.afterPowerLoss(MemoryDisk.Survivors.NOTHING, new SplittableRandom(1));
        assertThat(Fixture.contents(after)).extracting(Stored::slotFrom).endsWith(last);
    }

    /**
     * Only files of the full segment size are reused. That rule usually excludes a segment whose fsync failed, because
     * recovery truncates the segment's unused end. Here the records end in the file's last page, so the file keeps its
     * full size. The file must still not be reused.
     */
    @Test
    void a_segment_whose_fsync_failed_in_its_last_page_is_not_reused() throws Exception {
        int[] sizes = {2_000, 4_200, 500};
        for (slot = 1; slot <= 5; slot++) {
            appendAndSync(ones(slot, sizes[(int) (slot % 3)]));
        }
        failToForce(ones(slot, sizes[0]));
        assertThat(restart()).hasSize(5);
        for (slot = 12; slot <= 18; slot++) {
            appendAndSync(ones(slot, slot == 12 ? 5_000 : sizes[(int) (slot % 3)]));
        }
        trim(1, 16);
        runBackgroundTasks();
        for (; slot <= 30; slot++) {
            appendAndSync(ones(slot, sizes[(int) (slot % 3)]));
            mustHoldAfterPowerLoss(slot);
        }
    }

    /**
     * Recovery copied the journal's tail to a new segment, but the process was killed before the old segment was
     * truncated.
     */
    @Tag("long")
    @Test
    void a_segment_whose_fsync_failed_and_whose_tail_was_not_truncated_is_not_reused() throws Exception {
        for (int operation = 0; operation < 60; operation++) {
            storage.close();
            background.clear();
            disk = new MemoryDisk();
            storage = fresh();
            Fixture.start(storage);
            for (slot = 1; slot <= 3; slot++) {
                appendAndSync(ones(slot, 3_000));
            }
            failToForce(ones(slot, 3_000));
            disk.powerFailsAt = disk.operations + operation; // simulates a killed process, not a power loss
            try {
                restart();
            } catch (MemoryDisk.PowerLoss killed) {
                disk.processEnds();
            }
            disk.powerFailsAt = Integer.MAX_VALUE;
            restart();
            for (slot = 11; slot <= 16; slot++) {
                appendAndSync(ones(slot, 3_000));
            }
            trim(1, 14);
            runBackgroundTasks();
            for (; slot <= 28; slot++) {
                appendAndSync(ones(slot, 3_000));
                mustHoldAfterPowerLoss(slot);
            }
        }
    }

    /** {@return a stale manifest that omits the last segment} The omitted segment holds one record. */
    private byte[] manifestBeforeTheLastSegment() throws Exception {
        write(1, 9);
        trim(1, 6);
        runBackgroundTasks();
        write(1, 1);
        byte[] old = disk.bytes(Manifest.FILE).clone();
        write(1, 1);
        return old;
    }

    @Test
    void a_start_detects_a_stale_manifest_because_an_unlisted_segment_holds_a_record() throws Exception {
        byte[] old = manifestBeforeTheLastSegment();
        MemoryDisk after = disk.afterPowerLoss(MemoryDisk.Survivors.NOTHING, new SplittableRandom(1));
        assertThat(Fixture.contents(after.copy())).hasSize(5);
        after.put(Manifest.FILE, old);
        assertThatThrownBy(() -> Fixture.contents(after)).hasMessageContaining("is an old copy");
    }

    /**
     * Old client data in a reused file can resemble a batch header. To reject such a false header, recovery computes a
     * CRC over as many bytes as the header's length field specifies. Many false headers could therefore make a start
     * very slow.
     */
    @Tag("long")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void a_start_reads_a_bounded_amount_even_if_old_client_data_resembles_batch_headers(boolean wellMade)
            throws Exception {
        int segmentBytes = 4 * 1024 * 1024;
        storage.close();
        disk = new MemoryDisk();
        storage = fresh().withSegmentBytes(segmentBytes);
        Fixture.start(storage);
        byte[] body = new byte[50_000];
        ByteBuffer words = ByteBuffer.wrap(body).order(ByteOrder.LITTLE_ENDIAN);
        int groups = wellMade ? 40_000 : 0;
        int headerBytes = wellMade ? (int) RecordLayout.headerLength(groups) : segmentBytes / 2;
        while (words.remaining() >= RecordLayout.headerLength(0)) {
            words.putInt(headerBytes)
                    .put(RecordLayout.BATCH_HEADER)
                    .put(RecordLayout.FORMAT_VERSION)
                    .putShort(RecordLayout.OWN);
            if (wellMade) {
                long mark = (long) (words.position() / 64 % 16) << 20;
                words.putLong(Long.MAX_VALUE).putLong(0).putLong(mark).putLong(headerBytes);
                words.putLong(0).putInt(groups).putInt(0).putLong(0);
            }
        }
        for (slot = 1; slot <= 300; slot++) {
            appendAndSync(new Stored(1, 2, slot, slot, Bytes.wrap(body)));
        }
        trim(1, 299);
        runBackgroundTasks();
        for (; !usedBefore(last()); slot++) {
            appendAndSync(Stored.of(1, slot, 50_000));
        }
        storage.idle();
        storage.close();
        disk.bytesRead = 0;
        storage = fresh().withSegmentBytes(segmentBytes);
        assertThat(Fixture.start(storage)).hasSizeGreaterThan(6);
        assertThat(disk.bytesRead).isLessThan(20L * segmentBytes);
    }

    /** To turn a trimmed segment into a spare, the storage renames its file. A power loss must not undo the rename. */
    @Test
    void a_trimmed_segment_becomes_a_spare_only_after_the_rename_is_durable() throws Exception {
        write(1, 9);
        trim(1, 2);
        runBackgroundTasks();
        trim(1, 4);
        runBackgroundTasks();
        assertThat(disk.afterPowerLoss(MemoryDisk.Survivors.NOTHING, new SplittableRandom(1))
                        .spares())
                .isEqualTo(disk.spares())
                .hasSize(1);
    }

    @Test
    void closing_while_a_file_is_being_recycled_leaves_no_open_file_and_no_spare() throws Exception {
        write(1, 9);
        trim(1, 2);
        runBackgroundTasks();
        trim(1, 4);
        disk.beforeNextRename = storage::close;
        runBackgroundTasks();
        assertThat(disk.spares()).isEmpty();
        assertThat(disk.openFiles).isZero();
    }

    @Test
    void a_trimmed_file_that_is_processed_after_close_is_left_for_the_next_start() throws Exception {
        write(1, 9);
        trim(1, 6);
        int open = disk.openFiles;
        storage.close();
        runBackgroundTasks();
        assertThat(disk.spares()).isEmpty();
        assertThat(disk.openFiles).isLessThan(open);
        assertThat(restart()).hasSize(3);
    }

    @Test
    void all_spares_but_one_are_deleted_when_the_disk_becomes_nearly_full() throws Exception {
        write(1, 11);
        trim(1, 8);
        runBackgroundTasks();
        assertThat(disk.spares()).hasSize(3);
        almostFull();
        runBackgroundTasks();
        assertThat(disk.spares()).hasSize(1);
        write(1, 2);
        assertThat(restart()).extracting(Stored::slotFrom).containsExactly(9L, 10L, 11L, 12L, 13L);
    }

    /** An unreadable page may contain records, so the segment must not be deleted. */
    @Test
    void a_stale_manifest_fails_the_start_even_if_a_page_of_the_omitted_segment_is_unreadable() throws Exception {
        byte[] old = manifestBeforeTheLastSegment();
        String last = last();
        disk.put(Manifest.FILE, old);
        disk.unreadable = last;
        disk.unreadableAt = SegmentHeader.BYTES + 10;
        assertThatThrownBy(() -> Fixture.contents(disk.copy())).hasMessageContaining("is an old copy");
        disk.processEnds();
        assertThatThrownBy(() -> Fixture.start(Fixture.on(disk))).hasMessageContaining("input/output error");
        assertThat(disk.journals()).contains(last);
    }
}
