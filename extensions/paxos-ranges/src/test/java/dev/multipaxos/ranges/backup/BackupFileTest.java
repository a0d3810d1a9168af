package dev.multipaxos.ranges.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.ranges.RangesBackup;
import dev.multipaxos.ranges.proto.BackupProto.BackupRecord;
import dev.multipaxos.ranges.proto.BackupProto.Chunk;
import dev.multipaxos.ranges.proto.BackupProto.KeyValue;
import dev.multipaxos.ranges.proto.BackupProto.Section;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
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

    /** The same backup in format 2, encrypted with {@link #KEY}. */
    private static final byte[] GOLDEN_ENCRYPTED = HexFormat.of()
            .parseHex("505852414e47455300000002000000420a400907000000000000001064180222310a04323032361220eb0860"
                    + "7fd09747148b575858fbef0c5e68c08a72887ca8f74561916c8d6ab9ea1939c3674930b30926a712079e0000"
                    + "00142a124f3abca927aafc86327e79bcb10ab3c0021fe4f9d4010000001b2a19595a24bc902bd51755878f5f"
                    + "b3d4c16ac45ed0cba35d49a65981bcc187000000202a1e22931d3d106ee20a28b2dfb93104d9e18d1c94446a"
                    + "94a3698b0616b537eeca3cb5900000001b2a196646b01077e9fbcb4baaf5978e38622f47aa0f4c10ca96d88a"
                    + "eab84bfb000000182a162743a980728335f6ffbf49a66e816714ea44f39f457332f317080000000622040802"
                    + "1007878dc9b9");

    private static final BackupKeys KEY = new OneKey("2026", 1, false);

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
        return write(file, null, chunks);
    }

    private static Path write(Path file, @Nullable BackupKeys keys, Chunk[] chunks) throws IOException {
        try (BackupWriter writer = new BackupWriter(file, keys)) {
            writer.begin(7, 100, SECTIONS);
            for (Chunk chunk : chunks) {
                writer.add(chunk);
            }
            writer.finish();
        }
        return file;
    }

    private static void assertRejected(Path file, String problem) throws IOException {
        assertRejected(file, null, problem);
    }

    private static void assertRejected(Path file, @Nullable BackupKeys keys, String problem) throws IOException {
        assertThatThrownBy(() -> RangesBackup.verify(file, keys))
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
    void format_2_is_verified_with_and_without_its_key(@TempDir Path directory) throws IOException {
        Path golden = Files.write(directory.resolve("golden"), GOLDEN_ENCRYPTED);
        Path file = write(directory.resolve("new"), KEY, new Chunk[] {chunk(1, "z", "v"), chunk(0, "a", "")});
        RangesBackup expected = RangesBackup.verify(Files.write(directory.resolve("plain"), GOLDEN), KEY);
        for (Path encrypted : List.of(golden, file)) {
            assertThat(RangesBackup.verify(encrypted, KEY)).isEqualTo(expected);
            assertThat(RangesBackup.verify(encrypted)).isEqualTo(expected);
        }
        assertThat(Files.readAllBytes(file)).hasSameSizeAs(GOLDEN_ENCRYPTED).isNotEqualTo(GOLDEN_ENCRYPTED);
        assertThat(Files.readString(golden, StandardCharsets.ISO_8859_1)).doesNotContain("t\0m", "t\0z", "t\0a");
    }

    @Test
    void a_missing_or_wrong_key_and_a_missing_encryption_are_named(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("backup");
        assertRejected(Files.write(file, GOLDEN_ENCRYPTED), new OneKey("2027", 1, false), "needs key '2026'");
        assertRejected(Files.write(file, GOLDEN_ENCRYPTED), new OneKey("2026", 2, false), "a different key");
        assertRejected(Files.write(file, GOLDEN), new OneKey("2026", 1, true), "encryption is required");
        assertThatThrownBy(() -> write(file, new OneKey("", 1, false), new Chunk[0]))
                .hasMessageContaining("no key for new files");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void damage_to_an_encrypted_file_is_found_without_the_key(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("backup");
        for (int i = 0; i < GOLDEN_ENCRYPTED.length; i++) {
            assertRejected(Files.write(file, Arrays.copyOf(GOLDEN_ENCRYPTED, i)), "truncated");
            byte[] flipped = GOLDEN_ENCRYPTED.clone();
            flipped[i] ^= 3;
            assertRejected(Files.write(file, flipped), i < 8 ? "not a backup" : i < 11 ? "has format" : "is damaged");
        }
    }

    @Test
    void an_encrypted_file_that_was_altered_with_matching_checksums_is_rejected(@TempDir Path directory)
            throws IOException {
        // The records are the header, two sections, two chunks and two trailers.
        Path file = directory.resolve("backup");
        BackupRecord plain =
                BackupRecord.newBuilder().setChunk(chunk(0, "a", "")).build();
        assertRejected(altered(file, records -> records.remove(3)), KEY, "fails authentication");
        assertRejected(altered(file, records -> records.subList(3, 6).clear()), KEY, "fails authentication");
        assertRejected(altered(file, records -> Collections.swap(records, 3, 4)), KEY, "fails authentication");
        assertRejected(altered(file, records -> records.set(4, plain.toBuilder())), KEY, "fails authentication");
        assertRejected(
                altered(file, records -> records.get(0).getHeaderBuilder().setTimestamp(101)),
                KEY,
                "fails authentication");
        assertRejected(
                altered(file, records -> records.get(6).getTrailerBuilder().setKeys(3)), KEY, "trailers differ");
    }

    /** Writes {@link #GOLDEN_ENCRYPTED} with changed records and correct checksums. */
    private static Path altered(Path file, Consumer<List<BackupRecord.Builder>> change) throws IOException {
        int startBytes = Long.BYTES + Integer.BYTES;
        List<BackupRecord.Builder> records = new ArrayList<>();
        for (ByteBuffer in = ByteBuffer.wrap(GOLDEN_ENCRYPTED).position(startBytes); in.hasRemaining(); in.getInt()) {
            byte[] bytes = new byte[in.getInt()];
            in.get(bytes);
            records.add(BackupRecord.parseFrom(bytes).toBuilder());
        }
        change.accept(records);
        ByteBuffer out = ByteBuffer.allocate(GOLDEN_ENCRYPTED.length).put(GOLDEN_ENCRYPTED, 0, startBytes);
        CRC32C checksum = new CRC32C();
        for (BackupRecord.Builder record : records) {
            byte[] bytes = record.build().toByteArray();
            checksum.update(bytes);
            out.putInt(bytes.length).put(bytes).putInt((int) checksum.getValue());
        }
        return Files.write(file, Arrays.copyOf(out.array(), out.position()));
    }

    @Test
    void a_file_that_appears_during_a_backup_is_not_replaced(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("backup");
        try (BackupWriter writer = new BackupWriter(file, null)) {
            writer.begin(7, 100, SECTIONS);
            Files.writeString(file, "other", StandardOpenOption.CREATE_NEW);
            assertThatThrownBy(writer::finish).isInstanceOf(FileAlreadyExistsException.class);
        }
        assertThatThrownBy(() -> write(file)).hasMessageContaining("already exists");
        assertThat(file).hasContent("other");
        assertThat(directory.toFile().list()).containsExactly("backup");
    }
}
