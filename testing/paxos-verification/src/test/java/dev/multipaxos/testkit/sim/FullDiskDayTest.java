package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that nodes recover after their disks have been full for a day. During that day, a disk stays full even if its
 * node deletes files.
 */
@Tag("slow")
@Tag("search")
class FullDiskDayTest {

    private static final Duration DEADLINE = Duration.ofSeconds(10);

    /**
     * The time that a node needs to notice free space. The node checks the volume once a second. If the node fails to
     * allocate a journal segment, it tries again after sixteen seconds.
     */
    private static final Duration DETECTION_TIME = Duration.ofSeconds(20);

    /** The remaining free space, which is enough for the node's small files but not for a journal segment. */
    private static final int LEFT_BYTES = 100_000;

    private final SteppedCluster cluster = new SteppedCluster();
    private long sum;

    private void propose(int id) throws Exception {
        assertThat(cluster.propose(id, 1, DEADLINE).join()).isEqualTo(++sum);
    }

    private void assertRejectedForFullDisk(int id) throws Exception {
        assertThatThrownBy(() -> cluster.propose(id, 1, DEADLINE).join())
                .hasCauseInstanceOf(PaxosException.DiskFull.class);
    }

    /** Simulates a day in which other programs consume all free space on the disks of members 1 to {@code members}. */
    private void fillForADay(int members, HourlyAction hourlyAction) throws Exception {
        for (int minute = 0; minute < 24 * 60; minute++) {
            for (int id = 1; id <= members; id++) {
                cluster.member(id).disk.fill(LEFT_BYTES);
            }
            cluster.pass(Duration.ofMinutes(1));
            if (minute % 60 == 0) {
                hourlyAction.hour();
            }
        }
        for (int id = 1; id <= members; id++) {
            cluster.member(id).disk.freeSpace();
        }
        cluster.pass(DETECTION_TIME);
    }

    private interface HourlyAction {
        void hour() throws Exception;
    }

    private void proposeAtEveryMember() throws Exception {
        for (int id = 1; id <= SteppedCluster.SIZE; id++) {
            propose(id);
        }
    }

    @Test
    @Tag("extended")
    void a_member_with_a_full_disk_falls_behind_and_recovers_when_space_is_freed() throws Exception {
        proposeAtEveryMember();
        fillForADay(1, () -> {
            assertRejectedForFullDisk(1);
            assertThat(cluster.member(2).journalReads() + cluster.member(3).journalReads())
                    .as("journal reads by the other members on behalf of the member with the full disk")
                    .isZero();
            for (int i = 0; i < 50; i++) {
                propose(2);
                propose(3);
            }
        });
        proposeAtEveryMember();
    }

    @Test
    @Tag("extended")
    void a_majority_with_full_disks_rejects_commands_and_recovers_when_space_is_freed() throws Exception {
        proposeAtEveryMember();
        fillForADay(2, () -> {
            assertRejectedForFullDisk(1);
            assertRejectedForFullDisk(2);
        });
        proposeAtEveryMember();
    }
}
