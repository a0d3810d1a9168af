package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.spi.DiskSpace;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeStatusTest {
    private static final Instant TIME = Instant.parse("2026-03-01T12:00:00Z");
    private static final SnapshotTransfer TRANSFER = new SnapshotTransfer(2, 3, 90, 10, 100);

    private static NodeStatusBuilder follower() {
        return NodeStatus.builder()
                .node(2)
                .group(7)
                .leader(1)
                .ballot(new Ballot(3, 1))
                .port(7_002)
                .chosenUpTo(120)
                .executedSlot(119)
                .clearedUpTo(50)
                .snapshotSlot(100)
                .snapshotTime(TIME)
                .transfers(List.of(TRANSFER))
                .storageId(0xabc)
                .bootCount(4)
                .durablePosition(5_000)
                .disk(new DiskSpace(DiskSpace.Level.LOW, 600, "600 bytes are left"))
                .pendingCalls(5)
                .pendingBytes(500)
                .memoryBytes(9_000)
                .sessions(6)
                .framesDropped(8)
                .connected(List.of(1, 3));
    }

    @Test
    void to_string_reports_the_complete_status_on_one_line() {
        assertThat(follower().build())
                .hasToString("node 2 follows node 1 (group 7, ballot 3.1, port 7002); log: chosen up to"
                        + " slot 120, executed up to 119, cleared up to 50; snapshot: slot 100 written"
                        + " at 2026-03-01T12:00:00Z, transfers in progress [node 2 to node 3: slot 90,"
                        + " 10 of 100 bytes]; storage: abc, boot count 4, 5000 bytes durable, disk space"
                        + " LOW (600 bytes are left); load: 5 pending requests with 500 bytes, 9000"
                        + " bytes in memory, 6 sessions, 8 frames dropped; peers: connected [1, 3];"
                        + " membership: bootstrapped");
        assertThat(NodeStatus.builder()
                        .role(Role.STOPPED)
                        .failure(new IllegalStateException("the disk is on fire"))
                        .build()
                        .toString())
                .startsWith("node 1 has stopped: java.lang.IllegalStateException: the disk is on fire (group 1");
        assertThat(NodeStatus.builder().awaitedFounders(List.of(3)).build().toString())
                .startsWith("node 1 knows no leader")
                .endsWith("waiting for the initial members [3]");
        assertThat(follower().knownUpTo(130).build().toString())
                .contains("chosen up to slot 120, on other members up to 130, executed up to 119");
        assertThat(follower().waitingBytes(70).build().toString())
                .contains("cleared up to 50, 70 bytes waiting to be applied; snapshot");
        assertThat(follower().version(4).ownVersion(5).valueBytes(1_000).build().toString())
                .endsWith("membership: bootstrapped, version 4 (this node: 5), commands of up to 1000 bytes");
    }

    @Test
    void equality_takes_every_part_of_the_status_into_account() {
        assertThat(follower().build())
                .isEqualTo(follower().build())
                .hasSameHashCodeAs(follower().build());
        assertThat(follower().build().log())
                .isEqualTo(follower().sessions(0).build().log());
        assertThat(List.of(
                        follower().port(1).build(),
                        follower().rebuilding(true).build(),
                        follower().waitingBytes(1).build(),
                        follower().knownUpTo(121).build(),
                        follower().logTime(TIME).build(),
                        follower().pendingCallsMax(1).build(),
                        follower().memoryBytesMax(1).build(),
                        follower().snapshotSlot(1).build(),
                        follower().readsPastCache(false).build(),
                        follower().sessions(0).build(),
                        follower().connected(List.of()).build(),
                        follower().awaitedFounders(List.of(3)).build(),
                        follower().version(1).build(),
                        follower().ownVersion(1).build(),
                        follower().valueBytes(1).build()))
                .doesNotContain(follower().build())
                .doesNotHaveDuplicates();
    }
}
