package dev.multipaxos.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

/** The files that a store creates: who can read them, and that none is left in the temporary directory. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class StoreFilesTest {
    @TempDir
    Path directory;

    /** Opens a store, and ends as a killed process does, without running shutdown hooks. */
    public static void main(String[] args) {
        if (args[1].equals("application loads")) {
            RocksDB.loadLibrary();
        }
        try {
            System.out.print("opened " + new Table(RocksStore.at(Path.of(args[0]))).start());
        } catch (IOException e) {
            System.out.print(e.getMessage());
        }
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }

    private String run(Path temporary, String mode) {
        return Launcher.java(StoreFilesTest.class)
                .options("-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + temporary)
                .arguments(directory.resolve("store").toString(), mode)
                .environment(variables -> variables.remove("ROCKSDB_SHAREDLIB_DIR"))
                .run()
                .assertCode(0);
    }

    @Test
    void a_killed_process_leaves_no_native_library_and_removes_abandoned_ones() throws Exception {
        Path temporary = Files.createDirectory(directory.resolve("tmp"));
        Path loading = Files.createDirectory(temporary.resolve("multipaxos-native-1"));
        Path abandoned = Files.createDirectory(temporary.resolve("multipaxos-native-2"));
        Files.createFile(abandoned.resolve("librocksdbjni-linux64.so"));
        Files.setLastModifiedTime(abandoned, FileTime.fromMillis(0));
        Path foreign = Files.createFile(temporary.resolve("librocksdbjni123.so"));

        assertThat(run(temporary, "store loads")).contains("opened");
        assertThat(run(temporary, "application loads")).contains("opened");

        assertThat(Directories.list(temporary)).containsExactlyInAnyOrder(loading, foreign);
    }

    @Test
    void an_unusable_temporary_directory_is_named_with_the_setting_that_replaces_it() throws Exception {
        Path missing = directory.resolve("missing");

        assertThat(run(missing, "store loads")).contains(missing.toString(), "noexec", "ROCKSDB_SHAREDLIB_DIR");
    }

    @Test
    void only_the_owner_can_reach_the_files_of_a_new_store_and_of_an_existing_one() throws IOException {
        for (int start = 0; start < 2; start++) {
            try (Table table = new Table(RocksStore.at(directory))) {
                table.start();
                if (start == 0) {
                    table.snapshot().writeTo(OutputStream.nullOutputStream());
                }
            }
            RocksRangeStore.at(directory.resolve("ranges")).open().close();
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("ranges"))))
                    .isEqualTo("rwx------");
            for (String name : List.of("db-0", "checkpoints", "ranges/db-0")) {
                Path path = directory.resolve(name);
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                        .as(name)
                        .isEqualTo("rwx------");
                Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
            }
            List<Path> files = Directories.files(directory).stream()
                    .filter(file ->
                            file.toString().contains("db-0") || file.toString().contains("checkpoints"))
                    .toList();
            assertThat(files)
                    .isNotEmpty()
                    .allSatisfy(file -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                            .isEqualTo("rw-------"));
            for (Path checkpoint : Directories.list(directory.resolve("checkpoints"))) {
                Directories.delete(checkpoint); // A node does this when it starts.
            }
            for (Path file : Directories.files(directory.resolve("db-0"))) {
                Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
            }
        }
    }
}
