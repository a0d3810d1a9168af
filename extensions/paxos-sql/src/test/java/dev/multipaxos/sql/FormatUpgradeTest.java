package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the switch from command format 1 to format 2. The switch renumbers rows so that all
 * members have the same rowids. The tests use two members. One has executed the whole log. The other has installed a
 * snapshot of format 1, which does not preserve rowids.
 */
class FormatUpgradeTest {
    private final List<List<Request>> log = new ArrayList<>();
    private Path directory;
    private LocalMember original;
    private LocalMember restored;

    @BeforeEach
    void open(@TempDir Path scratch) throws IOException {
        directory = scratch;
        original = new LocalMember(directory.resolve("original"), log);
        restored = new LocalMember(directory.resolve("restored"), log);
    }

    @AfterEach
    void close() {
        original.close();
        restored.close();
    }

    @Test
    void rows_are_numbered_in_the_binary_order_of_their_key_whatever_its_collation() throws IOException {
        migrate("CREATE TABLE t(a TEXT COLLATE NOCASE, b, c TEXT COLLATE RTRIM UNIQUE, PRIMARY KEY(b DESC, a))");
        write("INSERT INTO t VALUES('a', 2, 'x '), ('B', 2, 'y'), ('gone', 0, 'g'), ('c', x'00', ''), ('d', 1.5, 'z')");
        write("DELETE FROM t WHERE b = 0");
        restored.install(original);
        assertThat(restored.query("SELECT rowid, a FROM t ORDER BY a"))
                .isNotEqualTo(original.query("SELECT rowid, a FROM t ORDER BY a"));

        upgradeAndCompare("t");

        assertThat(values("SELECT rowid || a FROM t ORDER BY rowid")).containsExactly("1d", "2B", "3a", "4c");
        restored.update("UPDATE t SET c = 'changed' WHERE a = 'b' AND b = 2");
        assertThatThrownBy(() -> restored.update("INSERT INTO t VALUES('e', 3, 'x')"))
                .isInstanceOf(SqlException.Constraint.class);
        assertMembersEqual("t");
    }

    @Test
    void an_integer_primary_key_and_a_table_without_rowid_are_not_renumbered() throws IOException {
        migrate("CREATE TABLE t(id INTEGER PRIMARY KEY); CREATE TABLE w(k TEXT PRIMARY KEY, v) WITHOUT ROWID;"
                + "CREATE TABLE d(id INTEGER PRIMARY KEY DESC)");
        write("INSERT INTO t VALUES(70), (-3)", "INSERT INTO w VALUES('k', 1)", "INSERT INTO d VALUES(5), (9), (7)");
        restored.install(original);

        upgradeAndCompare("t", "w", "d");

        assertThat(values("SELECT rowid FROM t")).containsExactly(-3L, 70L);
        // With DESC, SQLite does not make the column an alias of the rowid.
        assertThat(values("SELECT id FROM d ORDER BY rowid")).containsExactly(5L, 7L, 9L);
    }

    @Test
    void renumbering_runs_no_foreign_key_action_and_the_actions_work_afterwards() throws IOException {
        migrate("""
                CREATE TABLE parent(name TEXT PRIMARY KEY, boss TEXT REFERENCES parent ON DELETE RESTRICT) STRICT;
                CREATE TABLE child(parent TEXT REFERENCES parent ON DELETE CASCADE, n INT, PRIMARY KEY(parent, n));
                CREATE TABLE note(id INTEGER PRIMARY KEY, parent TEXT REFERENCES parent ON DELETE SET NULL);
                """);
        write(
                "INSERT INTO parent VALUES('z', NULL), ('a', 'z')",
                "INSERT INTO child VALUES('z', 1), ('a', 2), ('a', 1)",
                "INSERT INTO note VALUES(1, 'a')");
        restored.install(original);

        upgradeAndCompare("parent", "child", "note");

        restored.update("DELETE FROM parent WHERE name = 'a'");
        assertMembersEqual("parent", "child", "note");
        assertThat(values("SELECT parent FROM child UNION ALL SELECT parent FROM note"))
                .containsExactly("z", null);
    }

    @Test
    void values_indexes_views_and_generated_and_added_columns_are_preserved() throws IOException {
        migrate("""
                CREATE TABLE "odd ""name"(
                    twice INT AS (n * 2), k TEXT PRIMARY KEY, label TEXT AS (k || twice) STORED UNIQUE, n INT,
                    half REAL AS (n / 2), r REAL, anything ANY) STRICT;
                CREATE INDEX by_virtual ON "odd ""name"(half DESC);
                CREATE UNIQUE INDEX partial ON "odd ""name"(lower(k)) WHERE n > 1;
                CREATE VIEW labels AS SELECT label FROM "odd ""name";
                CREATE VIEW broken AS SELECT * FROM missing;
                CREATE TABLE w(a AS (k || v), k TEXT PRIMARY KEY, b AS (v + 1), v) WITHOUT ROWID;
                """);
        String table = "\"odd \"\"name\"";
        write(
                "INSERT INTO " + table + " VALUES('c', 3, 1, '007'), ('a', 1, 1e300, 2.0), ('b', 2, NULL, x'ff00')",
                "INSERT INTO w VALUES('k', 4)");
        migrate("ALTER TABLE " + table + " ADD COLUMN added REAL NOT NULL DEFAULT 4");
        restored.install(original);

        upgradeAndCompare(table, "w");

        assertThat(values("SELECT label FROM labels ORDER BY 1")).containsExactly("a2", "b4", "c6");
        assertThat(values("SELECT k FROM " + table + " INDEXED BY by_virtual WHERE half = 0"))
                .containsExactly("a");
        restored.update("UPDATE " + table + " SET n = n + 10");
        assertMembersEqual(table);
    }

