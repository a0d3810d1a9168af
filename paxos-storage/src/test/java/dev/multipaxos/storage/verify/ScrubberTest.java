package dev.multipaxos.storage.verify;

import static dev.multipaxos.storage.Snapshots.commit;
import static dev.multipaxos.storage.Snapshots.content;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.DurableStorage.DamageListener;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.JournalFiles;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SlotIndex;
import dev.multipaxos.storage.snapshot.FileSnapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the scrubber rereads stored data and reports corruption before the data is needed. */
@Timeout(120)
class ScrubberTest {

    private final MemoryDisk disk = new MemoryDisk();
    private final FileStorage storage = Fixture.on(disk);
    private final ReportedDamage reported = new ReportedDamage();

    /** Records the reported corruption. */
    private static final class ReportedDamage implements DamageListener {
        final List<String> places = new ArrayList<>();
        final List<Long> positions = new ArrayList<>();
        final List<SnapshotStore.Id> snapshots = new ArrayList<>();

        @Override
        public void journalDamaged(String where, long upTo) {
            places.add(where);
            positions.add(upTo);
        }

        @Override
        public void snapshotDamaged(SnapshotStore.Id id) {
            snapshots.add(id);
        }

        boolean isClean() {
            return places.isEmpty() && snapshots.isEmpty();
        }
    }

    /** Writes four segments, of which the last is active, and a snapshot. */
    @BeforeEach
    void start() throws StorageException {
        storage.watch(reported);
        Fixture.start(storage);
        for (int slot = 1; disk.journals().size() < 4 + 1; slot++) { // plus one preallocated segment
            Stored.of(1, slot, 900).appendTo(storage);
            storage.sync();
        }
        commit(storage, 1, 5, content(5, 600_000));
    }

    @AfterEach
    void close() {
        storage.close();
    }

    /** {@return the number of steps of one complete scrub pass} */
    private int round() {
        int steps = 1;
        while (storage.scrubStep()) {
            steps++;
        }
        return steps;
    }

    private List<String> sealed() {
        return disk.journals().stream()
                .filter(name -> {
                    SegmentHeader header = header(name);
                    return header != null && disk.journals().stream().anyMatch(other -> follows(other, header));
                })
                .toList();
    }

    private boolean follows(String name, SegmentHeader header) {
        SegmentHeader next = header(name);
        return next != null && next.previousSegment() == header.segment();
    }

