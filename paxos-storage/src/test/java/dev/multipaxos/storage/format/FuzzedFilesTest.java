package dev.multipaxos.storage.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.crypto.SegmentKeys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.io.RedundantFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * A fuzz target for {@code bin/nightly fuzz}. It tests the code that parses the small metadata files, and the code that
 * parses the headers of the large files. Each input is parsed both as a raw file and as a payload that has already
 * passed its checksum. Every build runs the seed inputs, and also the inputs that the fuzzer has found earlier. {@link
 * RotMatrixTest} tests the kinds of corruption that a checksum detects.
 */
public final class FuzzedFilesTest {

    /** The inputs that the fuzzer has found, one per file. */
    private static final Path FOUND = Path.of("src", "test", "resources", "fuzz");

    private static final IdentityFile OWNER =
            new IdentityFile(2, 7, Bytes.utf8("founded"), Bytes.utf8("anew"), Bytes.utf8("few"));

    /** A parser that returns the decoded content or throws. */
    private interface Read<T> {
        T from(ByteBuffer content, int format) throws IOException;
    }

    FuzzedFilesTest() {}

    /** Writes the seeds to the fuzzer's corpus directory. The fuzzer calls this method before it starts. */
    public static void fuzzerInitialize(String[] arguments) throws IOException {
        int seed = 0;
        for (byte[] bytes : seeds()) {
            Files.write(Path.of(arguments[0], "seed-" + seed++), bytes);
        }
    }

    /** Parses one input. The fuzzer calls this method repeatedly. */
    public static void fuzzerTestOneInput(byte[] bytes) throws IOException {
        for (int format = 1; format <= IdentityFile.FORMAT; format++) {
            IdentityFile identityFile = read(
                    bytes,
                    format,
                    (content, of) -> IdentityFile.decode(new RedundantFile.Content("a", content, true, of)));
            if (identityFile != null) {
                assertThat(IdentityFile.decode(
                                new RedundantFile.Content("a", identityFile.encode(), true, identityFile.format())))
                        .isEqualTo(identityFile);
            }
        }
        for (int format = 1; format <= Manifest.FORMAT; format++) {
            Manifest manifest = read(
                    bytes, format, (content, of) -> Manifest.decode(new RedundantFile.Content("a", content, true, of)));
            if (manifest != null) {
                assertThat(Manifest.decode(new RedundantFile.Content("a", manifest.encode(), true, Manifest.FORMAT)))
                        .isEqualTo(manifest);
            }
        }
        MemoryDisk disk = new MemoryDisk();
        disk.put("file", bytes);
        read(bytes, 0, (content, of) -> new RedundantFile(disk, "file", Manifest.MAGIC, Manifest.FORMAT).read());
        SnapshotName name = new SnapshotName(1, 20, 7, SnapshotName.Kind.COUNTS);
        try (var file = disk.open("file", false)) {
            read(bytes, 0, (content, of) -> SegmentHeader.read(file, "file") != null);
            read(bytes, 0, (content, of) -> snapshot(name, null).read(file, "file"));
        }
        String text = new String(bytes, StandardCharsets.UTF_8);
        SnapshotName parsed = SnapshotName.parse(text);
        assertThat(parsed == null ? text : parsed.file()).isEqualTo(text);
    }

    private static <T> @Nullable T read(byte[] bytes, int format, Read<T> read) throws IOException {
        try {
            return read.from(ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN), format);
        } catch (StorageException e) {
            assertThat(e).message().isNotBlank();
            return null;
        }
    }

    private static List<byte[]> seeds() throws IOException {
        SortedMap<Integer, TrimPoint> trims = new TreeMap<>();
        trims.put(1, new TrimPoint(17, 300));
        SnapshotName name = new SnapshotName(1, 20, 7, SnapshotName.Kind.COUNTS);
        Encryption how = keyring().begin();
        SegmentKeys keys = new SegmentKeys(SegmentHeader.BYTES + 64, how, how);
        List<byte[]> seeds = new ArrayList<>(List.of(
                new byte[0],
                rest(OWNER.encode()),
                rest(new IdentityFile(2, 7, Bytes.utf8("founded")).encode()),
                rest(new Manifest(3, 7, 2, 4_096, List.of(8L, 9L), 0, trims).encode()),
                rest(SegmentHeader.waiting(OWNER, 9, 1 << 16).encode()),
                rest(new SegmentHeader(2, 3, 7, 9, 1 << 16, 0, 0, 0, 0, 1, false, keys).encode()),
                rest(snapshot(name, null).header()),
                rest(snapshot(name, how).header()),
                name.file().getBytes(StandardCharsets.UTF_8)));
        if (Files.exists(FOUND)) {
            try (Stream<Path> found = Files.list(FOUND)) {
                for (Path file : found.sorted().toList()) {
                    seeds.add(Files.readAllBytes(file));
                }
            }
        }
        return seeds;
    }

    private static Keyring keyring() throws StorageException {
        Keyring keyring = new Keyring(new Keys("2026"), "", Runnable::run);
        keyring.choose();
        return keyring;
    }

    private static SnapshotLayout snapshot(SnapshotName name, @Nullable Encryption how) {
        return new SnapshotLayout(OWNER.cluster(), name, Keyring.NONE, how);
    }

    private static byte[] rest(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    @Test
    void seeds_and_earlier_findings_are_parsed_or_rejected() throws IOException {
        for (byte[] bytes : seeds()) {
            fuzzerTestOneInput(bytes);
        }
    }

    @Test
    void an_invalid_length_with_a_valid_checksum_is_rejected_before_allocation() throws IOException {
        byte[] lying = rest(OWNER.encode());
        for (int length : new int[] {Integer.MAX_VALUE, -1}) {
            ByteBuffer.wrap(lying).order(ByteOrder.LITTLE_ENDIAN).putInt(16, length);
            fuzzerTestOneInput(lying);
        }
    }
}
