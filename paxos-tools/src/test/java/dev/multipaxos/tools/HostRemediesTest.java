package dev.multipaxos.tools;

import static dev.multipaxos.tools.GrownHosts.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Limits;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.FollowStatus;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Executes the remedies that need the {@code paxos} command or an operation on the whole cluster, on {@link
 * GrownHosts}. Each test provokes a fault, checks the advice, follows it, and checks the data.
 */
@Timeout(600)
@Tag("slow")
@Execution(ExecutionMode.SAME_THREAD)
class HostRemediesTest {
    private static final String DIFFERENT_MOMENTS = "--allow-different-moments";

    private static GrownHosts cluster;

    @BeforeAll
    static void grow(@TempDir Path directory) throws IOException {
        cluster = new GrownHosts(directory);
    }

    @BeforeEach
    void reset() throws IOException {
        cluster.reset();
    }

    @AfterEach
    void stop() {
        cluster.stopAll();
    }

    private static CommandOutput paxos(Object... words) {
        return CommandOutput.paxos(Stream.of(words).map(String::valueOf).toArray(String[]::new));
    }

    /** Runs a command that creates host 4 as the only member of a new cluster. */
    private static CommandOutput intoHostFour(Object... words) {
        Stream<Object> member = Stream.of("--to", cluster.data(4), "--node", 4, "--members", "4=" + cluster.address(4));
        return paxos(Stream.concat(Stream.of(words), member).toArray());
    }

    private static CommandOutput succeeds(CommandOutput output) {
        assertThat(output.code()).as(output.out() + output.err()).isZero();
        return output;
    }

    private static Path backUp() {
        Path backup = cluster.path("backup");
        succeeds(paxos("backup", "--at", cluster.address(1), "--to", backup, "--timeout", 120));
        return backup;
    }

    private static void restoreRows(Path backup, int host) {
        succeeds(
                paxos("restore", backup, "--group", "rows", "--live", "--at", cluster.address(host), "--timeout", 120));
    }

    private static String awaitAdvice(PaxosHost host, Reason reason) {
        Cluster.await(LONG, () -> host.status().health().has(reason));
        return host.status().health().toString();
    }

    // ---- a lost store

    @Test
    void status_shows_a_lost_store_without_a_quorum_and_another_host_refills_it() throws IOException {
        Directories.delete(cluster.store(3));
        try (Warnings warnings = new Warnings()) {
            cluster.start(3);
            assertThat(warnings.awaitWithException("has lost the data of the store in " + cluster.store(3)))
                    .doesNotContain("GroupType.stored");
        }
        Cluster.await(LONG, () -> cluster.host(3).status().opening() == 0);
        awaitAdvice(cluster.host(3), Reason.GROUPS_REBUILDING);

        CommandOutput status = paxos("status", "--at", cluster.address(3), "--timeout", 120);
        assertThat(status.code()).isEqualTo(CommandFailed.FAILED);
        assertThat(status.out())
                .contains(
                        "host 3: GROUPS_REBUILDING: 1 group is ",
                        "\"rows\"",
                        "the data of the store in " + cluster.store(3))
                .contains("Start the group's other hosts");

        cluster.start(1);
        cluster.assertServes(1, 3);
        Cluster.await(LONG, () -> !cluster.host(3).status().health().has(Reason.GROUPS_REBUILDING));
    }

    @Test
    void the_only_host_is_told_to_put_its_store_back_and_not_to_rebuild_it() throws IOException {
        cluster.start(1, 2, 3);
        for (int id : List.of(3, 2)) {
            cluster.host(1).retire(id).join();
            cluster.stop(id);
        }
        cluster.stopAll();
        Path away = Files.move(cluster.store(1), cluster.path("away"));
        cluster.start(1);
        assertThat(awaitAdvice(cluster.host(1), Reason.GROUPS_STOPPED))
                .contains(cluster.store(1).toString(), "put the store back", "restart the host")
                .doesNotContain("move(");

        cluster.stopAll();
        Directories.delete(cluster.store(1));
        Files.move(away, cluster.store(1));
        cluster.start(1);
        cluster.assertServes(1);
    }

    // ---- recoveries and restores

    @Test
    void survivors_that_are_a_majority_are_started_instead_of_recovered() throws IOException {
        Path away = Files.move(cluster.store(3), cluster.path("away"));
        Object[] sources = {"recover", cluster.data(2), cluster.data(3), "--store", away};
        String advice = "are a majority of the old cluster. First try to start them";
        assertThat(paxos(sources).out()).contains(advice);
        assertThat(intoHostFour(sources).err()).contains(advice);

        Files.move(away, cluster.store(3));
        cluster.start(2, 3);
        cluster.assertServes(2, 3);
    }

    @Test
    void recover_names_the_stores_that_it_reads_and_those_that_it_ignores() throws IOException {
        Path empty = Files.createDirectory(cluster.path("empty"));
        CommandOutput report =
                paxos("recover", cluster.data(3), "--store", cluster.store(2), "--store", empty, DIFFERENT_MOMENTS);

        assertThat(succeeds(report).err().lines())
                .satisfiesExactly(
                        line -> assertThat(line)
                                .endsWith("a store of host 3 in "
                                        + cluster.store(3).toRealPath()),
                        line -> assertThat(line).contains("--store " + cluster.store(2) + " is not used"),
                        line -> assertThat(line).contains("--store " + empty + " is not used"));
    }

