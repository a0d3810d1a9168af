package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Bookmark;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that back up a cluster, restore it elsewhere, and recover it from one surviving member. */
@Timeout(120)
class BackupCommandsTest {

    @TempDir
    private Path directory;

    private static String path(Path file) {
        return file.toString();
    }

    @Test
    void a_new_cluster_starts_from_a_backup_or_from_one_surviving_directory() throws IOException {
        Path file = directory.resolve("on monday.paxos");
        try (Cluster cluster = new Cluster(3).overTcp().onFiles(directory).startAll()) {
            cluster.node(1).propose(40L, Duration.ofSeconds(60)).join();
            CommandOutput result = paxos("backup", "--timeout", "60", "--at", cluster.address(2), "--to", path(file));
            assertThat(result.code()).as(result.err()).isZero();
            assertThat(result.out()).startsWith(file + ": the state up to slot ");
            assertThat(paxos("backup", "--timeout", "60", "--at", cluster.address(2), "--to", path(file))
                            .err())
                    .contains("already exists");
            cluster.node(1).propose(2L, Duration.ofSeconds(60)).join();
        }

        String address = Ports.freeAddresses(1).get(0);
        assertThat(paxos("restore", path(file)).out()).contains(": cluster ", " up to slot ", "--to DIRECTORY");
        CommandOutput restored = restore(file, "new 1", "1", " 1 = " + address + " ,");
        assertThat(restored.code()).as(restored.err()).isZero();
        assertThat(restored.out()).contains("node 1 of a new cluster").doesNotContain("the other members");
        assertThat(sum(directory.resolve("new 1"), address)).isEqualTo(40);

        CommandOutput report = paxos("recover", path(directory.resolve("node-1")), path(directory.resolve("node-2")));
        assertThat(report.code()).as(report.err()).isZero();
        assertThat(report.out()).contains("The best source is node ", "may be lost");
        assertThat(paxos("recover", path(directory.resolve("node-1")), path(directory.resolve("new 1")))
                        .err())
                .contains("belong to different clusters");
        CommandOutput recovered = paxos(
                "recover",
                path(directory.resolve("node-2")),
                "--to",
                path(directory.resolve("new 2")),
                "--node",
                "1",
                "--members",
                " 1=" + address + " ,");
        assertThat(recovered.code()).as(recovered.err()).isZero();
        assertThat(recovered.out()).contains("Start it with").doesNotContain("all of them");
        assertThat(sum(directory.resolve("new 2"), address)).isGreaterThanOrEqualTo(40);
    }

    @Test
    @Tag("slow")
    void recover_prefers_an_intact_directory_to_a_corrupt_one_in_any_order() throws IOException {
        long marker = 0x1122334455667788L;
        try (Cluster cluster = new Cluster(3).overTcp().onFiles(directory).startAll()) {
            cluster.node(1).propose(marker, Duration.ofSeconds(60)).join();
            for (int node : List.of(1, 2, 1, 2, 1)) {
                cluster.node(node).propose(1L, Duration.ofSeconds(60)).join();
            }
        }
        byte[] sought = ByteBuffer.allocate(Long.BYTES).putLong(marker).array();
        try (DirectoryStream<Path> segments = Files.newDirectoryStream(directory.resolve("node-1"), "journal-*")) {
            for (Path segment : segments) {
                byte[] bytes = Files.readAllBytes(segment);
                for (int at = 0; at + sought.length <= bytes.length; at++) {
                    if (Arrays.equals(bytes, at, at + sought.length, sought, 0, sought.length)) {
                        bytes[at] ^= 1;
                    }
                }
                Files.write(segment, bytes);
            }
        }
        String damaged = path(directory.resolve("node-1"));
        String intact = path(directory.resolve("node-2"));

        assertThat(paxos("recover", damaged, intact).out()).contains("DAMAGED", "The best source is node 2");
        assertThat(paxos("recover", intact, damaged).out()).contains("The best source is node 2");
    }

