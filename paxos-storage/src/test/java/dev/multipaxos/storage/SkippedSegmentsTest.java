package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.DamageListener;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.Fixture.TolerantVisitor;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.directory.MemoryDisk.PowerLoss;
import dev.multipaxos.storage.directory.MemoryDisk.Survivors;
import dev.multipaxos.storage.format.JournalFiles;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentSummary;
import dev.multipaxos.util.SkippingVisitor;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a replay skips only segments that the visitor does not need, and that their records stay usable. */
@Timeout(120)
class SkippedSegmentsTest {
    private static final int SEGMENT_BYTES = SegmentSummary.SEGMENT_BYTES_MIN + (256 << 10);
    private static final int RECORD_BYTES = 100_000;
    private static final int SLOTS_PER_SEGMENT = 12;
    private static final Stored PROMISE = Stored.of(1, 0, 10);

    private MemoryDisk disk = new MemoryDisk();
    private int segmentBytes = SEGMENT_BYTES;
    private @Nullable Keys keys;
    private FileStorage storage = Fixture.on(disk);
    private final List<Stored> written = new ArrayList<>();

    /** Needs no slot up to a given one, in any group. */
    private static class Restored implements SkippingVisitor {
        final TolerantVisitor visited = new TolerantVisitor();
        private final long slot;

        Restored(long slot) {
            this.slot = slot;
        }

        @Override
        public long coveredUpTo(int group) {
            return slot;
        }

        @Override
        public boolean allowsSkipping(int group, int kind, Bytes body) {
            return true;
        }

        @Override
        public void record(int group, int kind, long slotFrom, long slotTo, Bytes body) {
            visited.record(group, kind, slotFrom, slotTo, body);
        }

        @Override
        public void damaged(int group, long slotFrom, long slotTo, long round, int node) {
            visited.damaged(group, slotFrom, slotTo, round, node);
        }
    }

    @AfterEach
    void close() {
        storage.close();
    }

    private TolerantVisitor restart(Restored visitor) throws IOException {
        storage.close();
        storage = Fixture.with(keys, Fixture.on(disk).withSegmentBytes(segmentBytes));
        storage.open(Fixture.NODE, Fixture.FOUNDING);
        storage.replay(visitor);
        return visitor.visited;
    }

    private TolerantVisitor restart(long restoredSlot) throws IOException {
        return restart(new Restored(restoredSlot));
    }

    private void write(Stored record) throws IOException {
        record.appendTo(storage);
        storage.sync();
        written.add(record);
    }

    private void writeSlots(long first, long last) throws IOException {
        for (long slot = first; slot <= last; slot++) {
            write(Stored.of(1, slot, RECORD_BYTES));
        }
    }

    /** Copies the promise and trims no slot, as a node does after an unverified snapshot. */
    private void restate() throws IOException {
        long position = storage.durablePosition();
        write(PROMISE);
        storage.trim(1, 0, position, Long.MAX_VALUE);
    }

    /** Writes a promise, the slots up to the given one, and a copy of the promise. */
    private void writeLog(long slots) throws IOException {
        restart(0);
        write(PROMISE);
        writeSlots(1, slots);
        restate();
    }

    private TolerantVisitor read(long first, long last) throws IOException {
        TolerantVisitor visitor = new TolerantVisitor();
        for (long from = first; from <= last; ) {
            long readTo = storage.read(1, from, last, 3 * RECORD_BYTES, visitor);
            assertThat(readTo).isGreaterThanOrEqualTo(from);
            from = readTo + 1;
        }
        return visitor;
    }

    private static List<Long> slots(TolerantVisitor visitor) {
        return visitor.found.stream().map(Stored::slotTo).toList();
    }

    private List<Stored> writtenSlots() {
        return written.stream().filter(record -> record.slotTo() > 0).toList();
    }

    private long bytesReadByRestart(long restoredSlot) throws IOException {
        long before = disk.bytesRead;
        restart(restoredSlot);
        return disk.bytesRead - before;
    }

    private void damageSummary(int segment) throws IOException {
        int end = JournalFiles.header(disk, JournalFiles.segment(disk, segment + 1))
                .previousEnd();
        JournalFiles.damage(disk, JournalFiles.segment(disk, segment), SegmentHeader.roundUp(end));
    }

