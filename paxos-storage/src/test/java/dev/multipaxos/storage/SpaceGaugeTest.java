package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.SEGMENT_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.DiskSpace.Level;
import dev.multipaxos.storage.disk.FileSystemDisk;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The watermarks of small volumes, and of those that say nothing of themselves. */
class SpaceGaugeTest {
    private final MemoryDisk disk = new MemoryDisk();
    private final SpaceGauge gauge = new SpaceGauge(disk, 0, 0);

    @Test
    void six_segments_are_enough_and_the_warning_comes_half_as_early_again_as_the_refusal() throws IOException {
        disk.volume = 6 * 100_000;
        disk.capacity = 179_999;
        gauge.setSegmentBytes(100_000, false);
        assertThat(gauge.space().level()).isEqualTo(Level.LOW);
        assertThat(gauge.space().reason()).contains("below 120000 values are refused", "below 180000 there is a");
    }

    @Test
    void smaller_segments_are_advised_only_if_there_are_such() {
        disk.volume = 6 * FileStorage.SEGMENT_BYTES_MIN;
        assertThatThrownBy(() -> gauge.setSegmentBytes(1 << 20, false)).hasMessageContaining("at most 16384 bytes");
        disk.volume--;
        assertThatThrownBy(() -> gauge.setSegmentBytes(1 << 20, false)).hasMessageEndingWith("Use a larger volume.");
    }

    @Test
    void a_segment_that_cannot_be_made_is_the_reason_unless_the_room_is_below_the_watermark() throws IOException {
        disk.capacity = 4 * SEGMENT_BYTES;
        gauge.setSegmentBytes(SEGMENT_BYTES, false);
        gauge.segmentMade(false);
        assertThat(gauge.space().reason()).contains("could not be made");
        disk.capacity--;
        gauge.measure();
        assertThat(gauge.space().reason()).contains("values are refused");
    }

    @Test
    void a_volume_that_says_nothing_is_taken_for_a_large_one(@TempDir Path temp) throws IOException {
        SpaceGauge blind = new SpaceGauge(new FileSystemDisk(temp.resolve("nowhere")), 0, 0);
        blind.setSegmentBytes(SEGMENT_BYTES, false);
        assertThat(blind.space().level()).isEqualTo(Level.PLENTY);
        assertThat(blind.isSmallVolume()).isFalse();
    }
}