    @Test
    void recover_does_not_recommend_a_directory_that_it_cannot_open() throws IOException {
        try (Cluster cluster = new Cluster(1).overTcp().onFiles(directory).startAll()) {
            cluster.node(1).propose(1L, Duration.ofSeconds(60)).join();
        }
        Path survivor = directory.resolve("node-1");
        try (DirectoryStream<Path> segments = Files.newDirectoryStream(survivor, "journal-*")) {
            for (Path segment : segments) {
                Files.delete(segment);
            }
        }

        CommandOutput report = paxos("recover", path(survivor));

        assertThat(report.out()).doesNotContain("The best source");
        assertThat(report.err()).contains("has lost its journal");
        assertThat(report.code()).isEqualTo(CommandFailed.FAILED);
    }

    @Test
    void the_restore_and_recover_commands_work_with_encrypted_directories() throws IOException {
        Path file = directory.resolve("backup");
        Path keys = directory.resolve("storage.keys");
        Files.writeString(keys, "2026 " + "0123456789abcdef".repeat(4) + "\r\n");
        try (Cluster cluster = new Cluster(1).overTcp().onFiles(directory).startAll()) {
            cluster.node(1).propose(40L, Duration.ofSeconds(60)).join();
            assertThat(paxos("backup", "--timeout", "60", "--at", cluster.address(1), "--to", path(file))
                            .code())
                    .isZero();
        }
        String made = path(directory.resolve("made"));
        assertThat(paxos(
                                "restore",
                                path(file),
                                "--to",
                                made,
                                "--node",
                                "1",
                                "--members",
                                "1=db1:7001",
                                "--keys",
                                path(keys))
                        .code())
                .isZero();
        assertThat(paxos("recover", made).err()).contains("is encrypted with key '2026'", "--keys");
        CommandOutput report = paxos("recover", made, "--keys", path(keys));
        assertThat(report.code()).as(report.err()).isZero();
        assertThat(report.out()).contains("The best source is node 1");
    }

