package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.GrownCluster.LONG;
import static dev.multipaxos.rocksdb.GrownCluster.eventually;
import static dev.multipaxos.rocksdb.GrownCluster.files;
import static dev.multipaxos.rocksdb.Machine.Kind.HOST;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Level;
import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Retention;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.BackupReport;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.rocksdb.Machine.Kind;
import dev.multipaxos.rocksdb.Tally.Bug;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Executes the advice to change a limit, a timeout or the retention of the journal. */
class TuningRemediesTest extends RemedyTestBase {

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void the_limit_of_a_command_is_raised_on_all_members(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        String large = "increment " + "x".repeat(Limits.defaults().valueBytes());
        assertThatThrownBy(() -> tally(cluster).propose(large).join())
                .hasMessageContaining("start all members with a larger limit");
        cluster.restart(machine -> machine.limits = machine.limits.withValueBytes(2 << 20), 1);
        assertThatThrownBy(() -> tally(cluster).propose(large).join())
                .hasMessageContaining("until all members run with Limits.valueBytes");

        cluster.restart(machine -> machine.limits = machine.limits.withValueBytes(2 << 20), 2, 3);
        eventually(() -> assertThat(tally(cluster).propose(large)).succeedsWithin(LONG));
        cluster.expectIncrement("tally");
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void a_burst_fits_into_the_memory_budget_that_a_message_suggests() throws IOException {
        GrownCluster cluster = grown(NODE);
        Machine first = cluster.machine(1);
        first.limits = first.limits.withMemoryBytes(1L << 40);
        long most = suggested(String.valueOf(catchThrowable(() -> cluster.start(1))), "set at most (\\d+)");
        first.limits = first.limits.withPendingCalls(16).withMemoryBytes(128 << 20);
        cluster.start(1); // Calls pile up, because there is no leader.
        assertThat(burst(first, 32, "pad")).anySatisfy(TuningRemediesTest::assertOverloaded);
        first.stop();

        first.limits = first.limits.withPendingCalls(64);
        cluster.start(1);
        String large = "pad " + "x".repeat(1_000_000);
        int count = (int) (first.limits.pendingBytes() / large.length()) + 1;
        assertThat(burst(first, count, large)).anySatisfy(TuningRemediesTest::assertOverloaded);
        first.stop();

        first.limits = first.limits.withMemoryBytes(most);
        cluster.start(1);
        List<CompletableFuture<String>> calls = new ArrayList<>(burst(first, count, large));
        calls.addAll(burst(first, 32, "pad"));
        cluster.start(2, 3);
        calls.forEach(CompletableFuture::join);
        cluster.assertWhole(1, 2, 3);
    }

    private static List<CompletableFuture<String>> burst(Machine machine, int count, String command) {
        return IntStream.range(0, count)
                .mapToObj(i -> machine.node().propose(command))
                .toList();
    }

    private static void assertOverloaded(CompletableFuture<String> call) {
        assertThatThrownBy(() -> call.getNow(""))
                .hasCauseInstanceOf(PaxosException.Overloaded.class)
                .hasMessageContaining("(Limits.pendingCalls, Limits.memoryBytes)");
    }

    @Test
    void the_deadline_of_calls_is_raised() throws IOException {
        GrownCluster cluster = grown(NODE);
        Machine first = cluster.machine(1);
        first.timing = first.timing.withCallDeadline(Tally.SLOW.dividedBy(2));
        cluster.start(1, 2, 3);
        eventually(() -> assertThat(first.health().isReady()).isTrue());
        eventually(() -> assertThatThrownBy(() -> first.node().propose("slow").join())
                .hasCauseInstanceOf(PaxosException.OutcomeUnknown.class));

        cluster.restart(machine -> machine.timing = machine.timing.withCallDeadline(LONG), 1);
        assertThat(first.node().propose("slow")).succeedsWithin(LONG);
    }

    @Test
    void the_limit_of_clients_is_raised() throws IOException {
        GrownCluster cluster = grown(NODE);
        List.of(1, 2, 3).forEach(id -> allowClients(cluster.machine(id), 1));
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        var builder = PaxosClient.builder(Codec.utf8(), Codec.utf8())
                .servers(cluster.runningAddresses().toArray(String[]::new));
        List<PaxosClient<String, String>> clients =
                Stream.generate(builder::start).limit(4).toList();
        try {
            eventually(() -> assertThat(clients)
                    .anySatisfy(client -> assertThatThrownBy(() -> client.propose("pad", Duration.ofMillis(300))
                                    .join())
                            .hasMessageContaining("(option clientConnectionsMax)")));

            cluster.restart(machine -> allowClients(machine, 4), 1, 2, 3);
            clients.forEach(client -> client.propose("pad", LONG).join());
        } finally {
            clients.forEach(PaxosClient::close);
        }
    }

    private static void allowClients(Machine machine, int clients) {
        machine.transport = () -> NettyTransport.tcp(NettyOptions.defaults().withClientConnectionsMax(clients));
    }

    @Test
    void the_rate_of_snapshot_transfers_is_raised_on_the_other_members() throws IOException {
        GrownCluster cluster = grown(NODE);
        List<Machine> others = List.of(cluster.machine(2), cluster.machine(3));
        cluster.start(2, 3);
        cluster.assertWhole(2, 3);
        cluster.trimJournals();
        cluster.trimJournals();
        // If one of the two stops before it has learned the slot of the other's last snapshot, it needs that snapshot
        // too. It gets it here, at the full rate, and the journals are not trimmed again.
        Retention untrimmed = Machine.RETENTION.withSnapshotEveryBytes(1L << 30);
        others.forEach(Machine::stop);
        others.forEach(machine -> machine.retention = untrimmed);
        cluster.start(2, 3);
        cluster.assertWhole(2, 3);

        others.forEach(Machine::stop);
        others.forEach(machine -> machine.retention = untrimmed.withTransferBytesPerSecond(1_024));
        cluster.start(2, 3, 1);
        eventually(() ->
                assertThat(cluster.machine(1).status().snapshot().transfers()).isNotEmpty());

        for (Machine machine : others) {
            machine.stop();
            machine.retention = Machine.RETENTION;
            cluster.start(machine.id);
        }
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void a_journal_without_snapshots_is_trimmed_after_each_remedy() throws IOException {
        GrownCluster cluster = grown(NODE);
        Machine first = cluster.machine(1);
        first.retention = Machine.RETENTION.withSnapshotEveryBytes(0);
        cluster.start(1, 2, 3);
        Path oldest = lengthenJournal(first);
        eventually(() -> {
            GrownCluster.pad(first);
            first.node().snapshot().join();
            assertThat(oldest).doesNotExist();
        });

        lengthenJournal(first);
        try (Warnings warnings = new Warnings()) {
            first.bug = Bug.SNAPSHOT;
            cluster.restart(machine -> machine.retention = Machine.RETENTION, 1);
            lengthenJournal(first);
            warnings.await("could not take a snapshot", "the state machine failed to write it");
        }
        cluster.restart(machine -> machine.bug = Bug.NONE, 1);
        cluster.trimJournals();
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void more_frequent_snapshots_shorten_the_replay() throws IOException {
        GrownCluster cluster = grown(NODE);
        Machine first = cluster.machine(1);
        first.retention = Machine.RETENTION.withSnapshotEveryBytes(1L << 30);
        cluster.start(1, 2, 3);
        lengthenJournal(first);
        long replayed = restartAndCountReplayedSlots(cluster);
        assertThat(replayed).isGreaterThan(20);

        cluster.restart(machine -> machine.retention = Machine.RETENTION, 1);
        eventually(
                () -> { // A slow machine may still be writing its snapshot.
                    IntStream.range(0, 30).forEach(i -> GrownCluster.pad(first));
                    assertThat(restartAndCountReplayedSlots(cluster)).isLessThan(replayed / 2);
                });
    }

    private static long restartAndCountReplayedSlots(GrownCluster cluster) {
        try (Warnings log = new Warnings("dev.multipaxos", Level.INFO)) {
            cluster.restart(machine -> {}, 1);
            String line = log.await("node 1 opened storage");
            return suggested(line, "executed up to slot (\\d+)") - suggested(line, "started after slot (\\d+)");
        }
    }

    @Test
    void a_host_compacts_its_journal_less_often() throws IOException {
        GrownCluster cluster = grown(HOST);
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        raiseSnapshotInterval(cluster, cluster.machine(1), cluster.machine(2));
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void hosts_keep_more_of_the_journal_for_a_backup_under_load() throws IOException {
        GrownCluster cluster = grown(HOST);
        List.of(1, 2, 3).forEach(id -> cluster.machine(id).bug = Bug.LARGE_SNAPSHOT);
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        AtomicInteger pads = new AtomicInteger();
        Load load = () -> {
            exceedBackupLease(cluster);
            pads.accumulateAndGet(cluster.trimJournals(), Math::max);
        };
        // A host whose snapshots are delayed keeps the log for longer, so a backup may succeed.
        eventually(() -> assertThatThrownBy(() -> backUpUnder(cluster, load))
                .hasMessageContainingAll("trimmed its log before it was copied", "raise", "Retention.keepBytes"));

        cluster.stopAll();
        List.of(1, 2, 3).forEach(id -> cluster.machine(id).retention = Machine.RETENTION.withKeepBytes(1L << 30));
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        Path backup = backUpUnder(cluster, () -> {
            exceedBackupLease(cluster);
            IntStream.range(0, pads.get()).forEach(i -> GrownCluster.pad(cluster.machine(3)));
        });
        assertThat(BackupReport.verify(backup, null).problems()).isEmpty();
        cluster.assertWhole(1, 2, 3);
    }

    /** Writes more than the hosts keep for a backup by default, which is four times the size of the snapshot. */
    private static void exceedBackupLease(GrownCluster cluster) {
        String command = "pad " + "x".repeat(500_000);
        IntStream.range(0, 13)
                .forEach(i -> cluster.machine(3).group("tally").propose(command).join());
    }

    private interface Load {
        void run() throws IOException;
    }

    /** Takes a consistent backup, and runs a load in the middle of each copy of the tally's snapshot. */
    private static Path backUpUnder(GrownCluster cluster, Load load) throws IOException {
        Path backup = cluster.path("backup");
        BackupOptions consistent = BackupOptions.defaults().withConsistentGroups(true);
        try (Operator operator = Operator.start(NettyTransport.tcp());
                OutputStream file = new FilterOutputStream(Files.newOutputStream(backup)) {
                    @Override
                    public void write(byte[] bytes, int offset, int length) throws IOException {
                        out.write(bytes, offset, length);
                        if (new String(bytes, offset, length, ISO_8859_1).contains(Tally.SNAPSHOT_START)) {
                            load.run();
                        }
                    }
                }) {
            operator.withTimeouts(LONG, LONG).backUp(cluster.runningAddresses(), file, consistent);
        }
        return backup;
    }

    @Test
    void a_leader_outlasts_a_slow_fsync_once_force_on_loop_is_removed() throws IOException {
        GrownCluster cluster = grown(NODE);
        Map<Integer, SlowDisk> disks = Map.of(1, new SlowDisk(), 2, new SlowDisk(), 3, new SlowDisk());
        disks.forEach((id, disk) -> {
            cluster.machine(id).disk = disk::under;
            cluster.machine(id).forceOnLoop = true;
        });
        cluster.start(1, 2, 3);
        eventually(() -> assertThat(failsOverInStall(cluster, disks)).isTrue());

        cluster.restart(machine -> machine.forceOnLoop = false, 1, 2, 3);
        eventually(
                () -> assertThat(failsOverInStall(cluster, disks)).isFalse()); // A busy machine also causes elections.
        cluster.assertWhole(1, 2, 3);
    }

    private static boolean failsOverInStall(GrownCluster cluster, Map<Integer, SlowDisk> disks) {
        cluster.assertWhole(1, 2, 3);
        NodeStatus before = cluster.machine(1).status();
        assertThat(disks).containsKey(before.leader());
        Machine leader = cluster.machine(before.leader());
        requireNonNull(disks.get(leader.id))
                .stall(() -> leader.node().propose("pad").join());
        return cluster.running().stream()
                .anyMatch(machine -> !machine.status().ballot().equals(before.ballot()));
    }

    /** {@return a segment that still exists after several intervals between snapshots} */
    private static Path lengthenJournal(Machine machine) throws IOException {
        List<Path> segments = files(machine.data, "journal-");
        IntStream.range(0, 30).forEach(i -> GrownCluster.pad(machine));
        return segments.stream().filter(Files::exists).findFirst().orElseThrow();
    }

    private static LocalGroup<String, String> tally(GrownCluster cluster) {
        return requireNonNull(cluster.machine(1).groups().get("tally"));
    }
}
