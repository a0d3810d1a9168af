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

    /** The earlier definition of {@code NodeStatus}, which was a record. */
    record Earlier(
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
    @SuppressWarnings("deprecation") // Calls the constructor of the earlier record.
    void a_node_status_gives_the_same_json_as_the_record_class_of_an_earlier_version() {
        Ballot ballot = new Ballot(4, 3);
        Instant time = Instant.ofEpochSecond(9);
        List<SnapshotTransfer> transfers = List.of(new SnapshotTransfer(1, 2, 3, 4, 5));
        NodeStatus status = new NodeStatus(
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
        Earlier earlier = new Earlier(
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

        assertThat(json(status)).isEqualTo(json(earlier));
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