    @Test
    void a_virtual_column_that_cannot_be_computed_stops_neither_a_snapshot_nor_the_upgrade() throws IOException {
        migrate("CREATE TABLE t(k TEXT PRIMARY KEY, doc TEXT); CREATE INDEX by_doc ON t(doc)");
        write("INSERT INTO t VALUES('good', '{\"a\": 1}'), ('bad', 'no JSON')");
        migrate("ALTER TABLE t ADD COLUMN a AS (doc ->> 'a'); ALTER TABLE t ADD COLUMN b AS (a + 1)");
        restored.install(original);
        assertThat(restored.dump()).isEqualTo(original.dump());

        original.upgrade();
        restored.upgrade();

        assertDigestsEqual();
        assertThat(values("SELECT rowid || k FROM t ORDER BY rowid")).containsExactly("1bad", "2good");
        restored.update("UPDATE t SET doc = '{\"a\": 5}' WHERE k = 'bad'");
        assertMembersEqual("t");
        assertThat(values("SELECT b FROM t ORDER BY k")).containsExactly(6L, 2L);
    }

    @Test
    void a_check_that_fails_for_existing_rows_does_not_stop_the_upgrade() throws IOException {
        migrate("CREATE TABLE t(k TEXT PRIMARY KEY, ends TEXT)");
        write("INSERT INTO t VALUES('b', '1980-01-01'), ('a', '1981-01-01')");
        migrate("ALTER TABLE t ADD CHECK(ends > datetime('now'))");
        restored.install(original);

        original.upgrade();
        restored.upgrade();

        assertDigestsEqual();
        assertThat(values("SELECT rowid || k FROM t ORDER BY rowid")).containsExactly("1a", "2b");
    }

    @Test
    void autoincrement_continues_after_the_highest_key_ever_used() throws IOException {
        migrate("CREATE TABLE z(id INTEGER PRIMARY KEY AUTOINCREMENT);"
                + "CREATE TABLE a(id INTEGER PRIMARY KEY AUTOINCREMENT)");
        write("INSERT INTO z VALUES(40)", "INSERT INTO a VALUES(7)");
        write("DELETE FROM z");
        restored.install(original);

        upgradeAndCompare("z", "a", "sqlite_sequence");

        restored.update("INSERT INTO z DEFAULT VALUES");
        assertMembersEqual("z", "a", "sqlite_sequence");
        assertThat(values("SELECT id FROM z")).containsExactly(41L);
    }

    @Test
    void sqlite_sequence_is_removed_if_only_some_members_have_it() throws IOException {
        migrate("CREATE TABLE t(id INTEGER PRIMARY KEY); CREATE TABLE gone(id INTEGER PRIMARY KEY AUTOINCREMENT)");
        migrate("DROP TABLE gone");
        restored.install(original);

        upgradeAndCompare("t");

        original.migrate("again", "CREATE TABLE s(id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO s VALUES(NULL)");
        assertMembersEqual("s", "sqlite_sequence");
    }

    /** The table has columns named rowid, oid and _rowid_, so SQL has no name left for the real rowid. */
    @Test
    void a_table_whose_rowid_is_hidden_by_columns_becomes_a_without_rowid_table() throws IOException {
        migrate("""
                CREATE TABLE t(rowid INT UNIQUE, v INT AS (oid + 1), OID INT, k TEXT, _ROWID_ INT,
                    PRIMARY KEY(k COLLATE NOCASE DESC, oid)) STRICT -- a comment
                ;
                CREATE INDEX by_v ON t(v);
                CREATE TABLE child(k TEXT PRIMARY KEY, rowid REFERENCES t(rowid) ON DELETE CASCADE, oid, _rowid_);
                """);
        write("INSERT INTO t VALUES(1, 2, 'B', 3), (4, 5, 'a', 6), (7, 8, 'c', 9)");
        write("INSERT INTO child VALUES('x', 1, 0, 0), ('y', 4, 0, 0)");
        restored.install(original);

        upgradeAndCompare("t", "child");

        restored.update("UPDATE t SET oid = 0 WHERE k = 'a'");
        restored.update("DELETE FROM t WHERE k = 'B'");
        assertMembersEqual("t", "child");
        assertThat(values("SELECT _rowid_ FROM t INDEXED BY by_v ORDER BY v")).containsExactly(6L, 9L);
        assertThat(values("SELECT k FROM child")).containsExactly("y");
    }

