package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates a crash and a power loss at every crash point, which is a step that the code reports to a test hook. The
 * database must recover and then match a database that did not crash.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "copies files while SQLite has locked them")
class CrashTest {
    private static final String APPLIED_AHEAD = "a chunk is applied ahead";

    /**
     * A copy of the files at a crash point. After a power loss, each WAL keeps at least the content that it had at the
     * last fsync.
     */
    private record Copy(String moment, Path directory, long durableSlot, Map<String, byte[]> forced) {}

    @TempDir
    private Path scratch;

    private final List<List<Request>> log = new ArrayList<>();
    private final List<Copy> copies = new ArrayList<>();
    private final AtomicInteger appliedAhead = new AtomicInteger();
    private @Nullable LocalMember running;

    private final Map<String, byte[]> forced = new HashMap<>();

    private void copy(String moment) {
        if (moment.equals(APPLIED_AHEAD)) {
            // The background thread reaches this point, so the files could change during a copy.
            appliedAhead.incrementAndGet();
            return;
        }
        Path to = scratch.resolve("copy-" + copies.size());
        try {
            copyFiles(scratch.resolve("running"), to);
            if (moment.equals("the log is forced")) {
                for (Path wal : files(to, "*-wal")) {
                    forced.put(String.valueOf(wal.getFileName()), Files.readAllBytes(wal));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        copies.add(new Copy(moment, to, running == null ? 0 : running.machine().durableSlot(), Map.copyOf(forced)));
    }

    private static List<Path> files(Path directory, String names) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, names)) {
            files.forEach(found::add);
        }
        return found;
    }

    /** Replaces the files in {@code to} with those in {@code from}. */
    private static void copyFiles(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        for (Path file : files(to, "*")) {
            Files.delete(file);
        }
        for (Path file : files(from, "*")) {
            Files.copy(file, to.resolve(file.getFileName()));
        }
    }

    @Test
    @Tag("slow")
    void a_database_of_format_1_recovers_to_the_same_state_after_a_crash_at_any_point() throws IOException {
        try (LocalMember other = new LocalMember(scratch.resolve("other"), log)) {
            other.migrateInFormat1("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT UNIQUE)");
            for (int i = 0; i < 6; i++) {
                other.transactInFormat1("INSERT INTO t VALUES(" + i + ", 'v" + i + "'), (" + (100 + i) + ", NULL)");
            }
            other.migrateInFormat1("2", "ALTER TABLE t ADD COLUMN more DEFAULT 5; CREATE INDEX i ON t(more)");
            other.transactInFormat1("UPDATE t SET more = id, v = v || '!' WHERE id < 3");

            LocalMember member = new LocalMember(scratch.resolve("running"), log, this::copy);
            running = member;
            member.executeUpTo(3);
            member.machine().checkpoint();
            member.executeUpTo(5);
            member.install(other);
            for (int i = 0; i < 3; i++) {
                other.transactInFormat1("DELETE FROM t WHERE id = (SELECT max(id) FROM t)");
            }
            member.catchUp();
            member.machine().checkpoint();
            assertThat(member.dump()).isEqualTo(other.dump());
            member.close();

            assertThat(copies)
                    .extracting(Copy::moment)
                    .contains(
                            "a step is written",
                            "a slot is written",
                            "a slot is committed",
                            "the log is forced",
                            "a checkpoint is done",
                            "the new file is forced",
                            "the new name is forced",
                            "the new file counts");
            assertAllRecover(other);
        }
    }

