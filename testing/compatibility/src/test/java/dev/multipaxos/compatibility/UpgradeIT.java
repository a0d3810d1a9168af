package dev.multipaxos.compatibility;

import static dev.multipaxos.compatibility.MixedCluster.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the current version opens the data of the previous release, and that members of both can form one
 * cluster. The test programs are compiled for the release. Each program runs in a separate process, either with the
 * jars of the release or with the current jars.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // a program that hangs cannot be interrupted
@Tag("slow")
class UpgradeIT {

    private static final List<ServiceKind> STORES = List.of(ServiceKind.STORE, ServiceKind.SQL);

    /** The services that start their members with {@code cluster(...)}. */
    private static final List<ServiceKind> AUTOMATIC =
            List.of(ServiceKind.DISK_RANGES, ServiceKind.ROCKS_JSON, ServiceKind.HEAP_JSON);

    @TempDir
    private static Path programs;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path place;

    private static Version release;

    /** The current library, with the programs that were compiled for the release. */
    private static Version today;

    private MixedCluster cluster;

    @BeforeAll
    static void compilePrograms() throws IOException {
        release = Version.earlier(Version.previous(), programs);
        today = Version.today(programs);
        release.compile(programs);
    }

    @BeforeEach
    void createCluster() {
        cluster = new MixedCluster(place);
    }

    @AfterEach
    void killAll() {
        cluster.killAll();
    }

    /**
     * The test also covers three special cases. The addresses of two initial members use spellings of localhost that
     * the current version normalizes. The journal of one member is corrupted before its upgrade, and that member
     * recovers the lost data from its peers. Snapshots are sent in both directions between the versions. Once all
     * members are upgraded, the earlier version refuses to open their data.
     */
    @Test
    void members_are_upgraded_and_downgraded_one_by_one_under_load() throws IOException {
        List<Integer> ports = IntStream.of(Ports.free(3)).boxed().toList();
        cluster.configure("1=127.0.0.1:%d,2=localhost:%d,3=LocalHost:%d".formatted(ports.toArray()));
        for (int id = 1; id <= 3; id++) {
            cluster.start(id, release);
        }
        cluster.startClient("then", 4, release);
        cluster.startClient("now", 4, today);
        cluster.awaitMore();
        for (int id = 1; id <= 3; id++) {
            cluster.awaitCaughtUp(id);
        }

        cluster.replace(1, today);
        cluster.kill(2);
        damage(2);
        cluster.replace(2, today);
        assertThat(cluster.log(2)).contains("is damaged");
        cluster.replace(1, release); // This works only while member 3 keeps the level down.
        cluster.replace(1, today);
        cluster.replace(3, today);
        await().atMost(TIMEOUT).until(() -> cluster.log(3).contains("feature level 14; a downgrade"));
        cluster.stop(3);
        cluster.start(3, release);
        assertThat(cluster.member(3).awaitExit()).isNotZero();
        cluster.start(3, today);

        cluster.stopClientsAndVerify();
    }

    /**
     * The client keeps running during the upgrade, because the client's session is part of the stored data that the new
     * version must read.
     */
    @Test
    void a_command_that_was_executed_without_a_response_is_not_executed_again() throws IOException {
        executeOneWithoutAnswer();
        cluster.start(1, today);
        cluster.awaitCaughtUp(1);
        cluster.awaitMore();
        cluster.awaitCaughtUp(1);
    }

    @Test
    void a_journal_with_a_torn_tail_opens_with_all_acknowledged_commands() throws IOException {
        executeOneWithoutAnswer();
        long open = cluster.acknowledged().values().iterator().next() + 1;
        CommandLocation torn = find(1, "then1 (" + open + ");").lastEntry().getValue();
        try (RandomAccessFile journal = new RandomAccessFile(torn.file().toFile(), "rw")) {
            journal.seek(torn.at() + 3);
            journal.write(new byte[Math.toIntExact(journal.length() - torn.at() - 3)]);
        }
        cluster.start(1, today);
        cluster.awaitCaughtUp(1);
        cluster.awaitMore();
        cluster.awaitCaughtUp(1);
        assertThat(cluster.log(1)).contains("an unfinished write");
    }

    /**
     * Runs a single-member cluster. The member takes a snapshot, executes more commands, and then halts in the middle
     * of a command.
     */
    private void executeOneWithoutAnswer() throws IOException {
        cluster.configure("1=" + Ports.freeAddresses(1).get(0));
        cluster.start(1, release);
        cluster.startClient("then", 1, release);
        cluster.awaitMore();
        assertThat(cluster.member(1).ask("snapshot")).isNotEqualTo("0");
        cluster.awaitMore();
        assertThat(cluster.member(1).ask("halt")).isEqualTo("at the next command");
        assertThat(cluster.member(1).awaitExit()).isEqualTo(Lanes.HALTED);
    }