    private @Nullable SegmentHeader header(String name) {
        try {
            return SegmentHeader.read(disk.open(name, false), name);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private int end(String name) {
        SegmentHeader header = Objects.requireNonNull(header(name));
        return disk.journals().stream()
                .filter(other -> follows(other, header))
                .mapToInt(other -> Objects.requireNonNull(header(other)).previousEnd())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void intact_files_are_read_completely_and_no_corruption_is_reported() {
        assertThat(sealed()).hasSize(3);
        assertThat(round()).isGreaterThan(3 * 2 + 600_000 / Scrubber.STEP_BYTES);
        assertThat(round()).isGreaterThan(3 * 2);
        assertThat(reported.isClean()).isTrue();
    }

    @Test
    void a_report_of_corruption_in_a_sealed_segment_includes_the_end_position_of_the_segment() {
        for (String name : sealed()) {
            SegmentHeader header = Objects.requireNonNull(header(name));
            byte[] bytes = disk.bytes(name);
            for (int at = SegmentHeader.BYTES; at < end(name); at += 61) {
                bytes[at] ^= 4;
                round();
                bytes[at] ^= 4;
                assertThat(reported.places).as("byte " + at).hasSize(1);
                assertThat(reported.places.get(0)).contains(name).contains("offset ");
                assertThat(reported.positions).containsExactly(header.logicalStart() + end(name) - SegmentHeader.BYTES);
                reported.places.clear();
                reported.positions.clear();
            }
        }
        assertThat(reported.snapshots).isEmpty();
    }

    @Test
    void two_corrupt_header_copies_and_a_truncated_file_are_reported() {
        String name = sealed().get(0);
        byte[] before = disk.bytes(name).clone();
        disk.bytes(name)[20] ^= 1;
        disk.bytes(name)[SegmentHeader.COPY_BYTES + 20] ^= 1;
        round();
        assertThat(reported.places).hasSize(1);
        disk.put(name, Arrays.copyOf(before, halfOf(before)));
        round();
        assertThat(reported.places).hasSize(2);
    }

    private static int halfOf(byte[] bytes) {
        return SegmentHeader.BYTES + (bytes.length - SegmentHeader.BYTES) / 2;
    }

    @Test
    void the_active_segment_is_not_scrubbed() throws Exception {
        List<String> sealed = sealed();
        for (String name : disk.journals()) {
            if (!sealed.contains(name)) {
                disk.bytes(name)[SegmentHeader.BYTES + 100] ^= 1;
            }
        }
        round();
        assertThat(reported.isClean()).isTrue();
    }

    @Test
    void a_corrupt_snapshot_is_reported_and_is_no_longer_returned_as_the_latest() throws Exception {
        SnapshotStore.Id id = Objects.requireNonNull(storage.snapshots().latest(1));
        String file = snapshots(disk).get(0);
        disk.bytes(file)[500_000] ^= 1;
        round();
        assertThat(reported.snapshots).containsExactly(id);
        assertThat(reported.places).isEmpty();
        assertThatThrownBy(() -> storage.snapshots().latest(1))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.code()).isEqualTo(Code.DAMAGED));

        commit(storage, 1, 5, content(6, 100));
        reported.snapshots.clear();
        round();
        assertThat(reported.isClean()).isTrue();
    }

    @Test
    void a_snapshot_that_is_replaced_during_a_scrub_is_deleted_at_the_next_step() throws Exception {
        MemoryDisk empty = new MemoryDisk();
        try (FileStorage other = Fixture.on(empty)) {
            other.watch(reported);
            Fixture.start(other);
            commit(other, 1, 5, content(5, 600_000));
            assertThat(other.scrubStep()).isTrue();
            commit(other, 1, 6, content(6, 600_000));
            assertThat(snapshots(empty)).hasSize(2);
            assertThat(other.scrubStep()).isFalse();
            assertThat(snapshots(empty)).hasSize(1);
        }
        assertThat(reported.isClean()).isTrue();
    }

    private static List<String> snapshots(MemoryDisk disk) {
        return disk.list().stream().filter(name -> name.endsWith(".snap")).toList();
    }

    @Test
    void files_that_another_program_deletes_during_a_scrub_are_reported() {
        List<String> sealed = sealed();
        storage.scrubStep(); // opens the first segment
        sealed.forEach(disk::remove);
        round();
        round();
        assertThat(reported.isClean()).isFalse();
    }

    @Test
    void a_segment_that_is_larger_than_a_step_is_read_to_its_end() throws Exception {
        MemoryDisk large = new MemoryDisk();
        try (FileStorage other = Fixture.on(large).withSegmentBytes(2 * Scrubber.STEP_BYTES)) {
            other.watch(reported);
            Fixture.start(other);
            for (int slot = 1; slot <= 6; slot++) {
                Stored.of(1, slot, 100_000).appendTo(other);
                other.sync();
            }
            String first = JournalFiles.segment(large, 0);
            int last = JournalFiles.record(large, first, 5);
            JournalFiles.damage(large, first, last);
            while (other.scrubStep()) {
                assertThat(reported.isClean()).isTrue();
            }
            assertThat(reported.places).containsExactly(large.describe(first) + ": offset " + last);
        }
    }

    @Test
    void an_unreadable_snapshot_is_reported() throws Exception {
        SnapshotStore.Id id = Objects.requireNonNull(storage.snapshots().latest(1));
        disk.unreadable = snapshots(disk).get(0);
        disk.unreadableAt = 100_000;
        round();
        assertThat(reported.snapshots).containsExactly(id);
    }

    @Test
    void no_file_stays_open_after_a_round_or_after_a_close_in_the_middle_of_one() {
        int open = disk.openFiles;
        round();
        assertThat(disk.openFiles).isEqualTo(open);
        disk.readsPastCache = false;
        assertThat(storage.scrubStep()).isTrue();
        storage.close();
        assertThat(disk.openFiles).isZero();
    }

    @Test
    void the_scrubber_obeys_its_rate_limit_and_pauses_between_rounds() throws Exception {
        Duration interval = Duration.ofHours(7);
        Scrubber.Schedule schedule = new Scrubber.Schedule(1000, interval);
        List<Long> pauses = new ArrayList<>();
        SlotIndex index = new SlotIndex();
        try (FileStorage other = Fixture.on(new MemoryDisk())) {
            Fixture.start(other);
            FileSnapshots snapshots = (FileSnapshots) other.snapshots();
            byte[] content = content(1, 1_000_000);
            commit(other, 1, 1, content);
            IdentityFile identityFile = new IdentityFile(Fixture.NODE, 1, Fixture.FOUNDING);
            try (Scrubber scrubber = new Scrubber(disk, index, snapshots, identityFile, reported)) {
                scrubber.run(schedule, nanos -> {
                    pauses.add(nanos);
                    return pauses.size() < 7;
                });
            }
        }
        assertThat(pauses.get(0)).isEqualTo(interval.toNanos());
        assertThat(pauses.subList(1, 5).stream().mapToLong(Long::longValue).sum())
                .isEqualTo(Duration.ofSeconds(1_000_000 / 1000).toNanos());
        assertThat(pauses.get(5)).isEqualTo(interval.toNanos());
        assertThat(pauses.get(6))
                .isEqualTo(Duration.ofMillis(Scrubber.STEP_BYTES).toNanos());
    }

    @Tag("long")
    @Test
    @Tag("slow")
    void the_scrubber_thread_finds_corruption_on_a_real_disk_while_records_are_appended(@TempDir Path directory)
            throws Exception {
        CountDownLatch found = new CountDownLatch(1);
        List<String> where = new ArrayList<>();
        try (FileStorage real = FileStorage.at(directory)
                .withSegmentBytes(Fixture.SEGMENT_BYTES)
                .withScrub(Long.MAX_VALUE / 2, Duration.ofMillis(1))) {
            real.watch(new DamageListener() {
                @Override
                public void journalDamaged(String place, long upTo) {
                    where.add(place);
                    found.countDown();
                }

                @Override
                public void snapshotDamaged(SnapshotStore.Id id) {
                    where.add(id.toString());
                }
            });
            Fixture.start(real);
            int slot = 1;
            for (; slot < 200; slot++) {
                Stored.of(1, slot, 900).appendTo(real);
                real.sync();
                commit(real, 1, slot, content(slot, 1000));
            }
            assertThat(where).isEmpty();
            Path first = first(directory);
            byte[] bytes = Files.readAllBytes(first);
            bytes[SegmentHeader.BYTES + 200] ^= 1;
            Files.write(first, bytes);
            while (!found.await(1, TimeUnit.MILLISECONDS)) {
                Stored.of(1, slot++, 10).appendTo(real);
                real.sync();
            }
            assertThat(where.get(0)).contains(first.toString());
        }
    }

    private static Path first(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                if (!Segment.isName(file.getFileName().toString())) {
                    continue; // a snapshot may be deleted concurrently
                }
                byte[] bytes = Files.readAllBytes(file);
                if (bytes.length >= SegmentHeader.BYTES // a spare segment that is being created may be empty
                        && ByteBuffer.wrap(bytes).getLong(48) == 0
                        && ByteBuffer.wrap(bytes).getLong(0) != 0) {
                    return file;
                }
            }
        }
        throw new AssertionError("no first segment");
    }

    @Tag("long")
    @Test
    void close_does_not_wait_for_a_pause_and_leaves_no_thread(@TempDir Path directory) throws Exception {
        FileStorage real = FileStorage.at(directory).withScrub(1, Duration.ofDays(1));
        Fixture.start(real);
        commit(real, 1, 1, content(1, 600_000));
        assertThat(scrubbers()).isEqualTo(1);
        real.close();
        assertThat(scrubbers()).isZero();

        FileStorage slow = FileStorage.at(directory).withScrub(1, Duration.ofNanos(1));
        Fixture.start(slow);
        slow.close(); // a step of 256 KiB is followed by a pause of three days
        assertThat(scrubbers()).isZero();
    }

    @Tag("long")
    @Test
    void scrubbing_can_be_disabled_and_invalid_settings_are_rejected(@TempDir Path directory) throws Exception {
        try (FileStorage real = FileStorage.at(directory).withScrub(0, Duration.ofDays(1))) {
            Fixture.start(real);
            assertThat(scrubbers()).isZero();
        }
        FileStorage any = FileStorage.at(directory);
        assertThatThrownBy(() -> any.withScrub(-1, Duration.ofDays(1))).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> any.withScrub(1, Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void the_scrubber_thread_pauses_before_its_first_round() throws Exception {
        storage.close();
        try (FileStorage scrubbed = Fixture.on(disk).withScrub(1, Duration.ofDays(1))) {
            Fixture.start(scrubbed);
            long read = disk.bytesRead;
            Thread thread = Thread.getAllStackTraces().keySet().stream()
                    .filter(any -> any.getName().equals("paxos-storage-scrub"))
                    .findFirst()
                    .orElseThrow();
            while (thread.getState() != Thread.State.TIMED_WAITING && disk.bytesRead == read && !Thread.interrupted()) {
                Thread.onSpinWait();
            }
            assertThat(disk.bytesRead).isEqualTo(read);
        }
    }

    private static long scrubbers() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("paxos-storage-scrub"))
                .count();
    }
}
