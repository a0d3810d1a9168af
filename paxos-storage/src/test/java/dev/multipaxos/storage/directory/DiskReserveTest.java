package dev.multipaxos.storage.directory;

import static dev.multipaxos.storage.Fixture.SEGMENT_BYTES;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.storage.directory.MemoryDisk.Survivors;
import dev.multipaxos.storage.io.RedundantFile;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the disk space that is reserved for use on a full disk. */
class DiskReserveTest {
    private static final int WHOLE_BYTES = SEGMENT_BYTES + DiskReserve.SMALL_BYTES;

    private final MemoryDisk disk = new MemoryDisk();
    private final DiskReserve diskReserve = new DiskReserve(disk, SEGMENT_BYTES);

    private MemoryDisk durable() {
        return disk.afterPowerLoss(Survivors.NOTHING, new SplittableRandom(1));
    }

    @Test
    void the_reserve_is_durable_after_its_creation_and_after_it_becomes_a_segment() throws IOException {
        disk.put(DiskReserve.FILE + RedundantFile.TEMPORARY, new byte[10]);
        diskReserve.make(() -> false);
        assertThat(durable().list()).containsExactly(DiskReserve.FILE);
        assertThat(durable().used()).isEqualTo(WHOLE_BYTES);

        requireNonNull(diskReserve.become("segment", SEGMENT_BYTES)).close();
        assertThat(durable().list()).containsExactly("segment");
        assertThat(durable().used()).isEqualTo(SEGMENT_BYTES);
    }

    @Test
    void a_cancelled_or_failed_creation_leaves_no_file() throws IOException {
        diskReserve.make(() -> true);
        assertThat(disk.list()).isEmpty();
        disk.capacity = WHOLE_BYTES - 1;
        assertThatThrownBy(() -> diskReserve.make(() -> false)).isInstanceOf(IOException.class);
        assertThat(disk.list()).isEmpty();
        assertThat(diskReserve.isFull()).isFalse();
    }

    /** After a failed attempt to create the reserve, {@code ensureMinimum} backs off: its next calls do nothing. */
    @Test
    void creating_the_reserve_ends_the_back_off_that_an_earlier_failure_started() throws IOException {
        disk.writesFailFrom = disk.writes;
        disk.writesFailTo = Integer.MAX_VALUE;
        diskReserve.ensureMinimum();
        assertThat(diskReserve.exists()).isFalse();

        disk.writesFailFrom = Integer.MAX_VALUE;
        diskReserve.make(() -> false);
        requireNonNull(diskReserve.become("segment", SEGMENT_BYTES)).close();

        diskReserve.ensureMinimum();
        assertThat(diskReserve.exists()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {SEGMENT_BYTES - 1, SEGMENT_BYTES, WHOLE_BYTES, WHOLE_BYTES + 1, WHOLE_BYTES + 4096})
    void a_start_keeps_a_reserve_that_is_page_aligned_and_not_too_large(int bytes) throws IOException {
        disk.put(DiskReserve.FILE, new byte[bytes]);
        diskReserve.open();
        assertThat(disk.used()).isEqualTo(bytes == SEGMENT_BYTES || bytes == WHOLE_BYTES ? bytes : 0);
    }

    @Test
    void a_start_shrinks_the_reserve_only_if_the_small_files_need_the_space() throws IOException {
        disk.put(DiskReserve.FILE, new byte[WHOLE_BYTES]);
        disk.capacity = WHOLE_BYTES + DiskReserve.SMALL_BYTES;
        diskReserve.open();
        assertThat(disk.used()).isEqualTo(WHOLE_BYTES);
        disk.capacity--;
        diskReserve.open();
        assertThat(durable().used()).isEqualTo(SEGMENT_BYTES);
    }
}