    @Test
    void a_restart_reads_only_a_few_pages_of_each_segment_that_the_state_covers() throws IOException {
        writeLog(2 * SLOTS_PER_SEGMENT + 1);
        long shortLog = bytesReadByRestart(2 * SLOTS_PER_SEGMENT + 1);
        storage.close();
        disk = new MemoryDisk();
        writeLog(12 * SLOTS_PER_SEGMENT + 1);

        long longLog = bytesReadByRestart(12 * SLOTS_PER_SEGMENT + 1);

        assertThat(longLog - shortLog).isLessThan(10 * (32 << 10));
        assertThat(bytesReadByRestart(0)).isGreaterThan(12L * SLOTS_PER_SEGMENT * RECORD_BYTES);
    }

    @Test
    void the_replay_begins_with_the_first_segment_that_has_a_later_slot() throws IOException {
        writeLog(40);

        assertThat(slots(restart(24))).startsWith(25L).endsWith(40L, 0L);
        assertThat(slots(restart(23))).startsWith(13L);
        assertThat(restart(SkippingVisitor.NEEDS_ALL).found).isEqualTo(written);
    }

    @Test
    void an_early_vote_for_a_later_slot_is_replayed_with_everything_after_it() throws IOException {
        writeLog(14);
        write(Stored.of(1, 99, 10));
        writeSlots(15, 40);
        restate();

        assertThat(slots(restart(40))).startsWith(13L, 14L, 0L, 99L, 15L).hasSize(31);
    }

    /** Each of these votes may have a higher ballot than the last copy of the promise. */
    @Test
    void votes_after_the_last_copy_of_the_promise_are_replayed_although_the_state_covers_them() throws IOException {
        writeLog(14);
        writeSlots(15, 40);
        storage.trim(2, 0, storage.durablePosition(), Long.MAX_VALUE);
        storage.idle();

        assertThat(slots(restart(40))).startsWith(13L).endsWith(40L);
    }

    @Test
    void a_group_that_has_not_copied_its_promise_keeps_its_segment_in_the_replay() throws IOException {
        writeLog(14);
        Stored otherPromise = Stored.of(2, 0, 10);
        write(otherPromise);
        writeSlots(15, 40);
        restate();

        assertThat(restart(40).found).contains(otherPromise).doesNotContain(Stored.of(1, 12, RECORD_BYTES));
    }

    @Test
    void nothing_is_skipped_if_the_copy_of_the_promise_is_corrupt() throws IOException {
        writeLog(24);
        storage.idle();
        String last = JournalFiles.segment(disk, 1);
        writeSlots(25, 26);
        JournalFiles.damage(disk, last, JournalFiles.record(disk, last, SLOTS_PER_SEGMENT));

        TolerantVisitor visitor = restart(26);

        assertThat(visitor.found).startsWith(PROMISE).hasSize(27);
        assertThat(visitor.lost).hasSize(1);
    }

    @Test
    void nothing_is_skipped_if_the_visitor_rejects_a_copy() throws IOException {
        writeLog(14);

        TolerantVisitor visitor = restart(new Restored(14) {
            @Override
            public boolean allowsSkipping(int group, int kind, Bytes body) {
                return !body.equals(PROMISE.body());
            }
        });

        assertThat(visitor.found).isEqualTo(written);
    }