    /**
     * The cluster has a single member, so no other member can repair the data. The client's session must also survive
     * the upgrade.
     */
    @Test
    void the_data_of_each_service_opens_intact_after_a_kill() throws IOException, SQLException {
        cluster.bootstrap(1, release, List.of(ServiceKind.values()));
        cluster.startClient("then", 2, release);
        cluster.awaitMore();
        JdbcChecks jdbc = new JdbcChecks(cluster.addresses(ServiceKind.SQL));
        jdbc.createTrigger();
        awaitFirstWritesTrimmed(
                Stream.concat(STORES.stream(), AUTOMATIC.stream()).toList());
        cluster.snapshot(1);
        cluster.awaitMore();
        cluster.kill(1);

        cluster.start(1, today);
        cluster.awaitCaughtUp(1);
        cluster.awaitMore();
        // The next start reads the data that the current version rewrote during its first start.
        cluster.kill(1);
        cluster.start(1, today);
        cluster.awaitMore();
        cluster.stopClientsAndVerify();
        jdbc.assertTriggerCountedEachStep();
    }

    /** Waits until each service of member 1 has deleted a segment that holds some of its writes. */
    private void awaitFirstWritesTrimmed(List<ServiceKind> services) throws IOException {
        Map<ServiceKind, List<Path>> written = new TreeMap<>();
        for (ServiceKind service : services) {
            written.put(service, segmentsWith(1, service, "then" + service));
        }
        await().atMost(TIMEOUT).untilAsserted(() -> {
            cluster.awaitMore();
            cluster.snapshot(1);
            // The list is empty if the service had already trimmed all its writes.
            written.values().removeIf(files -> files.isEmpty() || files.stream().anyMatch(Files::notExists));
            assertThat(written).isEmpty();
        });
    }

    /**
     * Members that were started with {@code cluster(...)} keep their ids. Member 2 loses the data of those services
     * during its upgrade, so it must replace itself in a cluster that runs both versions.
     */
    @Test
    void each_service_is_upgraded_member_by_member_under_load() throws IOException {
        // Ranges on disk also exercise hosts and ranges, and RocksDB exercises stores, so those services are left out.
        List<ServiceKind> services =
                Stream.concat(Stream.of(ServiceKind.SQL), AUTOMATIC.stream()).toList();
        cluster.bootstrap(3, release, services);
        cluster.startClient("then", 2, release);
        cluster.startClient("now", 1, today);
        cluster.awaitMore();
        cluster.awaitCaughtUp(1);
        cluster.snapshot(
                1); // Only member 1 is asked for a snapshot. The other members restart from their journals alone.

        for (int id = 1; id <= 3; id++) {
            cluster.awaitCaughtUp(id % 3 + 1);
            String ids = cluster.member(id).ask("assigned ids");
            if (id == 2) {
                cluster.kill(id);
                for (ServiceKind service : AUTOMATIC) {
                    Files.move(cluster.directory(id).resolve(service.name()), place.resolve("lost-" + service));
                }
                cluster.replace(id, today);
                assertThat(cluster.member(id).ask("assigned ids").split(",", -1))
                        .hasSameSizeAs(AUTOMATIC)
                        .doesNotContain("1", "2", "3");
                continue;
            }
            cluster.replace(id, today);
            assertThat(cluster.member(id).ask("assigned ids")).isEqualTo(ids);
        }
        cluster.stopClientsAndVerify();
    }

    /** The snapshots contain RocksDB's files, a SQL database in format 2, locks and cursors. */
    @Test
    @Tag("extended")
    void snapshots_of_rocksdb_and_sql_are_installed_by_the_other_version() throws SQLException {
        List<ServiceKind> stores = List.of(ServiceKind.SQL, ServiceKind.ROCKS_JSON);
        cluster.bootstrap(3, release, stores);
        cluster.startClient("then", 2, release);
        cluster.awaitMore();
        for (int id = 1; id <= 3; id++) {
            cluster.awaitCaughtUp(id);
        }
        JdbcChecks jdbc = new JdbcChecks(cluster.addresses(ServiceKind.SQL));
        jdbc.createTrigger();

        catchUpBySnapshot(1, stores, today, release);
        catchUpBySnapshot(1, stores, release, today);
        cluster.stopClientsAndVerify();
        jdbc.assertTriggerCountedEachStep();
    }

