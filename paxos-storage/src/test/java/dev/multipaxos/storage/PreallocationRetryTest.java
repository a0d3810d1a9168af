package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.DiskSpace.Level;
import org.junit.jupiter.api.Test;

class PreallocationRetryTest extends SmallSegments {

    @Override
    public FileStorage fresh() {
        return super.fresh().withSpaceWatermarks(2, 1);
    }

    /** Each call to {@code idle} checks once whether the failed preallocation should be retried. */
    @Test
    void a_failed_preallocation_is_still_retried_every_sixteenth_check_after_hundreds_of_failures() throws Exception {
        write(1, 2);
        disk.capacity = disk.used() + Fixture.SEGMENT_BYTES;
        for (int failures = 0; failures < 200; failures++) {
            runBackgroundTasks();
            for (int i = 0; i < 16; i++) {
                assertThat(background).isEmpty();
                storage.idle();
            }
            assertThat(background).hasSize(1);
        }

        disk.capacity *= 1_000;
        runBackgroundTasks();

        assertThat(storage.space().level()).isEqualTo(Level.PLENTY);
    }
}
