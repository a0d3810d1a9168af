package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.disk.FileSystemDisk;
import dev.multipaxos.storage.io.Writes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a file written with direct I/O has the content that ordinary writes would produce, and that readers see
 * this content.
 */
class DirectWritesTest {
    private static final int PAGE = 4096;

    @TempDir
    Path temp;

    private final Random random = new Random(1);
    private FileSystemDisk disk;

    @BeforeEach
    void begin() {
        disk = new FileSystemDisk(temp);
    }

    /** {@return the random content of a newly created file} */
    private byte[] create(String name, int bytes) throws IOException {
        byte[] content = new byte[bytes];
        random.nextBytes(content);
        try (DiskFile file = disk.create(name)) {
            Writes.all(file, ByteBuffer.wrap(content), 0);
            file.sync(true);
        }
        return content;
    }

    private DiskFile open(String name) throws IOException {
        return disk.forJournal(name, disk.open(name, true));
    }

    /** Writes random bytes from two buffers, and copies them into the expected content. */
    private void write(DiskFile file, byte[] expected, int at, int length) throws IOException {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        System.arraycopy(bytes, 0, expected, at, length);
        int cut = random.nextInt(length + 1);
        ByteBuffer[] sources = {ByteBuffer.wrap(bytes, 0, cut), ByteBuffer.wrap(bytes, cut, length - cut)};
        Writes.all(file, sources, at);
        assertThat(sources).noneMatch(ByteBuffer::hasRemaining);
    }

    /** Checks the file's content. The read fills the page cache, which the next direct write must then invalidate. */
    private void assertHolds(String name, byte[] expected) throws IOException {
        assertThat(Files.readAllBytes(temp.resolve(name))).isEqualTo(expected);
    }

    @Test
    void each_write_changes_its_bytes_and_no_others() throws IOException {
        byte[] expected = create("file", 32 * PAGE);
        int[] lengths = {0, 1, 8, 200, PAGE - 1, PAGE, PAGE + 1, 3 * PAGE, 17 * PAGE + 5};
        try (DiskFile file = open("file")) {
            int at = 0;
            for (int i = 0; i < 300; i++) {
                int length = lengths[random.nextInt(lengths.length)];
                if (at + length > expected.length || random.nextInt(5) == 0) {
                    int anywhere = random.nextInt(expected.length - length + 1);
                    at = random.nextBoolean() ? anywhere : anywhere / PAGE * PAGE;
                }
                write(file, expected, at, length);
                assertHolds("file", expected);
                at += length;
            }
            assertThat(file.size()).isEqualTo(expected.length);
        }
    }

    @Test
    void a_large_write_is_split_and_does_not_leak_into_the_next_file() throws IOException {
        byte[] first = create("first", 9 << 20);
        try (DiskFile file = open("first")) {
            write(file, first, 100, first.length - 200);
        }
        byte[] second = create("second", 2 * PAGE);
        try (DiskFile file = open("second")) {
            write(file, second, 100, 200);
        }
        assertHolds("first", first);
        assertHolds("second", second);
    }

    @Test
    void a_file_whose_size_is_not_page_aligned_uses_the_page_cache() throws IOException {
        create("file", PAGE + 100);
        try (DiskFile plain = disk.open("file", true)) {
            assertThat(disk.forJournal("file", plain)).isSameAs(plain);
            assertThat(plain.size()).isEqualTo(PAGE + 100);
        }
    }

    @Test
    void on_ext4_and_xfs_a_direct_file_replaces_the_buffered_one_and_is_still_fsynced() throws IOException {
        assumeTrue(Set.of("ext4", "xfs").contains(Files.getFileStore(temp).type()), "needs ext4 or XFS");
        create("file", PAGE);
        DiskFile plain = disk.open("file", true);
        try (DiskFile direct = disk.forJournal("file", plain)) {
            assertThatThrownBy(plain::size).isInstanceOf(ClosedChannelException.class);
            // An fsync has no visible effect, but it fails on an interrupted thread. The failure shows that it ran.
            Thread.currentThread().interrupt();
            assertThatThrownBy(() -> direct.sync(false)).isInstanceOf(ClosedByInterruptException.class);
        } finally {
            Thread.interrupted();
        }
    }
}
