package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.GrownCluster.LONG;
import static dev.multipaxos.rocksdb.GrownCluster.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.Codec;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.ranges.IntervalClock;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.RangesBackup;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Executes remedies on range servers that have grown from one and trimmed their logs. */
@Timeout(600)
@Tag("slow")
class GrownRangesTest {
    private static final Duration SHORT_DEADLINE = Duration.ofMillis(200);
    private static final IntervalClock EXACT = IntervalClock.assumed(Duration.ZERO);
    private static final String LARGE = "x".repeat(100_000);
    private static final List<String> ADVICE_WHEN_FULL = List.of(
            "Delete data", "add servers and call spread() on a host", "enlarge the heap", "keep the ranges on disk");

    @TempDir
    Path directory;

    private final List<String> addresses = Ports.freeAddresses(5);
    private final Map<Integer, RangeServer> servers = new TreeMap<>();
    private Ranges client = newClient();
    private final dev.multipaxos.ranges.Table<Long, String> table = client.table("rows", Codec.int64(), Codec.utf8());

    private IntervalClock clock = IntervalClock.hybrid();
    private String cluster = "grown";

    /** The limit of the ranges in the heap; 0 keeps them on disk. */
    private long heapBytes;

    @AfterEach
    void stop() {
        client.close();
        servers.values().forEach(RangeServer::close);
    }

    private String[] seeds() {
        return addresses.subList(0, 3).toArray(String[]::new);
    }

    private Ranges newClient() {
        return Ranges.builder().servers(seeds()).deadline(LONG).start();
    }

    private RangeServer start(int id, PaxosHost.Builder host) {
        RangeServer.Builder server = RangeServer.on(host.storage(FileStorage.at(directory.resolve(cluster + "-" + id))
                                .withSegmentBytes(1 << 20))
                        .transport(NettyTransport.tcp())
                        .retention(RocksNodesTest.SHORT))
                .clock(clock);
        return (heapBytes > 0 ? server.heapBytes(heapBytes) : server.store(RocksRangeStore.at(store(id)))).start();
    }

    private Path store(int id) {
        return directory.resolve(cluster + "-store-" + id);
    }

    private void join(int id) {
        Member self = new Member(id, addresses.get(id - 1));
        servers.put(id, start(id, PaxosHost.builder().join(self, seeds())));
    }

    private void close(int id) {
        requireNonNull(servers.remove(id)).close();
    }

    private void put(long key, String value) {
        client.transact(tx -> {
            tx.put(table, key, value);
            return true;
        });
    }

    private void awaitThreeReplicas() {
        eventually(() -> assertThat(servers.values()).allSatisfy(server -> {
            assertThat(server.host().groups()).hasSize(2).allSatisfy(group -> {
                assertThat(group.failure()).isNull();
                assertThat(group.hosts()).hasSize(3);
                assertThat(group.moving()).isFalse();
            });
            assertThat(server.host().status().health().isReady()).isTrue();
        }));
    }

    private void grow() throws IOException {
        servers.put(1, start(1, PaxosHost.builder().member(1, Membership.of("1=" + addresses.get(0)))));
        put(1, "written alone");
        close(1);
        List<Integer> ids = List.of(1, 2, 3);
        ids.forEach(this::join);
        awaitThreeReplicas();
        ids.forEach(this::close); // A restart ends the snapshot transfers, for which the journal is retained.
        ids.forEach(this::join);
        List<Path> segments = GrownCluster.files(directory.resolve("grown-1"), "journal-");
        assertThat(segments).isNotEmpty();
        Cluster.await(LONG, () -> {
            awaitRoom(2); // The old versions of this row can fill a small heap until they are discarded.
            return segments.stream().noneMatch(Files::exists);
        });
    }

    @Test
    void the_first_server_rebuilds_a_store_that_was_moved_away() throws IOException {
        grow();
        close(1);
        close(2);
        Path store = store(1);
        Directories.delete(store);
        GrownCluster.copy(store(2), store);
        assertThatThrownBy(() -> join(1)).hasMessageContaining("move the store away");

        Files.move(store, directory.resolve("away"));
        join(1);
        join(2);
        awaitThreeReplicas();

        // Server 3 is left with server 1 as its only source, so the row below comes from the rebuilt store.
        put(3, "written afterwards");
        eventually(() -> assertThat(requireNonNull(servers.get(2))
                        .host()
                        .checkStopSafety(LONG)
                        .join()
                        .isSafe())
                .isTrue());
        close(2);
        close(3);
        Directories.delete(store(3));
        join(3);
        assertThat(client.<String>view(view -> view.get(table, 1L).orElseThrow()))
                .isEqualTo("written alone");
    }

