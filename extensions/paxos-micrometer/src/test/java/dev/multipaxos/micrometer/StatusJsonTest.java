package dev.multipaxos.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.StopSafety;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.spi.DiskSpace;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Checks that applications can serialise the status types with Jackson. The test is in this module because Jackson is
 * available to this module's tests.
 */
class StatusJsonTest {

    /** The properties that the JSON of a {@code NodeStatus} has. */
    record Flat(
            int node,
            int group,
            NodeStatus.Role role,
            int leader,
            Ballot ballot,
            long chosenUpTo,
            long executedSlot,
            long clearedUpTo,
            boolean rebuilding,
            long snapshotSlot,
            @Nullable Instant snapshotTime,
            long durablePosition,
            DiskSpace disk,
            boolean readsPastCache,
            int pendingCalls,
            long pendingBytes,
            long memoryBytes,
            int sessions,
            List<SnapshotTransfer> transfers,
            List<Integer> connected,
            long framesDropped,
            int port,
            long storageId,
            long bootCount,
            List<Integer> awaitedFounders,
            @Nullable Throwable failure) {}

    private final ObjectMapper mapper = new ObjectMapper();

    @Test
    void a_node_status_is_serialised_as_a_flat_object() {
        Ballot ballot = new Ballot(4, 3);
        Instant time = Instant.ofEpochSecond(9);
        List<SnapshotTransfer> transfers = List.of(new SnapshotTransfer(1, 2, 3, 4, 5));
        NodeStatus status = NodeStatus.builder()
                .node(1)
                .group(2)
                .role(NodeStatus.Role.FOLLOWER)
                .leader(3)
                .ballot(ballot)
                .chosenUpTo(7)
                .executedSlot(6)
                .clearedUpTo(5)
                .rebuilding(true)
                .snapshotSlot(8)
                .snapshotTime(time)
                .durablePosition(10)
                .disk(DiskSpace.PLENTY)
                .readsPastCache(false)
                .pendingCalls(11)
                .pendingBytes(12)
                .memoryBytes(13)
                .sessions(14)
                .transfers(transfers)
                .connected(List.of(15))
                .framesDropped(16)
                .port(17)
                .storageId(18)
                .bootCount(19)
                .awaitedFounders(List.of(20))
                .build();
        Flat flat = new Flat(
                1,
                2,
                NodeStatus.Role.FOLLOWER,
                3,
                ballot,
                7,
                6,
                5,
                true,
                8,
                time,
                10,
                DiskSpace.PLENTY,
                false,
                11,
                12,
                13,
                14,
                transfers,
                List.of(15),
                16,
                17,
                18,
                19,
                List.of(20),
                null);

        assertThat(json(status)).isEqualTo(json(flat));
    }

    @Test
    void health_and_stop_safety_are_serialised_with_their_reasons() {
        NodeStatus status =
                NodeStatus.builder().members(List.of(1), true).quorums(1, 1).build();

        assertThat(json(status.health()).at("/problems/0/reason").asString()).isEqualTo("NO_LEADER");
        assertThat(json(StopSafety.of(List.of(status))).at("/unsafe/1").asString())
                .contains("quorum");
    }

    @Test
    void the_statuses_of_a_host_and_its_groups_are_serialised() {
        try (PaxosHost host = CounterHost.start()) {
            host.create(CounterHost.TYPE, "alice").join().propose(1L).join();

            assertThat(json(host.status())
                            .at("/security/encryption/rotationFinished")
                            .asBoolean())
                    .isTrue();
            assertThat(json(host.groups()).at("/0/name").asString()).isEqualTo("alice");
        }
    }

    private JsonNode json(Object value) {
        return mapper.valueToTree(value);
    }
}
