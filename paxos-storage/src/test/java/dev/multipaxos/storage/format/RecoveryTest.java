package dev.multipaxos.storage.format;

import static dev.multipaxos.storage.Fixture.on;
import static dev.multipaxos.storage.Fixture.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Fixture.Lost;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how recovery distinguishes the end of the journal from corruption. It relies on marks, which are stored journal
 * positions below which all data is known to be durable.
 */
class RecoveryTest {
    private static final List<List<Stored>> BATCHES = List.of(
            List.of(Stored.of(1, 1, 40)),
            List.of(Stored.of(1, 2, 70), Stored.of(2, 1, 3)),
            List.of(Stored.of(1, 3, 100)),
            List.of(Stored.of(1, 4, 60), Stored.of(3, 1, 0), Stored.of(1, 5, 90)));

    /** The offset after the empty batch that begins each run. That batch has no records to lose. */
    private static final int FIRST_RECORDS = SegmentHeader.BYTES + (int) RecordLayout.headerLength(0);

    private static final List<Stored> SYNCED = Fixture.flat(BATCHES.subList(0, 3));

    /** {@return the start and end offsets of the last batch} */
    private static int[] lastBatch() throws StorageException {
        int start = endOfData(only(Fixture.written(BATCHES.subList(0, 3))));
        return new int[] {start, endOfData(only(Fixture.written(BATCHES)))};
    }

    private static int endOfData(byte[] bytes) {
        int end = bytes.length;
        while (bytes[end - 1] == 0) {
            end--;
        }
        return (end + 7) / 8 * 8;
    }

    private static byte[] only(MemoryDisk disk) {
        assertThat(disk.journals()).hasSize(1);
        return disk.bytes(disk.journals().get(0));
    }

    /**
     * A segment's full size is durable before the segment is used, so a shorter file has lost data. The lost data may
     * include the marks that show which records were durable.
     */
    @Tag("long")
    @Test
    @Tag("slow")
    void a_segment_truncated_at_any_length_is_corruption() throws Exception {
        int end = lastBatch()[1];
        for (int size = 0; size < Fixture.SEGMENT_BYTES; size += size < SegmentHeader.BYTES || size > end ? 64 : 1) {
            MemoryDisk disk = Fixture.written(BATCHES);
            String name = disk.journals().get(0);
            disk.put(name, Arrays.copyOf(disk.bytes(name), size));
            StorageException damage = refusal(() -> Fixture.contents(disk));
            assertThat(damage).as("%d bytes", size).isNotNull();
            assertThat(damage.code()).as("%d bytes", size).isEqualTo(Code.DAMAGED);
            assertThat(damage).hasMessageContaining(name);
        }
    }

    @Tag("long")
    @Test
    void a_torn_tail_of_zeros_is_discarded_at_any_offset() throws Exception {
        int[] last = lastBatch();
        for (int at = last[0]; at < last[1]; at++) {
            MemoryDisk disk = Fixture.written(BATCHES);
            byte[] bytes = only(disk);
            boolean changed = !allZero(bytes, at);
            Arrays.fill(bytes, at, bytes.length, (byte) 0);
            assertRecoversAndAppends(disk, changed ? SYNCED : Fixture.flat(BATCHES), "zeros from " + at);
        }
    }

    private static boolean allZero(byte[] bytes, int from) {
        for (int at = from; at < bytes.length; at++) {
            if (bytes[at] != 0) {
                return false;
            }
        }
        return true;
    }

    @Tag("long")
    @Test
    @Tag("slow")
    void a_torn_tail_of_garbage_is_discarded_at_any_offset() throws Exception {
        int[] last = lastBatch();
        for (int at = last[0]; at < last[1]; at++) {
            MemoryDisk disk = Fixture.written(BATCHES);
            byte[] bytes = only(disk);
            byte[] garbage = new byte[last[1] - at + 100];
            new SplittableRandom(at).nextBytes(garbage);
            garbage[0] = (byte) (bytes[at] ^ 1);
            System.arraycopy(garbage, 0, bytes, at, garbage.length);
            assertRecoversAndAppends(disk, SYNCED, "garbage from " + at);
        }
    }