    @Test
    @Tag("extended")
    void full_ranges_get_room_in_each_of_three_ways_and_are_restored_from_a_backup() throws IOException {
        heapBytes = 64 << 20;
        grow();
        restartAll(1 << 20);
        long end = fill(10);
        LongStream.range(10, end).forEach(table::delete);
        awaitRoom(10);

        end = fill(11);
        restartAll(heapBytes * 2);
        awaitRoom(end);

        end = fill(end + 1);
        restartAll(0);
        awaitRoom(end);
        assertRows(end);

        Path backup = directory.resolve("backup");
        client.backup(backup);
        LongStream.rangeClosed(1, end).forEach(table::delete);
        repeatInterruptedRestore(backup);
        assertRows(end);

        List.of(1, 2, 3).forEach(this::close);
        cluster = "restored";
        servers.put(1, start(1, PaxosHost.builder().member(1, Membership.of("1=" + addresses.get(0)))));
        client.close();
        client = newClient();
        client.restore(backup);
        assertRows(end);
    }

    private void repeatInterruptedRestore(Path backup) {
        try {
            assertThatThrownBy(() -> client.restore(backup, null, progress -> {
                        if (progress.stage() == RangesBackup.Stage.COPYING && progress.bytes() > LARGE.length()) {
                            Thread.currentThread().interrupt();
                        }
                    }))
                    .hasMessageContaining("Do not use the data until a repeated restore succeeds");
        } finally {
            Thread.interrupted();
        }
        assertThatThrownBy(() -> client.backup(directory.resolve("unfinished")))
                .hasMessageContaining("repeat it if it has failed");
        client.restore(backup);
    }

    @Test
    @Tag("extended")
    void full_ranges_get_room_on_added_servers() throws IOException {
        heapBytes = 2 << 20;
        grow();
        // The ranges of a real cluster split by themselves, at sizes far below the limit of a server.
        LongStream.of(13, 16, 19, 22, 25, 28).forEach(key -> client.split(table, key));
        long end = fill(10);

        join(4);
        join(5);
        PaxosHost host = requireNonNull(servers.get(1)).host();
        eventually(() -> assertThat(host.status().hosts()).hasSize(5));
        eventually(() -> {
            host.spread().join(); // This skips the servers that seem to be unreachable.
            assertThat(servers.values())
                    .noneMatch(server -> server.host().groups().isEmpty());
        });
        awaitRoom(end);
        assertRows(end);
        eventually(() -> assertThat(servers.values())
                .noneMatch(server -> server.host().status().health().has(Reason.STORE_FULL)));
    }

    @Test
    @Tag("extended")
    void clocks_are_corrected_and_a_server_stops_using_its_store_by_being_replaced() throws Exception {
        AtomicReference<IntervalClock> source = new AtomicReference<>(EXACT);
        clock = () -> requireNonNull(source.get()).now();
        grow();
        followAdviceAboutSlowReadings(source);
        if (!OS.WINDOWS.isCurrentOs()) {
            followAdviceAboutChrony(source);
        }
        followAdviceAboutClocks(source);

        close(1);
        heapBytes = 64 << 20;
        assertThatThrownBy(() -> join(1))
                .hasMessageContaining("To stop using the store, replace this member with one that has an empty data");

        join(4);
        PaxosHost host = requireNonNull(servers.get(2)).host();
        eventually(() -> assertThat(host.status().hosts()).contains(4));
        host.retire(1).join();
        awaitThreeReplicas();
        eventually(() -> assertThat(host.checkStopSafety(LONG).join().isSafe()).isTrue());
        close(3);
        put(3, "needs the vote of server 4");
        assertThat(table.get(1L)).contains("written alone");
        assertThat(requireNonNull(servers.get(4)).host().status().stopped()).isZero();
    }

