package dev.multipaxos.compatibility;

import static dev.multipaxos.compatibility.Application.DEADLINE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import dev.multipaxos.compatibility.Application.Setup;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Opens the data that each earlier version has written, and compares the whole state with the one that the version
 * reported. Each cluster must then accept writes, take a snapshot and restart.
 */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StoredDataTest {

    /** The versions whose data is stored, oldest first. */
    private static final List<String> VERSIONS =
            List.of("a9db4e1", "e922fe5f", "6dc4ce86", "21ce35a57", "2746c93a8", "805ee1679", "8685de0a2");

    private static final int LOST = 3;
    private static final int NEWCOMER = 4;

    private final LocalNetwork network = new LocalNetwork(1);
    private final String freeAddress = Ports.freeAddresses(1).getFirst();
    private final Map<Integer, Application> members = new TreeMap<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private ApplicationKind kind;
    private Membership founders;
    private List<String> expected;
    private int round = StoredDataRecorder.ROUNDS;

    private static List<StoredData> with(String file) throws IOException {
        List<StoredData> all = new ArrayList<>();
        for (String version : VERSIONS) {
            all.addAll(StoredData.with(file, version));
        }
        return all;
    }

    static List<StoredData> clusters() throws IOException {
        return with("state.txt");
    }

    static Stream<StoredData> clustersOfThree() throws IOException {
        return clusters().stream().filter(data -> data.name().endsWith("-3"));
    }

    static Stream<StoredData> sqlClustersOfThree() throws IOException {
        return clusters().stream().filter(data -> data.name().equals("sql-3"));
    }

    static Stream<StoredData> haltedNodes() throws IOException {
        return StoredData.with("state.txt", "halted").stream();
    }

    static List<StoredData> backups() throws IOException {
        return with("backup");
    }

    @AfterEach
    void stopAll() {
        members.values().forEach(Application::close);
        members.clear();
    }

    @Test
    void the_data_of_the_previous_release_is_stored() throws IOException {
        assertThat(VERSIONS).contains(Version.previous());
    }

    /** The default build runs only this sample. */
    @ParameterizedTest
    @ValueSource(strings = {"a9db4e1/node-1", "e922fe5f/hosts-1", "e922fe5f/sql-1", "6dc4ce86/rocks_json-1"})
    void the_oldest_data_opens_with_its_whole_state(String path) throws IOException {
        String[] parts = path.split("/", 2);
        a_cluster_opens_with_its_whole_state(new StoredData(parts[0], parts[1]));
    }

    @ParameterizedTest
    @MethodSource("clusters")
    @Tag("slow")
    void a_cluster_opens_with_its_whole_state(StoredData data) throws IOException {
        extract(data);
        founders.members().forEach(member -> start(member.id()));

        assertState();
        writeSnapshotAndRestart();
    }

    /** The member that is down keeps the cluster at the feature level and the formats of the earlier version. */
    @ParameterizedTest
    @MethodSource("clustersOfThree")
    @Tag("slow")
    void a_cluster_with_a_member_down_serves_commands_and_removes_that_member(StoredData data) throws IOException {
        extract(data);
        start(1);
        start(2);

        assertState();
        if (kind != ApplicationKind.SQL) { // A database in format 1 accepts no writes while a member is down.
            write();
        }
        if (member(1) instanceof HostApplication host) {
            int storedLevel = host.featureLevel();
            start(NEWCOMER); // The groups need three hosts.
            member(2).remove(LOST);
            Await.until("a raise of the feature level", DEADLINE, () -> host.featureLevel() > storedLevel);
        } else {
            member(2).remove(LOST);
        }
        writeSnapshotAndRestart();
    }

    @ParameterizedTest
    @MethodSource("haltedNodes")
    @Tag("slow")
    void a_command_that_was_logged_but_not_answered_is_executed_once(StoredData data) throws IOException {
        extract(data);
        start(1);

        List<String> state = member(1).state();
        assertThat(state.subList(0, state.size() - 1)).isEqualTo(expected);
        assertThat(state.getLast()).startsWith(HaltingMember.LAST_COMMAND);
        expected = state;
        writeSnapshotAndRestart();
    }

    /** Leaves the journal as if the power had failed while the last command was written. */
    @ParameterizedTest
    @MethodSource("haltedNodes")
    @Tag("slow")
    void a_journal_with_a_torn_tail_opens_with_all_acknowledged_commands(StoredData data) throws IOException {
        extract(data);
        for (Path file : Directories.list(directory.resolve("member-1/log"))) {
            byte[] bytes = Files.readAllBytes(file);
            int at = new String(bytes, ISO_8859_1).indexOf(HaltingMember.LAST_COMMAND);
            if (at >= 0) {
                Arrays.fill(bytes, at + 3, bytes.length, (byte) 0);
                Files.write(file, bytes);
            }
        }
        start(1);

        assertState();
        writeSnapshotAndRestart();
    }

    /** Member 2 has no snapshot, so it replays every command. In the data of e922fe5f, they have format 1. */
    @ParameterizedTest
    @MethodSource("sqlClustersOfThree")
    @Tag("slow")
    void a_sql_database_is_rebuilt_from_its_log(StoredData data) throws IOException {
        extract(data);
        Files.move(directory.resolve("member-2/sql"), directory.resolve("lost"));
        start(1);
        start(2);

        assertState();
    }

    @ParameterizedTest
    @MethodSource("backups")
    @Tag("slow")
    void a_backup_is_restored_with_its_whole_state(StoredData data) throws IOException {
        extract(data);
        Files.move(directory.resolve("member-1"), directory.resolve("lost"));
        founders = Membership.of("1=" + freeAddress);
        Path backup = directory.resolve("backup");
        if (kind.isRanges()) {
            start(1);
            ((RangesApplication) member(1)).restore(backup);
        } else {
            try (Restoration restoration = Restoration.ofBackup(backup)) {
                restoration.restore(1, founders, Application.CLUSTER, setup(1).storage());
            }
            start(1);
        }

        assertState();
        writeSnapshotAndRestart();
    }

    private void extract(StoredData data) throws IOException {
        data.extractTo(directory);
        kind = ApplicationKind.of(data.name());
        founders = Membership.of(
                Files.readAllLines(directory.resolve("members.txt")).toArray(String[]::new));
        expected = Files.readAllLines(directory.resolve("state.txt"));
        assertThat(expected).hasSizeGreaterThan(StoredDataRecorder.ROUNDS);
    }

    /** No member uses a stored address, because its port may belong to another process. */
    private Setup setup(int id) {
        Path own = directory.resolve("member-" + id);
        if (kind.needsTcp()) {
            return new Setup(id, founders, freeAddress, own, NettyTransport.tcp());
        }
        String address =
                id == NEWCOMER ? "local:" + id : Service.addresses(founders).get(id - 1);
        return new Setup(id, founders, address, own, network.transport(id));
    }

    private void start(int id) {
        members.put(id, kind.start(setup(id)));
    }

    private Application member(int id) {
        return requireNonNull(members.get(id));
    }

    private void assertState() {
        members.forEach((id, member) ->
                assertThat(member.state()).as("the state of member %d", id).containsExactlyElementsOf(expected));
    }

    private void write() {
        Await.until("a format that allows writes", DEADLINE, member(1)::isWritable);
        member(1).write(++round);
        List<String> state = member(1).state();
        assertThat(state).containsSubsequence(expected).anyMatch(line -> line.contains(Application.name(round)));
        expected = state;
        assertState();
    }

    private void writeSnapshotAndRestart() {
        write();
        members.values().forEach(Application::snapshot);
        write();
        List<Integer> ids = List.copyOf(members.keySet());
        stopAll();
        ids.forEach(this::start);
        assertState();
        write();
    }
}