    @Test
    void a_recovery_without_a_lost_group_is_accepted_and_the_group_is_restored() throws IOException {
        cluster.start(1, 3);
        cluster.assertServes(1, 3);
        Path backup = backUp();
        cluster.stopAll();
        Directories.delete(cluster.store(3));

        CommandOutput report = paxos("recover", cluster.data(3));
        assertThat(report.code()).isEqualTo(CommandFailed.FAILED);
        assertThat(report.out()).contains("group \"rows\": LOST", "To recover the rest, add --allow-incomplete");
        assertThat(intoHostFour("recover", cluster.data(3)).err())
                .contains("nothing was restored", "--allow-incomplete");

        succeeds(intoHostFour("recover", cluster.data(3), "--allow-incomplete"));
        cluster.startAlone(4);
        restoreRows(backup, 4);
        cluster.assertServes(4);
    }

    @Test
    void groups_from_different_moments_are_restored_and_recovered_only_with_the_named_option() {
        cluster.start(1, 2, 3);
        assertThat(succeeds(paxos("restore", backUp())).out()).doesNotContain("different moments");
        Path unpaused = cluster.path("unpaused");
        succeeds(paxos("backup", "--at", cluster.address(1), "--to", unpaused, "--timeout", 120, "--no-consistent"));
        cluster.stopAll();

        for (Object[] source : new Object[][] {{"restore", unpaused}, {"recover", cluster.data(3)}}) {
            CommandOutput report = paxos(source);
            assertThat(report.code()).isEqualTo(CommandFailed.FAILED);
            assertThat(report.out()).contains("add " + DIFFERENT_MOMENTS);
            assertThat(intoHostFour(source).err()).contains("nothing was restored", DIFFERENT_MOMENTS);
        }
        succeeds(intoHostFour("restore", unpaused, DIFFERENT_MOMENTS));
        cluster.startAlone(4);
        cluster.assertServes(4);
    }

    @Test
    void a_recovered_host_is_given_an_empty_store() throws IOException {
        succeeds(intoHostFour("recover", cluster.data(3), DIFFERENT_MOMENTS));
        Files.move(cluster.store(3), cluster.store(4));
        assertThatThrownBy(() -> cluster.startAlone(4)).hasMessageContaining("move " + cluster.store(4) + " away");

        Files.move(cluster.store(4), cluster.path("away"));
        cluster.startAlone(4);
        cluster.assertServes(4);
    }

    @Test
    void an_interrupted_restore_into_the_running_cluster_is_repeated_or_its_group_is_removed() throws IOException {
        cluster.start(1, 2, 3);
        Path backup = backUp();
        cluster.host(1).remove("rows").join();
        for (boolean repeats : List.of(false, true)) {
            Path copy = Files.copy(backup, cluster.path("copy"));
            try (Operator operator = Operator.start(NettyTransport.tcp());
                    Restoration restoration = Restoration.ofBackup(copy).onlyGroup("rows")) {
                Files.delete(copy);
                assertThatThrownBy(() ->
                                restoration.restoreInto(operator.withTimeouts(LONG, LONG), List.of(cluster.address(1))))
                        .isInstanceOf(IOException.class);
            }
            assertThat(awaitAdvice(cluster.host(1), Reason.GROUPS_AWAITING_RESTORE))
                    .contains("run that command again, or remove the group");

            if (repeats) {
                restoreRows(backup, 1);
            } else {
                cluster.host(1).remove("rows").join();
            }
            Cluster.await(LONG, () -> !cluster.host(1).status().health().has(Reason.GROUPS_AWAITING_RESTORE));
        }
        cluster.assertServes(1, 2, 3);
    }

    @Test
    void a_continuous_backup_that_has_lost_its_log_is_restored_up_to_the_loss() throws Exception {
        cluster.start(1, 2, 3);
        Path backups = cluster.path("backups");
        follow(backups);
        assertThat(cluster.rowsOn(1).propose("is lost").join()).isEqualTo(cluster.rows + 1);
        assertThat(follow(backups).get(0)).startsWith("checking " + backups);
        cluster.stopAll();
        for (Path file : Directories.list(backups)) {
            if (String.valueOf(file.getFileName()).startsWith("log-")) {
                Files.delete(file);
            }
        }
        assertThat(paxos("restore", backups).out()).contains("To restore it anyway, add --allow-incomplete");
        assertThat(intoHostFour("restore", backups).code()).isEqualTo(CommandFailed.FAILED);

        succeeds(intoHostFour("restore", backups, "--allow-incomplete", DIFFERENT_MOMENTS));
        cluster.startAlone(4);
        cluster.assertServes(4);
    }

