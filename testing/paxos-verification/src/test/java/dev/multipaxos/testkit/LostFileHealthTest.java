package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.storage.FileStorage;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a running member reports between the loss of its journal and the snapshot that replaces it. */
@Timeout(60)
class LostFileHealthTest {
    private final List<PaxosNode<String, Long>> nodes = new ArrayList<>();
    private final CompletableFuture<Boolean> maySnapshot = new CompletableFuture<>();

    private final class Counter implements StateMachine<String, Long> {
        private long count;

        @Override
        public Long apply(Context at, String command) {
            return ++count;
        }

        @Override
        public Snapshot snapshot() {
            long captured = count;
            return out -> {
                maySnapshot.join();
                new DataOutputStream(out).writeLong(captured);
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }

    @AfterEach
    void close() {
        maySnapshot.complete(true);
        nodes.forEach(PaxosNode::close);
    }

    @Test
    void a_member_is_not_safe_to_stop_until_it_has_replaced_a_deleted_journal(@TempDir Path data) throws IOException {
        LocalNetwork network = new LocalNetwork(1);
        for (int id = 1; id <= 3; id++) {
            nodes.add(PaxosNode.builder(new Counter(), Codec.utf8(), Codec.int64())
                    .member(id, Membership.of("1=local:1", "2=local:2", "3=local:3"))
                    .transport(network.transport(id))
                    .storage(FileStorage.at(data.resolve("n" + id)).withSegmentBytes(64 << 10))
                    .start());
        }
        PaxosNode<String, Long> damaged = nodes.get(2);
        damaged.propose("x").join();
        await(() -> nodes.get(0).checkStopSafety(LONG).join().isSafe());

        try (DirectoryStream<Path> segments = Files.newDirectoryStream(data.resolve("n3"), "*.log")) {
            for (Path segment : segments) {
                Files.delete(segment);
            }
        }

        assertThat(nodes.get(0).checkStopSafety(LONG).join().unsafe().get(3)).contains("lost files");
        assertThat(damaged.status().health().has(NodeHealth.Reason.STORAGE_DAMAGED))
                .isTrue();
        maySnapshot.complete(true);
        await(() -> damaged.checkStopSafety(LONG).join().isSafe());
    }
}
