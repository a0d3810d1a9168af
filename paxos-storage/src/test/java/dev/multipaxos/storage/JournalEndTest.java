package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.directory.MemoryDisk.Survivors;
import dev.multipaxos.storage.format.JournalFiles;
import dev.multipaxos.storage.format.RecordLayout;
import dev.multipaxos.storage.format.SegmentHeader;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests where the journal continues after a restart, and which records recovery first copies to a new segment. */
class JournalEndTest {
    private static final List<Stored> BATCH = List.of(Stored.of(1, 1, 100), Stored.of(2, 1, 2_000));

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_start_reports_whether_it_used_direct_reads(boolean can) throws Exception {
        MemoryDisk disk = Fixture.written(List.of(BATCH));
        disk.readsPastCache = can;
        try (FileStorage storage = Fixture.on(disk)) {
            assertThat(Fixture.start(storage)).isEqualTo(BATCH);
            assertThat(storage.readsPastCache()).isEqualTo(can);
        }
    }

    @Test
    void restarts_without_appends_stay_in_one_segment_and_advance_the_position() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        long position = 0;
        for (int life = 1; life <= 4; life++) {
            try (FileStorage storage = Fixture.on(disk)) {
                assertThat(Fixture.start(storage)).isEmpty();
                assertThat(storage.durablePosition()).isGreaterThan(position);
                position = storage.durablePosition();
            }
        }
        assertThat(JournalFiles.manifest(disk).segments()).hasSize(1);
    }

    @Test
    void a_start_does_not_overwrite_a_batch_that_a_failed_fsync_left_in_the_page_cache() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        try (FileStorage storage = Fixture.on(disk)) {
            Fixture.start(storage);
            Stored.of(1, 1, 2_000).appendTo(storage);
            disk.forcesFailFrom = disk.forces;
            disk.forcesFailTo = disk.forces + 1;
            assertThatThrownBy(storage::sync).isInstanceOf(StorageException.class);
        }
        assertThat(Fixture.contents(disk)).isEmpty();
        assertThat(JournalFiles.manifest(disk).segments()).hasSize(2);
    }

    @Test
    void the_last_batch_survives_a_power_loss_at_any_step_of_copying_it() throws Exception {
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
    void a_last_batch_larger_than_the_copy_buffer_is_recovered() throws Exception {
        List<Stored> batch = List.of(Stored.of(1, 1, 300_000));
        MemoryDisk disk = Fixture.written(List.of(batch));
        assertThat(Fixture.contents(disk)).isEqualTo(batch);
    }

    @Test
    void a_batch_does_not_outgrow_a_segment_that_follows_a_larger_one() throws Exception {
        List<Stored> small = LongStream.rangeClosed(2, 20)
                .mapToObj(slot -> Stored.of(1, slot, 3_000))
                .toList();
        List<List<Stored>> batches = List.of(List.of(Stored.of(1, 1, 100_000)), small);

        assertThat(Fixture.contents(Fixture.written(batches))).isEqualTo(Fixture.flat(batches));
    }

    /** Each group in a batch needs an entry in the batch header, and that space must be counted too. */
    @Test
    void a_batch_that_barely_fits_into_its_segment_is_recovered() throws Exception {
        long heads = RecordLayout.headerLength(0) + RecordLayout.headerLength(2) + 2 * RecordLayout.length(0);
        int fitting = (int) (Fixture.SEGMENT_BYTES - SegmentHeader.BYTES - heads);
        for (int bytes = fitting - 8; bytes <= fitting + 16; bytes += 8) {
            List<Stored> batch = List.of(Stored.of(1, 1, 0), Stored.of(2, 1, bytes));
            assertThat(Fixture.contents(Fixture.written(List.of(batch)))).isEqualTo(batch);
        }
    }
}
