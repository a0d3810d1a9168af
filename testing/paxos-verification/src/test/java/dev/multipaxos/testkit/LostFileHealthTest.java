package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a running member reports and does between the loss of its journal and the snapshot that replaces it. */
@Timeout(60)
class LostFileHealthTest {
    private final List<PaxosNode<String, Long>> nodes = new ArrayList<>();
    private final CompletableFuture<Boolean> maySnapshot = new CompletableFuture<>();
    private final CompletableFuture<String> firstWriter = new CompletableFuture<>();

    private final class Counter implements StateMachine<String, Long> {
        private final String name;
        private long count;

        Counter(String name) {
            this.name = name;
        }

        @Override
        public Long apply(Context at, String command) {
            return ++count;
        }

        @Override
        public Snapshot snapshot() {
            long captured = count;
            return out -> {
                firstWriter.complete(name);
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

    private static void deleteJournal(Path directory) throws IOException {
        try (DirectoryStream<Path> segments = Files.newDirectoryStream(directory, "*.log")) {
            for (Path segment : segments) {
                Files.delete(segment);
            }
        }
    }

    private void startThree(Path data) throws IOException {
        LocalNetwork network = new LocalNetwork(1);
        for (int id = 1; id <= 3; id++) {
            nodes.add(PaxosNode.builder(new Counter("node"), Codec.utf8(), Codec.int64())
                    .member(id, Membership.of("1=local:1", "2=local:2", "3=local:3"))
                    .transport(network.transport(id))
                    .storage(FileStorage.at(data.resolve("n" + id)).withSegmentBytes(64 << 10))
                    .requireMarker(Files.createFile(data.resolve("VOLUME" + id)))
                    .start());
        }
    }

    @Test
    void a_member_is_not_safe_to_stop_while_its_marker_is_missing(@TempDir Path data) throws IOException {
        startThree(data);
        nodes.get(2).propose("x").join();
        await(() -> nodes.get(0).checkStopSafety(LONG).join().isSafe());
        Path marker = data.resolve("VOLUME3");

        Files.delete(marker);

        await(() -> nodes.get(2).status().health().has(NodeHealth.Reason.STORAGE_DAMAGED));
        assertThat(nodes.get(2).status().health().toString()).contains(marker.toString());
        assertThat(nodes.get(0).checkStopSafety(LONG).join().unsafe().get(3)).contains(marker.toString());

        deleteJournal(data.resolve("n3")); // The volume returns without the latest files.
        Files.createFile(marker);
        await(() -> nodes.get(2).status().storage().missingMarker().isEmpty());
        assertThat(nodes.get(2).status().storage().damaged()).isTrue();
        maySnapshot.complete(true);
        await(() -> nodes.get(0).checkStopSafety(LONG).join().isSafe());
    }

    @Test
    void a_host_reports_its_missing_marker(@TempDir Path data) throws IOException {
        Path marker = Files.createFile(data.resolve("VOLUME"));
        try (PaxosHost host = PaxosHost.builder()
                .member(1, Membership.of("1=local:1"))
                .types(GroupType.of("counter", Counter::new, Codec.utf8(), Codec.int64()))
                .transport(new LocalNetwork(1).transport(1))
                .storage(FileStorage.at(data).withSegmentBytes(64 << 10))
                .requireMarker(marker)
                .start()) {
            Files.delete(marker);

            await(() -> host.status().health().has(NodeHealth.Reason.STORAGE_DAMAGED));
            assertThat(host.status().health().toString()).contains(marker.toString());
        }
    }

    @Test
    void a_member_is_not_safe_to_stop_until_it_has_replaced_a_deleted_journal(@TempDir Path data) throws IOException {
        startThree(data);
        PaxosNode<String, Long> damaged = nodes.get(2);
        damaged.propose("x").join();
        await(() -> nodes.get(0).checkStopSafety(LONG).join().isSafe());

        deleteJournal(data.resolve("n3"));

        assertThat(nodes.get(0).checkStopSafety(LONG).join().unsafe().get(3)).contains("lost files");
        assertThat(damaged.status().health().has(NodeHealth.Reason.STORAGE_DAMAGED))
                .isTrue();
        maySnapshot.complete(true);
        await(() -> damaged.checkStopSafety(LONG).join().isSafe());
    }

    private PaxosNode<String, Long> startAlone(Path data) {
        return PaxosNode.builder(new Counter("node"), Codec.utf8(), Codec.int64())
                .member(1, Membership.of("1=local:1"))
                .transport(new LocalNetwork(1).transport(1))
                .storage(FileStorage.at(data).withSegmentBytes(64 << 10))
                .start();
    }

    @Test
    void a_closing_node_first_replaces_a_deleted_journal(@TempDir Path data) throws IOException {
        maySnapshot.complete(true);
        for (long run = 1; run <= 3; run++) {
            try (PaxosNode<String, Long> node = startAlone(data)) {
                assertThat(node.propose("x").join()).isEqualTo(run);
                deleteJournal(data);
            }
        }
    }

    @Test
    void a_closing_node_waits_for_a_check_that_outlasts_the_election_timeout(@TempDir Path data) throws IOException {
        maySnapshot.complete(true);
        Duration slow = Timing.defaults().electionTimeout().multipliedBy(2);
        nodes.add(PaxosNode.builder(new Counter("node"), Codec.utf8(), Codec.int64())
                .member(1, Membership.of("1=local:1"))
                .transport(new LocalNetwork(1).transport(1))
                .storage(new ForwardingStorage(FileStorage.at(data).withSegmentBytes(64 << 10)) {
                    @Override
                    public void checkFiles() throws StorageException {
                        await(() -> nodes.get(0).status().storage().writing().compareTo(slow) > 0);
                        super.checkFiles();
                    }
                })
                .start());
        nodes.get(0).propose("x").join();
        deleteJournal(data);

        nodes.get(0).close();

        try (PaxosNode<String, Long> node = startAlone(data)) {
            assertThat(node.propose("x").join()).isEqualTo(2);
        }
    }

    private static PaxosHost startHost(Path data, GroupType<Counter, String, Long> type, long snapshotEveryBytes) {
        return PaxosHost.builder()
                .member(1, Membership.of("1=local:1"))
                .types(type)
                .retention(Retention.defaults()
                        .withSnapshotEveryBytes(snapshotEveryBytes)
                        .withKeepBytes(0))
                .transport(new LocalNetwork(1).transport(1))
                .storage(FileStorage.at(data).withSegmentBytes(64 << 10))
                .start();
    }

    @Test
    void a_closing_host_first_replaces_a_deleted_journal(@TempDir Path data) throws IOException {
        maySnapshot.complete(true);
        GroupType<Counter, String, Long> type = GroupType.of("counter", Counter::new, Codec.utf8(), Codec.int64());
        for (long run = 1; run <= 3; run++) {
            try (PaxosHost host = startHost(data, type, 1 << 20)) {
                for (String name : List.of("a", "b", "c")) {
                    if (run == 1) {
                        host.create(type, name).join();
                    }
                    assertThat(host.group(type, name).propose("x").join()).isEqualTo(run);
                }
                deleteJournal(data);
            }
        }
    }

    @Test
    void a_host_names_the_group_whose_snapshot_hangs_and_not_one_that_waits_for_it(@TempDir Path data) {
        GroupType<Counter, String, Long> type = GroupType.of("counter", Counter::new, Codec.utf8(), Codec.int64());
        try (PaxosHost host = startHost(data, type, 64 << 10)) {
            try {
                List<String> names = List.of("a", "b", "c");
                names.forEach(name -> host.create(type, name).join());
                String command = "x".repeat(16 << 10);
                await(() -> {
                    host.group(type, "c").propose(command).join();
                    return firstWriter.isDone();
                });
                // The other logs are not empty either, so the journal may ask one of those groups first.
                String hung = firstWriter.join();
                // The catalog may be counted too, so only a count of two proves that a group waits. A group whose state
                // is being captured does not wait yet, and may come first for that moment.
                await(() -> {
                    names.forEach(
                            name -> host.group(type, name).propose(command).join());
                    String health = host.status().health().toString();
                    return health.matches("(?s).*[23] more in other groups.*")
                            && health.contains("in group \"" + hung + "\"");
                });
            } finally {
                maySnapshot.complete(true);
            }
        }
    }
}
