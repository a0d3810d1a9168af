package dev.multipaxos.ranges.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.RangesBackup;
import dev.multipaxos.ranges.proto.BackupProto.Chunk;
import dev.multipaxos.ranges.proto.BackupProto.KeyValue;
import dev.multipaxos.ranges.proto.BackupProto.Section;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupFileTest {

    /** A file in format 1, which every later version must read. */
    private static final byte[] GOLDEN = HexFormat.of()
            .parseHex("505852414e47455300000001"
                    + "0000000f0a0d0907000000000000001064180233cfe17c"
                    + "000000021200947dd888"
                    + "0000000912070a0374006d100118b13784"
                    + "0000000e1a0c080112080a0374007a1201769450a392"
                    + "000000091a0712050a03740061a8f0b398"
                    + "00000006220408021007205f7fd2");

    private static final List<Section> SECTIONS = List.of(
            Section.getDefaultInstance(),
            Section.newBuilder()
                    .setStart(ByteString.copyFromUtf8("t\0m"))
                    .setPinned(true)
                    .build());

    private static Chunk chunk(int section, String key, String value) {
        return Chunk.newBuilder()
                .setSection(section)
                .addEntries(KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8("t\0" + key))
                        .setValue(ByteString.copyFromUtf8(value)))
                .build();
    }

    private static Path write(Path file, Chunk... chunks) throws IOException {
        try (BackupWriter writer = new BackupWriter(file)) {
            writer.begin(7, 100, SECTIONS);
            for (Chunk chunk : chunks) {
                writer.add(chunk);
            }
            writer.finish();
        }
        return file;
    }

    private static void assertRejected(Path file, String problem) throws IOException {
        assertThatThrownBy(() -> RangesBackup.verify(file))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContainingAll(file.toString(), problem);
        Files.delete(file);
    }

    @Test
    void format_1_is_unchanged(@TempDir Path directory) throws IOException {
        Path file = write(directory.resolve("backup"), chunk(1, "z", "v"), chunk(0, "a", ""));
        assertThat(file).hasBinaryContent(GOLDEN);
        assertThat(RangesBackup.verify(file)).isEqualTo(new RangesBackup(Instant.EPOCH.plusNanos(100_000), 2, 7, 2));
        assertThat(directory.toFile().list()).containsExactly("backup");
    }

    @Test
    void truncated_corrupt_and_foreign_files_are_rejected(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("backup");
        for (int i = 0; i < GOLDEN.length; i++) {
            assertRejected(Files.write(file, Arrays.copyOf(GOLDEN, i)), "truncated");
            byte[] flipped = GOLDEN.clone();
            flipped[i] ^= 2;
            assertRejected(Files.write(file, flipped), i < 8 ? "not a backup" : i < 12 ? "has format" : "is damaged");
        }
        assertRejected(Files.write(file, Arrays.copyOf(GOLDEN, GOLDEN.length + 1)), "data follows");
        assertRejected(write(file, chunk(0, "a", ""), chunk(0, "a", "")), "out of order");
        assertRejected(write(file, chunk(0, "z", "")), "out of order");
    }

    @Test
    void a_file_that_appears_during_a_backup_is_not_replaced(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("backup");
        try (BackupWriter writer = new BackupWriter(file)) {
            writer.begin(7, 100, SECTIONS);
            Files.writeString(file, "other", StandardOpenOption.CREATE_NEW);
            assertThatThrownBy(writer::finish).isInstanceOf(FileAlreadyExistsException.class);
        }
        assertThatThrownBy(() -> write(file)).hasMessageContaining("already exists");
        assertThat(file).hasContent("other");
        assertThat(directory.toFile().list()).containsExactly("backup");
    }
}
