package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.io.RedundantFile;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which obsolete segments are deleted, and when. Also tests the state that a crash during a trim leaves. */
class TrimTest extends SmallSegments {
    @Test
    void obsolete_segments_are_deleted_in_the_background_but_the_active_segment_is_kept() throws Exception {
        write(1, 7);
        List<String> before = disk.journals();
        assertThat(before).hasSizeGreaterThanOrEqualTo(4);
        trim(1, 100);
        assertThat(disk.journals()).containsAll(before);

        runBackgroundTasks();
        assertThat(disk.journals().stream().filter(before::contains)).hasSize(1);
        assertThat(restart()).isEqualTo(List.of(Stored.of(1, 7, 3_000)));
        assertThat(storage.trimmedUpTo(1)).isEqualTo(100);
    }

    @Test
    void a_segment_that_one_group_needs_is_kept_with_all_later_segments() throws Exception {
        write(1, 2);
        write(2, 1);
        write(1, 7);
        trim(1, 100);
        assertThat(restart().get(0)).isEqualTo(Stored.of(2, 3, 3_000));
        trim(2, 2);
        assertThat(restart().get(0)).isEqualTo(Stored.of(2, 3, 3_000));
        trim(2, 3);
        assertThat(restart()).allMatch(record -> record.slotTo() > 8);
    }

    @Test
    void the_segment_of_a_record_without_a_slot_is_kept_until_the_record_is_appended_again() throws Exception {
        new Stored(1, 3, 0, 0, Bytes.utf8("a promise")).appendTo(storage);
        storage.sync();
        long end = storage.durablePosition();
        write(1, 7);
        storage.trim(1, 100, end - 8, 0);
        assertThat(restart()).hasSize(8);
        storage.trim(1, 100, end, 0);
        assertThat(restart()).hasSize(1);
    }

    @Test
    void the_bytes_to_keep_are_the_maximum_of_the_latest_requests_of_all_groups() throws Exception {
        write(1, 9);
        long end = storage.durablePosition();
        storage.trim(2, 0, 0, Long.MAX_VALUE);
        storage.trim(1, 100, end, 0);
        assertThat(storage.read(1, 1, 1, 1, (group, kind, from, to, body) -> {}))
                .isEqualTo(1);
        storage.trim(2, 0, 0, 7_000);
        assertThat(storage.read(1, 1, 1, 1, (group, kind, from, to, body) -> {}))
                .isZero();
        assertThat(restart()).hasSizeBetween(3, 6);
    }

    @Test
    void a_failed_deletion_does_not_fail_the_storage_and_is_retried_at_the_next_start() throws Exception {
        write(1, 13); // seven segments; six will be trimmed, and three of those reused
        disk.deletesFail = true;
        trim(1, 100);
        runBackgroundTasks();
        List<String> left = disk.journals();
        assertThat(left).hasSizeGreaterThanOrEqualTo(4);
        write(1, 1);
        assertThat(restart()).hasSize(2);
        assertThat(disk.journals()).containsAll(left);

        disk.deletesFail = false;
        assertThat(restart()).hasSize(2);
        // the formerly active segment, and the segment to which its tail was copied
        assertThat(disk.journals()).hasSize(2);
        assertThat(disk.journals().stream().filter(left::contains)).hasSize(1);
    }

    /**
     * Mixes the files of two points in time. First, the current directory gets an old manifest, which omits a newer
     * segment. Then an old copy of the directory gets the current manifest, which lists a segment that the copy lacks.
     */
    @Test
    void a_manifest_that_is_older_or_newer_than_the_segments_fails_the_start() throws Exception {
        write(1, 5);
        trim(1, 2); // one segment
        runBackgroundTasks();
        storage.close();
        MemoryDisk old = disk.copy();
        storage = fresh();
        Fixture.start(storage);
        write(1, 4);
        storage.close();

        String newest = disk.journals().stream()
                .filter(name -> !old.journals().contains(name))
                .findFirst()
                .orElseThrow();
        MemoryDisk mixed = disk.copy();
        mixed.put(Manifest.FILE, old.bytes(Manifest.FILE));
        assertThatThrownBy(() -> Fixture.contents(mixed))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining(newest.substring(0, 8))
                .hasMessageContaining("does not list it");

        old.remove(Manifest.FILE);
        old.put(Manifest.FILE, disk.bytes(Manifest.FILE));
        assertThatThrownBy(() -> Fixture.contents(old))
                .isInstanceOfSatisfying(
                        StorageException.class, stop -> assertThat(stop.code()).isEqualTo(Code.MISSING_FILE));
    }