    @Test
    @Tag("slow")
    void a_database_recovers_after_a_crash_in_the_upgrade_a_chunked_batch_or_a_snapshot() throws IOException {
        try (LocalMember other = new LocalMember(scratch.resolve("other"), log)) {
            other.migrateInFormat1("1", "CREATE TABLE t(id TEXT PRIMARY KEY NOT NULL, v TEXT UNIQUE)");
            other.transactInFormat1("INSERT INTO t VALUES('z', '1'), ('a', '2')");
            other.upgrade();
            other.migrate(
                    "2",
                    "CREATE TABLE audit(what); CREATE TRIGGER note AFTER UPDATE ON t"
                            + " BEGIN INSERT INTO audit VALUES(random()); END");
            other.setCommandBytesMax(1_000);
            other.update("UPDATE t SET v = hex(randomblob(800))");
            long secondChunked = other.slot();
            other.update("UPDATE t SET v = hex(randomblob(800))");
            assertThat(log.subList((int) secondChunked, (int) secondChunked + 3))
                    .allMatch(slot -> slot.get(0).hasChunk());

            LocalMember member = new LocalMember(scratch.resolve("running"), log, this::copy);
            running = member;
            member.executeUpTo(2);
            member.machine().checkpoint();
            member.executeUpTo(secondChunked - 2);
            member.machine().checkpoint();
            member.executeUpTo(secondChunked);
            try (LocalMember sender = new LocalMember(scratch.resolve("sender"), log)) {
                sender.executeUpTo(secondChunked + 2); // The snapshot has a part of the batch.
                member.install(sender);
            }
            other.update("DELETE FROM t WHERE id = 'a'");
            member.catchUp();
            member.machine().checkpoint();
            assertThat(Contents.of(member)).isEqualTo(Contents.of(other));
            member.close();

            assertThat(copies)
                    .extracting(Copy::moment)
                    .contains(
                            "the database is upgraded",
                            "a chunk is stored",
                            "a batch is applied",
                            "a slot is written",
                            "a slot is committed",
                            "the log is forced",
                            "a checkpoint is done",
                            "the new file is forced",
                            "the new name is forced",
                            "the new file counts");
            assertAllRecover(other);
        }
    }

    @Test
    @Tag("slow")
    void a_database_recovers_after_a_crash_while_chunks_are_applied_in_the_background() throws Exception {
        try (LocalMember other = LocalMember.upgraded(scratch.resolve("other"), log)) {
            other.migrate("1", "CREATE TABLE t(v)");
            long before = other.slot();
            other.setCommandBytesMax(1_000);
            other.migrate("2", "INSERT INTO t VALUES(randomblob(600)), (randomblob(600)); CREATE INDEX i ON t(v)");

            try (LocalMember member = new LocalMember(scratch.resolve("running"), log, this::copy)) {
                running = member;
                member.executeUpTo(before);
                copies.clear();
                while (member.slot() < other.slot() - 1) {
                    member.executeUpTo(member.slot() + 1);
                    Await.until("the chunk is applied", () -> appliedAhead.get() == member.slot() - before);
                    member.machine().checkpoint();
                    assertThat(member.machine().durableSlot()).isEqualTo(before);
                }
                member.catchUp();
            }
            assertThat(copies)
                    .extracting(Copy::moment)
                    .contains("a chunk is stored", "a checkpoint is done", "a batch is applied", "a slot is committed");
            assertAllRecover(other);
        }
    }

    private void assertAllRecover(LocalMember expected) throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        for (Copy copy : copies) {
            Path directory = scratch.resolve("without-power");
            copyFiles(copy.directory(), directory);
            Copy lost = new Copy(copy.moment() + ", with power loss", directory, copy.durableSlot(), copy.forced());
            losePower(lost, random);
            assertRecovers(lost, expected);
            assertRecovers(copy, expected);
        }
    }

    private void assertRecovers(Copy copy, LocalMember expected) throws IOException {
        try (LocalMember again = new LocalMember(copy.directory(), log)) {
            assertThat(again.slot()).as(copy.moment()).isGreaterThanOrEqualTo(copy.durableSlot());
            if (again.slot() > 0) {
                assertThat(again.entries()).as(copy.moment()).hasSize(1);
                assertThat(again.entries().get(0).value()).isEqualTo(Bytes.utf8("slot " + again.slot()));
            }
            again.catchUp();
            if (expected.machine().isUpgraded()) {
                assertThat(Contents.of(again)).as(copy.moment()).isEqualTo(Contents.of(expected));
            } else {
                assertThat(again.dump()).as(copy.moment()).isEqualTo(expected.dump());
            }
        }
    }

    /** Discards a random part of the data that was appended to SQLite's WAL after the last fsync. */
    private static void losePower(Copy copy, SplittableRandom random) throws IOException {
        for (Path wal : files(copy.directory(), "*-wal")) {
            byte[] now = Files.readAllBytes(wal);
            byte[] before = copy.forced().getOrDefault(String.valueOf(wal.getFileName()), new byte[0]);
            boolean appendedOnly =
                    before.length <= now.length && Arrays.equals(before, Arrays.copyOf(now, before.length));
            // If SQLite has reset the WAL since the fsync, all of the WAL may be lost. SQLite copied the earlier
            // content into the database before the reset.
            int kept = appendedOnly ? before.length : 0;
            Files.write(wal, Arrays.copyOf(now, kept + random.nextInt(now.length - kept + 1)));
        }
    }
}