    private static void assertPrivate(Path file) throws IOException {
        if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                    .endsWith("------");
        }
    }

    @Test
    @Tag("slow")
    void an_encrypted_backup_is_private_and_verifiable_and_can_be_restored_only_with_its_key() throws IOException {
        String file = path(directory.resolve("monday.paxos"));
        String keys = path(Files.writeString(directory.resolve("keys"), "2026 " + "0123456789abcdef".repeat(4)));
        try (Cluster cluster = new Cluster(1).overTcp().onFiles(directory).startAll()) {
            cluster.node(1).propose(40L, Duration.ofSeconds(60)).join();
            CommandOutput result =
                    paxos("backup", "--timeout", "60", "--at", cluster.address(1), "--to", file, "--keys", keys);
            assertThat(result.out()).as(result.err()).contains("encrypted with key '2026'");
        }
        assertPrivate(Path.of(file));
        assertThat(paxos("verify", file, "--keys", keys, "--require-encryption").code())
                .isZero();
        assertThat(paxos("verify", path(directory), "--json").out()).startsWith("{\"whole\":true,\"files\":[{");
        assertThat(paxos("restore", file).err()).contains("is encrypted with key '2026'", "--keys");
        assertThat(paxos("restore", file, "--keys", keys, "--node", "1", "--members", "1=db1:7001")
                        .code())
                .as("--to is missing")
                .isEqualTo(2);
        String made = path(directory.resolve("made"));
        CommandOutput restored =
                paxos("restore", file, "--keys", keys, "--node", "1", "--members", "1=db1:7001", "--to", made);
        assertThat(restored.code()).as(restored.err()).isZero();

        byte[] whole = Files.readAllBytes(Path.of(file));
        Files.write(Path.of(file), Arrays.copyOf(whole, whole.length - 30));
        CommandOutput cut = paxos("verify", file);
        assertThat(cut.code()).isOne();
        assertThat(cut.out()).contains(file, "DAMAGED");
        assertThat(paxos("restore", file, "--keys", keys).code()).isOne();
    }

    @Test
    @Tag("slow")
    void restoring_a_backup_with_a_corrupt_log_requires_the_allow_incomplete_option() throws Exception {
        Path kept = directory.resolve("kept");
        Bookmark last = new Bookmark();
        try (Cluster cluster = new Cluster(1).overTcp().onFiles(directory).startAll()) {
            cluster.node(1).propose(40L, Duration.ofSeconds(60)).join();
            StringWriter out = new StringWriter();
            Thread follow = new Thread(() -> Program.commandLine(new Paxos())
                    .setOut(new PrintWriter(out, true))
                    .setErr(new PrintWriter(out, true))
                    .execute(
                            "backup",
                            "--follow",
                            "--json",
                            "--report-every",
                            "1ms",
                            "--timeout",
                            "60",
                            "--at",
                            cluster.address(1),
                            "--to",
                            path(kept)));
            follow.start();
            awaitOutput(follow, out, "backup of slot");
            cluster.node(1).propose(2L, last).join();
            awaitOutput(follow, out, "\"copiedSlot\":" + last.slot() + ",");
            follow.interrupt();
            follow.join();
        }
        assertThat(paxos("verify", path(kept)).code()).isZero();
        assertPrivate(kept);
        try (DirectoryStream<Path> files = Files.newDirectoryStream(kept, "*.paxos")) {
            for (Path file : files) {
                assertPrivate(file);
                byte[] bytes = Files.readAllBytes(file);
                bytes[bytes.length - 1] ^= (byte) (file.getFileName().toString().startsWith("log-") ? 1 : 0);
                Files.write(file, bytes);
            }
        }
        assertThat(paxos("verify", path(kept)).out()).contains(": intact, backup of slot", "is damaged at offset");
        CommandOutput listed = paxos("restore", path(kept));
        assertThat(listed.code()).isOne();
        assertThat(listed.out()).contains("INCOMPLETE", "is damaged");
        String address = Ports.freeAddresses(1).get(0);
        assertThat(restore(kept, "new", "1", "1=" + address).code()).isOne();
        assertThat(directory.resolve("new")).doesNotExist();
        CommandOutput accepted = paxos(
                "restore",
                path(kept),
                "--to",
                path(directory.resolve("new")),
                "--node",
                "1",
                "--members",
                "1=" + address,
                "--allow-incomplete");
        assertThat(accepted.err()).contains("WARNING");
        assertThat(sum(directory.resolve("new"), address)).isEqualTo(40);
    }

    private static void awaitOutput(Thread command, StringWriter out, String text) throws InterruptedException {
        while (command.isAlive() && !out.toString().contains(text)) {
            command.join(10);
        }
        assertThat(out.toString()).contains(text);
    }

    private CommandOutput restore(Path backup, String to, String node, String members) {
        return paxos(
                "restore", path(backup), "--to", path(directory.resolve(to)), "--node", node, "--members", members);
    }

    private static long sum(Path storage, String address) {
        try (Cluster single = new Cluster(1).overTcp()) {
            single.addresses.put(1, address);
            return single.start(1, FileStorage.at(storage))
                    .propose(0L, Duration.ofSeconds(60))
                    .join();
        }
    }

    @Test
    void missing_files_and_invalid_arguments_are_named_in_the_error() throws IOException {
        Path missing = directory.resolve("nothing");
        assertThat(restore(missing, "new", "1", "1=db1:7001").err()).contains(missing + " does not exist");
        Files.writeString(missing, "not a backup, but a letter");
        assertThat(restore(missing, "new", "1", "1=db1:7001").err()).contains(missing + " is not a backup");
        assertThat(paxos("recover", path(directory)).err()).contains("is not a storage directory");
        assertThat(paxos("restore", path(missing), "--slot", "1", "--time", "2026-12-23")
                        .err())
                .contains("not both");
        assertThat(paxos("restore", path(missing), "--time", "yesterday").err())
                .contains("'yesterday' is not a valid time");
    }

    @Test
    void times_are_parsed_in_common_formats() {
        Instant noon = ZonedDateTime.of(2026, 12, 23, 12, 0, 0, 0, ZoneId.systemDefault())
                .toInstant();
        for (String typed : List.of("2026-12-23 12:00", " 2026-12-23t12:00:00 ", noon.toString())) {
            assertThat(RestoreCommand.instant(typed)).as(typed).isEqualTo(noon);
        }
        assertThat(RestoreCommand.instant("2026-12-23T12:00+01:00")).isEqualTo(Instant.parse("2026-12-23T11:00:00Z"));
        assertThat(RestoreCommand.instant("2026-12-23")).isEqualTo(noon.minus(Duration.ofHours(12)));
    }
}
