package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.multipaxos.Consistency;
import dev.multipaxos.Timing;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.transport.netty.io.Frame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests real members, in simulated time, whose connections go silent, are slow, or lead to a paused process. */
class SilentConnectionsTest {

    private static final String SHORT = "x";
    private static final String LONG = "x".repeat(Frame.SHORT_BYTES_MAX + 1);
    private static final Duration DEADLINE = ofMinutes(2);
    private static final Duration RESUMPTION = ofSeconds(3);

    private final Logger logger = (Logger) LoggerFactory.getLogger("dev.multipaxos.transport.netty");
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final List<CompletableFuture<?>> calls = new ArrayList<>();

    @BeforeEach
    void captureLog() {
        log.start();
        logger.addAppender(log);
        logger.setAdditive(false);
    }

    @AfterEach
    void releaseLog() {
        logger.detachAppender(log);
        logger.setAdditive(true);
    }

    private void callAll(MemoryCluster<MemoryMember> cluster, String command) {
        for (MemoryMember member : cluster.members) {
            calls.add(member.node.propose(command, DEADLINE));
            calls.add(member.node.read(Consistency.LINEARIZABLE, () -> member.machine.count, DEADLINE));
        }
    }

    private void awaitCalls(MemoryCluster<MemoryMember> cluster, String what, Duration limit) throws Exception {
        cluster.await(what, limit, () -> calls.stream().allMatch(CompletableFuture::isDone));
        calls.forEach(CompletableFuture::join);
        calls.clear();
    }

    private void warmUp(MemoryCluster<MemoryMember> cluster, String command) throws Exception {
        callAll(cluster, command);
        awaitCalls(cluster, "the first calls", DEADLINE);
    }

    @Test
    void calls_resume_within_three_seconds_whichever_connections_go_silent() throws Exception {
        silenceEverySubset(true, false);
    }

    @Tag("extended")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void long_commands_resume_within_three_seconds_whichever_connections_go_silent(boolean ordinaryToo)
            throws Exception {
        silenceEverySubset(ordinaryToo, true);
    }

