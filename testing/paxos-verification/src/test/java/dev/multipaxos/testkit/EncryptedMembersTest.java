package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.fixtures.Cluster.awaitBootstrapped;
import static dev.multipaxos.testkit.SnapshotSupport.SMALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that each member decides independently whether to encrypt its data at rest, and with which key. */
@Timeout(120)
class EncryptedMembersTest {

    @SuppressWarnings("NullAway.Init") // JUnit sets this field.
    @TempDir
    Path root;

    private FileStorage plain(int id) {
        return FileStorage.at(root.resolve("node-" + id)).withSegmentBytes(16 << 10);
    }

    private FileStorage encrypted(int id) throws IOException {
        Path keys = root.resolve("keys-" + id);
        Files.writeString(keys, "of-" + id + " " + String.valueOf(id).repeat(64));
        return FileStorage.at(root.resolve("node-" + id), StorageKeys.file(keys))
                .withSegmentBytes(16 << 10);
    }

    private static void add(PaxosNode<Long, Long> node, int times) {
        for (int i = 0; i < times; i++) {
            node.propose(1L).join();
        }
    }

    @Test
    @Tag("slow")
    void a_lagging_member_receives_a_snapshot_from_a_member_with_a_different_key() throws Exception {
        try (Cluster cluster = new Cluster(3)) {
            cluster.retention = SMALL;
            cluster.start(1, encrypted(1));
            cluster.start(2, encrypted(2));
            cluster.start(3, plain(3));
            awaitBootstrapped(cluster.node(1), cluster.node(2), cluster.node(3));
            add(cluster.node(1), 1);
            cluster.node(2).close();
            add(cluster.node(1), 150);
            await(() -> cluster.node(1).status().snapshot().slot() > 100);
            cluster.node(3).close();
            cluster.node(1).close(); // Drops the slots that node 1 holds only in memory.
            cluster.start(1, encrypted(1));
            cluster.start(2, encrypted(2));
            add(cluster.node(2), 1);
            await(() -> cluster.counter(1).sum == 152 && cluster.counter(2).sum == 152);
            assertThat(cluster.counter(2).applied)
                    .as("the other commands came in a snapshot")
                    .isLessThan(100);
            cluster.start(3, encrypted(3)); // Enables encryption on existing data.
            await(() -> cluster.counter(3).sum == 152);
        }
    }

    @Test
    void a_start_without_the_key_fails_and_names_the_key() throws Exception {
        try (Cluster cluster = new Cluster(1)) {
            cluster.retention = SMALL;
            cluster.start(1, encrypted(1));
            add(cluster.node(1), 1);
            cluster.node(1).close();
            assertThatThrownBy(() -> cluster.start(1, plain(1)))
                    .isInstanceOf(PaxosException.StartFailed.class)
                    .hasMessageContaining("is encrypted with key 'of-1', and the storage was opened without keys");
            cluster.start(1, encrypted(1));
            assertThat(cluster.node(1).propose(1L).join()).isEqualTo(2);
        }
    }
}
