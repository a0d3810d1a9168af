package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.disk.FileSystemDisk;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how the storage copes with the limitations of real file systems, and with unrelated files in the data
 * directory.
 */
class FileSystemsTest {
    @TempDir
    Path temp;

    /** Like Windows, the ZIP file system cannot open a directory. */
    @Tag("long")
    @Test
    void a_storage_starts_on_a_file_system_that_cannot_fsync_directories() throws Exception {
        URI archive = URI.create("jar:" + temp.resolve("archive.zip").toUri());
        try (FileSystem system = FileSystems.newFileSystem(archive, Map.of("create", "true"))) {
            Path directory = system.getPath("/node");
            Files.createDirectory(directory);
            assertThatThrownBy(() -> FileChannel.open(directory, StandardOpenOption.READ))
                    .isInstanceOf(IOException.class);
            FileSystemDisk disk = new FileSystemDisk(directory);
            disk.createDirectory();
            disk.create("file").close();
            disk.syncDirectory();
            assertThat(disk.list()).containsExactly("file");
            assertThat(disk.usableBytes()).isEqualTo(Long.MAX_VALUE);
        }
    }

    @Tag("long")
    @Test
    void unrelated_files_in_the_directory_are_left_unchanged() throws Exception {
        Files.createDirectory(temp.resolve("lost+found"));
        Files.createDirectory(temp.resolve(".Trash-1000"));
        List<String> files = List.of(".DS_Store", "System Volume Information", "journal.txt", "notes.new");
        for (String file : files) {
            Files.writeString(temp.resolve(file), file);
        }
        for (int boot = 1; boot <= 2; boot++) {
            try (FileStorage storage = FileStorage.at(temp).withSegmentBytes(Fixture.SEGMENT_BYTES)) {
                assertThat(Fixture.start(storage)).hasSize(boot - 1);
                Stored.of(1, boot, 100).appendTo(storage);
                storage.sync();
            }
        }
        assertThat(temp.resolve("lost+found")).isDirectory();
        assertThat(temp.resolve(".Trash-1000")).isDirectory();
        for (String file : files) {
            assertThat(temp.resolve(file)).hasContent(file);
        }
    }

    @Test
    void direct_reads_are_not_used_on_tmpfs() throws Exception {
        Path memory = Path.of("/dev/shm");
        Assumptions.assumeTrue(
                Files.isWritable(memory) && Files.getFileStore(memory).type().equals("tmpfs"),
                "tmpfs is not available");
        Path directory = Files.createTempDirectory(memory, "paxos-");
        Path file = Files.writeString(directory.resolve("file"), "here");
        try {
            assertThat(new FileSystemDisk(directory).openPastCache("file")).isNull();
        } finally {
            Files.delete(file);
            Files.delete(directory);
        }
    }

    @Test
    void a_disk_reports_the_size_of_its_volume() throws IOException {
        FileSystemDisk disk = new FileSystemDisk(temp);
        assertThat(disk.usableBytes()).isBetween(1L, disk.volumeBytes());
        assertThat(disk.volumeBytes()).isEqualTo(Files.getFileStore(temp).getTotalSpace());
        assertThatThrownBy(new FileSystemDisk(temp.resolve("nowhere"))::usableBytes)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("nowhere: the file system does not report its size");
    }
}
