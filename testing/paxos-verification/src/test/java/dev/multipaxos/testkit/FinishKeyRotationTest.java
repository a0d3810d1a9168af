package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.fixtures.Cluster.awaitBootstrapped;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that nodes, witnesses and hosts finish the rotation of their encryption key on request. They all use the
 * default retention settings.
 */
@Timeout(120)
class FinishKeyRotationTest {
    private static final String SECRET = "card 4000-1234-5678";
    private static final Membership ONE = Membership.of("1=local:1");
    private static final Membership THREE = Membership.of("1=local:1", "2=local:2", "3=local:3");
    private static final GroupType<Note, String, String> NOTES =
            GroupType.of("note", name -> new Note(), Codec.utf8(), Codec.utf8());

    /** Stores the last text and returns the previous one. */
    static class Note implements StateMachine<String, String> {
        String text = "";

        @Override
        public String apply(Context at, String next) {
            String before = text;
            text = next;
            return before;
        }

        @Override
        public Snapshot snapshot() {
            byte[] captured = text.getBytes(ISO_8859_1);
            return out -> out.write(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            text = new String(in.readAllBytes(), ISO_8859_1);
        }
    }

    private final LocalNetwork network = new LocalNetwork(1);
    private final List<AutoCloseable> started = new ArrayList<>();

