package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.disk.FileSystemDisk;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.DirectoryLock;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the storage with real files and real background threads. */
class RealDiskTest {
    @TempDir
    Path temp;

    private FileStorage storage(Path directory) {
        return FileStorage.at(directory).withSegmentBytes(256 * 1024);
    }

    private List<Long> segmentSizes() throws IOException {
        return Directories.list(temp).stream()
                .filter(file -> file.toString().endsWith(".log"))
                .map(file -> file.toFile().length())
                .toList();
    }

    @Tag("long")
    @Test
    void startup_creates_a_small_segment_and_the_journal_continues_in_full_size_segments() throws Exception {
        int segmentBytes = (10 << 20) + 4096; // The last chunk of zeros is shorter than the others.
        List<Stored> written = new ArrayList<>();
        try (FileStorage storage = FileStorage.at(temp).withSegmentBytes(segmentBytes)) {
            assertThat(Fixture.start(storage)).isEmpty();
            assertThat(segmentSizes()).containsExactly(8L << 20);
            for (int slot = 1; slot <= 100; slot++) {
                Stored record = Stored.of(1, slot, 100_000);
                record.appendTo(storage);
                written.add(record);
                storage.sync();
            }
        }
        // Until the reserve is complete, each fsync may start to preallocate a spare segment in the background. Closing
        // deletes that file, so only a closed directory lists exactly the segments of the journal.
        assertThat(segmentSizes()).containsExactlyInAnyOrder(8L << 20, (long) segmentBytes);
        // The last batch is not yet marked as durable, so recovery copies it to a new segment.
        try (FileStorage storage = FileStorage.at(temp).withSegmentBytes(segmentBytes)) {
            assertThat(Fixture.start(storage)).isEqualTo(written);
        }
        assertThat(segmentSizes())
                .hasSize(3)
                .filteredOn(size -> size == 8L << 20)
                .hasSize(2);
    }

    @Test
    void no_file_is_created_before_open() {
        Path directory = temp.resolve("a").resolve("b");
        storage(directory).close();
        assertThat(directory).doesNotExist();
    }

    @Tag("long")
    @Test
    void a_journal_with_many_segments_is_recovered() throws Exception {
        Path directory = temp.resolve("a").resolve("b");
        List<Stored> written = new ArrayList<>();
        for (int boot = 1; boot <= 3; boot++) {
            try (FileStorage storage = storage(directory)) {
                assertThat(storage.open(NODE, FOUNDING).bootCount()).isEqualTo(boot);
                assertThat(Fixture.replay(storage)).isEqualTo(written);
                for (int i = 0; i < 300; i++) {
                    Stored record = Stored.of(1, written.size() + 1, i % 50 == 0 ? 50_000 : 2000);
                    record.appendTo(storage);
                    written.add(record);
                    if (i % 5 == 0) {
                        storage.sync();
                    }
                }
                storage.sync();
                storage.idle();
            }
        }
        try (FileStorage storage = storage(directory)) {
            assertThat(Fixture.start(storage)).isEqualTo(written);
        }
    }

    @Test
    void a_direct_read_works_from_any_offset() throws Exception {
        byte[] bytes = new byte[3 * 1024 * 1024 + 1234];
        new SplittableRandom(1).nextBytes(bytes);
        Files.write(temp.resolve("file"), bytes);
        DiskFile opened = new FileSystemDisk(temp).openPastCache("file");
        Assumptions.assumeTrue(opened != null, "the file system does not support direct reads");
        try (DiskFile file = Objects.requireNonNull(opened)) {
            assertThat(file.size()).isEqualTo(bytes.length);
            for (int at : new int[] {0, 1, 4095, 4096, 1024 * 1024 + 7, bytes.length - 1}) {
                ByteBuffer target = ByteBuffer.allocate(2 * 1024 * 1024);
                int count = 0;
                while (target.hasRemaining() && count >= 0) {
                    count = file.read(target, at + target.position());
                }
                int end = Math.min(bytes.length, at + target.capacity());
                assertThat(Arrays.copyOf(target.array(), target.position()))
                        .as("from %d", at)
                        .isEqualTo(Arrays.copyOfRange(bytes, at, end));
            }
        }
    }

