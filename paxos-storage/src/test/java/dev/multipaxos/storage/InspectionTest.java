package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.directory.TailCopy;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.JournalFiles;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SnapshotLayout;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import dev.multipaxos.storage.io.RedundantFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that an inspection reports the contents of a directory and all corruption in it. A durability mark is a stored
 * journal position below which all data is known to be durable.
 */
class InspectionTest extends SmallSegments {

    /** Records each callback as a line of text. */
    private static final class RecordingVisitor implements DirectoryVisitor {
        final List<String> lines = new ArrayList<>();

        private void note(Object... words) {
            lines.add(line(words));
        }

        List<String> of(String what) {
            return lines.stream().filter(line -> line.startsWith(what + " ")).toList();
        }

        @Override
        public void identity(int node, long storageId, Bytes foundingRecord) {
            note("identity", node, storageId, foundingRecord.equals(Fixture.FOUNDING));
        }

        @Override
        public void manifest(long bootCount, long durable, List<String> segments) {
            note("manifest", bootCount, segments);
        }

        @Override
        public void trimmed(int group, long upTo) {
            note("trimmed", group, upTo);
        }

        @Override
        public void segment(String file, int bytes, long position, long firstBatch) {
            note("segment", file, bytes, position);
        }

        @Override
        public void batch(String file, long offset, long number, long bytes, long mark) {
            note("batch", offset, bytes);
        }

        @Override
        public void promised(int group, long round, int node) {
            note("promised", group, round, node);
        }

        @Override
        public void record(String file, long offset, int group, int kind, long slotFrom, long slotTo, Bytes body) {
            note("record", group, slotFrom);
        }

        @Override
        public void encrypted(String file, String keyId) {
            note("encrypted", file, keyId);
        }

        @Override
        public void end(String file, long end, long tail) {
            note("end", file, end, tail);
        }

        @Override
        public void snapshot(String file, int group, long slot, long bytes) {
            note("snapshot", group, slot, bytes);
        }

        @Override
        public void other(String file, long bytes) {
            note("other", file, bytes);
        }

        @Override
        public void damage(String file, long offset, String what) {
            note("damage", file, offset, what);
        }
    }

    private static String line(Object... words) {
        return String.join(" ", Arrays.stream(words).map(String::valueOf).toList());
    }

    private RecordingVisitor inspectDisk() throws IOException {
        RecordingVisitor visitor = new RecordingVisitor();
        assertThat(FileStorage.inspect(disk, visitor)).isTrue();
        return visitor;
    }

    private void assertCorruption(String file, long offset, String what) throws IOException {
        assertThat(inspectDisk().of("damage"))
                .singleElement()
                .asString()
                .startsWith(line("damage", file, offset, ""))
                .contains(what);
    }

