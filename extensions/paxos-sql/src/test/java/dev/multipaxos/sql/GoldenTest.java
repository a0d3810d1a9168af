package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a log and a snapshot of command format 2 keep their meaning. The file {@code log} has one command for
 * each slot, prefixed with its length. {@code -Dgolden.write=DIRECTORY} writes both files in the current format. Never
 * replace an existing golden file.
 */
class GoldenTest {
    private static final Path GOLDEN = Path.of("src/test/resources/golden/format-2");

    @TempDir
    private Path directory;

    @Test
    void the_log_of_format_2_is_replayed() throws IOException {
        try (LocalMember member = new LocalMember(directory, readLog())) {
            for (long slot = 1; slot <= readLog().size(); slot++) {
                assertThat(member.executeUpTo(slot).get(0).getCommitted()).isEqualTo(slot);
            }
            assertHasGoldenContent(member);
        }
    }

    @Test
    void the_snapshot_of_format_2_is_installed() throws IOException {
        try (LocalMember member = new LocalMember(directory, new ArrayList<>());
                InputStream snapshot = Files.newInputStream(GOLDEN.resolve("snapshot"))) {
            member.machine().install(0, List.of(), snapshot);
            assertHasGoldenContent(member);
        }
    }

    @Test
    void the_current_version_writes_a_log_with_the_same_meaning() throws IOException {
        List<List<Request>> log = new ArrayList<>();
        try (LocalMember member = new LocalMember(directory, log)) {
            fill(member);
            String target = System.getProperty("golden.write");
            if (target != null) {
                write(Files.createDirectories(Path.of(target)), log, member.dump());
            }
            assertHasGoldenContent(member);
        }
    }

    @Test
    void the_log_has_chunks_and_every_kind_of_effect() throws IOException {
        Set<Request.KindCase> commands = EnumSet.noneOf(Request.KindCase.class);
        ByteString effects = ByteString.EMPTY;
        for (List<Request> slot : readLog()) {
            Request command = slot.get(0);
            commands.add(command.getKindCase());
            effects = effects.concat(command.getChunk().getEffects())
                    .concat(command.getBatch().getEffects());
        }
        Set<Effect.KindCase> kinds = EnumSet.of(Effect.KindCase.KIND_NOT_SET);
        InputStream in = effects.newInput();
        for (Effect effect = Effect.parseDelimitedFrom(in); effect != null; effect = Effect.parseDelimitedFrom(in)) {
            kinds.add(effect.getKindCase());
        }
        assertThat(commands).contains(Request.KindCase.UPGRADE, Request.KindCase.CHUNK, Request.KindCase.BATCH);
        assertThat(kinds).containsExactlyInAnyOrder(Effect.KindCase.values());
    }

    private static void fill(LocalMember member) {
        member.migrateInFormat1("1", "CREATE TABLE old(k TEXT PRIMARY KEY)");
        member.transactInFormat1("INSERT INTO old VALUES('c'), ('a'), ('b')");
        member.upgrade();
        member.migrate("2", """
                CREATE TABLE item(id INTEGER PRIMARY KEY AUTOINCREMENT, value, kind AS (typeof(value)) STORED);
                CREATE TABLE tag(name TEXT COLLATE NOCASE PRIMARY KEY, uses) WITHOUT ROWID;
                CREATE TRIGGER count_items AFTER INSERT ON item BEGIN UPDATE tag SET uses = uses + 1; END;
                INSERT INTO tag VALUES('kept', 0), ('Deleted', 0);
                PRAGMA user_version = 7;
                """);
        member.update("INSERT INTO item(value) VALUES(-1), (2.5), ('é'), (x'00ff'), (NULL), (CAST(x'c3' AS TEXT))");
        member.update("DELETE FROM tag WHERE name = 'deleted'");
        member.update("DELETE FROM old WHERE k = 'b'");
        member.migrate("3", "ALTER TABLE old ADD COLUMN filler DEFAULT ''; CREATE INDEX by_uses ON tag(uses)");
        member.setCommandBytesMax(512);
        member.update("UPDATE old SET filler = zeroblob(1500) WHERE k = 'c'");
    }

    private static void assertHasGoldenContent(LocalMember member) {
        assertThat(rows(member, "SELECT rowid, k, length(filler) FROM old"))
                .containsExactly("[1, a, 0]", "[3, c, 1500]");
        assertThat(rows(member, "SELECT id, kind, hex(value) FROM item"))
                .containsExactly(
                        "[1, integer, 2D31]",
                        "[2, real, 322E35]",
                        "[3, text, C3A9]",
                        "[4, blob, 00FF]",
                        "[5, null, ]",
                        "[6, text, C3]");
        assertThat(rows(member, "SELECT * FROM tag INDEXED BY by_uses")).containsExactly("[kept, 6]");
        assertThat(rows(member, "SELECT * FROM sqlite_sequence")).containsExactly("[item, 6]");
        assertThat(rows(member, "PRAGMA user_version")).containsExactly("[7]");
        assertThat(rows(member, "PRAGMA integrity_check")).containsExactly("[ok]");

        member.update("INSERT INTO item(value) VALUES(0)");
        assertThat(rows(member, "SELECT uses FROM tag")).containsExactly("[7]");
    }

    private static List<String> rows(LocalMember member, String query) {
        return member.query(query).stream().map(row -> row.values().toString()).toList();
    }

    private static List<List<Request>> readLog() throws IOException {
        List<List<Request>> log = new ArrayList<>();
        try (InputStream in = Files.newInputStream(GOLDEN.resolve("log"))) {
            for (Request next = Request.parseDelimitedFrom(in); next != null; next = Request.parseDelimitedFrom(in)) {
                log.add(List.of(next));
            }
        }
        return log;
    }

    private static void write(Path target, List<List<Request>> log, byte[] snapshot) throws IOException {
        try (OutputStream out = Files.newOutputStream(target.resolve("log"), StandardOpenOption.CREATE_NEW)) {
            for (List<Request> slot : log) {
                slot.get(0).writeDelimitedTo(out);
            }
        }
        Files.write(target.resolve("snapshot"), snapshot, StandardOpenOption.CREATE_NEW);
    }
}
