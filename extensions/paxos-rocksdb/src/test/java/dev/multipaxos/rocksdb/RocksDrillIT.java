package dev.multipaxos.rocksdb;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.fixtures.SmallFileSystem;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.regex.MatchResult;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/** Operates a cluster of real processes under load. {@code -Ddrill.mib=2048} sets the size of the state. */
@Tag("extended")
class RocksDrillIT {
    private static final int MIB = Integer.getInteger("drill.mib", 64);
    private static final long BYTES = (long) MIB << 20;
    private static final int ROWS = (int) (BYTES / Table.VALUE_BYTES);
    private static final String FETCHED = "has (\\d+) bytes in \\d+ files; (\\d+) bytes were fetched";

    @TempDir
    Path directory;

    private final List<String> addresses = Ports.freeAddresses(4);
    private final Map<Integer, MemberProcess> members = new TreeMap<>();
    private final PaxosClient<String, String> client = PaxosClient.builder(Codec.utf8(), Codec.utf8())
            .servers(addresses.get(0))
            .deadline(MemberProcess.PATIENCE)
            .start();
    private volatile boolean isLoadOver;

    @AfterEach
    void stop() {
        client.close();
        members.values().forEach(MemberProcess::kill);
    }

    private MemberProcess start(int id) {
        members.put(id, new MemberProcess(directory, id, addresses, MIB));
        return member(id);
    }

    private Path store(int id) {
        return directory.resolve("store-" + id);
    }

    @Test
    void an_existing_database_is_replicated_and_survives_kills_outages_and_a_lost_member() throws Exception {
        String original = createDatabase(ROWS);
        assertThat(start(1).query("summary")).isEqualTo(original);
        Directories.delete(directory.resolve("old"));
        member(1).kill();
        start(1);
        CompletableFuture<Long> load = CompletableFuture.supplyAsync(this::load, work -> new Thread(work).start());
        start(2);
        client.members().add(2).future().join();

        joinWithKills();
        assertThat(member(3).query("summary")).isEqualTo(original);
        missOnePercent();
        report("a read of 2 s ran beside %s slots of writes".formatted(member(1).query("slow")));

        requireNonNull(members.remove(2)).kill();
        Directories.delete(store(2));
        Directories.delete(directory.resolve("journal-2"));
        start(4);
        assertThat(client.members().replace(2, 4).future().join()).containsExactlyInAnyOrder(1, 3, 4);
        String expected = member(1).query("summary");
        for (int id : members.keySet()) {
            long used = diskBytes(store(id)) + diskBytes(directory.resolve("journal-" + id));
            report("member %s uses %s MiB of disk for %s MiB of state".formatted(id, used >> 20, MIB));
            assertThat(diskBytes(store(id))).isLessThan(BYTES * 3 / 2);
            assertThat(directory.resolve("journal-" + id).toFile().list()).noneMatch(name -> name.contains(".snap"));
        }

        isLoadOver = true;
        long acknowledged = load.join();
        members.values().forEach(MemberProcess::kill);
        for (int id : List.copyOf(members.keySet())) {
            start(id);
        }
        for (MemberProcess member : members.values()) {
            assertThat(member.query("summary")).isEqualTo(expected).startsWith(ROWS + ":");
            assertThat(member.query("counter")).isEqualTo(String.valueOf(acknowledged));
        }
        report("after kill -9 of all members, each has all %s rows and %s acknowledged increments"
                .formatted(ROWS, acknowledged));
    }

    /**
     * Kills the joining member at four points: while it downloads the snapshot, before it installs the snapshot, during
     * the installation, and after the installation has renamed the database directory.
     */
    private void joinWithKills() {
        Path incoming = store(3).resolve("checkpoints/incoming");
        BooleanSupplier isRenamed =
                () -> !Files.exists(incoming.resolve("files")) && Files.exists(store(3).resolve("db-1"));
        MemberProcess member = start(3);
        CompletableFuture<?> added = client.members().add(3).future();
        member.process.await("half of the transfer", () -> diskBytes(incoming) > BYTES / 2 || isRenamed.getAsBoolean());
        member.kill();

        if (!isRenamed.getAsBoolean()) {
            double fetched = fetchedPercent(start(3));
            member(3).kill();
            report("a member that was killed halfway through a transfer fetched %s %% of it again".formatted(fetched));
            assertThat(fetched).isLessThan(60);
        }
        for (BooleanSupplier point : List.of(() -> Files.exists(incoming.resolve("files/LOCK")), isRenamed)) {
            start(3).process.await("the installation", () -> point.getAsBoolean() || isRenamed.getAsBoolean());
            member(3).kill();
        }
        start(3);
        added.join();
    }

