package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.SEGMENT_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DiskSpace.Level;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.MemoryDisk.Survivors;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The next segment is made in advance: when, what it needs, and what is left if that fails. */
class SparesTest extends SmallSegments {

    /** What becomes of a segment that is being made. */
    enum Outcome {
        MADE,
        NO_ROOM,
        REFUSED,
        THROWS
    }

    /** Only a file that cannot be made says that the disk is full. */
    @Override
    FileStorage fresh() {
        return super.fresh().withSpaceWatermarks(2, 1);
    }

    private void leave(long bytes) {
        disk.capacity = disk.used() + bytes;
    }

    private MemoryDisk durable() {
        return disk.afterPowerLoss(Survivors.NOTHING, new SplittableRandom(1));
    }

    /** The segment that formatting has made is never used again. {@return the one that is in use instead} */
    private String dropTheFirstSegment() throws Exception {
        write(1, 3);
        trim(1, 2);
        work();
        return disk.journals().stream()
                .filter(name -> !disk.spares().contains(name))
                .findFirst()
                .orElseThrow();
    }

    /** Leaves nothing to be done but what follows from a trim of so many segments. {@return the first of them} */
    private String trimSegments(int count) throws Exception {
        String first = dropTheFirstSegment();
        write(1, 2 * count);
        work();
        trim(1, slot - 1);
        return first;
    }

    @Test
    void it_is_durable_with_its_full_size_before_it_is_needed() throws Exception {
        write(1, 2);
        leave(SEGMENT_BYTES + Reserve.SMALL_BYTES); // No reserve follows, which would force the directory.
        work();
        assertThat(disk.spares()).hasSize(1);
        assertThat(durable().bytes(disk.spares().get(0)).length).isEqualTo(SEGMENT_BYTES);
    }

    @Test
    void it_is_not_made_in_the_room_that_the_small_files_need() throws Exception {
        write(1, 2);
        leave(SEGMENT_BYTES + Reserve.SMALL_BYTES - 1);
        work();
        assertThat(disk.spares()).isEmpty();
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
    }

    @Test
    void a_disk_without_room_for_the_reserve_and_the_small_files_is_full() throws Exception {
        write(1, 2);
        leave(0);
        storage.require(Bytes.utf8("takes space from the reserve"));
        leave(2 * (SEGMENT_BYTES + Reserve.SMALL_BYTES) - 1);
        work();
        assertThat(disk.spares()).hasSize(1);
        assertThat(disk.bytes(Reserve.FILE)).hasSize(SEGMENT_BYTES);
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
    }

    @Test
    void a_disk_on_which_the_journal_takes_the_last_room_is_full() throws Exception {
        write(1, 2);
        leave(SEGMENT_BYTES + Reserve.SMALL_BYTES - 1);
        write(1, 1);
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
    }

    @Test
    void nothing_more_is_asked_for_when_it_and_the_reserve_are_there() throws Exception {
        write(1, 2);
        work();
        Stored.of(1, ++slot, 10).appendTo(storage);
        storage.sync();
        assertThat(background).isEmpty();
    }

    @Test
    void one_that_cannot_be_filled_leaves_no_file() throws Exception {
        write(1, 2);
        int open = disk.openFiles;
        disk.writesFailFrom = disk.writes;
        work();
        assertThat(disk.journals()).hasSize(1);
        assertThat(disk.openFiles).isEqualTo(open);
    }

    @Test
    void none_is_filled_for_a_storage_that_is_closed() throws Exception {
        write(1, 2);
        storage.close();
        int writes = disk.writes;
        work();
        assertThat(disk.writes).isEqualTo(writes);
        assertThat(disk.journals()).hasSize(1);
        assertThat(disk.openFiles).isZero();
    }

    @Test
    void one_that_was_refused_is_tried_again_the_sixteenth_time_and_the_disk_is_full_until_it_is_made()
            throws Exception {
        write(1, 2);
        disk.beforeNextSegment = () -> {};
        work();
        for (int i = 0; i < 16; i++) {
            assertThat(background).isEmpty();
            storage.idle();
        }
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
        work();
        assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
    }