    @Test
    void a_second_open_is_refused_until_the_first_is_closed() throws Exception {
        FileStorage first = storage(temp);
        first.open(NODE, FOUNDING);
        for (int i = 0; i < 2; i++) {
            FileStorage second = storage(temp);
            StorageException refused = catchThrowableOfType(StorageException.class, () -> second.open(NODE, FOUNDING));
            assertThat(refused.code()).isEqualTo(Code.IN_USE);
            assertThat(refused).hasMessageContaining("LOCK");
            second.close();
        }
        first.close();
        try (FileStorage third = storage(temp)) {
            assertThat(third.open(NODE, FOUNDING).bootCount()).isEqualTo(2);
        }
    }

    @Test
    void open_is_refused_while_another_process_holds_the_lock() throws Exception {
        Process other = holder();
        try {
            assertThat(other.getInputStream().read()).isEqualTo('!');
            StorageException refused = catchThrowableOfType(
                    StorageException.class, () -> storage(temp).open(NODE, FOUNDING));
            assertThat(refused.code()).isEqualTo(Code.IN_USE);
            assertThat(isOpenHere(temp.resolve("LOCK"))).isFalse();
        } finally {
            other.destroyForcibly().waitFor();
        }
    }

    /** {@return whether this process has the file open; false on systems without {@code /proc}} */
    private static boolean isOpenHere(Path file) throws IOException {
        File[] descriptors = new File("/proc/self/fd").listFiles();
        for (File descriptor : descriptors == null ? new File[0] : descriptors) {
            if (descriptor.getCanonicalFile().toPath().equals(file.toRealPath())) {
                return true;
            }
        }
        return false;
    }

