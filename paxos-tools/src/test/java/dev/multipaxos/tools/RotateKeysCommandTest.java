package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RotateKeysCommandTest {

    @TempDir
    private Path files;

    private <C, R> PaxosNode<C, R> start(PaxosNode.Builder<C, R> builder, int id, List<String> addresses) {
        return builder.member(id, Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1)))
                .storage(FileStorage.at(files.resolve("node-" + id), StorageKeys.file(files.resolve("keys")))
                        .withClearStores()
                        .withSegmentBytes(64 << 10))
                .transport(NettyTransport.tcp())
                .start();
    }

    /** A counter that reports a store. */
    private final class StoredCounter extends Counter implements StoreReporter {
        @Override
        public Path storeDirectory() {
            return files.resolve("store");
        }
    }

    @Test
    @Tag("slow")
    void a_rotation_and_the_status_say_that_a_store_is_not_covered() throws IOException {
        List<String> addresses = Ports.freeAddresses(2);
        String at = addresses.get(0);
        Files.writeString(files.resolve("keys"), "only " + "1".repeat(64) + "\n");
        try (var member = start(PaxosNode.builder(new StoredCounter(), Codec.int64(), Codec.int64()), 1, addresses);
                var witness = start(PaxosNode.witness(), 2, addresses)) {
            member.propose(1L, Duration.ofSeconds(60)).join();

            assertThat(paxos("rotate-keys", "1", "--at", at, "--timeout", "60").out())
                    .contains("the store in " + files.resolve("store") + " is not encrypted");
            assertThat(paxos("status", "--at", at, "--timeout", "60").out())
                    .contains(files.resolve("store").toString())
                    .doesNotContain("all files");
            assertThat(witness.status().storage().stores()).isEmpty();
        }
    }

    /** Also checks that a rotation fails if the key file is missing. */
    @Test
    @Tag("extended")
    void a_rotation_finishes_on_an_idle_member_and_on_a_witness() throws IOException {
        List<String> addresses = Ports.freeAddresses(2);
        String at = addresses.get(0);
        Path keys = Files.writeString(files.resolve("keys"), "old " + "1".repeat(64) + "\n");
        try (var member = start(PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64()), 1, addresses);
                var witness = start(PaxosNode.witness(), 2, addresses)) {
            member.propose(1L, Duration.ofSeconds(60)).join();
            Files.writeString(keys, "new " + "2".repeat(64) + "\n", StandardOpenOption.APPEND);

            CommandOutput result = paxos("rotate-keys", "2,1", "--at", at, "--timeout", "60");

            assertThat(result.code()).as(result.err()).isZero();
            assertThat(result.out().lines())
                    .containsExactly(
                            "member 2: the journal and snapshot files are encrypted with key 'new'",
                            "member 1: the journal and snapshot files are encrypted with key 'new'");
            assertThat(witness.status().security().encryption().neededKeys()).containsExactly("new");

            Files.delete(keys);
            CommandOutput failed = paxos("rotate-keys", "1", "--at", at, "--timeout", "60");
            assertThat(failed.code()).isEqualTo(CommandFailed.FAILED);
            assertThat(failed.err()).contains("keep its old keys", keys.toString());
            assertThat(paxos("status", "--at", at, "--timeout", "60").out()).contains("KEY_MISSING");
        }
    }
}