    @Test
    @Tag("slow")
    void a_table_with_the_most_columns_that_sqlite_allows_is_converted() throws IOException {
        migrate(IntStream.range(1, 2_000)
                .mapToObj(i -> "c" + i)
                .collect(Collectors.joining(",", "CREATE TABLE t(k TEXT PRIMARY KEY,", ")")));
        write("INSERT INTO t(k, c1999) VALUES('b', 1), ('a', 2)");
        restored.install(original);

        original.upgrade();
        restored.upgrade();

        assertDigestsEqual();
        assertThat(values("SELECT c1999 FROM t ORDER BY rowid")).containsExactly(2L, 1L);
    }

    @Test
    void commands_that_follow_the_upgrade_in_the_same_slot_have_no_effect() throws IOException {
        migrate("CREATE TABLE t(k TEXT PRIMARY KEY)");
        write("INSERT INTO t VALUES('m')");
        restored.install(original);
        log.add(List.of(
                insertion("a"),
                migration("CREATE TABLE early(k TEXT PRIMARY KEY)"),
                LocalMember.UPGRADE,
                insertion("late"),
                migration("CREATE TABLE late(k TEXT PRIMARY KEY)"),
                LocalMember.UPGRADE));
        Request inNextSlot = insertion("later");

        List<Reply> answers = original.catchUp();

        assertThat(answers).map(Reply::hasCommitted).containsExactly(true, true, true, false, false, true);
        assertThat(restored.catchUp()).isEqualTo(answers);
        assertThat(original.append(inNextSlot).hasConflict()).isTrue();
        restored.close();
        restored = new LocalMember(directory.resolve("restored"), log);
        assertMembersEqual("t", "early");
        assertThat(values("SELECT rowid || k FROM t ORDER BY rowid")).containsExactly("1a", "2m");
    }

    @Test
    void a_member_in_format_1_installs_a_snapshot_of_format_2() throws IOException {
        migrate("CREATE TABLE t(k TEXT PRIMARY KEY)");
        write("INSERT INTO t VALUES('b'), ('a')");
        restored.catchUp();
        original.upgrade();
        original.update("INSERT INTO t(rowid, k) VALUES(90, '0')");

        restored.install(original);

        restored.update("INSERT INTO t VALUES('c')");
        assertMembersEqual("t");
        assertThat(values("SELECT rowid || k FROM t ORDER BY rowid")).containsExactly("1a", "2b", "900", "91c");
    }

    private void migrate(String script) {
        assertThat(original.append(migration(script)).hasCommitted()).isTrue();
    }

    private Request migration(String script) {
        return Request.newBuilder()
                .setMigrate(original.migrationInFormat1(script, script))
                .build();
    }

    private void write(String... statements) {
        assertThat(original.transactInFormat1(statements).hasCommitted()).isTrue();
    }

    private Request insertion(String key) {
        return Request.newBuilder()
                .setCommit(original.commitInFormat1("INSERT INTO t VALUES('" + key + "')"))
                .build();
    }

    /** Upgrades both members, and checks that the tables keep their rows. */
    private void upgradeAndCompare(String... tables) {
        List<List<SqlRow>> before = new ArrayList<>();
        List.of(tables).forEach(table -> before.add(original.query("SELECT * FROM " + table)));
        assertDigestsEqual();
        original.upgrade();
        for (int i = 0; i < tables.length; i++) {
            assertThat(original.query("SELECT * FROM " + tables[i])).containsExactlyInAnyOrderElementsOf(before.get(i));
        }
        assertMembersEqual(tables);
    }

    private void assertMembersEqual(String... tables) {
        for (LocalMember member : List.of(original, restored)) {
            member.catchUp();
            assertThat(values(member, "PRAGMA integrity_check")).containsExactly("ok");
            assertThat(member.query("PRAGMA foreign_key_check")).isEmpty();
        }
        String schema = "SELECT type, name, tbl_name, sql FROM sqlite_schema ORDER BY name";
        assertThat(restored.query(schema)).isEqualTo(original.query(schema));
        for (String table : tables) {
            String all = "SELECT * FROM " + table + " NOT INDEXED"; // in the order of the rowids
            assertThat(restored.query(all)).isEqualTo(original.query(all));
        }
        assertDigestsEqual();
    }

    /** A digest covers a sample of rows that depends on the slot, so many slots are needed to cover all tables. */
    private void assertDigestsEqual() {
        for (long slot = 1; slot <= 20; slot++) {
            LocalMember.At at = new LocalMember.At(slot, LocalMember.LOG_TIME);
            assertThat(restored.machine().digest(at))
                    .isPresent()
                    .isEqualTo(original.machine().digest(at));
        }
    }

    /** {@return the first column of a query, which must be the same on both members} */
    private List<@Nullable Object> values(String query) {
        List<@Nullable Object> values = values(original, query);
        assertThat(values(restored, query)).isEqualTo(values);
        return values;
    }

    private static List<@Nullable Object> values(LocalMember member, String query) {
        List<@Nullable Object> values = new ArrayList<>();
        member.query(query).forEach(row -> values.add(row.values().get(0)));
        return values;
    }
}
