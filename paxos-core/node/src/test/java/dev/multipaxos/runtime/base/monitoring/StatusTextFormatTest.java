package dev.multipaxos.runtime.base.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.multipaxos.CursorStatus;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.HostStatus;
import dev.multipaxos.HostStatus.AffectedGroups;
import dev.multipaxos.HostStatus.ReplicaSet;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.Slowdown;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.StoreStatus;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.spi.CertificateStatus.Certificate;
import dev.multipaxos.spi.ClientConnections;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.EncryptionStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pins the names, order and units of the status text, which the members and tools of other versions read. */
class StatusTextFormatTest {

    private static final NodeStatus NODE = NodeStatus.builder()
            .role(NodeStatus.Role.CANDIDATE)
            .node(2)
            .group(3)
            .leader(4)
            .ballot(new Ballot(5, 6))
            .port(7)
            .chosenUpTo(8)
            .knownUpTo(9)
            .executedSlot(10)
            .clearedUpTo(11)
            .waitingBytes(12)
            .executing(Duration.ofMillis(13))
            .lag(Duration.ofMillis(14))
            .logTime(Instant.ofEpochMilli(15))
            .rebuilding(true)
            .commitObstacle("no quorum")
            .divergence("members differ", true)
            .cursors(List.of(new CursorStatus("search index", 16, 17, 18, true)))
            .workProblems(List.of("first problem", "second problem"))
            .snapshotSlot(19)
            .storageId(-20)
            .bootCount(21)
            .durablePosition(22)
            .writing(Duration.ofMillis(23))
            .readsPastCache(false)
            .pendingCalls(24)
            .pendingCallsMax(25)
            .pendingBytes(26)
            .memoryBytes(27)
            .memoryBytesMax(28)
            .sessions(29)
            .framesDropped(30)
            .clientConnections(new ClientConnections(53, 54))
            .version(31)
            .ownVersion(32)
            .valueBytes(33)
            .cluster("shop")
            .addresses(Map.of(2, "db2:7001", 4, "db4:7001"))
            .origin("restored from a backup")
            .joining("copying the log")
            .unlisted(List.of(34, 35))
            .snapshotTime(Instant.ofEpochMilli(36))
            .disk(new DiskSpace(DiskSpace.Level.LOW, 37, "nearly full"))
            .stores(List.of(
                    new StoreStatus("/my data", new DiskSpace(DiskSpace.Level.LOW, 38, "below 39"), true),
                    new StoreStatus("", DiskSpace.PLENTY, false)))
            .storeFullReason("no space")
            .storeBlockers(List.of("a long transaction"))
            .trimObstacle("a snapshot hangs")
            .damaged(true)
            .missingMarker("/data/VOLUME")
            .connected(List.of(4, 6))
            .roundTrips(Map.of(4, Duration.ofNanos(40), 6, Duration.ofNanos(41)))
            .lags(Map.of(4, Duration.ofNanos(42)))
            .slowdowns(List.of(new Slowdown(4, Slowdown.Cause.DISK_SLOW, "a slow disk")))
            .members(List.of(2, 4, 6), true)
            .awaitedFounders(List.of(6))
            .quorums(43, 44)
            .zones(Map.of(2, "east", 4, "far west"))
            .security(new SecurityStatus(
                    new CertificateStatus(List.of(new Certificate("CN=node 2", 46, 47)), "a.key is missing"),
                    new EncryptionStatus("new key", 48, 49, List.of("a,b", "new key"), "a,b is missing"),
                    Instant.ofEpochMilli(45)))
            .transfers(List.of(new SnapshotTransfer(4, 2, 50, 51, 52)))
            .build();