    @Test
    void a_refused_open_does_not_release_a_lock_that_other_code_in_this_process_holds() throws Exception {
        try (var channel = FileChannel.open(temp.resolve("LOCK"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                var lock = channel.lock()) { // takes the lock as code in another class loader would
            assertThat(lock.isValid()).isTrue();
            for (int i = 0; i < 2; i++) {
                StorageException refused = catchThrowableOfType(
                        StorageException.class, () -> storage(temp).open(NODE, FOUNDING));
                assertThat(refused.code()).isEqualTo(Code.IN_USE);
            }
            assertThat(FileStorage.isInUse(new FileSystemDisk(temp))).isTrue();
            assertThatItIsLockedForOthers();
        }
    }

    @Tag("long")
    @Test
    void another_copy_of_the_library_in_this_process_neither_gets_the_lock_nor_drops_it() throws Exception {
        URL classes = FileSystemDisk.class.getProtectionDomain().getCodeSource().getLocation();
        URL core = DirectoryLock.class.getProtectionDomain().getCodeSource().getLocation();
        URL protocol = Bytes.class.getProtectionDomain().getCodeSource().getLocation();
        FileStorage first = storage(temp);
        first.open(NODE, FOUNDING);
        try (URLClassLoader loader = new URLClassLoader(new URL[] {classes, core, protocol}, null)) {
            Class<?> copy = loader.loadClass(FileSystemDisk.class.getName());
            assertThat(copy).isNotSameAs(FileSystemDisk.class);
            Object disk = copy.getConstructor(Path.class).newInstance(temp);
            assertThat(copy.getMethod("isLocked", String.class).invoke(disk, "LOCK"))
                    .isEqualTo(true);
            assertThat(copy.getMethod("lock", String.class).invoke(disk, "LOCK"))
                    .isNull();
            assertThatItIsLockedForOthers();

            first.close();
            assertThat(copy.getMethod("isLocked", String.class).invoke(disk, "LOCK"))
                    .isEqualTo(false);
            try (Closeable lock =
                    (Closeable) copy.getMethod("lock", String.class).invoke(disk, "LOCK")) {
                assertThat(lock).isNotNull();
                assertThat(FileStorage.isInUse(new FileSystemDisk(temp))).isTrue();
            }
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "creating a symbolic link needs a privilege")
    void the_lock_also_applies_through_a_symbolic_link_or_an_equivalent_path() throws Exception {
        Path directory = Files.createDirectory(temp.resolve("node"));
        Path link = Files.createSymbolicLink(temp.resolve("link"), directory);
        try (FileStorage first = storage(link)) {
            first.open(NODE, FOUNDING);
            for (Path path : List.of(directory, temp.resolve("link/../node/."))) {
                StorageException refused = catchThrowableOfType(
                        StorageException.class, () -> storage(path).open(NODE, FOUNDING));
                assertThat(refused.code()).isEqualTo(Code.IN_USE);
            }
        }
    }

    private void assertThatItIsLockedForOthers() throws Exception {
        Process other = holder();
        try {
            assertThat(other.getInputStream().read()).isEqualTo('?');
        } finally {
            other.destroyForcibly().waitFor();
        }
    }

    private Process holder() throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("jdk.module.path", "")
                                + File.pathSeparator
                                + System.getProperty("java.class.path"),
                        Holder.class.getName(),
                        temp.resolve("LOCK").toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Tries to lock a file, prints the result, and waits to be killed. */
    static final class Holder {
        private Holder() {}

        public static void main(String[] args) throws IOException {
            try (var channel = FileChannel.open(Path.of(args[0]), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                    var lock = channel.tryLock()) {
                System.out.print(lock != null ? '!' : '?');
                System.out.flush();
                int end = System.in.read();
                System.exit(end);
            }
        }
    }

    @Tag("long")
    @Test
    void slots_are_read_while_others_are_written() throws Exception {
        try (FileStorage storage = storage(temp)) {
            Fixture.start(storage);
            AtomicReference<Throwable> failure = new AtomicReference<>();
            Thread writer = new Thread(
                    () -> {
                        try {
                            for (int slot = 1; slot <= 3000; slot++) {
                                Stored.of(1, slot, 500).appendTo(storage);
                                if (slot % 10 == 0) {
                                    storage.sync();
                                }
                            }
                        } catch (IOException e) {
                            failure.set(e);
                        }
                    },
                    "writer");
            writer.start();
            long next = 1;
            while (next <= 3000 && failure.get() == null) {
                List<Stored> found = new ArrayList<>();
                long last = storage.read(
                        1,
                        next,
                        3000,
                        20_000,
                        (group, kind, from, to, body) -> found.add(new Stored(group, kind, from, to, body)));
                for (Stored record : found) {
                    assertThat(record).isEqualTo(Stored.of(1, next, 500));
                    next++;
                }
                assertThat(last).isEqualTo(next - 1);
            }
            writer.join();
            assertThat(failure).hasNullValue();
        }
    }

    @Test
    void an_interrupted_reader_does_not_harm_the_writer() throws Exception {
        try (FileStorage storage = storage(temp)) {
            Fixture.start(storage);
            Stored.of(1, 1, 500).appendTo(storage);
            storage.sync();
            Thread.currentThread().interrupt();
            StorageException failed = catchThrowableOfType(
                    StorageException.class, () -> storage.read(1, 1, 1, 1, (group, kind, from, to, body) -> {}));
            assertThat(failed.code()).isEqualTo(Code.IO_FAILED);
            assertThat(Thread.interrupted()).isTrue();
            Stored.of(1, 2, 500).appendTo(storage);
            storage.sync();
            assertThat(storage.read(1, 1, 2, 10_000, (group, kind, from, to, body) -> {}))
                    .isEqualTo(2);
        }
    }

    @Test
    void close_leaves_no_thread_and_no_spare_segment() throws Exception {
        try (FileStorage storage = storage(temp)) {
            Fixture.start(storage);
            for (int slot = 1; slot <= 150; slot++) {
                Stored.of(1, slot, 1000).appendTo(storage);
            }
            storage.sync(); // the segment is over half full, so the next segment is being preallocated
        }
        assertThat(Thread.getAllStackTraces().keySet())
                .noneMatch(thread -> thread.getName().startsWith("paxos-storage-"));
        assertThat(segmentSizes()).hasSize(1);
    }
}