    /** Delays the servers' responses with the time, and then gives a client its own clock, and tries again. */
    private void followAdviceAboutSlowReadings(AtomicReference<IntervalClock> source) {
        // A client accepts a round trip of up to a second, unless it takes more than twice as long as the last one.
        AtomicLong delayMillis = new AtomicLong();
        source.set(() -> {
            if (StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getClassName().endsWith(".DirectoryMachine")))) {
                long millis = delayMillis.updateAndGet(last -> Math.min(2 * last + 25, 1_010));
                long end = System.nanoTime() + millis * 1_000_000;
                Cluster.await(() -> System.nanoTime() - end > 0);
            }
            return EXACT.now();
        });
        awaitWrongClock(client, "Try again, or give this client a bounded clock (Ranges.Builder.clock)");
        try (Ranges bounded =
                Ranges.builder().servers(seeds()).deadline(LONG).clock(EXACT).start()) {
            writeAndRead(bounded);
        }

        source.set(EXACT);
        awaitServes(client);
    }

    /** Sets up chrony for the servers step by step, and starts it again after it has stopped. */
    private void followAdviceAboutChrony(AtomicReference<IntervalClock> source) throws Exception {
        ScriptedChrony chrony = new ScriptedChrony(directory);
        assertThatThrownBy(chrony::newClock).hasMessageContaining("Install chrony");
        chrony.install();
        assertThatThrownBy(chrony::newClock).hasMessageContaining("Start chronyd");
        chrony.report(ScriptedChrony.LOCAL_MODE, "Normal");
        assertThatThrownBy(chrony::newClock).hasMessageContaining("Give chronyd a reachable time source");
        chrony.report(ScriptedChrony.SOURCE, "Not synchronised");
        assertThatThrownBy(chrony::newClock).hasMessageContaining("wait until the clock is synchronised");
        chrony.report(ScriptedChrony.SOURCE, "Normal");
        source.set(chrony.newClock());
        awaitServes(client);

        try (Ranges hasty = impatient().start()) {
            chrony.stop();
            chrony.pass(Duration.ofHours(3));
            awaitWrongClock(hasty, "the clock may be off", "Start chronyd");
        }
        chrony.report(ScriptedChrony.SOURCE, "Normal");
        chrony.pass(Duration.ofSeconds(1));
        awaitServes(client);
        source.set(EXACT);
    }

    /** Corrects a client's clock, raises the deadline, and gives up the servers' clocks, which have this source. */
    private void followAdviceAboutClocks(AtomicReference<IntervalClock> source) {
        AtomicReference<Duration> lead = new AtomicReference<>(Duration.ofHours(1));
        IntervalClock own = () -> {
            Instant now = Instant.now().plus(requireNonNull(lead.get()));
            return new IntervalClock.Interval(now, now);
        };
        try (Ranges ahead = impatient().clock(own).start()) {
            awaitWrongClock(ahead, "Compare the clocks and error bounds of all hosts and of this client");
            lead.set(Duration.ZERO);
            awaitServes(ahead);
        }

        lead.set(Duration.ofHours(-1));
        try (Warnings warnings = new Warnings();
                Ranges behind = impatient().clock(own).start()) {
            awaitServes(behind);
            warnings.await("so a clock is or was wrong", "Compare the clocks of all hosts and clients");
            lead.set(Duration.ZERO);
            awaitServes(behind);
        }

        try (Ranges hasty = impatient().start()) {
            source.set(IntervalClock.assumed(SHORT_DEADLINE));
            awaitWrongClock(
                    hasty, "(Ranges.Builder.deadline)", "error bounds of all hosts, or use IntervalClock.hybrid()");
            writeAndRead(client); // Its deadline is long.

            clock = IntervalClock.hybrid();
            restartAll(heapBytes);
            awaitServes(hasty);
        }
    }

    private Ranges.Builder impatient() {
        return Ranges.builder().servers(seeds()).deadline(SHORT_DEADLINE);
    }

    private static void writeAndRead(Ranges ranges) {
        var rows = ranges.table("rows", Codec.int64(), Codec.utf8());
        rows.put(3L, "written afterwards");
        assertThat(rows.get(3L)).contains("written afterwards");
        assertThat(rows.get(1L)).contains("written alone");
    }

    private static void awaitWrongClock(Ranges ranges, String... advice) {
        eventually(() -> assertThatThrownBy(() -> writeAndRead(ranges)).hasMessageContainingAll(advice));
    }

    /** Repeats the calls, because a busy machine may miss a short deadline. */
    private static void awaitServes(Ranges ranges) {
        eventually(() -> assertThatNoException().isThrownBy(() -> writeAndRead(ranges)));
    }

    private void restartAll(long newHeapBytes) {
        heapBytes = newHeapBytes;
        for (int id = 1; id <= 3; id++) {
            close(id);
            join(id);
            awaitThreeReplicas();
        }
    }

    /**
     * Adds rows, beginning at a key, and returns the first key that is refused while a server's health gives advice. A
     * refusal that is due to old versions ends by itself, possibly before the health is read.
     */
    private long fill(long from) {
        AtomicLong key = new AtomicLong(from);
        Cluster.await(LONG, () -> {
            try {
                table.put(key.get(), LARGE);
                key.incrementAndGet();
                return false;
            } catch (PaxosException.NotExecuted e) {
                assertThat(e).hasMessageContaining("heapBytes");
                return servers.values().stream()
                        .map(server -> server.host().status().health().toString())
                        .anyMatch(health -> ADVICE_WHEN_FULL.stream().allMatch(health::contains));
            }
        });
        return key.get();
    }

    /** Adds a row, once the refusal has been released or has expired. */
    private void awaitRoom(long key) {
        await().atMost(LONG)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(PaxosException.NotExecuted.class)
                .untilAsserted(() -> table.put(key, LARGE));
    }

    private void assertRows(long last) {
        var rows = client.table("rows", Codec.int64(), Codec.utf8());
        assertThat(rows.get(1L)).contains("written alone");
        assertThat(LongStream.rangeClosed(10, last))
                .allMatch(key -> rows.get(key).equals(Optional.of(LARGE)));
    }
}
