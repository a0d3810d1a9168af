package dev.multipaxos.storage.directory;

import static dev.multipaxos.storage.Fixture.SEGMENT_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DiskSpace.Level;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.SmallSegments;
import dev.multipaxos.storage.directory.MemoryDisk.Survivors;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests when the next segment is preallocated, how much space the preallocation needs, and which state a failed
 * preallocation leaves. A preallocated segment is called a spare. The reserve is a file that holds space for use on a
 * full disk, and the small files are the identity file and the manifest.
 */
class SegmentPreallocatorTest extends SmallSegments {

    /** The outcome of a preallocation. */
    enum Outcome {
        MADE,
        NO_ROOM,
        REFUSED,
        THROWS
    }

    /** Sets the thresholds for free space so low that only a failed file creation marks the disk as full. */
    @Override
    public FileStorage fresh() {
        return super.fresh().withSpaceWatermarks(2, 1);
    }

    private void setFreeBytes(long bytes) {
        disk.capacity = disk.used() + bytes;
    }

    private MemoryDisk durable() {
        return disk.afterPowerLoss(Survivors.NOTHING, new SplittableRandom(1));
    }

    /**
     * Trims the segment that formatting created. That segment is never reused.
     *
     * @return the segment that is active afterwards
     */
    private String dropTheFirstSegment() throws Exception {
        write(1, 3);
        trim(1, 2);
        runBackgroundTasks();
        return disk.journals().stream()
                .filter(name -> !disk.spares().contains(name))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Trims some segments. Afterwards, the only pending background work is the work that this trim has scheduled.
     *
     * @return the first trimmed segment
     */
    private String trimSegments(int count) throws Exception {
        String first = dropTheFirstSegment();
        write(1, 2 * count);
        runBackgroundTasks();
        trim(1, slot - 1);
        return first;
    }

    @Test
    void a_spare_is_durable_with_its_full_size_before_it_is_needed() throws Exception {
        write(1, 2);
        setFreeBytes(
                // Leave no space for the reserve file, because creating that file would fsync the directory.
                SEGMENT_BYTES + DiskReserve.SMALL_BYTES);
        runBackgroundTasks();
        assertThat(disk.spares()).hasSize(1);
        assertThat(durable().bytes(disk.spares().get(0)).length).isEqualTo(SEGMENT_BYTES);
    }

    @Test
    void a_spare_does_not_use_the_space_that_the_small_files_need() throws Exception {
        write(1, 2);
        setFreeBytes(SEGMENT_BYTES + DiskReserve.SMALL_BYTES - 1);
        runBackgroundTasks();
        assertThat(disk.spares()).isEmpty();
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
    }

    @Test
    void a_disk_without_space_for_the_reserve_and_the_small_files_is_full() throws Exception {
        write(1, 2);
        setFreeBytes(0);
        storage.require(Bytes.utf8("takes space from the reserve"));
        setFreeBytes(2 * (SEGMENT_BYTES + DiskReserve.SMALL_BYTES) - 1);
        runBackgroundTasks();
        assertThat(disk.spares()).hasSize(1);
        assertThat(disk.bytes(DiskReserve.FILE)).hasSize(SEGMENT_BYTES);
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
    }

    @Test
    void a_disk_is_full_once_the_journal_takes_the_last_free_space() throws Exception {
        write(1, 2);
        setFreeBytes(SEGMENT_BYTES + DiskReserve.SMALL_BYTES - 1);
        write(1, 1);
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
    }

    @Test
    void no_background_work_is_scheduled_while_a_spare_and_the_reserve_exist() throws Exception {
        write(1, 2);
        runBackgroundTasks();
        Stored.of(1, ++slot, 10).appendTo(storage);
        storage.sync();
        assertThat(background).isEmpty();
    }

    @Test
    void a_spare_that_cannot_be_filled_leaves_no_file() throws Exception {
        write(1, 2);
        int open = disk.openFiles;
        disk.writesFailFrom = disk.writes;
        runBackgroundTasks();
        assertThat(disk.journals()).hasSize(1);
        assertThat(disk.openFiles).isEqualTo(open);
    }

    @Test
    void no_spare_is_written_after_the_storage_is_closed() throws Exception {
        write(1, 2);
        storage.close();
        int writes = disk.writes;
        runBackgroundTasks();
        assertThat(disk.writes).isEqualTo(writes);
        assertThat(disk.journals()).hasSize(1);
        assertThat(disk.openFiles).isZero();
    }

    /** Each call to {@code idle} checks once whether the failed preallocation should be retried. */
    @Test
    void a_rejected_preallocation_is_retried_at_the_sixteenth_check_and_the_disk_is_full_until_then() throws Exception {
        write(1, 2);
        disk.beforeNextSegment = () -> {};
        runBackgroundTasks();
        for (int i = 0; i < 16; i++) {
            assertThat(background).isEmpty();
            storage.idle();
        }
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
        runBackgroundTasks();
        assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
    }

    private static void throwUnexpected() {
        throw new IllegalStateException("unexpected exception from the disk");
    }

    @Test
    void an_unexpected_exception_during_preallocation_marks_the_disk_as_full() throws Exception {
        write(1, 2);
        disk.beforeNextSegment = SegmentPreallocatorTest::throwUnexpected;
        assertThatIllegalStateException().isThrownBy(this::runBackgroundTasks);
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
    }

    @Test
    void a_failed_preallocation_is_retried_immediately_when_free_space_has_grown_by_a_segment() throws Exception {
        write(1, 2);
        setFreeBytes(0);
        runBackgroundTasks();
        setFreeBytes(SEGMENT_BYTES - 1);
        storage.idle();
        assertThat(background).isEmpty();
        setFreeBytes(SEGMENT_BYTES);
        storage.idle();
        assertThat(background).hasSize(1);
    }

    @Test
    void a_trimmed_segment_that_becomes_a_spare_after_a_failed_preallocation_clears_the_full_state() throws Exception {
        dropTheFirstSegment();
        write(1, 1);
        runBackgroundTasks();
        write(1, 2);
        Runnable make = background.remove();
        trim(1, 4);
        disk.beforeNextSegment = () -> {};
        disk.beforeNextRename = make;
        runBackgroundTasks();
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
        storage.idle();
        assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
    }

    @Test
    void a_trimmed_segment_is_durably_renamed_before_it_is_overwritten() throws Exception {
        String trimmed = trimSegments(1);
        List<String> meanwhile = new ArrayList<>();
        Runnable beforeItsLastName = () -> meanwhile.addAll(durable().list());
        disk.beforeNextRename = () -> disk.beforeNextRename = beforeItsLastName;
        runBackgroundTasks();
        assertThat(meanwhile).isNotEmpty().doesNotContain(trimmed);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_trimmed_segment_that_cannot_be_opened_or_written_is_deleted(boolean opens) throws Exception {
        String trimmed = trimSegments(1);
        List<String> others = new ArrayList<>(disk.list());
        others.remove(trimmed);
        int open = disk.openFiles;
        disk.unopenable = opens ? "" : trimmed;
        disk.writesFailFrom = disk.writes;
        runBackgroundTasks();
        assertThat(disk.list()).isEqualTo(others);
        assertThat(disk.openFiles).isEqualTo(open);
    }

    @Test
    void released_spares_are_closed_so_that_their_space_is_freed() throws Exception {
        trimSegments(3);
        runBackgroundTasks();
        assertThat(disk.spares()).hasSize(3);
        int open = disk.openFiles;
        setFreeBytes(0);
        storage.idle();
        runBackgroundTasks();
        assertThat(disk.openFiles).isEqualTo(open - 2);
    }

    @Test
    void a_closed_storage_deletes_no_more_segments() throws Exception {
        String trimmed = trimSegments(1);
        storage.close();
        runBackgroundTasks();
        assertThat(disk.bytes(trimmed).length).isEqualTo(SEGMENT_BYTES);
    }

    /** Runs a task on a new thread, and returns when that thread blocks or ends. */
    private static Thread runUntilBlocked(Runnable work) {
        Thread thread = new Thread(work, "beside the test");
        thread.setDaemon(true);
        thread.start();
        while (thread.getState() == Thread.State.RUNNABLE) {
            Thread.onSpinWait();
        }
        return thread;
    }

    @ParameterizedTest
    @EnumSource
    void the_journal_waits_for_a_running_preallocation_and_continues_after_any_outcome(Outcome outcome)
            throws Exception {
        write(1, 2);
        FutureTask<Long> written = new FutureTask<>(() -> {
            write(1, 1);
            return slot;
        });
        Thread maker;
        MemoryDisk hanging = disk;
        synchronized (hanging) {
            maker = runUntilBlocked(new FutureTask<>(background.remove(), true));
            assertThat(runUntilBlocked(written).getState()).isEqualTo(Thread.State.WAITING);
            if (outcome == Outcome.NO_ROOM) {
                setFreeBytes(SEGMENT_BYTES + DiskReserve.SMALL_BYTES - 1);
            } else if (outcome == Outcome.REFUSED) {
                disk.beforeNextSegment = () -> {};
            } else if (outcome == Outcome.THROWS) {
                disk.beforeNextSegment = SegmentPreallocatorTest::throwUnexpected;
            }
        }
        assertThat(written.get(1, TimeUnit.MINUTES)).isEqualTo(3);
        maker.join();
        assertThat(disk.journals()).hasSize(2);
    }
}
