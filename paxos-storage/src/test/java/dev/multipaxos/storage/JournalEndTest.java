package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.MemoryDisk.Survivors;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where a start goes on, and what it copies before it does. */
class JournalEndTest {
    private static final List<Stored> BATCH = List.of(Stored.of(1, 1, 100), Stored.of(2, 1, 2_000));

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_start_says_whether_it_has_read_past_the_cache(boolean can) throws Exception {
        MemoryDisk disk = Fixture.written(List.of(BATCH));
        disk.readsPastCache = can;
        try (FileStorage storage = Fixture.on(disk)) {
            assertThat(Fixture.start(storage)).isEqualTo(BATCH);
            assertThat(storage.readsPastCache()).isEqualTo(can);
        }
    }

    @Test
    void lives_that_append_nothing_go_on_in_one_segment_and_the_position_rises() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        long position = 0;
        for (int life = 1; life <= 4; life++) {
            try (FileStorage storage = Fixture.on(disk)) {
                assertThat(Fixture.start(storage)).isEmpty();
                assertThat(storage.durablePosition()).isGreaterThan(position);
                position = storage.durablePosition();
            }
        }
        assertThat(Places.manifest(disk).segments()).hasSize(1);
    }

    @Test
    void a_start_does_not_write_where_only_the_cache_shows_a_batch_whose_force_failed() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        try (FileStorage storage = Fixture.on(disk)) {
            Fixture.start(storage);
            Stored.of(1, 1, 2_000).appendTo(storage);
            disk.forcesFailFrom = disk.forces;
            disk.forcesFailTo = disk.forces + 1;
            assertThatThrownBy(storage::sync).isInstanceOf(StorageException.class);
        }
        assertThat(Fixture.contents(disk)).isEmpty();
        assertThat(Places.manifest(disk).segments()).hasSize(2);
    }

    @Test
    void power_may_fail_at_any_moment_while_the_last_batch_is_copied() throws Exception {
        MemoryDisk written = Fixture.written(List.of(BATCH));
        boolean done = false;
        for (int operation = 0; !done; operation++) {
            MemoryDisk disk = written.copy();
            disk.powerFailsAt = operation;
            try (FileStorage storage = Fixture.on(disk)) {
                done = Fixture.start(storage).equals(BATCH);
                assertThat(done).isTrue();
            } catch (MemoryDisk.PowerLoss | StorageException e) {
                assertThat(disk.operations).as("%s", e).isGreaterThan(operation);
            }
            MemoryDisk left = disk.afterPowerLoss(Survivors.NOTHING, new SplittableRandom(1));
            assertThat(Fixture.contents(left)).as("operation %d", operation).isEqualTo(BATCH);
        }
    }

    @Test
    void a_last_batch_that_is_larger_than_what_is_copied_at_once_comes_back() throws Exception {
        List<Stored> batch = List.of(Stored.of(1, 1, 300_000));
        MemoryDisk disk = Fixture.written(List.of(batch));
        assertThat(Fixture.contents(disk)).isEqualTo(batch);
    }

    @Test
    void a_group_that_joins_a_batch_at_the_end_of_a_segment_needs_room_in_its_header_too() throws Exception {
        long heads = RecordLayout.headerLength(0) + RecordLayout.headerLength(2) + 2 * RecordLayout.length(0);
        int fitting = (int) (Fixture.SEGMENT_BYTES - SegmentHeader.BYTES - heads);
        for (int bytes = fitting - 8; bytes <= fitting + 16; bytes += 8) {
            List<Stored> batch = List.of(Stored.of(1, 1, 0), Stored.of(2, 1, bytes));
            assertThat(Fixture.contents(Fixture.written(List.of(batch)))).isEqualTo(batch);
        }
    }
}
