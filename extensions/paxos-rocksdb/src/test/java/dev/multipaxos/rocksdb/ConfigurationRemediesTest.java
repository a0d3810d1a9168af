package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.GrownCluster.LONG;
import static dev.multipaxos.rocksdb.GrownCluster.eventually;
import static dev.multipaxos.rocksdb.GrownCluster.files;
import static dev.multipaxos.rocksdb.Machine.Kind.HOST;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.rocksdb.Machine.Kind;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Executes the remedies for wrong settings of a member. */
class ConfigurationRemediesTest extends RemedyTestBase {

    // ---- addresses and zones

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void the_first_member_is_given_its_original_member_list_and_its_port(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(2, 3);
        Machine first = cluster.machine(1);
        first.founders = cluster.membershipOfThree();
        assertThat(cluster.failedStart(1)).contains("was bootstrapped with a different configuration");

        first.founders = Membership.of("1=" + first.address);
        int port = Integer.parseInt(first.address.substring(first.address.indexOf(':') + 1));
        try (ServerSocket other = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertThat(cluster.failedStart(1)).contains("cannot listen on", ":" + other.getLocalPort());
        }
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void a_member_that_cannot_bind_an_address_listens_on_all_of_its_own(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(2, 3);
        Machine first = cluster.machine(1);
        String port = first.address.substring(first.address.indexOf(':'));
        first.bind = "192.0.2.1" + port; // This address is reserved for documentation.
        assertThat(cluster.failedStart(1)).contains("cannot listen on", "bind(\"0.0.0.0:port\")");

        first.bind = "0.0.0.0" + port;
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void a_machine_whose_seeds_belong_to_another_cluster_gets_an_empty_directory_or_other_seeds(Kind kind)
            throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(1, 2, 3);
        Machine other = new Machine(kind, 9, cluster.spareAddress(), cluster.path("other"));
        other.founders = Membership.of("9=" + other.address);
        Machine reused = cluster.machine(4);
        Machine emptied = cluster.machine(5);
        emptied.address = reused.address;
        try (Warnings warnings = new Warnings()) {
            other.start();
            reused.start(other.address);
            reused.stop();
            if (kind == HOST) {
                cluster.start(4);
                warnings.await("the seed at", "start the node with an empty directory and a new id");
                reused.stop();
            } else {
                assertThat(cluster.failedStart(4)).contains("start the node with an empty directory and a new id");

                cluster.start(5);
                emptied.stop();
                assertThat(cluster.failedStart(5, other.address)).contains("Correct the seeds of join(…)");
            }
        } finally {
            other.stop();
        }
        cluster.add(5);
        cluster.assertWhole(1, 2, 3, 5);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void a_member_without_a_zone_is_restarted_with_one(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        List.of(2, 3).forEach(id -> cluster.machine(id).zone = "zone-" + id);
        cluster.start(1, 2, 3);
        Machine second = cluster.machine(2);
        if (kind == HOST) {
            eventually(() -> assertThat(second.health().toString()).contains("[1] have no zone", "with their zones"));
            restartFirstWithZone(cluster);
            eventually(() -> assertThat(second.health().toString()).doesNotContain("zone"));
        } else {
            MembershipChange change = second.node().members().withZones(true).change(Set.of(), Set.of());
            eventually(
                    () -> assertThat(change.progress())
                            .asString()
                            .contains(
                                    "current directory with cluster(…) and zone(…), or with join(new Member(1, address, zone)"));
            restartFirstWithZone(cluster);
            change.future().join();
            eventually(() -> assertThat(second.status().membership().zones()).containsEntry(1, "zone-1"));
        }
        cluster.assertWhole(1, 2, 3);
    }

    private static void restartFirstWithZone(GrownCluster cluster) {
        cluster.machine(1).stop();
        cluster.machine(1).zone = "zone-1";
        cluster.start(1);
    }

    // ---- witnesses

    @ParameterizedTest
    @EnumSource(names = {"NODE", "NODE_WITH_STORE"})
    void a_witness_is_restarted_with_the_state_machine_when_the_full_replicas_are_lost(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.machine(1).isWitness = true;
        cluster.start(2, 3);
        if (kind == NODE) {
            cluster.start(1);
        } else {
            cluster.machine(4).isWitness = true;
            cluster.replace(1, 4, cluster.failedStart(1));
        }
        Machine witness = cluster.machine(kind == NODE ? 1 : 4);
        eventually(() -> assertThat(cluster.running())
                .allMatch(machine -> machine.health().isReady()));
        List<Path> segments = files(witness.data, "journal-");
        Cluster.await(LONG, () -> {
            GrownCluster.pad(cluster.machine(2));
            List.of(2, 3).forEach(id -> cluster.machine(id).node().snapshot().join());
            return segments.stream().noneMatch(Files::exists);
        });
        cluster.stopAll();

        witness.isWitness = false;
        cluster.start(witness.id);
        eventually(() -> cluster.assertLocalData(witness.id));
        cluster.start(2, 3);
        cluster.assertWhole(Stream.of(witness.id, 2, 3).sorted().toArray(Integer[]::new));
    }

    @Test
    void a_host_with_replicas_is_started_without_witness() throws IOException {
        GrownCluster cluster = grown(HOST);
        cluster.start(2, 3);
        Machine first = cluster.machine(1);
        first.isWitness = true;
        assertThat(cluster.failedStart(1)).contains("start it without witness()");

        first.isWitness = false;
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    // ---- keys and space

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void encryption_is_enabled_and_its_keys_are_corrected(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        Machine first = cluster.machine(1);
        Path keys = Files.writeString(cluster.path("keys"), key("a", 1));
        cluster.start(2, 3);
        first.storage = data ->
                FileStorage.at(data, StorageKeys.file(keys)).withClearStores().withEncryptionRequired();
        assertThat(cluster.failedStart(1)).contains("start it without that setting and finish the key rotation");

        first.storage = data -> FileStorage.at(data, StorageKeys.file(keys)).withClearStores();
        cluster.start(1);
        eventually(() -> assertThat(first.health().toString()).contains("finishKeyRotation()"));
        (kind == HOST ? first.host().finishKeyRotation(LONG) : first.node().finishKeyRotation(LONG)).join();
        first.stop();

        first.storage = FileStorage::at;
        assertThat(cluster.failedStart(1)).contains("Open it with FileStorage.at(directory, keys)");
        first.storage = data ->
                FileStorage.at(data, StorageKeys.file(keys)).withClearStores().withEncryptionRequired();
        Files.writeString(keys, key("b", 2));
        assertThat(cluster.failedStart(1)).contains("key 'a'", "Add that key");
        Files.writeString(keys, key("a", 2));
        assertThat(cluster.failedStart(1)).contains("Restore the original key under that id", "its own id");
        Files.writeString(keys, key("a", 1) + key("b", 2));
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void watermarks_that_are_too_high_are_lowered(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        Machine first = cluster.machine(1);
        long volume = Files.getFileStore(first.data).getTotalSpace();
        first.storage = data -> FileStorage.at(data).withSpaceWatermarks(2 * volume, volume);
        cluster.start(1, 2, 3);
        eventually(() -> assertThat(first.health().has(Reason.DISK_FULL)).isTrue());
        assertThat(first.health().toString()).contains("Free up space");

        first.stop();
        first.storage = FileStorage::at;
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    private static String key(String id, int filling) {
        byte[] key = new byte[32];
        Arrays.fill(key, (byte) filling);
        return id + " " + Base64.getEncoder().encodeToString(key) + "\n";
    }
}