    /** Runs a continuous backup until its first report, and returns its events. */
    private static List<String> follow(Path backups) throws InterruptedException, ExecutionException {
        List<String> events = new CopyOnWriteArrayList<>();
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            try (Operator operator = Operator.start(NettyTransport.tcp())) {
                operator.withTimeouts(LONG, LONG)
                        .follow(
                                backups,
                                List.of(cluster.address(1)),
                                Duration.ofDays(1),
                                BackupOptions.defaults(),
                                new FollowListener() {
                                    @Override
                                    public void event(String message) {
                                        events.add(message);
                                    }

                                    @Override
                                    public void status(FollowStatus status) {
                                        Thread.currentThread().interrupt();
                                    }
                                });
            }
            return true;
        });
        new Thread(task).start();
        task.get();
        return events;
    }

    // ---- witnesses

    @Test
    void a_host_is_replaced_by_a_witness_that_later_becomes_a_full_host() throws IOException {
        cluster.start(1, 2);
        assertThatThrownBy(() -> cluster.startWitness(3))
                .hasMessageContaining("join a witness with a new id and an empty directory, and call retire(3)");
        cluster.startWitness(4);
        Cluster.await(LONG, () -> cluster.host(1).status().hosts().contains(4));
        cluster.host(1).retire(3).join();
        cluster.awaitReplicasOn(1, 2, 4);
        cluster.stopAll(); // A restart ends the snapshot transfers, for which the journal is retained.
        cluster.start(1, 2);
        cluster.startWitness(4);
        cluster.trimJournals();
        cluster.stop(2);
        cluster.assertServes(1); // Without host 2, the witness has voted for these commands.
        cluster.stopAll();

        cluster.start(4, 2);
        cluster.assertServes(4, 2);
        assertThat(cluster.store(4)).isNotEmptyDirectory();
    }

    // ---- versions and limits

    @Test
    void hosts_with_an_earlier_version_or_smaller_limits_are_started_like_the_others() {
        int valueBytes = Limits.defaults().valueBytes() + 1024;
        Limits larger = Limits.defaults().withValueBytes(valueBytes);
        UnaryOperator<PaxosHost.Builder> upgraded = host -> host.version(2).limits(larger);
        List.of(1, 2, 3).forEach(id -> cluster.start(id, upgraded));
        Cluster.await(LONG, () -> {
            var levels = cluster.host(1).status().catalog().membership();
            return levels.version() == 2 && levels.valueBytes() == valueBytes;
        });
        cluster.assertServes(1, 2, 3);

        cluster.stop(1);
        assertThatThrownBy(() -> cluster.start(1, host -> host.version(2)))
                .hasMessageContaining("start it with " + valueBytes + " or more");
        cluster.start(1, upgraded);

        try (Warnings warnings = new Warnings()) {
            cluster.start(4, host -> host.version(1).limits(larger));
            assertThat(warnings.awaitWithException("node 4 runs version 1"))
                    .contains("start it with version 2 or a later one");
        }
        cluster.stop(4);
        cluster.start(4, upgraded);
        Cluster.await(LONG, () -> cluster.host(1).status().hosts().contains(4));
        cluster.host(1).retire(3).join();
        cluster.awaitReplicasOn(1, 2, 4);
        cluster.assertServes(1, 2, 4);
    }

    @Test
    void a_lost_host_that_keeps_the_version_from_rising_is_retired() {
        List.of(1, 2).forEach(id -> cluster.start(id, host -> host.version(2)));
        cluster.assertServes(1, 2);
        assertThat(cluster.host(1).status().catalog().membership().version()).isZero();
        assertThat(awaitAdvice(cluster.host(1), Reason.HOSTS_UNREACHABLE))
                .contains("Retire a host that is permanently lost");

        cluster.host(1).retire(3).join();
        Cluster.await(
                LONG, () -> cluster.host(1).status().catalog().membership().version() == 2);
        cluster.assertServes(1, 2);
    }

    // ---- the change feed

    @Test
    @Tag("extended")
    void a_consumer_whose_changes_are_trimmed_gets_a_new_cursor() throws IOException {
        cluster.start(1, 2, 3);
        ChangeFeed<String> feed = cluster.rowsOn(1).changeFeed().withRetainedBytes(64 << 10);
        var overtaken = feed.openCursor("index").join();
        while (feed.read(overtaken.position(), Duration.ZERO)
                .handle((changes, failure) -> failure == null)
                .join()) {
            cluster.trimJournals();
        }
        assertThatThrownBy(() -> feed.read(overtaken.position(), Duration.ZERO).join())
                .hasMessageContaining("Delete the cursor if there is one, open a new one");

        feed.deleteCursor("index").join();
        var cursor = cluster.rowsOn(1).changeFeed().openCursor("index").join();
        assertThat(cluster.rowsOn(1).propose("next").join()).isEqualTo(++cluster.rows);
        ChangeFeed.Page<String> page = feed.read(cursor.position(), LONG).join();
        while (page.changes().isEmpty()) { // A page may end after a slot without commands, such as a keep-alive.
            page = feed.read(page.next(), LONG).join();
        }
        assertThat(page.changes()).map(change -> change.command()).containsExactly("next");
        cluster.assertServes(1, 2, 3);
    }
}
