package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.GrownCluster.LONG;
import static dev.multipaxos.rocksdb.GrownCluster.eventually;
import static dev.multipaxos.rocksdb.Machine.Kind.HOST;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.rocksdb.Tally.Bug;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Executes remedies that change the kind of a member, its cluster or its keys. */
class OperationRemediesTest extends RemedyTestBase {

    @Test
    void a_witness_host_fetches_fewer_snapshots_and_is_replaced_by_a_full_host() throws IOException {
        GrownCluster cluster = grown(HOST);
        cluster.start(2, 3);
        cluster.machine(4).isWitness = true;
        cluster.replace(1, 4);
        cluster.awaitMembers(2, 3, 4);
        raiseSnapshotInterval(cluster, cluster.machine(4), cluster.machine(2));

        cluster.replace(4, 5);
        cluster.machine(4).stop();
        cluster.awaitMembers(2, 3, 5);
        cluster.assertWhole(2, 3, 5);
    }

    @Test
    void a_witness_finishes_its_key_rotation_after_a_snapshot_on_the_leader() throws IOException {
        GrownCluster cluster = grown(NODE);
        Machine first = cluster.machine(1);
        Path keys = Files.writeString(cluster.path("keys"), "a " + "ab".repeat(32) + "\n");
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3); // These commands follow the last snapshot, in a segment without encryption.
        cluster.stopAll();
        first.storage = data -> FileStorage.at(data, StorageKeys.file(keys)).withClearStores();
        try (PaxosNode<Void, Void> witness = PaxosNode.witness()
                .join(new Member(1, first.address), cluster.machine(2).address)
                .storage(first.newStorage())
                .transport(NettyTransport.tcp())
                .start()) {
            assertThatThrownBy(() ->
                            witness.finishKeyRotation(Duration.ofMillis(100)).join())
                    .hasMessageContaining("take a snapshot on the leader, and try again");

            cluster.start(2, 3);
            cluster.assertWhole(2, 3);
            List.of(2, 3).forEach(id -> cluster.machine(id).node().snapshot().join());
            assertThat(witness.finishKeyRotation(LONG).join().isRotationFinished())
                    .isTrue();
        }
        first.storage = data ->
                FileStorage.at(data, StorageKeys.file(keys)).withClearStores().withEncryptionRequired();
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void the_members_are_restarted_with_a_cluster_name_so_that_a_named_node_can_join() throws IOException {
        GrownCluster cluster = grown(NODE);
        cluster.start(1, 2, 3);
        List<PaxosNode<String, String>> named = new ArrayList<>();
        try {
            named.add(startNamed(cluster, 4));
            eventually(() -> assertThat(named.get(0).status().health().toString())
                    .contains("belongs to a cluster without a name: restart it with cluster(…)"));

            for (int id = 1; id <= 3; id++) {
                cluster.machine(id).stop();
                named.add(startNamed(cluster, id));
            }
            eventually(() -> assertThat(named)
                    .allMatch(node -> node.status().health().isReady()
                            && node.status().membership().members().size() == 4));
            named.get(1).members().remove(named.get(0).status().node()).future().join();
        } finally {
            named.forEach(PaxosNode::close);
        }
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
    }

    private static PaxosNode<String, String> startNamed(GrownCluster cluster, int id) {
        List<String> addresses =
                Stream.of(1, 2, 3, 4).map(each -> cluster.machine(each).address).toList();
        return PaxosNode.builder(new Tally(Bug.NONE), Tally.commands(Bug.NONE), Codec.utf8())
                .cluster("grown", addresses, cluster.machine(id).address)
                .storage(cluster.machine(id).newStorage())
                .transport(NettyTransport.tcp())
                .timing(RocksNodesTest.TIMING)
                .start();
    }

    @Test
    void a_partly_restored_directory_is_emptied_and_restored_again() throws IOException {
        GrownCluster cluster = grown(NODE);
        cluster.start(1, 2, 3);
        Path backup = cluster.path("backup");
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            operator.withTimeouts(LONG, LONG).backUp(cluster.runningAddresses(), backup, BackupOptions.defaults());
        }
        cluster.stopAll();
        Machine first = cluster.machine(1);
        first.useDirectory(cluster.path("restored"));
        Membership alone = Membership.of("1=" + first.address);
        first.founders = alone;
        Path copy = Files.copy(backup, cluster.path("copy"));
        try (Restoration restoration = Restoration.ofBackup(copy)) {
            Files.write(copy, Arrays.copyOf(Files.readAllBytes(copy), (int) Files.size(copy) - 1));
            assertThatThrownBy(() -> restoration.restore(1, alone, "restored", first.newStorage()))
                    .hasMessageContaining("A node cannot start from the partially restored data: empty ");
        }

        if (Files.exists(first.data)) {
            Directories.delete(first.data);
        }
        try (Restoration restoration = Restoration.ofBackup(backup)) {
            restoration.restore(1, alone, "restored", first.newStorage());
        }
        cluster.start(1);
        cluster.assertWhole(1);
    }
}
