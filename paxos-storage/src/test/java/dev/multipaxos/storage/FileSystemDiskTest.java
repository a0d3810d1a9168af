package dev.multipaxos.storage;

import static dev.multipaxos.storage.Snapshots.content;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.disk.FileSystemDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that disk operations reach the operating system. */
class FileSystemDiskTest {

    @TempDir
    Path temp;

    /**
     * Detects an fsync by the exception that it throws on an interrupted thread. Other calls of a channel throw it too,
     * so {@code RealFsyncTest} checks the fsync itself.
     */
    private static void assertFsyncs(ThrowingCallable call) {
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(call).isInstanceOf(ClosedByInterruptException.class);
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void fsync_is_called_for_a_file_for_its_directory_and_for_the_parent_of_a_new_directory() throws IOException {
        FileSystemDisk disk = new FileSystemDisk(temp);
        try (DiskFile file = disk.create("file")) {
            assertFsyncs(() -> file.sync(false));
        }
        Assumptions.assumeTrue(
                temp.getFileSystem().supportedFileAttributeViews().contains("posix"),
                "this file system cannot open directories");
        assertFsyncs(disk::syncDirectory);
        assertFsyncs(new FileSystemDisk(temp.resolve("new"))::createDirectory);
    }

    @Test
    void closing_a_file_closes_its_channel() throws IOException {
        DiskFile file = new FileSystemDisk(temp).create("file");
        file.close();
        assertThatThrownBy(file::size).isInstanceOf(ClosedChannelException.class);
    }

    @Test
    void a_large_buffer_is_filled_piece_by_piece() throws IOException {
        byte[] bytes = content(1, 600_000);
        Files.write(temp.resolve("file"), bytes);
        ByteBuffer target = ByteBuffer.allocate(bytes.length);
        try (DiskFile file = new FileSystemDisk(temp).open("file", false)) {
            while (target.hasRemaining()) {
                int before = target.position();
                assertThat(file.read(target, before)).isEqualTo(target.position() - before);
                assertThat(target.position() - before).isBetween(1, 256 * 1024);
            }
        }
        assertThat(target.flip()).isEqualTo(ByteBuffer.wrap(bytes));
    }

    private static boolean supportsDirectReads(Path file) throws Exception {
        Class<?> options = Class.forName("com.sun.nio.file.ExtendedOpenOption");
        OpenOption direct = (OpenOption) options.getField("DIRECT").get(null);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, direct)) {
            return Set.of("ext4", "xfs").contains(Files.getFileStore(file).type()) && channel.isOpen();
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    @Test
    void direct_reads_are_used_where_the_file_system_supports_them() throws Exception {
        Assumptions.assumeTrue(
                supportsDirectReads(Files.writeString(temp.resolve("file"), "here")),
                "needs ext4 or XFS with direct reads");
        FileSystemDisk disk = new FileSystemDisk(temp);
        DiskFile file = requireNonNull(disk.openPastCache("file"));
        assertThat(file.read(ByteBuffer.allocate(10), 1)).isEqualTo(3);
        file.close();
        assertThatThrownBy(file::size).isInstanceOf(ClosedChannelException.class);
        assertThatThrownBy(() -> disk.openPastCache("missing")).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void a_directory_is_in_use_while_it_is_locked_and_the_check_does_not_lock_it() throws IOException {
        FileSystemDisk disk = new FileSystemDisk(temp);
        assertThat(FileStorage.isInUse(disk)).isFalse();
        for (int i = 0; i < 2; i++) {
            Closeable lock = requireNonNull(disk.lock("LOCK"));
            assertThat(FileStorage.isInUse(disk)).isTrue();
            lock.close();
            assertThat(FileStorage.isInUse(disk)).isFalse();
        }
    }

    @Test
    void a_lock_can_be_acquired_after_a_failed_attempt() throws IOException {
        FileSystemDisk disk = new FileSystemDisk(temp);
        Path inTheWay = Files.createDirectory(temp.resolve("LOCK"));
        assertThatThrownBy(() -> disk.lock("LOCK")).isInstanceOf(IOException.class);
        Files.delete(inTheWay);
        try (Closeable lock = disk.lock("LOCK")) {
            assertThat(lock).isNotNull();
        }
    }

    @Test
    void a_directory_that_does_not_exist_yet_belongs_to_no_node() throws StorageException {
        try (FileStorage storage = FileStorage.at(temp.resolve("new"))) {
            assertThat(storage.node()).isZero();
            assertThat(storage).hasToString("the directory " + temp.resolve("new"));
        }
    }
}