    private String snapshot(int bytes) throws StorageException {
        Snapshots.commit(storage, 1, 5, Snapshots.content(5, bytes));
        return disk.list().stream()
                .filter(name -> name.endsWith(".snap"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void inspecting_a_directory_that_is_not_a_storage_reports_no_contents() throws Exception {
        MemoryDisk other = new MemoryDisk();
        other.put("notes", new byte[3]);
        RecordingVisitor visitor = new RecordingVisitor();
        assertThat(FileStorage.inspect(other, visitor)).isFalse();
        assertThat(visitor.lines).isEmpty();
    }

    @Test
    void contents_are_reported_in_the_order_in_which_they_were_written() throws Exception {
        storage.append(1, 2, 8, 8, 11, 3, Bytes.EMPTY, Bytes.EMPTY);
        storage.append(2, 2, 9, 9, 12, 4, Bytes.EMPTY, Bytes.EMPTY);
        storage.trim(1, 5, 0, 0);
        snapshot(SnapshotLayout.CHUNK_BYTES);
        disk.put("unknown", new byte[3]);
        String only = JournalFiles.segment(disk, 0);
        List<String> expected = List.of(
                line("identity", Fixture.NODE, JournalFiles.manifest(disk).storageId(), true),
                line("manifest", 1, List.of(only)),
                "trimmed 1 5",
                line("segment", only, Fixture.SEGMENT_BYTES, 0),
                "batch 8192 64",
                "batch 8256 224",
                "promised 1 11 3",
                "promised 2 12 4",
                "record 1 8",
                "record 2 9",
                line("end", only, 8480, 0),
                "other RESERVE 81920",
                "snapshot 1 5 65536",
                "other unknown 3");
        assertThat(inspectDisk().lines).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {IdentityFile.FILE, Manifest.FILE})
    void a_corrupt_unparsable_or_missing_identity_or_manifest_is_reported(String file) throws Exception {
        disk.bytes(file)[20] ^= 1;
        assertCorruption(file, 0, "the next start repairs it");
        disk.bytes(file)[4096 + 20] ^= 1;
        assertCorruption(file, 0, "both copies");
        new RedundantFile(disk, file, file.equals(IdentityFile.FILE) ? IdentityFile.MAGIC : Manifest.MAGIC, 1)
                .write(ByteBuffer.allocate(3));
        assertCorruption(file, 0, "cannot be understood");
        disk.remove(file);
        assertCorruption(file, 0, "missing");
    }

    @Test
    void a_manifest_of_another_storage_is_reported() throws Exception {
        Manifest other =
                Manifest.first(1234, JournalFiles.manifest(disk).segments().get(0));
        new RedundantFile(disk, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT).write(other.encode());
        assertCorruption(Manifest.FILE, 0, "a different storage");
    }

    @Test
    void a_segment_with_records_that_a_stale_manifest_omits_is_reported_as_corruption() throws Exception {
        write(1, 1);
        byte[] old = disk.bytes(Manifest.FILE).clone();
        write(1, 2);
        String second = JournalFiles.segment(disk, 1);
        disk.put(Manifest.FILE, old);
        assertCorruption(second, 0, "MANIFEST is an old copy");
    }

    @Test
    void trimmed_and_preallocated_segments_are_not_reported_as_corruption() throws Exception {
        write(1, 6);
        runBackgroundTasks();
        trim(1, 4);
        assertThat(inspectDisk().of("other"))
                .filteredOn(line -> line.contains(".log"))
                .hasSize(3);
        assertThat(inspectDisk().of("damage")).isEmpty();
    }

    @Test
    void an_unusable_segment_is_reported_and_the_other_segments_are_still_listed() throws Exception {
        write(1, 5);
        String second = JournalFiles.segment(disk, 1);
        disk.bytes(second)[20] ^= 1;
        assertCorruption(second, 0, "one of the two copies");
        disk.bytes(second)[SegmentHeader.COPY_BYTES + 20] ^= 1;
        assertCorruption(second, 0, "both copies");
        disk.put(second, disk.bytes(JournalFiles.segment(disk, 0)).clone());
        assertCorruption(second, 0, "its header specifies a different segment");
        laterFormat(disk.bytes(second));
        assertCorruption(second, 0, "format 9");
        disk.remove(second);
        assertCorruption(second, 0, "missing");
        assertThat(inspectDisk().of("record")).containsExactly("record 1 1", "record 1 2", "record 1 5");
    }

    private static void laterFormat(byte[] segment) {
        ByteBuffer header = ByteBuffer.wrap(segment).order(ByteOrder.LITTLE_ENDIAN);
        header.putShort(10, (short) 9);
        CRC32C crc = new CRC32C();
        crc.update(segment, 0, 80);
        header.putInt(80, (int) crc.getValue());
    }

    /** Recovery copies the journal's last records to a new segment, which has a temporary name at first. */
    @Test
    void a_tail_copy_that_is_not_yet_renamed_is_read_as_its_segment() throws Exception {
        write(1, 1);
        String only = JournalFiles.segment(disk, 0);
        List<String> before = inspectDisk().lines;
        disk.rename(only, TailCopy.unfinished(only));
        assertThat(inspectDisk().lines).isEqualTo(before);
    }

    @Test
    void the_end_of_a_sealed_segment_must_match_the_header_of_the_next_segment() throws Exception {
        write(1, 3);
        String first = JournalFiles.segment(disk, 0);
        String second = JournalFiles.segment(disk, 1);
        int end = JournalFiles.batch(disk, first, 3);
        assertThat(inspectDisk().of("damage")).isEmpty();
        assertThat(inspectDisk().of("end")).hasSize(2).startsWith(line("end", first, end, 0));
        SegmentHeader header = JournalFiles.header(disk, second);
        JournalFiles.rewritePredecessor(disk, second, header.previousSegment(), header.previousCrc() + 1);
        assertCorruption(first, end, "not the one that the next segment refers to");
    }

    @Test
    void a_bad_record_known_to_be_durable_is_corruption_and_later_records_are_still_listed() throws Exception {
        write(1, 2);
        String only = JournalFiles.segment(disk, 0);
        int record = JournalFiles.record(disk, only, 1);
        JournalFiles.damage(disk, only, record);
        assertCorruption(only, record, "although it was durable");
        assertThat(inspectDisk().of("record")).containsExactly("record 1 2");
    }

    @Test
    void corruption_in_the_last_batch_of_a_sealed_segment_is_reported_once() throws Exception {
        write(1, 3);
        String first = JournalFiles.segment(disk, 0);
        int record = JournalFiles.record(disk, first, 2);
        JournalFiles.damage(disk, first, record);
        assertCorruption(first, record, "although it was durable");
        assertThat(inspectDisk().of("end")).startsWith(line("end", first, JournalFiles.batch(disk, first, 3), 0));
    }

    @Test
    void a_bad_record_not_known_to_be_durable_makes_its_entire_batch_a_torn_tail() throws Exception {
        write(1, 2);
        String only = JournalFiles.segment(disk, 0);
        int start = JournalFiles.batch(disk, only, 2);
        String end = line("end", only, start, JournalFiles.batch(disk, only, 3) - start);
        for (int place : new int[] {JournalFiles.record(disk, only, 2), start}) {
            JournalFiles.damage(disk, only, place);
            assertThat(inspectDisk().of("damage")).isEmpty();
            assertThat(inspectDisk().of("end")).containsExactly(end);
        }
    }

    @Test
    void a_bad_record_that_begins_at_the_highest_durability_mark_is_a_torn_tail() throws Exception {
        write(1, 1);
        storage.trim(1, 0, storage.durablePosition(), 0); // The manifest now marks all records so far as durable.
        write(1, 1);
        String only = JournalFiles.segment(disk, 0);
        JournalFiles.damage(disk, only, JournalFiles.batch(disk, only, 2));
        assertThat(inspectDisk().of("damage")).isEmpty();
    }

    @Test
    void old_bytes_after_the_records_of_a_reused_segment_are_not_a_torn_tail() throws Exception {
        write(1, 3);
        trim(1, 2);
        runBackgroundTasks();
        write(1, 3);
        trim(1, 6);
        runBackgroundTasks();
        String last = "";
        while (last.isEmpty() || !JournalFiles.header(disk, last).usedBefore()) {
            write(1, 1);
            last = JournalFiles.segment(
                    disk, JournalFiles.manifest(disk).segments().size() - 1);
        }
        assertThat(inspectDisk().of("damage")).isEmpty();
        assertThat(inspectDisk().of("end")).endsWith(line("end", last, JournalFiles.batch(disk, last, 1), 0));
    }

    @Test
    void a_truncated_segment_is_reported_with_its_expected_size() throws Exception {
        String only = JournalFiles.segment(disk, 0);
        int end = JournalFiles.batch(disk, only, 1);
        JournalFiles.cut(disk, only, end + 3);
        assertCorruption(only, end + 3, "should have " + Fixture.SEGMENT_BYTES);
        assertThat(inspectDisk().of("end")).containsExactly(line("end", only, end, 8));
    }

    @Test
    void a_truncated_snapshot_is_corruption_unless_it_was_dismissed() throws Exception {
        String file = snapshot(100);
        JournalFiles.cut(disk, file, 70);
        assertCorruption(file, 0, file);
        disk.rename(file, file + ".dismissed");
        assertThat(inspectDisk().of("damage")).isEmpty();
        assertThat(inspectDisk().of("other"))
                .containsExactly("other RESERVE 81920", line("other", file + ".dismissed", 70));
    }

    @Test
    void encrypted_files_report_their_key_and_a_forged_record_is_detected_with_that_key() throws Exception {
        Keys keys = new Keys("2026");
        storage.close();
        disk = new MemoryDisk();
        storage = fresh().withKeys(keys);
        Fixture.start(storage);
        write(1, 1);
        String file = snapshot(100);
        assertThat(inspectDisk().of("encrypted")).contains(line("encrypted", file, "2026"));

        String only = JournalFiles.segment(disk, 0);
        JournalFiles.forge(disk, only, 1);
        RecordingVisitor visitor = new RecordingVisitor();
        assertThat(FileStorage.inspect(disk, keys, visitor)).isTrue();
        assertThat(visitor.of("damage"))
                .singleElement()
                .asString()
                .contains(
                        line(only, JournalFiles.record(disk, only, 1)),
                        "modified by a process that did not have the encryption key");
    }
}