    @SuppressWarnings("NullAway.Init") // JUnit sets this field.
    @TempDir
    Path root;

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : started) {
            each.close();
        }
        started.clear();
    }

    private void supply(int... ids) throws IOException {
        StringBuilder lines = new StringBuilder();
        for (int id : ids) {
            lines.append("key-" + id + " " + String.valueOf(id).repeat(64) + "\n");
        }
        Path next = Files.writeString(root.resolve("next"), lines);
        Files.move(next, root.resolve("keys"), StandardCopyOption.ATOMIC_MOVE);
    }

    private FileStorage plain(int id) {
        return FileStorage.at(root.resolve("node-" + id)).withSegmentBytes(256 << 10);
    }

    private FileStorage encrypted(int id) {
        return FileStorage.at(root.resolve("node-" + id), StorageKeys.file(root.resolve("keys")))
                .withSegmentBytes(256 << 10);
    }

    private FileStorage strict() {
        Path directory = root.resolve("node-1");
        Path keyFile = root.resolve("keys");
        FileStorage storage =
                FileStorage.at(directory, StorageKeys.file(keyFile)).withEncryptionRequired();
        return storage.withSegmentBytes(256 << 10);
    }

    private <C, R> PaxosNode<C, R> start(PaxosNode.Builder<C, R> builder, int id, Membership all, FileStorage storage) {
        PaxosNode<C, R> node = builder.member(id, all)
                .storage(storage)
                .transport(network.transport(id))
                .start();
        started.add(node);
        return node;
    }

    private static PaxosNode.Builder<String, String> note(Note note) {
        return PaxosNode.builder(note, Codec.utf8(), Codec.utf8());
    }

    private PaxosNode<String, String> alone(FileStorage storage) throws Exception {
        closeAll();
        return start(note(new Note()), 1, ONE, storage);
    }

    private PaxosHost host(FileStorage storage) throws Exception {
        closeAll();
        PaxosHost host = PaxosHost.builder()
                .member(1, ONE)
                .storage(storage)
                .transport(network.transport(1))
                .types(NOTES)
                .start();
        started.add(host);
        return host;
    }

    private void assertNoClearText() throws Exception {
        closeAll();
        try (Stream<Path> files = Files.list(root.resolve("node-1"))) {
            for (Path file : files.toList()) {
                assertThat(Files.readString(file, ISO_8859_1).contains(SECRET))
                        .as("%s", file)
                        .isFalse();
            }
        }
    }

    @Test
    void an_idle_node_encrypts_its_old_files_and_then_starts_with_encryption_required() throws Exception {
        PaxosNode<String, String> node = alone(plain(1));
        node.propose(SECRET, LONG).join();
        node.snapshot().join();
        supply(1);
        assertThatThrownBy(() -> alone(strict())).hasMessageContaining("is not encrypted");
        node = alone(encrypted(1));
        assertThat(node.status().health().has(Reason.UNENCRYPTED_FILES)).isTrue();

        assertThat(node.finishKeyRotation(LONG).join().neededKeys()).containsExactly("key-1");

        assertThat(node.status().security().problems()).isEmpty();
        assertNoClearText();
        assertThat(alone(strict()).propose("next", LONG).join()).isEqualTo(SECRET);
    }

    @Test
    void a_node_that_has_executed_nothing_finishes_a_rotation_with_a_key_that_was_just_added() throws Exception {
        supply(1);
        PaxosNode<String, String> node = alone(encrypted(1));
        supply(1, 2);

        assertThat(node.finishKeyRotation(LONG).join().neededKeys()).containsExactly("key-2");

        supply(2);
        assertThat(alone(encrypted(1)).propose("first", LONG).join()).isEmpty();
    }

    /** Before the rotation, the idle node reports that the key is missing. */
    @Test
    void a_rotation_rescues_the_data_of_a_running_node_whose_key_was_lost() throws Exception {
        supply(1);
        PaxosNode<String, String> node = alone(encrypted(1));
        node.propose(SECRET, LONG).join();

        supply(2);
        await(() -> node.status().health().has(Reason.KEY_MISSING));
        await(() -> node.status().health().isReady());

        assertThat(node.finishKeyRotation(LONG).join().problem()).isEmpty();
        assertThat(alone(encrypted(1)).propose("next", LONG).join()).isEqualTo(SECRET);
    }

    @Test
    void a_rotation_fails_while_the_key_file_cannot_be_read() throws Exception {
        supply(1);
        PaxosNode<String, String> node = alone(encrypted(1));
        Files.delete(root.resolve("keys"));

        assertThatThrownBy(node.finishKeyRotation(LONG)::join)
                .hasCauseInstanceOf(PaxosException.Unavailable.class)
                .hasMessageContaining(root.resolve("keys").toString());
    }

    /**
     * This test requests no rotation. The node keeps its unencrypted journal until a restart has shown that its
     * snapshots can be restored.
     */
    @Test
    void an_ordinary_snapshot_deletes_the_old_journal_only_after_the_node_has_restored_a_snapshot() throws Exception {
        alone(plain(1)).propose(SECRET, LONG).join();
        supply(1);
        PaxosNode<String, String> unproved = alone(encrypted(1));
        unproved.snapshot().join();
        unproved.propose("next", LONG).join();
        assertThat(unproved.status().health().has(Reason.UNENCRYPTED_FILES)).isTrue();

        PaxosNode<String, String> proved = alone(encrypted(1));
        proved.propose("last", LONG).join();
        proved.snapshot().join();

        await(() -> proved.status().security().encryption().isRotationFinished());
        assertNoClearText();
    }

    @Test
    void a_rotation_keeps_the_journal_after_restore_has_failed() throws Exception {
        PaxosNode<String, String> node = alone(plain(1));
        node.propose(SECRET, LONG).join();
        node.snapshot().join();
        closeAll();
        supply(1);
        Note broken = new Note() {
            @Override
            public void restore(InputStream in) throws IOException {
                throw new IOException("cannot read it");
            }
        };
        assertThatThrownBy(() -> start(note(broken), 1, ONE, encrypted(1)))
                .isInstanceOf(PaxosException.StartFailed.class);
        node = alone(encrypted(1));
        assertThat(node.propose("next", LONG).join()).isEqualTo(SECRET);

        assertThatThrownBy(node.finishKeyRotation(LONG)::join).hasMessageContaining("`restore` has failed");
    }

    @Test
    @Tag("slow")
    void busy_members_and_a_witness_finish_a_rotation_and_restart_without_the_old_key() throws Exception {
        supply(1);
        PaxosNode<String, String> one = start(note(new Note()), 1, THREE, encrypted(1));
        PaxosNode<String, String> two = start(note(new Note()), 2, THREE, encrypted(2));
        PaxosNode<Void, Void> witness = start(PaxosNode.witness(), 3, THREE, encrypted(3));
        awaitBootstrapped(one, two, witness);
        one.propose("first", LONG).join();
        supply(1, 2);

        for (PaxosNode<?, ?> node : List.of(one, two, witness)) {
            CompletableFuture<?> rotation = node.finishKeyRotation(LONG);
            while (!rotation.isDone()) {
                one.propose("meanwhile", LONG).join();
                if (node.status().membership().isWitness()) {
                    (one.status().isLeader() ? one : two).snapshot().join();
                }
            }
            rotation.join();
        }
        one.propose(SECRET, LONG).join();

        closeAll();
        supply(2);
        start(note(new Note()), 1, THREE, encrypted(1));
        start(PaxosNode.witness(), 3, THREE, encrypted(3));
        assertThat(start(note(new Note()), 2, THREE, encrypted(2))
                        .propose("last", LONG)
                        .join())
                .isEqualTo(SECRET);
    }

    @Test
    @Tag("slow")
    void an_idle_host_encrypts_the_log_and_the_small_and_large_snapshots_of_its_groups() throws Exception {
        String large = SECRET.repeat(10_000);
        PaxosHost host = host(plain(1));
        host.create(NOTES, "log").join().propose(SECRET, LONG).join();
        host.create(NOTES, "small").join().propose(SECRET, LONG).join();
        host.create(NOTES, "large").join().propose(large, LONG).join();
        host.group(NOTES, "small").snapshot().join();
        host.group(NOTES, "large").snapshot().join();
        supply(1);
        host = host(encrypted(1));
        assertThat(host.status().security().encryption().unencryptedFiles()).isGreaterThan(1);

        host.finishKeyRotation(LONG).join();
        supply(1, 2);
        assertThat(host.finishKeyRotation(LONG).join().neededKeys()).containsExactly("key-2");

        assertThat(host.status().security().problems()).isEmpty();
        assertNoClearText();
        supply(2);
        host = host(strict());
        for (String name : List.of("log", "small", "large")) {
            assertThat(host.group(NOTES, name)
                            .read(Consistency.LINEARIZABLE, note -> note.text)
                            .join())
                    .isEqualTo(name.equals("large") ? large : SECRET);
        }
    }
}
