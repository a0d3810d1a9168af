package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.fixtures.Cluster.awaitFounded;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that encryption at rest and its key are configured for each member independently. */
@Timeout(120)
class EncryptedMembersTest extends SummingNodes {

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

    private void add(int id, int times) {
        for (int i = 0; i < times; i++) {
            propose(node(id), 1);
        }
    }

    @Test
    void a_lagging_member_receives_a_snapshot_from_a_member_with_a_different_key() throws Exception {
        start(1, 3, SMALL, encrypted(1));
        start(2, 3, SMALL, encrypted(2));
        start(3, 3, SMALL, plain(3));
        awaitFounded(node(1), node(2), node(3));
        add(1, 1);
        nodes[2].close();
        add(1, 150);
        await(() -> nodes[1].status().snapshot().slot() > 100);
        nodes[3].close();
        nodes[1].close(); // Drops the slots that node 1 holds only in memory.
        start(1, 3, SMALL, encrypted(1));
        start(2, 3, SMALL, encrypted(2));
        add(2, 1);
        await(() -> sums[1].sum == 152 && sums[2].sum == 152);
        assertThat(sums[2].applied).as("the other commands came in a snapshot").isLessThan(100);
        start(3, 3, SMALL, encrypted(3)); // Enables encryption on existing data.
        await(() -> sums[3].sum == 152);
    }

    @Test
    void a_start_without_the_key_fails_and_names_the_key() throws Exception {
        start(1, 1, SMALL, encrypted(1));
        add(1, 1);
        nodes[1].close();
        assertThatThrownBy(() -> start(1, 1, SMALL, plain(1)))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("is encrypted with key 'of-1', and the storage was opened without keys");
        start(1, 1, SMALL, encrypted(1));
        assertThat(propose(node(1), 1)).isEqualTo(2);
    }
}