    /**
     * Keeps a member down until the commands that it missed are gone from the disks and the memory of the two other
     * members.
     */
    private void catchUpBySnapshot(int lagging, List<ServiceKind> stores, Version ofLagging, Version ofOthers) {
        cluster.stop(lagging);
        // A lane (a client's sequence of numbered commands) has at most one command in flight. If n is the lane's last
        // acknowledged number, command n + 2 has therefore not been proposed yet, and the stopped member will miss it.
        Map<String, Long> acknowledged = cluster.acknowledged();
        cluster.awaitMore();
        for (int id = 1; id <= 3; id++) {
            if (id != lagging) {
                cluster.awaitCaughtUp(id);
                for (ServiceKind store : stores) {
                    String lane = "then" + store + 1;
                    awaitTrimmed(id, store, lane + " " + (Objects.requireNonNull(acknowledged.get(lane)) + 2) + ";");
                }
                // The restart leaves no majority. A SqlClient retries for only 10 s, whatever its deadline is, and a
                // JVM may need longer to start.
                cluster.replaceWithoutClients(id, ofOthers);
                cluster.awaitMore();
            }
        }
        cluster.start(lagging, ofLagging);
        cluster.awaitCaughtUp(lagging);
        await("member " + lagging + " has reported a snapshot install to its listener")
                .atMost(MixedCluster.TIMEOUT)
                .until(() -> !cluster.member(lagging).ask("installs").equals("0"));
        cluster.awaitOwnWrites();
    }

    /**
     * Takes snapshots until the journal no longer contains the given command. One snapshot may not be enough, because
     * trimming deletes only complete segments.
     */
    private void awaitTrimmed(int id, ServiceKind store, String command) {
        await("member " + id + " has trimmed " + command).atMost(TIMEOUT).until(() -> {
            cluster.snapshot(id);
            if (segmentsWith(id, store, command).isEmpty()) {
                return true;
            }
            cluster.awaitMore();
            return false;
        });
    }

    /** {@return the segments of a service's journal that contain a text} */
    private List<Path> segmentsWith(int id, ServiceKind service, String text) throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path segment :
                segments(cluster.directory(id).resolve(service.name()).resolve("log"))) {
            try {
                if (Files.readString(segment, ISO_8859_1).contains(text)) {
                    found.add(segment);
                }
            } catch (NoSuchFileException trimmed) {
                // The member has deleted the segment since it was listed.
            }
        }
        return found;
    }

    private static List<Path> segments(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().startsWith("journal-"))
                    .toList();
        }
    }

    @Test
    void a_node_joins_through_a_member_of_the_other_version() {
        List<String> addresses = Ports.freeAddresses(4);
        cluster.configureServices("STORE/1=%s,2=%s".formatted(addresses.toArray()));
        cluster.start(1, release);
        cluster.start(2, release);
        cluster.startClient("then", 2, release);
        cluster.awaitMore();
        cluster.snapshot(1);
        cluster.snapshot(2);

        cluster.join(3, today, addresses.get(2), addresses.get(0));
        cluster.awaitCaughtUp(3);
        cluster.join(4, release, addresses.get(3), addresses.get(2));
        cluster.awaitCaughtUp(4);
        cluster.replace(1, today); // During the restart, the quorum needs both new members.
        cluster.stopClientsAndVerify();
    }

    private record CommandLocation(Path file, long at) {}

    /**
     * Corrupts one byte of a command in a member's journal. The member has voted for this command, and it is not the
     * last command in the journal.
     */
    private void damage(int id) throws IOException {
        NavigableMap<Long, CommandLocation> commands = find(id, "then1 (\\d+);");
        CommandLocation damaged =
                Objects.requireNonNull(commands.lowerEntry(commands.lastKey())).getValue();
        try (RandomAccessFile journal = new RandomAccessFile(damaged.file().toFile(), "rw")) {
            journal.seek(damaged.at());
            journal.write('T');
        }
    }

    /** {@return the locations of the matching commands in a member's journal, by command number} */
    private NavigableMap<Long, CommandLocation> find(int id, String command) throws IOException {
        NavigableMap<Long, CommandLocation> found = new TreeMap<>();
        for (Path file : segments(cluster.directory(id))) {
            Matcher commands = Pattern.compile(command).matcher(Files.readString(file, ISO_8859_1));
            while (commands.find()) {
                found.put(Long.parseLong(commands.group(1)), new CommandLocation(file, commands.start()));
            }
        }
        assertThat(found).as("%s in the journal of member %d", command, id).isNotEmpty();
        return found;
    }
}