    @Test
    void the_first_segment_must_begin_at_the_position_in_the_manifest() throws Exception {
        write(1, 5);
        trim(1, 2);
        storage.close();
        RedundantFile.Content content = new RedundantFile(disk, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT).read();
        Manifest manifest = Manifest.decode(content);
        Manifest wrong = new Manifest(
                manifest.sequence(),
                manifest.storageId(),
                manifest.bootCount(),
                manifest.durable(),
                manifest.segments(),
                manifest.start() - 8,
                manifest.trims());
        new RedundantFile(disk, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT).write(wrong.encode());
        assertThatThrownBy(() -> Fixture.contents(disk)).hasMessageContaining("does not follow");
    }

    @Test
    void a_newer_segment_at_the_first_position_is_not_mistaken_for_a_trimmed_one() throws Exception {
        storage.close();
        MemoryDisk young = new MemoryDisk();
        storage = on(young);
        Fixture.start(storage);
        storage.close();
        RedundantFile manifest = new RedundantFile(young, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT);
        Manifest empty = Manifest.decode(manifest.read());
        young.bytes(Segment.name(empty.segments().get(0)))[SegmentHeader.BYTES + 2_000] = 1; // simulates a torn write
        storage = on(young);
        Fixture.start(storage);
        write(1, 1);
        storage.close();
        assertThat(empty.durable()).isEqualTo(empty.start());
        List<Long> starts = new ArrayList<>();
        for (long segment : Manifest.decode(manifest.read()).segments()) {
            try (DiskFile file = young.open(Segment.name(segment), false)) {
                starts.add(requireNonNull(SegmentHeader.read(file, "")).logicalStart());
            }
        }
        assertThat(starts)
                .as("only the second segment has records, and it begins where the first does")
                .containsExactly(0L, 0L);

        manifest.write(empty.encode());

        assertThatThrownBy(() -> Fixture.contents(young)).hasMessageContaining("MANIFEST does not list it");
    }

    @Test
    void a_stale_manifest_whose_segments_were_trimmed_does_not_put_the_salvaged_end_in_doubt() throws Exception {
        write(1, 3);
        RedundantFile manifest = new RedundantFile(disk, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT);
        Manifest stale = Manifest.decode(manifest.read());
        write(1, 6);
        trim(1, 100);
        runBackgroundTasks();
        storage.close();
        manifest.write(stale.encode());
        storage = fresh();

        storage.salvage();
        Fixture.TolerantVisitor visitor = Fixture.startToleratingCorruption(storage);

        Stored last = Stored.of(1, 9, 3_000);
        assertThat(visitor.found).endsWith(last);
        assertThat(visitor.lost).as("only the trimmed start is missing").hasSize(1);
    }

    private static void tearSegments(MemoryDisk disk) {
        disk.journals().stream()
                .map(disk::bytes)
                .filter(bytes -> bytes.length > SegmentHeader.BYTES + 2_000 && bytes[48] != 0)
                .forEach(bytes -> bytes[SegmentHeader.BYTES + 2_000] = 1);
    }

    /**
     * A segment without valid records begins at the same journal position as the next segment. To create such a
     * segment, the test lets recovery copy a segment's records to a new segment, and kills the process before the old
     * segment is truncated. Each further kill can leave one more such segment.
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void segments_that_were_sealed_without_valid_records_are_recognized_as_trimmed(int kills) throws Exception {
        for (int operation = 0; operation < 60; operation++) {
            storage.close();
            MemoryDisk young = new MemoryDisk();
            storage = on(young);
            Fixture.start(storage);
            slot = 0;
            write(1, 3);
            storage.close();
            for (int kill = 0; kill < kills; kill++) {
                tearSegments(young);
                young.powerFailsAt = young.operations + operation; // simulates a killed process, not a power loss
                storage = on(young);
                try {
                    Fixture.start(storage);
                } catch (MemoryDisk.PowerLoss killed) {
                    young.processEnds();
                }
                young.powerFailsAt = Integer.MAX_VALUE;
                storage.close();
                background.clear();
            }
            storage = on(young);
            assertThat(Fixture.start(storage)).hasSize(2);
            write(1, 1);
            trim(1, 3);
            storage.close(); // before any file is deleted
            background.clear();
            storage = on(young);
            assertThat(Fixture.start(storage)).extracting(Stored::slotFrom).containsExactly(4L);
        }
    }

    private FileStorage on(MemoryDisk another) {
        return FileStorage.on(another, background::add, another.ids::nextLong).withSegmentBytes(Fixture.SEGMENT_BYTES);
    }

    /**
     * The first segment held only the empty batch that is written at startup, and the fsync of that batch failed. The
     * second segment therefore also begins at journal position 0.
     */
    @Test
    void the_first_segment_can_be_trimmed_even_if_it_never_held_a_durable_record() throws Exception {
        storage.close();
        MemoryDisk young = new MemoryDisk();
        storage = on(young);
        storage.open(NODE, FOUNDING);
        young.forcesFailFrom = young.forces + 1; // fail the fsync of the empty batch
        young.forcesFailTo = young.forces + 2;
        assertThatThrownBy(() -> storage.replay((group, kind, from, to, body) -> {}))
                .isInstanceOf(StorageException.class);
        storage.close();
        background.clear();

        storage = on(young);
        Fixture.start(storage);
        write(1, 1);
        trim(1, 0);
        runBackgroundTasks();
        storage.close();
        assertThat(young.journals()).hasSize(1);
        assertThat(Fixture.contents(young)).hasSize(1);
    }

