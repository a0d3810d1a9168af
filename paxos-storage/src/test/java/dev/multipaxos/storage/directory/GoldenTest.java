package dev.multipaxos.storage.directory;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.Identity;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.Snapshots;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.disk.FileSystemDisk;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.io.RedundantFile;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a directory in any released format still opens. {@code -Dgolden.write=DIRECTORY} writes a directory in
 * the current format. Never replace an existing golden directory.
 */
class GoldenTest {
    private static final String WRITE = "golden.write";
    private static final Stored PROMISE = new Stored(1, 3, 0, 0, Bytes.utf8("a promise, said again"));

    private static List<List<Stored>> batches() {
        List<List<Stored>> batches = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            batches.add(List.of(Stored.of(1, 2L * i + 1, 100 * i), Stored.of(2 + i % 3, 2L * i + 2, 900)));
        }
        return batches;
    }

    @Test
    void a_directory_of_format_1_opens(@TempDir Path temp) throws Exception {
        copy("format-1", temp);
        try (FileStorage storage = FileStorage.at(temp).withSegmentBytes(Fixture.SEGMENT_BYTES)) {
            Identity identity = storage.open(NODE, FOUNDING);
            assertThat(identity.bootCount()).isEqualTo(2);
            assertThat(identity.formatted()).isFalse();
            assertThat(identity.storageId()).isEqualTo(0x910A2DEC89025CC1L);
            assertThat(Fixture.replay(storage)).isEqualTo(Fixture.flat(batches()));
            List<Stored> found = new ArrayList<>();
            storage.read(
                    1,
                    3,
                    5,
                    1 << 20,
                    (group, kind, from, to, body) -> found.add(new Stored(group, kind, from, to, body)));
            assertThat(found).hasSize(2);
            Stored.of(1, 99, 10).appendTo(storage);
            storage.sync();
        }
    }

    /** The directory has been trimmed. Its manifest has format 2, and its batch headers contain the boot count. */
    @Test
    void a_directory_of_format_2_opens(@TempDir Path temp) throws Exception {
        String target = System.getProperty(WRITE);
        if (target != null) {
            write(Path.of(target), false);
        }
        copy("format-2", temp);
        try (FileStorage storage = FileStorage.at(temp).withSegmentBytes(Fixture.SEGMENT_BYTES)) {
            Identity identity = storage.open(NODE, FOUNDING);
            assertThat(identity.bootCount()).isEqualTo(2);
            assertThat(identity.storageId()).isEqualTo(0x910A2DEC89025CC1L);
            assertThat(storage.trimmedUpTo(1)).isEqualTo(17);
            assertThat(storage.trimmedUpTo(2)).isEqualTo(14);
            List<Stored> written = Fixture.flat(batches());
            List<Stored> left = new ArrayList<>(written.subList(11, written.size()));
            left.add(PROMISE);
            assertThat(Fixture.replay(storage)).isEqualTo(left);
            assertThat(storage.read(1, 1, 12, 1 << 20, (group, kind, from, to, body) -> {}))
                    .isZero();
            Stored.of(1, 99, 10).appendTo(storage);
            storage.sync();
        }
        try (FileStorage storage = FileStorage.at(temp)) {
            assertThat(new BootCountScanner(
                                    new FileSystemDisk(temp), new IdentityFile(NODE, 0x910A2DEC89025CC1L, FOUNDING))
                            .last(segments(temp)))
                    .isEqualTo(2);
            assertThat(storage.open(NODE, FOUNDING).bootCount()).isEqualTo(3);
        }
    }

    /**
     * The directory has a journal that uses two keys, and a snapshot. Like all encrypted files, the segments and the
     * snapshot have format 2.
     */
    @Test
    void an_encrypted_directory_opens(@TempDir Path temp) throws Exception {
        String target = System.getProperty(WRITE);
        Keys keys = new Keys("2025", "2026");
        if (target != null) {
            writeEncrypted(Path.of(target, "encrypted"), keys);
        }
        copy("encrypted", temp);
        try (FileStorage storage = FileStorage.at(temp, keys).withSegmentBytes(Fixture.SEGMENT_BYTES)) {
            assertThat(Fixture.start(storage)).isEqualTo(Fixture.flat(batches()).subList(0, 10));
            SnapshotStore.Id id = Objects.requireNonNull(storage.snapshots().latest(1));
            assertThat(Snapshots.read(storage, id)).isEqualTo(Snapshots.content(3, 5_000));
        }
    }

    /** The manifest has bounds and records the end, and {@code CLOSED} holds a copy of it. */
    @Test
    void a_closed_directory_opens_without_its_manifest_and_a_segment(@TempDir Path temp) throws Exception {
        String target = System.getProperty(WRITE);
        if (target != null) {
            write(Path.of(target, "closed"), true);
        }
        copy("closed", temp);
        Files.delete(temp.resolve(Segment.name(segments(temp).get(0))));
        Files.delete(temp.resolve(Manifest.FILE));
        try (FileStorage storage = FileStorage.at(temp).withSegmentBytes(Fixture.SEGMENT_BYTES)) {
            Fixture.TolerantVisitor visitor = Fixture.startToleratingCorruption(storage);
            assertThat(visitor.lost).contains(new Fixture.Lost(1, 1, 17, 5, NODE));
            assertThat(storage.trimmedUpTo(1)).isEqualTo(17);
        }
    }

    private static void writeEncrypted(Path directory, Keys keys) throws StorageException {
        for (String key : List.of("2025", "2026")) { // the second run copies the last records of the first run
            keys.current = key;
            try (FileStorage storage = FileStorage.at(directory, keys).withSegmentBytes(Fixture.SEGMENT_BYTES)) {
                int batches = Fixture.start(storage).size() / 2;
                for (List<Stored> batch : batches().subList(batches, batches == 0 ? 3 : 5)) {
                    for (Stored record : batch) {
                        record.appendTo(storage);
                    }
                    storage.sync();
                }
                Snapshots.commit(storage, 1, 3, Snapshots.content(3, 5_000));
            }
        }
    }

    private static List<Long> segments(Path directory) throws IOException {
        RedundantFile.Content content =
                new RedundantFile(new FileSystemDisk(directory), Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT).read();
        return Manifest.decode(content).segments();
    }

    private static void write(Path directory, boolean recordsEnd) throws StorageException {
        FileStorage storage = FileStorage.on(new FileSystemDisk(directory), Runnable::run, Fixture.ids(1))
                .withSegmentBytes(Fixture.SEGMENT_BYTES);
        try (storage) {
            Fixture.start(storage);
            for (List<Stored> batch : batches()) {
                for (Stored record : batch) {
                    record.appendTo(storage);
                }
                storage.sync();
            }
            long end = storage.durablePosition();
            PROMISE.appendTo(storage);
            storage.trim(1, 17, end, 0);
            for (int group = 2; group <= 4; group++) {
                storage.trim(group, 14, end, 0);
            }
            storage.idle();
            if (recordsEnd) {
                Stored.of(2, 20, 7_000).appendTo(storage);
                storage.recordEnd();
            }
        }
    }

    private static void copy(String format, Path target) throws IOException, URISyntaxException {
        Path source = Path.of(Objects.requireNonNull(GoldenTest.class.getResource("/golden/" + format))
                .toURI());
        for (Path file : Directories.list(source)) {
            Files.copy(file, target.resolve(file.getFileName().toString()));
        }
    }
}
