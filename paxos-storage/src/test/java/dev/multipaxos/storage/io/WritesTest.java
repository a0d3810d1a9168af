package dev.multipaxos.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class WritesTest {

    private final MemoryDisk disk = new MemoryDisk();

    @Test
    void zeros_are_fsynced_in_portions_so_that_the_journal_never_waits_for_an_entire_segment() throws IOException {
        try (DiskFile file = disk.create("new")) {
            assertThat(Writes.zeros(file, Writes.ZEROS_BYTES, () -> false)).isTrue();
            assertThat(disk.forces).as("the caller fsyncs the last portion").isZero();
            assertThat(Writes.zeros(file, 5L * Writes.ZEROS_BYTES + 1, () -> false))
                    .isTrue();
            assertThat(disk.forces).isEqualTo(5);
            assertThat(file.size()).isEqualTo(5L * Writes.ZEROS_BYTES + 1);
        }
    }

    @Test
    void a_cancelled_zero_fill_returns_false_even_after_its_last_write() throws IOException {
        try (DiskFile file = disk.create("new")) {
            assertThat(Writes.zeros(file, 10, () -> disk.writes > 0)).isFalse();
        }
    }

    @Test
    void the_rest_of_a_segment_is_filled_to_its_end_and_no_further() throws IOException {
        try (DiskFile file = disk.create("new")) {
            Writes.zeros(file, 5, Writes.ZEROS_BYTES + 12L);
            assertThat(file.size()).isEqualTo(Writes.ZEROS_BYTES + 12L);
        }
    }
}