    @Test
    void the_first_read_of_a_skipped_slot_scans_only_the_segment_of_that_slot() throws IOException {
        writeLog(50);
        restart(50);
        long before = disk.bytesRead;

        storage.read(1, 14, 50, 1, new TolerantVisitor());
        assertThat(disk.bytesRead - before).isBetween((long) RECORD_BYTES, 2L * SEGMENT_BYTES);

        before = disk.bytesRead;
        assertThat(slots(read(20, 20))).containsExactly(20L);
        assertThat(disk.bytesRead - before).isLessThan(3 * RECORD_BYTES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void all_records_of_skipped_slots_are_read_in_order(boolean isEncrypted) throws IOException {
        keys = isEncrypted ? new Keys("first") : null;
        writeLog(26);
        write(Stored.of(1, 3, 10));
        writeSlots(27, 38);
        write(Stored.of(1, 3, 11));
        restate();

        assertThat(slots(restart(38))).startsWith(37L);

        assertThat(read(1, 38).found).containsExactlyInAnyOrderElementsOf(writtenSlots());
        assertThat(read(3, 3).found).map(record -> record.body().length()).containsExactly(RECORD_BYTES, 10, 11);
    }

    @Test
    void a_segment_without_a_summary_is_scanned_but_not_replayed() throws IOException {
        writeLog(40);
        damageSummary(1);

        assertThat(slots(restart(40))).startsWith(37L);
        assertThat(read(1, 40).found).isEqualTo(writtenSlots());
    }

    @Test
    void a_corrupt_segment_without_a_summary_is_replayed() throws IOException {
        writeLog(40);
        damageSummary(1);
        String second = JournalFiles.segment(disk, 1);
        JournalFiles.damage(disk, second, JournalFiles.record(disk, second, 1));

        TolerantVisitor visitor = restart(40);

        assertThat(slots(visitor)).startsWith(13L, 15L);
        assertThat(visitor.lost).map(Fixture.Lost::slotTo).containsExactly(14L);
    }

    @Test
    void a_segment_that_a_restart_has_sealed_gets_a_summary() throws IOException {
        restart(0);
        writeSlots(1, SLOTS_PER_SEGMENT);
        restart(0);
        restate();
        String first = JournalFiles.segment(disk, 0);
        JournalFiles.damage(disk, first, JournalFiles.record(disk, first, 1));

        assertThat(slots(restart(SLOTS_PER_SEGMENT))).containsExactly(12L, 0L);
    }

    @Test
    void a_read_reports_the_slots_of_a_corrupt_record_or_header_in_a_skipped_segment() throws IOException {
        writeLog(26);
        String second = JournalFiles.segment(disk, 1);
        JournalFiles.damage(disk, second, JournalFiles.record(disk, second, 1));
        JournalFiles.damage(disk, second, JournalFiles.batch(disk, second, 6));
        assertThat(restart(26).lost).isEmpty();

        TolerantVisitor visitor = read(1, 26);

        assertThat(visitor.lost).map(Fixture.Lost::slotTo).containsOnly(14L, 19L);
        assertThat(slots(visitor)).hasSize(24).doesNotContain(14L, 19L);
    }

    @Test
    void a_read_reports_any_slot_of_a_skipped_segment_that_has_lost_two_consecutive_headers() throws IOException {
        writeLog(26);
        String second = JournalFiles.segment(disk, 1);
        int header = JournalFiles.batch(disk, second, 3);
        JournalFiles.damage(disk, second, JournalFiles.batch(disk, second, 4));
        JournalFiles.damage(disk, second, header);
        restart(26);

        assertThat(read(1, 12).lost).isEmpty();
        assertThat(read(13, 13).lost).isNotEmpty();
        assertThat(read(16, 16).lost).isNotEmpty();
    }

    @Test
    void the_scrubber_verifies_skipped_segments_without_waiting_for_its_interval()
            throws IOException, ExecutionException, InterruptedException {
        writeLog(26);
        storage.close();
        String second = JournalFiles.segment(disk, 1);
        JournalFiles.damage(disk, second, JournalFiles.record(disk, second, 1));
        CompletableFuture<String> reported = new CompletableFuture<>();
        storage = Fixture.on(disk).withScrub(Long.MAX_VALUE / 2, Duration.ofDays(1));
        storage.watch(new DamageListener() {
            @Override
            public void journalDamaged(String where, long upTo) {
                reported.complete(where);
            }

            @Override
            public void snapshotDamaged(SnapshotStore.Id id) {}
        });

        storage.open(Fixture.NODE, Fixture.FOUNDING);
        storage.replay(new Restored(26));

        assertThat(reported.get()).contains(second);
    }

    @Test
    void a_trim_removes_exactly_the_obsolete_skipped_segments() throws IOException {
        writeLog(40);
        restart(40);
        read(1, 1);

        storage.trim(1, 23, 0, 0);

        assertThat(storage.read(1, 1, 12, 1, new TolerantVisitor())).isZero();
        assertThat(read(13, 40).found).isEqualTo(writtenSlots().subList(12, 40));
    }

    @Test
    void a_segment_that_is_trimmed_during_its_first_read_is_not_reported_as_corrupt() throws IOException {
        writeLog(26);
        restart(26);
        disk.beforeNextRead = () -> {
            try {
                storage.trim(1, 12, 0, 0);
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        };
        TolerantVisitor visitor = new TolerantVisitor();

        storage.read(1, 1, 13, Long.MAX_VALUE, visitor);

        assertThat(visitor.lost).isEmpty();
        assertThat(slots(visitor)).containsExactly(13L);
    }

    @Test
    void a_read_fails_if_a_skipped_segment_cannot_be_opened() throws IOException {
        writeLog(26);
        restart(26);
        disk.unopenable = JournalFiles.segment(disk, 0);

        assertThatThrownBy(() -> storage.read(1, 1, 26, Long.MAX_VALUE, new TolerantVisitor()))
                .hasRootCauseMessage("too many open files");
    }

    @Test
    void the_last_batch_is_replayed_so_that_the_next_header_describes_it() throws IOException {
        restart(0);
        writeSlots(1, SLOTS_PER_SEGMENT);
        storage.trim(1, 0, storage.durablePosition(), Long.MAX_VALUE);
        Stored.of(1, 13, RECORD_BYTES).appendTo(storage); // This begins a segment, but is not written.
        disk = disk.copy();
        restart(SLOTS_PER_SEGMENT);
        String first = JournalFiles.segment(disk, 0);
        JournalFiles.damage(disk, first, JournalFiles.batch(disk, first, SLOTS_PER_SEGMENT));

        assertThat(restart(SkippingVisitor.NEEDS_ALL).lost)
                .containsExactly(new Fixture.Lost(1, 12, 12, 5, Fixture.NODE));
    }

    @Test
    void the_inspection_accepts_summaries_and_reads_all_segments() throws IOException {
        writeLog(26);
        List<String> damage = new ArrayList<>();
        FileStorage.inspect(disk, (file, offset, what) -> damage.add(file));
        assertThat(damage).isEmpty();

        String first = JournalFiles.segment(disk, 0);
        JournalFiles.damage(disk, first, JournalFiles.record(disk, first, 2));
        FileStorage.inspect(disk, (file, offset, what) -> damage.add(file));
        assertThat(damage).containsExactly(first);
    }

    @Tag("slow")
    @Test
    void random_journals_yield_the_same_reads_with_and_without_skipping() throws IOException {
        segmentBytes = 64 << 10;
        for (int seed = 0; seed < 30; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            storage.close();
            disk = new MemoryDisk();
            written.clear();
            restart(0);
            for (int slot = 1; slot <= 200; slot++) {
                write(Stored.of(1, slot, random.nextInt(4000)));
                if (random.nextInt(10) == 0) {
                    write(Stored.of(1, 1 + random.nextInt(slot + 5), random.nextInt(4000)));
                }
            }
            restate();
            assertThat(restart(150 + random.nextInt(60)).found).hasSizeLessThan(written.size() / 2);
            for (int i = 0; i < 30; i++) {
                long from = 1L + random.nextInt(200);
                TolerantVisitor visitor = new TolerantVisitor();
                long to = storage.read(1, from, from + random.nextInt(200), random.nextInt(200_000), visitor);
                assertThat(to).isGreaterThanOrEqualTo(from);
                assertThat(visitor.found)
                        .as("seed %d", seed)
                        .isEqualTo(written.stream()
                                .filter(record -> from <= record.slotTo() && record.slotTo() <= to)
                                .toList());
            }
        }
    }

    @Tag("extended")
    @Test
    void a_power_loss_at_any_operation_of_a_rollover_a_trim_or_a_restart_loses_no_record() throws IOException {
        writeLog(2 * SLOTS_PER_SEGMENT);
        storage.close();
        MemoryDisk start = disk;
        List<Stored> before = List.copyOf(written);
        boolean isComplete = false;
        for (int operation = 0; !isComplete; operation++) {
            MemoryDisk failing = start.copy();
            failing.powerFailsAt = operation;
            disk = failing;
            written.clear();
            written.addAll(before);
            try {
                restart(24);
                writeSlots(25, 38);
                restate();
                isComplete = true;
            } catch (PowerLoss | IOException e) {
                assertThat(failing.operations).as("%s", e).isGreaterThan(operation);
            }
            MemoryDisk survivor = failing.afterPowerLoss(Survivors.ANYTHING, new SplittableRandom(operation));
            failing.processEnds();
            disk = survivor;
            int slots = writtenSlots().size();

            TolerantVisitor visitor = restart(slots);

            assertThat(visitor.lost).isEmpty();
            assertThat(visitor.found).contains(PROMISE).doesNotContain(Stored.of(1, 1, RECORD_BYTES));
            assertThat(read(1, slots).found).isEqualTo(writtenSlots());
            storage.close();
        }
    }
}
