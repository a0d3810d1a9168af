package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.Corruption.corruptRecords;
import static dev.multipaxos.rocksdb.GrownCluster.LONG;
import static dev.multipaxos.rocksdb.GrownCluster.eventually;
import static dev.multipaxos.rocksdb.Machine.Kind.HOST;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Membership;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.rocksdb.Machine.Kind;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Executes the remedies for a cluster or a group that has lost its majority. */
class LostMajorityRemediesTest extends RemedyTestBase {

    @ParameterizedTest
    @EnumSource
    void a_backup_is_restored(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(1, 2, 3);
        Path backup = backUp(cluster);
        cluster.stopAll();
        try (Restoration restoration = Restoration.ofBackup(backup)) {
            restore(cluster, restoration);
        }
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE_WITH_STORE", "HOST"})
    void a_stale_backup_of_the_last_member_is_allowed_and_restored(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(1);
        Path backup = cluster.path("backup");
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            // Each call waits out this timeout, and is repeated if the machine was too slow to respond within it.
            Operator impatient = operator.withTimeouts(Duration.ofSeconds(1), LONG);
            List<String> last = cluster.runningAddresses();
            eventually(() -> assertThatThrownBy(() -> impatient.backUp(last, backup, BackupOptions.defaults()))
                    .hasMessageContaining("allow a stale backup"));
            eventually(() -> assertThatNoException()
                    .isThrownBy(() -> impatient.backUp(
                            last, backup, BackupOptions.defaults().withStaleAllowed(true))));
        }
        cluster.stopAll();
        try (Restoration restoration = Restoration.ofBackup(backup)) {
            assertThat(restoration.warnings().toString()).contains("stale");
            restore(cluster, restoration.allowDifferentMoments());
        }
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void an_incomplete_survivor_is_accepted() throws IOException {
        GrownCluster cluster = grown(NODE);
        Machine first = cluster.machine(1);
        cluster.start(1, 2);
        cluster.assertWhole(1, 2);
        first.node().snapshot().join();
        String lost = "a command that is lost";
        first.node().propose(lost).join();
        first.node().propose("a later command").join();
        cluster.stopAll();
        corruptRecords(first, lost);
        try (Restoration restoration = Restoration.ofSurvivor(first.newStorage())) {
            assertThatThrownBy(() -> restore(cluster, restoration)).hasMessageContaining("--allow-incomplete");
            restore(cluster, restoration.allowIncomplete());
        }
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
    }

    /** The tests of {@code paxos recover} cover survivors with stores. */
    @Test
    void a_cluster_continues_from_one_survivor() throws IOException {
        GrownCluster cluster = grown(NODE);
        try (Restoration restoration = Restoration.ofSurvivor(cluster.machine(1).newStorage())) {
            restore(cluster, restoration);
        }
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void a_group_whose_host_is_lost_is_removed_by_force_and_restored() throws IOException {
        GrownCluster cluster = grown(HOST);
        cluster.start(1, 2, 3);
        Path backup = backUp(cluster);
        cluster.machine(1).group("table").setReplicas(1).join();
        eventually(() -> assertThat(cluster.running())
                .filteredOn(machine -> machine.group("table").status().isPresent())
                .hasSize(1));
        Machine lost = cluster.running().stream()
                .filter(machine -> machine.group("table").status().isPresent())
                .findFirst()
                .orElseThrow();
        lost.stop();
        Machine other = cluster.running().get(0);
        eventually(() -> assertThat(other.health().toString()).contains("call forceRemove", "restore the group"));

        other.host().forceRemove("table").join();
        cluster.replace(lost.id, 4);
        try (Operator operator = Operator.start(NettyTransport.tcp());
                Restoration restoration = Restoration.ofBackup(backup)) {
            restoration.onlyGroup("table").restoreInto(operator, cluster.runningAddresses());
        }
        cluster.assertWhole(
                cluster.running().stream().map(machine -> machine.id).toArray(Integer[]::new));
    }

    private static Path backUp(GrownCluster cluster) throws IOException {
        cluster.assertWhole(1, 2, 3);
        Path backup = cluster.path("backup");
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            operator.backUp(cluster.runningAddresses(), backup, BackupOptions.defaults());
        }
        return backup;
    }

    /** Prepares machines 1 to 3 as the initial members of a new cluster, in new directories. */
    private static void restore(GrownCluster cluster, Restoration restoration) throws IOException {
        Membership founders = cluster.membershipOfThree();
        for (int id = 1; id <= 3; id++) {
            Machine machine = cluster.machine(id);
            machine.useDirectory(cluster.path("restored-" + machine.id));
            machine.founders = founders;
            restoration.restore(machine.id, founders, "restored", machine.newStorage());
        }
    }
}