    @Test
    void reads_continue_after_files_are_deleted_and_those_files_are_closed() throws Exception {
        write(1, 9);
        for (long wanted = 1; wanted <= 8; wanted++) {
            storage.read(1, wanted, wanted, 1, (group, kind, from, to, body) -> {});
        }
        almostFull();
        int open = disk.openFiles;
        trim(1, 6);
        runBackgroundTasks();
        List<Long> found = new ArrayList<>();
        storage.read(1, 1, 9, Long.MAX_VALUE, (group, kind, from, to, body) -> found.add(from));
        assertThat(found).containsExactly(7L, 8L, 9L);
        assertThat(disk.openFiles).isLessThan(open);
    }

    @Test
    void a_file_that_is_trimmed_during_a_read_is_not_reported_as_corrupt() throws Exception {
        write(1, 9);
        almostFull();
        disk.beforeNextRead = () -> {
            try {
                trim(1, 2); // trims only the file that is being read
            } catch (StorageException e) {
                throw new AssertionError(e);
            }
            runBackgroundTasks();
        };
        Fixture.TolerantVisitor reader = new Fixture.TolerantVisitor();
        storage.read(1, 1, 9, Long.MAX_VALUE, reader);
        assertThat(reader.lost).isEmpty();
        assertThat(reader.found).extracting(Stored::slotFrom).containsExactly(3L, 4L, 5L, 6L, 7L, 8L, 9L);
    }

    @Test
    void trimmed_records_are_also_dropped_from_the_index() throws Exception {
        for (int round = 0; round < 50; round++) {
            write(1, 4);
            trim(1, slot);
            runBackgroundTasks();
            assertThat(disk.journals()).hasSizeLessThanOrEqualTo(5);
        }
        assertThat(storage.read(
                        1,
                        1,
                        slot,
                        Long.MAX_VALUE,
                        (group, kind, from, to, body) -> assertThat(from).isGreaterThan(slot - 2)))
                .isEqualTo(slot);
    }

    @Test
    void a_failed_manifest_write_fails_the_storage_and_deletes_no_segment() throws Exception {
        write(1, 7);
        List<String> before = disk.journals();
        disk.forcesFailFrom = disk.forces;
        assertThatThrownBy(() -> trim(1, 100)).isInstanceOf(StorageException.class);
        runBackgroundTasks();
        assertThat(disk.journals()).containsAll(before);
        assertThatThrownBy(storage::sync).isInstanceOf(StorageException.class);
    }

    @Test
    void a_start_deletes_no_trimmed_segment_before_the_manifest_is_durable() throws Exception {
        write(1, 7);
        List<String> before = disk.journals();
        disk.directorySyncsFail = true;
        assertThatThrownBy(() -> trim(1, 100)).isInstanceOf(StorageException.class);
        storage.close();

        // The new manifest is visible. A power loss would bring back the old manifest, which lists the trimmed
        // segments.
        storage = fresh();
        assertThatThrownBy(() -> storage.open(NODE, FOUNDING)).isInstanceOf(StorageException.class);
        assertThat(disk.journals()).containsAll(before);

        disk.directorySyncsFail = false;
        assertThat(restart()).isEqualTo(List.of(Stored.of(1, 7, 3_000)));
        assertThat(disk.journals().stream().filter(before::contains)).hasSize(1);
    }

    @Test
    void the_boot_count_continues_from_the_journal_if_the_manifest_has_a_lower_one() throws Exception {
        byte[] first = disk.bytes(Manifest.FILE).clone();
        for (int life = 2; life <= 5; life++) {
            restart();
        }
        storage.close();
        disk.put(Manifest.FILE, first);
        storage = fresh();
        assertThat(storage.open(NODE, FOUNDING).bootCount()).isEqualTo(6);
        Fixture.replay(storage);
    }
}