    @Test
    void a_torn_tail_with_any_unwritten_sector_is_discarded() throws Exception {
        List<List<Stored>> batches = List.of(List.of(Stored.of(1, 1, 10)), List.of(Stored.of(1, 2, 4000)));
        int start = endOfData(only(Fixture.written(batches.subList(0, 1))));
        int end = endOfData(only(Fixture.written(batches)));
        for (int sector = start / 512 * 512; sector < end; sector += 512) {
            MemoryDisk disk = Fixture.written(batches);
            Arrays.fill(only(disk), Math.max(sector, start), Math.min(sector + 512, end), (byte) 0);
            assertRecoversAndAppends(disk, batches.get(0), "zero sector " + sector);
        }
    }

    private static void assertRecoversAndAppends(MemoryDisk disk, List<Stored> expected, String what)
            throws StorageException {
        List<Stored> model = new ArrayList<>(expected);
        try (FileStorage storage = on(disk)) {
            assertThat(start(storage)).as(what).isEqualTo(model);
            Stored next = Stored.of(1, 99, 50);
            next.appendTo(storage);
            storage.sync();
            model.add(next);
        }
        assertThat(Fixture.contents(disk)).as(what).isEqualTo(model);
    }

    @Tag("long")
    @Test
    void a_flipped_bit_in_data_marked_as_durable_is_reported_as_corruption_with_its_location() throws Exception {
        int[] last = lastBatch();
        MemoryDisk marked = Fixture.written(BATCHES);
        String first = marked.journals().get(0);
        Fixture.contents(marked); // recovery copies the last batch and writes a mark after it
        assertThat(marked.journals()).hasSize(2);
        for (String name : marked.journals()) {
            int end = name.equals(first) ? last[0] : SegmentHeader.BYTES + last[1] - last[0];
            assertCorruptionReported(marked, name, name.equals(first) ? FIRST_RECORDS : SegmentHeader.BYTES, end);
        }
    }

    /**
     * The empty batch describes no groups, and its boot count (the number of the run) is also stored in the manifest.
     * No information is therefore lost with this batch.
     */
    @Tag("long")
    @Test
    void corruption_of_the_empty_batch_of_the_first_run_loses_no_records() throws Exception {
        MemoryDisk begun = new MemoryDisk();
        assertThat(Fixture.contents(begun)).isEmpty();
        MemoryDisk started = begun.copy();
        assertThat(Fixture.contents(started)).isEmpty();
        MemoryDisk written = Fixture.written(BATCHES);
        for (int at = SegmentHeader.BYTES; at < FIRST_RECORDS; at++) {
            for (MemoryDisk whole : List.of(begun, started, written)) {
                MemoryDisk disk = whole.copy();
                disk.bytes(disk.journals().get(0))[at] ^= (byte) (1 << at % 8);
                List<Stored> expected = whole == written ? Fixture.flat(BATCHES) : List.of();
                assertRecoversAndAppends(disk, expected, "bit in byte " + at);
            }
        }
    }

    /** The records of the earlier runs must still be recovered. */
    @Tag("long")
    @Test
    void corruption_of_the_empty_batch_of_a_later_run_loses_no_records() throws Exception {
        MemoryDisk disk = Fixture.written(BATCHES);
        String first = disk.journals().get(0);
        Fixture.contents(disk); // copies the last batch
        String last = disk.journals().stream()
                .filter(name -> !name.equals(first))
                .findFirst()
                .orElseThrow();
        byte[] bytes = disk.bytes(last);
        int start = lastHeader(bytes);
        for (int at = start; at < endOfData(bytes); at++) {
            MemoryDisk damaged = disk.copy();
            damaged.bytes(last)[at] ^= 2;
            assertRecoversAndAppends(damaged, Fixture.flat(BATCHES), "byte " + at);
        }
    }