    private static final String NODE_TEXT = """
            role CANDIDATE
            node 2
            group 3
            leader 4
            ballotRound 5
            ballotNode 6
            port 7
            chosenUpTo 8
            knownUpTo 9
            executedSlot 10
            clearedUpTo 11
            waitingBytes 12
            executingMillis 13
            lagMillis 14
            logTimeMillis 15
            rebuilding true
            commitObstacle no quorum
            divergence members differ
            outvoted true
            cursor 16,17,18 true search index
            workProblem first problem
            workProblem second problem
            snapshotSlot 19
            storageId -20
            bootCount 21
            durablePosition 22
            writingMillis 23
            readsPastCache false
            pendingCalls 24
            pendingCallsMax 25
            pendingBytes 26
            memoryBytes 27
            memoryBytesMax 28
            sessions 29
            framesDropped 30
            clientConnections 53
            clientConnectionsMax 54
            version 31
            ownVersion 32
            valueBytes 33
            cluster shop
            address 2 db2:7001
            address 4 db4:7001
            origin restored from a backup
            joining copying the log
            unlisted 34,35
            snapshotTimeMillis 36
            diskLevel LOW
            diskUsableBytes 37
            diskReason nearly full
            store true /my data
            storeDisk LOW 38 below 39
            store false\s
            storeDisk PLENTY 9223372036854775807\s
            storeFullReason no space
            storeBlocker a long transaction
            trimObstacle a snapshot hangs
            damaged true
            missingMarker /data/VOLUME
            connected 4,6
            roundTripNanos 4 40
            roundTripNanos 6 41
            peerLagNanos 4 42
            slowdown 4 DISK_SLOW a slow disk
            members 2,4,6
            settled true
            awaitedFounders 6
            phase1 43
            phase2 44
            zone 2 east
            zone 4 far west
            checkedAtMillis 45
            certificate 46 47 CN=node 2
            certificateProblem a.key is missing
            currentKey new key
            unencryptedFiles 48
            oldKeyFiles 49
            neededKey a,b
            neededKey new key
            keyProblem a,b is missing
            transfer 4,2,50,51,52""";

    private static final String REQUIRED_FIELDS = "role FOLLOWER\ndiskLevel PLENTY";

    @Test
    void the_text_of_a_node_stays_the_same() {
        assertThat(StatusText.write(NODE)).isEqualTo(NODE_TEXT);
        assertThat(StatusText.read(NODE_TEXT)).isEqualTo(NODE);
    }

    @Test
    void the_text_of_a_host_stays_the_same() {
        HostStatus host = new HostStatus(
                2,
                List.of(2, 4, 6),
                List.of(4, 6),
                4,
                60,
                61,
                62,
                63,
                64,
                65,
                66,
                Duration.ofMillis(67),
                List.of("alice", "a b"),
                24,
                NODE.storage().disk(),
                true,
                null,
                NODE.security(),
                NODE,
                new HostStatus.Backlog(68, 69, Duration.ofMillis(70)),
                List.of(new AffectedGroups(Reason.GROUPS_LAGGING, 71, List.of("bob", "carol"), "bob lags")),
                List.of(new ReplicaSet(List.of(2, 4), 72, 73, 74)),
                List.of("too few zones"));
        String text = NODE_TEXT + "\n" + """
                groups 60
                leading 61
                resting 62
                opening 63
                stopped 64
                moving 65
                leaderless 66
                leaderlessMillis 67
                hanging alice
                hanging a b
                backlogSlots 68
                backlogBytes 69
                backlogMillis 70
                GROUPS_LAGGING.count 71
                GROUPS_LAGGING.name bob
                GROUPS_LAGGING.name carol
                GROUPS_LAGGING.example bob lags
                placementProblem too few zones
                replicaSet 2,4 72,73,74""";

        assertThat(StatusText.write(host)).isEqualTo(text);
        assertThat(StatusText.readHost(text)).isEqualTo(host);
    }

    @Test
    void the_text_of_a_group_stays_the_same() {
        GroupStatus group = new GroupStatus(
                "a b",
                "account",
                GroupStatus.State.STOPPED,
                List.of(1, 2),
                true,
                3,
                Duration.ofNanos(4),
                5,
                6,
                7,
                Duration.ofMillis(8),
                new IllegalStateException("two\r\nlines"),
                9,
                10,
                11);
        String text = """
                name a b
                type account
                state STOPPED
                hosts 1,2
                moving true
                leader 3
                leaderlessNanos 4
                chosenUpTo 5
                behindSlots 6
                slotsPerSecond 7
                executingMillis 8
                failure java.lang.IllegalStateException: two  lines
                replicas 9
                wantedReplicas 10
                term 11""";

        assertThat(StatusText.write(group)).isEqualTo(text);
        assertThat(StatusText.write(StatusText.readGroup(text))).isEqualTo(text);
    }

    @Test
    void missing_fields_are_zero_or_empty_even_if_the_builder_has_another_default() {
        NodeStatus read = StatusText.read(REQUIRED_FIELDS);
        String text = StatusText.write(read);

        assertThat(text.lines())
                .filteredOn(line -> !line.matches("\\w+ (0|false|)"))
                .containsExactly("role FOLLOWER", "diskLevel PLENTY");
        assertThat(text).contains("\norigin \n").doesNotContain("joining", "unlisted");
        assertThat(read.snapshot().time()).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"port ", "members 1,", "zone 1", "cursor 1,2 true a", "replicaSet 1 2,3", "transfer 1"})
    void a_malformed_value_is_rejected(String line) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> StatusText.readHost(REQUIRED_FIELDS + "\ngroups 1\n" + line));
    }
}
