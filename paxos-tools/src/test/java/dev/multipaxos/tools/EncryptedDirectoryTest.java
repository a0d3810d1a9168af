package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.wire.BootstrapConfigCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Inspects an encrypted data directory with and without its key. */
class EncryptedDirectoryTest {

    @TempDir
    private Path temporary;

    @Test
    void verifying_an_encrypted_directory_needs_no_key_but_dumping_the_values_does() throws IOException {
        Path keys = Files.writeString(temporary.resolve("keys"), "2026 " + "ab".repeat(32) + "\n");
        Path directory = temporary.resolve("storage");
        try (FileStorage storage =
                FileStorage.at(directory, StorageKeys.file(keys)).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN)) {
            storage.open(2, BootstrapConfigCodec.encode(PaxosLogTest.FOUNDING));
            storage.replay((group, kind, from, to, body) -> {});
            PaxosLogTest.append(storage, new Record.Chosen(3, new Value.Batch(8, Bytes.utf8("value"))));
            storage.sync();
        }
        String place = directory.toString();

        assertThat(paxos("verify", place).out()).startsWith("intact: ").contains(" 1 records");
        assertThat(paxos("inspect", place).out()).contains("key '2026' is needed for journal-");
        assertThat(paxos("inspect", place, "--json").out())
                .contains("\"keys\":[{\"id\":\"2026\",\"files\":[\"journal-");
        assertThat(paxos("dump", place, "--values").out())
                .contains(" group 1 slot 3 kind ", "encrypted with key '2026'")
                .doesNotContain("76616c7565");
        assertThat(paxos("dump", place, "--json").out()).contains("\"encryptedWith\":\"2026\"");

        assertThat(paxos("dump", place, "--values", "--keys", keys.toString()).out())
                .endsWith(" slot 3 Chosen, 5 bytes 76616c7565\n");
        CommandOutput wrong =
                paxos("dump", place, "--keys", directory.resolve("nowhere").toString());
        assertThat(wrong.code()).isEqualTo(1);
        assertThat(wrong.err()).contains("nowhere");
    }
}
