package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.StateRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Inspects the data directory of a host. */
class HostDirectoryTest {

    @TempDir
    private Path directory;

    @BeforeEach
    void write() throws IOException {
        BootstrapConfig founding = new BootstrapConfig(
                BootstrapConfig.CATALOG,
                32,
                1 << 20,
                4 << 20,
                "majority",
                1,
                1,
                List.of(new BootstrapConfig.InitialMember(1, "h1:7101")));
        try (FileStorage storage = FileStorage.at(directory).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN)) {
            storage.open(1, BootstrapConfigCodec.encode(founding));
            storage.replay((group, kind, from, to, body) -> {});
            Bytes state = new StateRecord(7, Bytes.utf8("state")).encode();
            Bytes refusal = new Requirement(FeatureLevels.NONE, "its copy differs", true).encode();
            storage.append(1, RecordCodec.STATE, 0, 0, 1, 1, state, Bytes.EMPTY);
            storage.append(2, RecordCodec.REFUSAL, 0, 0, 1, 1, refusal, Bytes.EMPTY);
            storage.trimGroups(List.of(new GroupTrim(1, 7, 0, 0), new GroupTrim(2, GroupTrim.GONE, 0, 0)), 0);
        }
    }

    @Test
    void host_records_are_shown_by_name_and_not_reported_as_corrupt() {
        String place = directory.toString();

        assertThat(paxos("verify", place).out()).startsWith("intact: ");
        assertThat(paxos("dump", place).out())
                .contains("group 1 State up to slot 7, 5 bytes", "group 2 Refusal its copy differs");
        assertThat(paxos("inspect", place).out())
                .contains(
                        "bootstrapped as a PaxosHost",
                        "chosen up to slot 7, trimmed up to slot 7",
                        "has left this host");
    }

    @Test
    void recover_reports_a_host_that_has_no_catalog() {
        CommandOutput result = paxos("recover", directory.toString());

        assertThat(result.code()).isEqualTo(CommandFailed.FAILED);
        assertThat(result.out()).contains("no surviving host has a catalog").doesNotContain("DAMAGED");
    }
}