    private void missOnePercent() throws IOException {
        member(3).kill();
        new SplittableRandom(1)
                .ints(ROWS / 100, 0, ROWS)
                .forEach(row -> client.propose("fill " + row + " 1").join());
        // Restart the other members, so that they cannot serve the missed slots from their logs. A restart empties the
        // in-memory log, and releases the part of the journal that was retained for the earlier snapshot transfers.
        for (int id = 1; id <= 2; id++) {
            member(id).kill();
            start(id);
        }
        Set<Path> segments = new HashSet<>();
        for (int id = 1; id <= 2; id++) {
            member(id).query("counter");
            Directories.list(directory.resolve("journal-" + id)).stream()
                    .filter(file -> file.toString().endsWith(".log"))
                    .forEach(segments::add);
        }
        assertThat(segments).isNotEmpty();
        Cluster.await(MemberProcess.PATIENCE, () -> {
            client.propose("pad " + "x".repeat(100_000)).join();
            return segments.stream().noneMatch(Files::exists);
        });
        double fetched = fetchedPercent(start(3));
        report("a member that missed 1 %% of the rows, and the log with them, fetched %s %% of the state"
                .formatted(fetched));
        assertThat(fetched).isLessThan(10);
        assertThat(member(3).query("summary")).isEqualTo(member(1).query("summary"));
    }

    @Test
    void a_full_disk_stops_the_member_with_a_remedy_and_loses_nothing() throws Exception {
        SmallFileSystem volume = SmallFileSystem.mount(store(1), 2);
        try {
            createDatabase(1);
            MemberProcess member = start(1);
            client.propose("fill 0 1000").join();
            for (int i = 0; i < 30; i++) {
                CompletableFuture<String> unused = client.propose("pad " + "x".repeat(100_000));
            }
            member.process.awaitOutput("node 1 stops: .* its disk is full. Free space");
            member.kill();

            volume.resize(64);
            assertThat(start(1).query("summary")).startsWith("1000:");
        } finally {
            stop();
            volume.close();
        }
    }

    private static double fetchedPercent(MemberProcess member) {
        MatchResult line = member.process.awaitOutput(FETCHED);
        return Math.round(1_000.0 * Long.parseLong(line.group(2)) / Long.parseLong(line.group(1))) / 10.0;
    }

    /** Increments a counter repeatedly. Each result shows that all previous increments were applied exactly once. */
    private long load() {
        long acknowledged = 0;
        while (!isLoadOver) {
            acknowledged++;
            assertThat(client.propose("increment").join()).isEqualTo(String.valueOf(acknowledged));
        }
        return acknowledged;
    }

    /** Writes a plain, fully compacted database, and returns its {@link Table#summary}. */
    private String createDatabase(int rows) throws RocksDBException {
        RocksDB.loadLibrary();
        CRC32C checksum = new CRC32C();
        try (DBOptions general = new DBOptions().setCreateIfMissing(true);
                ColumnFamilyOptions family = new ColumnFamilyOptions().setWriteBufferSize(BYTES / 32);
                Options options = new Options(general, MemberProcess.scale(family, MIB));
                WriteOptions fast = new WriteOptions().setDisableWAL(true);
                RocksDB old = RocksDB.open(options, directory.resolve("old").toString())) {
            for (int row = 0; row < rows; row++) {
                byte[] value = Table.value(row);
                old.put(fast, Table.row(row), value);
                checksum.update(Table.row(row));
                checksum.update(value);
            }
            old.compactRange();
        }
        return rows + ":" + checksum.getValue();
    }

    /** {@return the size of a tree, counting hard links once} */
    private static long diskBytes(Path tree) {
        while (true) {
            try {
                Map<Object, Long> sizes = new HashMap<>();
                for (Path file : Directories.files(tree)) {
                    BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
                    sizes.put(Objects.requireNonNullElse(found.fileKey(), file), found.size());
                }
                return sizes.values().stream().mapToLong(Long::longValue).sum();
            } catch (NoSuchFileException deletedMeanwhile) {
                Thread.onSpinWait();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static void report(String line) {
        System.out.println("drill: " + LocalTime.now(ZoneOffset.UTC).withNano(0) + " " + line);
    }

    private MemberProcess member(int id) {
        return requireNonNull(members.get(id));
    }
}
