package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.Corruption.corruptRecords;
import static dev.multipaxos.rocksdb.Corruption.flipBit;
import static dev.multipaxos.rocksdb.GrownCluster.copy;
import static dev.multipaxos.rocksdb.GrownCluster.files;
import static dev.multipaxos.rocksdb.Machine.Kind.HOST;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.rocksdb.Machine.Kind;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Executes the remedies for a data directory that is damaged, or is not the one that its member last used. */
class DataDirectoryRemediesTest extends RemedyTestBase {

    // ---- snapshots and the journal

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void corrupt_snapshots_need_no_action(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        List<Path> snapshots = files(cluster.machine(1).data, ".snap");
        assertThat(snapshots).isNotEmpty();
        for (Path snapshot : snapshots) {
            flipBit(snapshot, Files.size(snapshot) / 2);
        }
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void removed_snapshots_need_no_action(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        List<Path> snapshots = files(cluster.machine(1).data, ".snap");
        assertThat(snapshots).isNotEmpty();
        for (Path snapshot : snapshots) {
            Files.delete(snapshot);
        }
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE_WITH_STORE", "HOST"})
    void a_corrupt_journal_record_needs_no_action_even_if_the_store_is_lost_too(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        Machine first = cluster.machine(1);
        corruptRecords(first, "x".repeat(10_000));
        Directories.delete(first.store);
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void a_missing_file_is_put_back_or_its_member_is_replaced(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(2, 3);
        Files.delete(cluster.machine(1).data.resolve("CLOSED")); // After a crash, there is no copy of the manifest.
        Path manifest = cluster.machine(1).data.resolve("MANIFEST");
        Path away = Files.move(manifest, cluster.path("away"));
        assertThat(cluster.failedStart(1)).contains("Put the file back", "Replace it");
        Files.move(away, manifest);
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);

        cluster.machine(1).stop();
        cluster.replace(1, 4);
        cluster.assertWhole(2, 3, 4);
    }

    // ---- the identity of a directory

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void a_wrong_path_is_corrected(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        Machine first = cluster.machine(1);
        first.useDirectory(cluster.path("machine-2"));
        assertThat(cluster.failedStart(1)).contains("belongs to node 2", "its own directory");
        cluster.start(2, 3);
        assertThat(cluster.failedStart(1)).contains("IN_USE", "its own directory");
        first.useDirectory(cluster.path("empty"));
        assertThat(cluster.failedStart(1)).contains("is taken", "this directory is empty");

        first.useDirectory(cluster.path("machine-1"));
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void a_failing_disk_is_copied_to_a_machine_with_another_address(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(2, 3);
        Machine first = cluster.machine(1);
        copy(cluster.path("machine-1"), cluster.path("new-disk"));
        Directories.delete(cluster.path("machine-1"));
        first.useDirectory(cluster.path("new-disk"));
        first.address = cluster.spareAddress();
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void an_old_copy_gives_way_to_the_original_or_to_a_new_member(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        Machine first = cluster.machine(1);
        copy(cluster.path("machine-1"), cluster.path("copy"));
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        first.stop();
        first.useDirectory(cluster.path("copy"));
        String message = cluster.failedStart(1);
        assertThat(message).contains("is an old copy", "with the original directory");

        first.useDirectory(cluster.path("machine-1"));
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);

        first.stop();
        cluster.replace(1, 4, message);
        cluster.assertWhole(2, 3, 4);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void the_refusal_by_a_clone_of_the_cluster_is_forgotten(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        for (int id = 1; id <= 3; id++) {
            copy(cluster.path("machine-" + id), cluster.path("clone-" + id));
            cluster.machine(id).useDirectory(cluster.path("clone-" + id));
        }
        Machine first = cluster.machine(1);
        cluster.start(1, 2); // With only two members running, each command reaches both.
        first.groups().values().forEach(group -> group.propose("increment").join());
        first.stop();
        first.useDirectory(cluster.path("machine-1"));
        assertThat(cluster.failedStart(1)).contains("is an old copy");
        assertThat(cluster.failedStart(1))
                .contains(
                        "stop the clone",
                        "this " + (kind == HOST ? "host" : "node") + " once with forgetRefusal(true)");

        cluster.stopAll();
        cluster.machine(2).useDirectory(cluster.path("machine-2"));
        cluster.machine(3).useDirectory(cluster.path("machine-3"));
        first.forgetRefusal = true;
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        first.stop();
        first.forgetRefusal = false;
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void the_machine_of_a_removed_member_returns_with_a_new_id(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(2, 3);
        cluster.replace(1, 4);
        cluster.awaitMembers(2, 3, 4);
        String message = cluster.failedStart(1);
        assertThat(message).contains("was removed", "join(…), an empty directory and a new id");
        assertThat(message.contains("add that node")).isEqualTo(kind == NODE);

        cluster.machine(5).address = cluster.machine(1).address;
        cluster.add(5);
        cluster.assertWhole(2, 3, 4, 5);
    }
}