    private static void surprise() {
        throw new IllegalStateException("what no disk should throw");
    }

    @Test
    void whatever_is_thrown_while_it_is_made_the_disk_counts_as_full() throws Exception {
        write(1, 2);
        disk.beforeNextSegment = SparesTest::surprise;
        assertThatIllegalStateException().isThrownBy(this::work);
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
    }

    @Test
    void it_is_tried_again_at_once_when_the_room_has_grown_by_a_segment() throws Exception {
        write(1, 2);
        leave(0);
        work();
        leave(SEGMENT_BYTES - 1);
        storage.idle();
        assertThat(background).isEmpty();
        leave(SEGMENT_BYTES);
        storage.idle();
        assertThat(background).hasSize(1);
    }

    @Test
    void a_trimmed_one_that_is_ready_just_after_a_new_one_was_refused_ends_the_want() throws Exception {
        dropTheFirstSegment();
        write(1, 1);
        work();
        write(1, 2);
        Runnable make = background.remove();
        trim(1, 4);
        disk.beforeNextSegment = () -> {};
        disk.beforeNextRename = make;
        work();
        assertThat(storage.space().level()).isEqualTo(Level.FULL);
        storage.idle();
        assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
    }

    @Test
    void a_trimmed_one_has_lost_its_name_durably_before_it_is_written_to() throws Exception {
        String trimmed = trimSegments(1);
        List<String> meanwhile = new ArrayList<>();
        Runnable beforeItsLastName = () -> meanwhile.addAll(durable().list());
        disk.beforeNextRename = () -> disk.beforeNextRename = beforeItsLastName;
        work();
        assertThat(meanwhile).isNotEmpty().doesNotContain(trimmed);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_trimmed_one_that_cannot_be_opened_or_written_to_is_deleted(boolean opens) throws Exception {
        String trimmed = trimSegments(1);
        List<String> others = new ArrayList<>(disk.list());
        others.remove(trimmed);
        int open = disk.openFiles;
        disk.unopenable = opens ? "" : trimmed;
        disk.writesFailFrom = disk.writes;
        work();
        assertThat(disk.list()).isEqualTo(others);
        assertThat(disk.openFiles).isEqualTo(open);
    }

    @Test
    void those_that_are_given_back_are_closed_so_that_their_room_is_free() throws Exception {
        trimSegments(3);
        work();
        assertThat(disk.spares()).hasSize(3);
        int open = disk.openFiles;
        leave(0);
        storage.idle();
        work();
        assertThat(disk.openFiles).isEqualTo(open - 2);
    }

    @Test
    void a_storage_that_is_closed_deletes_nothing_more() throws Exception {
        String trimmed = trimSegments(1);
        storage.close();
        work();
        assertThat(disk.bytes(trimmed).length).isEqualTo(SEGMENT_BYTES);
    }

    /** Runs work on a thread of its own until that cannot go on. */
    private static Thread runUntilItStands(Runnable work) {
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
    void the_journal_waits_for_one_that_is_being_made_and_goes_on_whatever_becomes_of_it(Outcome outcome)
            throws Exception {
        write(1, 2);
        FutureTask<Long> written = new FutureTask<>(() -> {
            write(1, 1);
            return slot;
        });
        Thread maker;
        MemoryDisk hanging = disk;
        synchronized (hanging) {
            maker = runUntilItStands(new FutureTask<>(background.remove(), true));
            assertThat(runUntilItStands(written).getState()).isEqualTo(Thread.State.WAITING);
            if (outcome == Outcome.NO_ROOM) {
                leave(SEGMENT_BYTES + Reserve.SMALL_BYTES - 1);
            } else if (outcome == Outcome.REFUSED) {
                disk.beforeNextSegment = () -> {};
            } else if (outcome == Outcome.THROWS) {
                disk.beforeNextSegment = SparesTest::surprise;
            }
        }
        assertThat(written.get(1, TimeUnit.MINUTES)).isEqualTo(3);
        maker.join();
        assertThat(disk.journals()).hasSize(2);
    }
}
