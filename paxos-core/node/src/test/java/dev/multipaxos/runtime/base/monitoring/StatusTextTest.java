package dev.multipaxos.runtime.base.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.CursorStatus;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatusBuilder;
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
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests the text form of a status. An operator's tool must be able to read this text regardless of the member's
 * version.
 */
class StatusTextTest {

    /**
     * The setters that the test does not call by reflection. Either they accept only certain values, or their values
     * are not transmitted. For example, a failure is not transmitted, because a failed node does not respond to
     * requests.
     */
    private static final Set<String> SKIPPED_SETTERS = Set.of("failure", "members", "quorums", "divergence", "build");

    @Test
    void every_status_field_survives_a_round_trip() throws Exception {
        NodeStatusBuilder builder = NodeStatus.builder()
                .members(List.of(1, 2, 9), true)
                .quorums(3, 1)
                .divergence("members differ", true);
        int next = 2;
        for (Method setter : NodeStatusBuilder.class.getDeclaredMethods()) {
            if (setter.getReturnType() == NodeStatusBuilder.class && !SKIPPED_SETTERS.contains(setter.getName())) {
                set(builder, setter, next++);
            }
        }
        NodeStatus status = builder.build();

        assertThat(StatusText.read(StatusText.write(status)))
                .usingRecursiveComparison()
                .isEqualTo(status);
        assertThat(status.toBuilder().build()).isEqualTo(status);
    }

    private static void set(NodeStatusBuilder builder, Method setter, int number)
            throws IllegalAccessException, InvocationTargetException {
        Class<?> type = setter.getParameterTypes()[0];
        Object value = type == int.class ? (Object) number : type == long.class ? (Object) (1000L + number) : null;
        if (value == null) {
            value = switch (type.getSimpleName()) {
                case "boolean" -> true;
                case "Role" -> NodeStatus.Role.CANDIDATE;
                case "Ballot" -> new Ballot(number, 3);
                case "ClientConnections" -> new ClientConnections(number, 1000 + number);
                case "Duration" -> Duration.ofMillis(number);
                case "Instant" -> Instant.ofEpochMilli(number);
                case "DiskSpace" -> new DiskSpace(DiskSpace.Level.LOW, number, "the disk of /var/lib is nearly full");
                case "String" -> "restored from somewhere";
                case "Map" ->
                    List.of("zones", "addresses").contains(setter.getName())
                            ? Map.of(1, "east", 2, "west", 9, "north")
                            : Map.of(2, Duration.ofNanos(number), 9, Duration.ofSeconds(number));
                case "SecurityStatus" ->
                    new SecurityStatus(
                            new CertificateStatus(
                                    List.of(new Certificate("CN=node 1 in a.pem", 1_000, 2_000)), "a.key is missing"),
                            new EncryptionStatus("new key", 1, 2, List.of("a,b", "new key"), "key 'a,b' is missing"),
                            Instant.ofEpochMilli(number));
                case "List" ->
                    switch (setter.getName()) {
                        case "transfers" ->
                            List.of(new SnapshotTransfer(1, 2, 3, 4, 5), new SnapshotTransfer(2, 3, 4, 5, 6));
                        case "slowdowns" ->
                            List.of(new Slowdown(2, Slowdown.Cause.DISK_SLOW, "the disk of member 2 is slow"));
                        case "stores" ->
                            List.of(
                                    new StoreStatus("/my data", new DiskSpace(DiskSpace.Level.LOW, 7, "below 8"), true),
                                    new StoreStatus("", DiskSpace.PLENTY, false));
                        case "cursors" -> List.of(new CursorStatus("search index", 7, 800, 65_536, true));
                        case "storeBlockers" -> List.of("a transaction holds the write lock");
                        case "workProblems", "portGaps", "ephemeralStorage" ->
                            List.of("the leader work of Mailer has stopped");
                        default -> List.of(number, number + 1);
                    };
                default -> throw new AssertionError("the test needs a sample value for " + setter);
            };
        }
        setter.invoke(builder, value);
    }

    @Test
    void unknown_fields_are_ignored_and_missing_fields_are_empty() {
        NodeStatus read =
                StatusText.read("role LEADER\nnode 3\ndiskLevel PLENTY\nmood good\nslowdown 2 SLEEPY it yawns");

        assertThat(read.node()).isEqualTo(3);
        assertThat(read.isLeader()).isTrue();
        assertThat(read.peers().slowdowns()).isEmpty();
        assertThat(read.log().rebuilding()).isFalse();
        assertThat(read.load().clientConnections()).isEqualTo(ClientConnections.NONE);
        assertThat(read.membership().members()).isEmpty();
        assertThatThrownBy(() -> StatusText.read("nonsense")).hasMessageContaining("nonsense");
    }
}
