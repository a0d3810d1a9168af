package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the offline commands on a member whose state machine saves directories. */
class SavedDirectoriesTest {
    private final String members = "1=" + Ports.freeAddresses(1).getFirst();

    @TempDir
    private Path directory;

    private Path keys;

    private static final class Sum implements DirectoryStateMachine<Long, Long> {
        private final Path live;
        private long sum;

        Sum(Path live) {
            this.live = live;
        }

        @Override
        public Long apply(Context at, Long added) {
            return sum += added;
        }

        @Override
        public Path storeDirectory() {
            return live;
        }

        @Override
        public void save(Path target) throws IOException {
            Files.writeString(target.resolve("sum"), Long.toString(sum));
        }

        @Override
        public void load(Path source) throws IOException {
            sum = Files.exists(source.resolve("sum")) ? Long.parseLong(Files.readString(source.resolve("sum"))) : 0;
            if (sum == 0 && Files.exists(source.resolve("sum"))) {
                throw new IOException("this engine cannot load a sum of 0");
            }
        }
    }

    @BeforeEach
    void writeKeys() throws IOException {
        keys = Files.writeString(directory.resolve("keys"), "k " + "1".repeat(64) + "\n");
    }

    private PaxosNode<Long, Long> start(String name, boolean hasKeys) {
        Path data = directory.resolve(name).resolve("data");
        FileStorage storage = hasKeys ? FileStorage.at(data, StorageKeys.file(keys)) : FileStorage.at(data);
        return PaxosNode.builder(new Sum(data.resolveSibling("live")), Codec.int64(), Codec.int64())
                .member(1, Membership.of(members))
                .storage(storage.withSegmentBytes(128 << 10).withClearStores())
                .transport(NettyTransport.tcp())
                .start();
    }

    /** The second start verifies the saves, so that the log is trimmed. */
    private void writeSave(boolean hasKeys) {
        for (int run = 0; run < 2; run++) {
            try (PaxosNode<Long, Long> node = start("old", hasKeys)) {
                node.propose(21L).join();
                node.snapshot().join();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void verify_reads_the_saves_and_inspect_names_them(boolean hasKeys) throws IOException {
        writeSave(hasKeys);
        Path saves = directory.resolve("old/live.paxos-saved");
        String[] rest = {directory.resolve("old/data").toString(), "--keys", keys.toString()};
        assertThat(run("inspect", hasKeys, rest).out()).contains(" bytes in " + saves);
        assertThat(run("verify", hasKeys, rest).code()).isZero();
        assertThat(run("verify", false, rest).code()).isZero();

        for (Path file : Directories.files(saves)) {
            if (file.endsWith("sum")) {
                Files.writeString(file, "43");
            }
        }
        assertThat(run("verify", hasKeys, rest).out()).contains("DAMAGED: ", saves.toString());
        Directories.delete(saves);
        assertThat(run("verify", hasKeys, rest).code()).isOne();
    }

    @Test
    void verify_reads_the_fallback_of_a_save_that_could_not_be_loaded() throws IOException {
        writeSave(false);
        try (PaxosNode<Long, Long> node = start("old", false)) {
            node.propose(-42L).join();
            node.snapshot().join();
        }
        assertThatThrownBy(() -> start("old", false)).hasStackTraceContaining("`load` failed");
        String data = directory.resolve("old/data").toString();
        assertThat(paxos("verify", data).code()).isZero();

        for (Path file : Directories.files(directory.resolve("old/live.paxos-saved"))) {
            if (file.endsWith("sum") && !Files.readString(file).equals("0")) {
                Files.writeString(file, "43");
            }
        }
        assertThat(paxos("verify", data).out()).contains("DAMAGED: ");
    }

    private static CommandOutput run(String command, boolean hasKeys, String[] rest) {
        return paxos(Stream.concat(Stream.of(command), Stream.of(rest).limit(hasKeys ? 3 : 1))
                .toArray(String[]::new));
    }

    @ParameterizedTest
    @ValueSource(strings = {"moved", "moved/live", "moved/live.paxos-saved"})
    void recover_finds_saves_that_were_moved(String store) throws IOException {
        writeSave(false);
        Path moved = Files.move(directory.resolve("old"), directory.resolve("moved"));
        Files.createDirectories(moved.resolve("live"));
        String[] words = {
            "recover", moved.resolve("data").toString(),
            "--to", directory.resolve("new/data").toString(),
            "--members", members,
            "--node", "1",
            "--store", directory.resolve(store).toString()
        };
        CommandOutput without = paxos(Stream.of(words).limit(8).toArray(String[]::new));
        assertThat(without.err()).contains("--store");

        CommandOutput with = paxos(words);
        assertThat(with.code()).as(with.err()).isZero();
        assertThat(with.err()).doesNotContain("is not used");
        try (PaxosNode<Long, Long> node = start("new", false)) {
            assertThat(node.propose(0L).join()).isEqualTo(42);
        }
    }
}