    /** Each bit of a subset stands for the connections of the given kinds that one member has opened to another. */
    private void silenceEverySubset(boolean ordinary, boolean longFrames) throws Exception {
        String command = longFrames ? LONG : SHORT;
        for (int subset = 1; subset < 1 << 6; subset++) {
            try (MemoryCluster<MemoryMember> cluster = MemoryCluster.ofNodes(Timing.defaults(), Duration.ZERO)) {
                warmUp(cluster, command);
                for (MemoryCluster.Wire wire : cluster.wires) {
                    int bit = 2 * (wire.from - 1) + (wire.to == wire.from % 3 + 1 ? 0 : 1);
                    wire.isSilent = (subset & (1 << bit)) != 0 && (wire.hello == Frame.HELLO ? ordinary : longFrames);
                }

                callAll(cluster, command);

                awaitCalls(cluster, "the calls with subset " + Integer.toBinaryString(subset), RESUMPTION);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"80, 500000, 4096", "300, 500000, 4096", "80, 100000, 500000", "300, 100000, 500000"})
    void full_and_slow_links_cause_no_reconnection_or_election(
            int roundTripMillis, int bytesPerSecond, int commandBytes) throws Exception {
        try (MemoryCluster<MemoryMember> cluster =
                MemoryCluster.ofNodes(Timing.defaults(), ofMillis(roundTripMillis))) {
            warmUp(cluster, SHORT);
            cluster.runFor(ofSeconds(2));
            Ballot ballot = cluster.leader().node.replica().promised();
            int opened = cluster.wires.size();
            cluster.bytesPerSecond = bytesPerSecond;

            for (int sent = 0; sent < 3 * bytesPerSecond; sent += commandBytes) {
                callAll(cluster, "x".repeat(commandBytes));
            }
            awaitCalls(cluster, "the calls", DEADLINE);

            assertThat(log.list).isEmpty();
            assertThat(cluster.wires.stream().skip(opened)).noneMatch(wire -> wire.hello == Frame.HELLO);
            assertThat(cluster.leader().node.replica().promised()).isEqualTo(ballot);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "true, 2", "true, 10", "false, 1", "false, 2", "false, 10", "false, 30"})
    void a_pause_loses_no_call_and_logs_few_warnings(boolean pausesLeader, int seconds) throws Exception {
        try (MemoryCluster<MemoryMember> cluster = MemoryCluster.ofNodes(Timing.defaults(), Duration.ZERO)) {
            warmUp(cluster, LONG);
            MemoryMember paused = pausesLeader ? cluster.leader() : cluster.follower();
            callAll(cluster, LONG);
            cluster.runFor(ofMillis(5));

            paused.isPaused = true;
            callAll(cluster, SHORT);
            cluster.runFor(ofSeconds(seconds));
            paused.isPaused = false;

            awaitCalls(cluster, "the calls", RESUMPTION);
            cluster.runFor(ofSeconds(1));
            for (MemoryMember member : cluster.members) {
                assertThat(member.machine.count).isEqualTo(9);
                assertThat(member.node.status().peers().connected()).hasSize(2);
            }
            // Each of four connections to the member warns of its replacement, and of the first handshake that times
            // out. After 15 s, the two other members also warn of the member's own connections.
            assertThat(log.list)
                    .filteredOn(line -> line.getLevel() == Level.WARN)
                    .hasSizeLessThanOrEqualTo(seconds < 15 ? 8 : 12);
        }
    }

    @Test
    void a_paused_leader_is_dialled_again_and_keeps_its_term_until_the_election_timeout() throws Exception {
        try (MemoryCluster<MemoryMember> cluster =
                MemoryCluster.ofNodes(Timing.defaults().withElectionTimeout(ofSeconds(15)), Duration.ZERO)) {
            warmUp(cluster, SHORT);
            MemoryMember leader = cluster.leader();
            Ballot ballot = leader.node.replica().promised();
            int opened = cluster.wires.size();

            leader.isPaused = true;
            callAll(cluster, SHORT);
            cluster.runFor(ofSeconds(10));
            leader.isPaused = false;
            awaitCalls(cluster, "the calls", RESUMPTION);

            assertThat(leader.node.replica().promised()).isEqualTo(ballot);
            // Each follower dials once per handshake deadline. The paused process keeps its own connections.
            assertThat(cluster.wires.stream().skip(opened)).hasSize(4).allMatch(wire -> wire.to == leader.id);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"sender", "receiver", "connections"})
    void a_snapshot_transfer_completes_although_a_part_of_its_path_stops(String stopped) throws Exception {
        int snapshotBytes = 8 << 20;
        try (MemoryCluster<MemoryMember> cluster = MemoryCluster.ofNodes(Timing.defaults(), Duration.ZERO)) {
            warmUp(cluster, SHORT);
            MemoryMember leader = cluster.leader();
            MemoryMember lagging = cluster.follower();
            lagging.isPaused = true;
            cluster.runFor(ofSeconds(20));
            for (int i = 0; i < 100; i++) {
                calls.add(leader.node.propose(SHORT, DEADLINE));
                awaitCalls(cluster, "a command", RESUMPTION);
            }
            for (MemoryMember member : cluster.members) {
                if (!member.isPaused) {
                    member.machine.snapshotPaddingBytes = snapshotBytes;
                    calls.add(member.node.snapshot());
                }
            }
            awaitCalls(cluster, "the snapshots", DEADLINE);
            // The third member's snapshot has other bytes, so a change to that provider would start over.
            cluster.members.forEach(member -> member.isPaused = member.id != leader.id);
            cluster.bytesPerSecond = snapshotBytes / 4;
            lagging.isPaused = false;
            cluster.await("half of the snapshot", DEADLINE, () -> bulkBytes(cluster) > snapshotBytes / 2);

            leader.isPaused = stopped.equals("sender");
            lagging.isPaused = stopped.equals("receiver");
            cluster.wires.forEach(wire -> wire.isSilent = stopped.equals("connections"));
            cluster.runFor(ofSeconds(3));
            leader.isPaused = false;
            lagging.isPaused = false;

            cluster.await("the snapshot", ofSeconds(15), () -> lagging.machine.count == leader.machine.count);
            assertThat(bulkBytes(cluster))
                    .as("the transfer resumes where it stopped")
                    .isLessThan(3L * snapshotBytes / 2);
        }
    }

    private static long bulkBytes(MemoryCluster<MemoryMember> cluster) {
        return cluster.wires.stream()
                .filter(wire -> wire.hello == Frame.BULK_HELLO)
                .mapToLong(wire -> wire.carriedBytes)
                .sum();
    }
}