    private static void assertCorruptionReported(MemoryDisk marked, String name, int start, int end) {
        for (int at = start; at < end; at++) {
            MemoryDisk disk = marked.copy();
            disk.bytes(name)[at] ^= (byte) (1 << at % 8);
            StorageException damage = refusal(() -> Fixture.contents(disk));
            assertThat(damage).as("bit in byte %d", at).isNotNull();
            assertThat(damage.code()).as("bit in byte %d", at).isEqualTo(Code.DAMAGED);
            assertThat(damage).hasMessageContaining(name);
            assertThat(offset(damage)).as("bit in byte %d", at).isBetween(at - 300, at);
        }
    }

    @Test
    void a_bad_last_batch_is_corruption_and_not_a_torn_tail_once_it_is_marked_as_durable() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        try (FileStorage storage = on(disk)) {
            start(storage);
            Stored.of(1, 1, 100).appendTo(storage);
            storage.sync();
            storage.idle();
        }
        long end = FIRST_RECORDS + RecordLayout.headerLength(1) + RecordLayout.length(100);
        for (int at = FIRST_RECORDS; at < end; at++) {
            MemoryDisk damaged = disk.copy();
            only(damaged)[at] ^= 4; // only the mark of the following batch covers this byte
            StorageException damage = refusal(() -> Fixture.contents(damaged));
            assertThat(damage).as("byte %d", at).isNotNull();
            assertThat(damage.code()).isEqualTo(Code.DAMAGED);
        }
    }

    @Test
    void a_segment_that_ends_before_the_durability_mark_is_corruption() throws Exception {
        MemoryDisk disk = Fixture.written(BATCHES);
        Fixture.contents(disk);
        Fixture.contents(disk); // now the manifest also contains the mark
        String name = disk.journals().get(0);
        disk.put(name, Arrays.copyOf(disk.bytes(name), SegmentHeader.BYTES + 100));
        StorageException damage = refusal(() -> Fixture.contents(disk));
        assertThat(damage.code()).isEqualTo(Code.DAMAGED);
        assertThat(damage).hasMessageContaining(name);
    }

    private static int offset(StorageException damage) {
        String text = damage.toString();
        int from = text.indexOf("offset ") + 7;
        return Integer.parseInt(text.substring(from, text.indexOf(':', from)));
    }

    @Test
    void a_flipped_bit_in_a_sealed_segment_is_corruption() throws Exception {
        MemoryDisk many = rotated();
        SplittableRandom random = new SplittableRandom(5);
        List<String> left = many.journals();
        int damaged = 0;
        for (int i = 0; i < 200; i++) {
            String name = left.get(random.nextInt(left.size()));
            MemoryDisk disk = many.copy();
            int at = SegmentHeader.BYTES + random.nextInt(4000);
            if (isUnused(disk.bytes(name))) {
                continue;
            }
            disk.bytes(name)[at] ^= (byte) (1 << random.nextInt(8));
            StorageException damage = refusal(() -> Fixture.contents(disk));
            assertThat(damage).as("%s, byte %d", name, at).isNotNull();
            assertThat(damage.code()).isEqualTo(Code.DAMAGED);
            assertThat(damage).hasMessageContaining(name);
            damaged++;
        }
        assertThat(damaged).isGreaterThan(50);
    }

    /**
     * {@return whether the file is a preallocated segment or the last segment} The last segment may end with a torn
     * write.
     */
    private static boolean isUnused(byte[] bytes) {
        return endOfData(bytes) < bytes.length - 2000;
    }

    private static MemoryDisk rotated() throws StorageException {
        List<List<Stored>> batches = new ArrayList<>();
        for (int slot = 1; slot <= 60; slot++) {
            batches.add(List.of(Stored.of(1, slot, 900)));
        }
        MemoryDisk disk = Fixture.written(batches);
        assertThat(disk.journals().size()).isGreaterThan(5);
        return disk;
    }

    @Test
    void one_corrupt_copy_of_a_segment_header_is_tolerated_but_two_are_not() throws Exception {
        MemoryDisk disk = rotated();
        List<Stored> all = Fixture.contents(disk);
        String name = disk.journals().get(1);
        disk.bytes(name)[20] ^= 1;
        assertThat(Fixture.contents(disk)).isEqualTo(all);
        disk.bytes(name)[SegmentHeader.COPY_BYTES + 20] ^= 1;
        StorageException damage = refusal(() -> Fixture.contents(disk));
        assertThat(damage.code()).isEqualTo(Code.DAMAGED);
        assertThat(damage).hasMessageContaining(name);
    }

    @Test
    void any_missing_segment_is_reported_by_name() throws Exception {
        MemoryDisk many = rotated();
        Fixture.contents(many);
        for (String name : many.journals()) {
            MemoryDisk disk = many.copy();
            disk.remove(name);
            StorageException missing = refusal(() -> Fixture.contents(disk));
            boolean isLast =
                    name.equals(JournalFiles.segment(many, many.journals().size() - 1));
            assertThat(missing.code()).isEqualTo(isLast ? Code.MISSING_FILE : Code.DAMAGED);
            assertThat(missing).hasMessageContaining(name);
        }
    }

    @Test
    void swapped_segments_are_corruption() throws Exception {
        MemoryDisk disk = rotated();
        Fixture.contents(disk);
        String one = disk.journals().get(0);
        String other = disk.journals().get(1);
        byte[] bytes = disk.bytes(one);
        disk.put(one, disk.bytes(other));
        disk.put(other, bytes);
        assertThat(refusal(() -> Fixture.contents(disk)).code()).isEqualTo(Code.DAMAGED);
    }

    @Test
    void a_record_at_the_wrong_offset_is_corruption() throws Exception {
        List<List<Stored>> equal =
                List.of(List.of(Stored.of(1, 1, 40)), List.of(Stored.of(1, 2, 40)), List.of(Stored.of(1, 3, 40)));
        MemoryDisk disk = Fixture.written(equal);
        String name = disk.journals().get(0);
        Fixture.contents(disk);
        byte[] bytes = disk.bytes(name);
        int length = 88 + 96;
        byte[] copy = bytes.clone();
        System.arraycopy(copy, SegmentHeader.BYTES, bytes, SegmentHeader.BYTES + length, length);
        assertThat(refusal(() -> Fixture.contents(disk)).code()).isEqualTo(Code.DAMAGED);
    }

    @Test
    void a_stale_manifest_fails_the_start() throws Exception {
        MemoryDisk disk = Fixture.written(BATCHES);
        byte[] old = disk.bytes(Manifest.FILE).clone();
        try (FileStorage storage = on(disk)) {
            start(storage);
            for (int slot = 10; slot < 60; slot++) {
                Stored.of(1, slot, 900).appendTo(storage);
                storage.sync();
            }
        }
        disk.put(Manifest.FILE, old);
        StorageException damage = refusal(() -> Fixture.contents(disk));
        assertThat(damage.code()).isEqualTo(Code.DAMAGED);
        assertThat(damage).hasMessageContaining(Manifest.FILE);
    }

    // ---- with a visitor that tolerates corruption ----

    /** {@return the start offset of each batch in the only segment, and the end offset of the last batch} */
    private static List<Integer> borders(List<List<Stored>> batches) throws StorageException {
        List<Integer> borders = new ArrayList<>(List.of(FIRST_RECORDS));
        for (int i = 1; i <= batches.size(); i++) {
            borders.add(endOfData(only(Fixture.written(batches.subList(0, i)))));
        }
        return borders;
    }

    private static Fixture.TolerantVisitor replayToleratingCorruption(MemoryDisk disk) throws StorageException {
        try (FileStorage storage = on(disk)) {
            return Fixture.startToleratingCorruption(storage);
        }
    }

    /** The batch header identifies the lost slots. */
    @Test
    void a_corrupt_record_causes_the_rest_of_its_batch_to_be_reported_as_lost() throws Exception {
        MemoryDisk disk = Fixture.written(BATCHES);
        int second = borders(BATCHES).get(1);
        only(disk)[second + (int) RecordLayout.headerLength(3) + 50] ^= 1; // in the first of its two records
        Fixture.TolerantVisitor tolerantVisitor = replayToleratingCorruption(disk);
        assertThat(tolerantVisitor.lost)
                .containsExactly(new Lost(1, 2, 2, 5, Fixture.NODE), new Lost(2, 1, 1, 5, Fixture.NODE));
        List<Stored> rest = new ArrayList<>(BATCHES.get(0));
        rest.addAll(Fixture.flat(BATCHES.subList(2, 4)));
        assertThat(tolerantVisitor.found).isEqualTo(rest);
    }

    @Test
    void the_slots_of_a_batch_with_a_corrupt_header_are_known_from_the_next_header() throws Exception {
        MemoryDisk disk = Fixture.written(BATCHES);
        only(disk)[borders(BATCHES).get(1) + 30] ^= 1;
        Fixture.TolerantVisitor tolerantVisitor = replayToleratingCorruption(disk);
        assertThat(tolerantVisitor.lost)
                .containsExactly(new Lost(1, 2, 2, 5, Fixture.NODE), new Lost(2, 1, 1, 5, Fixture.NODE));
        assertThat(tolerantVisitor.found).hasSize(5).doesNotContainAnyElementsOf(BATCHES.get(1));
    }

    @Test
    void several_corruptions_are_reported_in_order_and_the_journal_remains_writable() throws Exception {
        MemoryDisk disk = Fixture.written(BATCHES);
        List<Integer> borders = borders(BATCHES);
        only(disk)[borders.get(0) + 30] ^= 1;
        only(disk)[borders.get(3) - 10] ^= 1;
        Stored next = Stored.of(1, 9, 50);
        try (FileStorage storage = on(disk)) {
            assertThat(Fixture.startToleratingCorruption(storage).lost)
                    .containsExactly(new Lost(1, 1, 1, 5, Fixture.NODE), new Lost(1, 3, 3, 5, Fixture.NODE));
            next.appendTo(storage);
            storage.sync();
        }
        Fixture.TolerantVisitor again = replayToleratingCorruption(disk);
        assertThat(again.lost).hasSize(2);
        assertThat(again.found).hasSize(6).endsWith(next);
    }

    /**
     * Corrupt data is removed only by a trim, and the active segment cannot be trimmed. A segment is sealed when
     * writing moves on to a new segment.
     */
    @Test
    void a_start_seals_a_corrupt_last_segment_so_that_it_can_be_trimmed() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        try (FileStorage storage = on(disk)) {
            start(storage);
            Stored.of(1, 1, 100).appendTo(storage);
            storage.sync();
            storage.idle(); // leaves no tail to copy
        }
        String segment = disk.journals().get(0);
        only(disk)[FIRST_RECORDS + (int) RecordLayout.headerLength(1) + 50] ^= 1;
        for (int life = 0; life < 2; life++) {
            assertThat(replayToleratingCorruption(disk).lost).containsExactly(new Lost(1, 1, 1, 5, Fixture.NODE));
            assertThat(disk.journals()).as("once").hasSize(2).contains(segment);
        }
        try (FileStorage storage = on(disk)) {
            Fixture.startToleratingCorruption(storage);
            storage.trim(1, 1, storage.durablePosition(), RecordLayout.headerLength(0));
        }
        assertThat(disk.journals()).hasSize(1).doesNotContain(segment);
        assertThat(replayToleratingCorruption(disk).lost).isEmpty();
    }

    @Test
    void two_consecutive_corrupt_batch_headers_fail_the_start() throws Exception {
        MemoryDisk disk = Fixture.written(BATCHES);
        List<Integer> borders = borders(BATCHES);
        only(disk)[borders.get(1) + 30] ^= 1;
        only(disk)[borders.get(2) + 30] ^= 1;
        StorageException lost = refusal(() -> replayToleratingCorruption(disk));
        assertThat(lost.code()).isEqualTo(Code.DAMAGED);
        assertThat(lost)
                .hasMessageContaining("offset " + borders.get(1))
                .hasMessageContaining("promises and votes are lost")
                .hasMessageContaining("this member is lost");
    }

    @Test
    void the_next_segment_identifies_the_lost_slots_if_the_last_batch_header_is_corrupt() throws Exception {
        MemoryDisk disk = rotated();
        List<Stored> all = Fixture.contents(disk);
        int told = 0;
        for (String name : disk.journals()) {
            MemoryDisk copy = disk.copy();
            byte[] bytes = copy.bytes(name);
            int last = lastHeader(bytes);
            bytes[last + 30] ^= 1;
            Fixture.TolerantVisitor tolerantVisitor = replayToleratingCorruption(copy);
            List<Stored> missing = new ArrayList<>(all);
            missing.removeAll(tolerantVisitor.found);
            assertThat(missing).allMatch(record -> tolerantVisitor.lost.stream().anyMatch(lost -> lost.covers(record)));
            told += tolerantVisitor.lost.size();
        }
        assertThat(told).isGreaterThan(3);
    }

    private static int lastHeader(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        int last = SegmentHeader.BYTES;
        for (int at = last; at < bytes.length - 4 && buffer.getInt(at) > 0; at += buffer.getInt(at)) {
            if (buffer.getShort(at + RecordLayout.FLAGS) == RecordLayout.OWN) {
                last = at;
            }
        }
        return last;
    }

    @Test
    void an_unreadable_page_is_corruption_if_it_is_marked_as_durable_and_otherwise_an_io_error() throws Exception {
        int page = 4096;
        int segmentBytes = 2 * Fixture.SEGMENT_BYTES;
        long firstPage = SegmentHeader.BYTES + page - FIRST_RECORDS - RecordLayout.headerLength(1);
        List<List<Stored>> batches = new ArrayList<>();
        for (long bytes : new long[] {firstPage - RecordLayout.length(0), 7000, 20, 30, 40}) {
            batches.add(List.of(Stored.of(1, batches.size() + 1, (int) bytes)));
        }
        MemoryDisk disk = Fixture.written(batches, segmentBytes);
        disk.unreadable = disk.journals().get(0);
        disk.unreadableAt = SegmentHeader.BYTES + page; // only the second batch begins in this page
        Fixture.TolerantVisitor tolerantVisitor = replayToleratingCorruption(disk);
        assertThat(tolerantVisitor.lost).containsExactly(new Lost(1, 2, 2, 5, Fixture.NODE));
        List<Stored> rest = new ArrayList<>(batches.get(0));
        rest.addAll(Fixture.flat(batches.subList(2, 5)));
        assertThat(tolerantVisitor.found).isEqualTo(rest);

        MemoryDisk tail = Fixture.written(batches, segmentBytes);
        tail.unreadable = tail.journals().get(0);
        tail.unreadableAt = segmentBytes - 1;
        StorageException error = refusal(() -> replayToleratingCorruption(tail));
        assertThat(error.code()).isEqualTo(Code.IO_FAILED);
        assertThat(error).hasMessageContaining("input/output error");
    }

    @Test
    void a_read_across_corruption_returns_the_intact_records_and_reports_the_lost_ones() throws Exception {
        MemoryDisk disk = Fixture.written(BATCHES);
        String segment = disk.journals().get(0);
        only(disk)[borders(BATCHES).get(1) + 30] ^= 1;
        try (FileStorage storage = on(disk)) {
            Fixture.startToleratingCorruption(storage);
            assertReadReportsLoss(storage, 2);
            disk.bytes(segment)[borders(BATCHES).get(3) - 10] ^= 1; // corruption after the start
            assertReadReportsLoss(storage, 3);
        }
    }

    private static void assertReadReportsLoss(FileStorage storage, long missing) throws StorageException {
        Fixture.TolerantVisitor tolerantVisitor = new Fixture.TolerantVisitor();
        assertThat(storage.read(1, 1, 5, 100_000, tolerantVisitor)).isEqualTo(5);
        assertThat(tolerantVisitor.lost).isNotEmpty().allMatch(lost -> lost.group() == 1);
        assertThat(tolerantVisitor.lost).anyMatch(lost -> lost.slotFrom() <= missing && missing <= lost.slotTo());
        assertThat(tolerantVisitor.found).isNotEmpty().noneMatch(record -> record.slotFrom() == missing);
        assertThat(refusal(() -> storage.read(1, missing, missing, 1, (group, kind, from, to, body) -> {}))
                        .code())
                .isEqualTo(Code.DAMAGED);
    }

    @Test
    void a_read_of_corrupt_bytes_fails() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        try (FileStorage storage = on(disk)) {
            start(storage);
            Stored.of(1, 1, 100).appendTo(storage);
            storage.sync();
            only(disk)[SegmentHeader.BYTES + 150] ^= 4;
            StorageException damage = refusal(() -> storage.read(1, 1, 1, 1000, (group, kind, from, to, body) -> {}));
            assertThat(damage.code()).isEqualTo(Code.DAMAGED);
            assertThat(damage).hasMessageContaining(disk.journals().get(0));
        }
    }

    private static StorageException refusal(ThrowingCallable call) {
        return catchThrowableOfType(StorageException.class, call);
    }

    @Test
    void a_record_in_an_unknown_format_is_reported_with_both_versions() throws Exception {
        MemoryDisk disk = Fixture.written(BATCHES);
        byte[] bytes = only(disk);
        ByteBuffer buffer = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        int at = SegmentHeader.BYTES;
        int length = buffer.getInt(at);
        bytes[at + RecordLayout.FORMAT] = 9;
        SegmentHeader header;
        try (DiskFile file = disk.open(disk.journals().get(0), false)) {
            header = Objects.requireNonNull(SegmentHeader.read(file, ""));
        }
        int crc = new ChainedCrc(header.cluster(), header.storageId()).crc(header.segment(), at, 0, buffer, at, length);
        buffer.clear().putInt(at + length - 4, crc);
        assertThatThrownBy(() -> Fixture.contents(disk))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.code()).isEqualTo(Code.UNKNOWN_VERSION))
                .hasMessageContaining("format 9")
                .hasMessageContaining("format 1");
    }

    /**
     * The batch after the corruption is large, and the index splits it into several blocks. That batch's header
     * therefore describes records in more than one block.
     */
    @Test
    void a_reader_finds_the_records_after_corruption_even_if_their_batch_spans_several_blocks() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        try (FileStorage storage = on(disk).withSegmentBytes(1024 * 1024)) {
            start(storage);
            for (long slot = 1; slot <= 2; slot++) {
                Stored.of(1, slot, 1_000).appendTo(storage);
                storage.sync();
            }
            for (long slot = 3; slot <= 100; slot++) {
                Stored.of(1, slot, 2_000).appendTo(storage);
            }
            storage.sync();
            byte[] bytes = disk.bytes(disk.journals().stream()
                    .filter(name -> disk.bytes(name)[0] != 0)
                    .findFirst()
                    .orElseThrow());
            int second = SegmentHeader.BYTES
                    + (int) RecordLayout.headerLength(0)
                    + 2 * (int) (RecordLayout.headerLength(1) + RecordLayout.length(1_000));
            bytes[second - 100] ^= 1;

            Fixture.TolerantVisitor reader = new Fixture.TolerantVisitor();
            storage.read(1, 1, 20, Long.MAX_VALUE, reader);
            assertThat(reader.lost).isNotEmpty();
            assertThat(reader.found)
                    .extracting(Stored::slotFrom)
                    .contains(1L, 3L, 20L)
                    .doesNotContain(2L);
        }
    }
}
