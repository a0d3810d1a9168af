package dev.multipaxos.runtime.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DiskSpace.Level;
import org.junit.jupiter.api.Test;

class DiskSpaceMonitorTest {

    private DiskSpace disk = DiskSpace.PLENTY;
    private final DiskSpaceMonitor room = new DiskSpaceMonitor(1, () -> disk);

    private boolean changesTo(Level level, long usableBytes) {
        disk = new DiskSpace(level, usableBytes);
        return room.hasChanged();
    }

    @Test
    void each_change_of_the_disk_space_level_is_detected_once_in_both_directions() {
        assertThat(changesTo(Level.PLENTY, 1_000)).isFalse();
        assertThat(changesTo(Level.LOW, 100)).isTrue();
        assertThat(room.isShort()).isFalse();
        assertThat(changesTo(Level.FULL, 10)).isTrue();
        assertThat(room.isShort()).isTrue();
        assertThat(changesTo(Level.FULL, 9)).isFalse();
        assertThat(room.space().usableBytes()).isEqualTo(9);
        assertThat(changesTo(Level.LOW, 100)).isTrue();
        assertThat(room.isShort()).isFalse();
    }

    @Test
    void a_refusal_explains_why_the_disk_counts_as_full_and_gives_advice() {
        disk = new DiskSpace(Level.FULL, 10, "below 20 values are refused; see withSpaceWatermarks");
        assertThat(room.hasChanged()).isTrue();
        assertThat(room.refusal())
                .hasMessage("the disk of node 1 is nearly full, 10 bytes are left (below 20 values are"
                        + " refused; see withSpaceWatermarks). The command was rejected: propose it at"
                        + " another member, or free up disk space on this one");
        assertThat(changesTo(Level.FULL, 9)).isFalse();
        assertThat(room.problem()).isEqualTo("the disk of node 1 is nearly full, 9 bytes are left");
    }
}
