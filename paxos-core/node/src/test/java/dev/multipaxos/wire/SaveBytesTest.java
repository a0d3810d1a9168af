package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.stored.CheckpointManifest;
import dev.multipaxos.wire.stored.SaveRecord;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the stored formats of a saved directory. They must never change. */
class SaveBytesTest {

    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text.replace(" ", ""));
    }

    @Test
    void a_record_matches_its_golden_bytes_and_a_later_format_is_refused() throws IOException {
        SaveRecord record = new SaveRecord("/a", 5, 6, List.of(7));
        byte[] golden = hex("00505853 00000001 00022f61 0000000000000005 00000006 00000001 00000007");

        assertThat(record.encode()).inHexadecimal().isEqualTo(golden);
        assertThat(SaveRecord.read(new ByteArrayInputStream(golden))).isEqualTo(record);
        assertThatThrownBy(() -> SaveRecord.read(new ByteArrayInputStream(hex("00505853 00000002"))))
                .hasMessageContaining("format 2");
    }

    @Test
    void a_manifest_matches_its_golden_bytes() throws IOException {
        CheckpointManifest manifest = CheckpointManifest.exact(
                List.of(new CheckpointManifest.Item("a", 5, Bytes.wrap(new byte[32]))), List.of("b"));
        byte[] golden = hex("50584350 00000002 00000001 000161 0000000000000005" + "00".repeat(32) + "00000001 000162");
        ByteArrayOutputStream out = new ByteArrayOutputStream();

        manifest.writeTo(out);

        assertThat(out.toByteArray()).inHexadecimal().isEqualTo(golden);
        assertThat(CheckpointManifest.read(new ByteArrayInputStream(golden))).isEqualTo(manifest);
    }

    @Test
    void a_directory_outside_the_save_is_refused() {
        assertThatThrownBy(() -> CheckpointManifest.read(
                        new ByteArrayInputStream(hex("50584350 00000002 00000000 00000001 00022e2e"))))
                .hasMessageContaining("invalid file name");
    }
}
