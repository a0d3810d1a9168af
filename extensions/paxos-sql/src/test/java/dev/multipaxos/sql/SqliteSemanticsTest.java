package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.SqlText;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs scripts on a cluster and on plain SQLite. The same statements must fail, and every member must end with SQLite's
 * schema and rows. Each script uses a feature whose changes are hard to capture or to apply.
 */
class SqliteSemanticsTest {
    private static Trio trio;
    private static ReferenceDatabase plain;

    @BeforeAll
    static void start(@TempDir Path directory) throws SQLException {
        trio = new Trio(directory);
        plain = new ReferenceDatabase();
    }

    @AfterAll
    static void stop() throws SQLException {
        trio.close();
        plain.close();
    }

    static Stream<Named<String>> scripts() {
        String wide = IntStream.range(0, 1_100).mapToObj(i -> "c" + i).collect(Collectors.joining(","));
        return Stream.of(
                Named.of("triggers run once", """
                        CREATE TABLE a(id INTEGER PRIMARY KEY, n, edits DEFAULT 0);
                        CREATE TABLE a_log(what);
                        CREATE TRIGGER a_ai AFTER INSERT ON a BEGIN
                          INSERT INTO a_log VALUES(CASE WHEN new.n > 1 THEN 'big' ELSE 'small' END);
                        END;
                        CREATE TRIGGER a_au AFTER UPDATE ON a BEGIN UPDATE a SET edits = edits + 1 WHERE id = new.id; END;
                        CREATE TRIGGER a_bd BEFORE DELETE ON a WHEN old.n = 2 BEGIN SELECT RAISE(IGNORE); END;
                        INSERT INTO a(n) VALUES(1), (2), (3);
                        UPDATE a SET n = n WHERE id < 3;
                        DELETE FROM a WHERE id > 1;
                        DROP TRIGGER a_ai;
                        INSERT INTO a(n) VALUES(last_insert_rowid());
                        ALTER TABLE a RENAME COLUMN edits TO changes;
                        ALTER TABLE a RENAME TO a2;
                        UPDATE a2 SET id = id + 10;
                        DELETE FROM a_log"""),
                Named.of("REPLACE deletes rows that the final image no longer conflicts with", """
                        CREATE TABLE r(id INTEGER PRIMARY KEY, u TEXT UNIQUE COLLATE NOCASE, e, d NOT NULL DEFAULT x);
                        CREATE UNIQUE INDEX r_e ON r(lower(e) DESC) WHERE r.e IS NOT NULL;
                        CREATE UNIQUE INDEX r_d ON r(d);
                        INSERT INTO r VALUES(1, 'a', 'P', 1), (2, 'b', 'Q', 2), (3, 'c', NULL, 'x'), (4, 'd', 'R', 4);
                        REPLACE INTO r VALUES(9, 'A', 'q', NULL), (9, 'z', 'z', 9);
                        BEGIN; UPDATE OR REPLACE r SET u = 'D' WHERE id = 9; DELETE FROM r WHERE id = 9; COMMIT"""),
                Named.of("REPLACE deletes rows that the values in a BEFORE trigger do not conflict with", """
                        CREATE TABLE by_id(id INTEGER PRIMARY KEY, parity AS (id % 2) UNIQUE);
                        INSERT INTO by_id VALUES(1), (2);
                        BEGIN; REPLACE INTO by_id VALUES(NULL); DELETE FROM by_id WHERE id = 3; COMMIT;
                        CREATE TABLE by_affinity(id INTEGER PRIMARY KEY, n INTEGER);
                        CREATE UNIQUE INDEX one_large ON by_affinity(n > '2');
                        INSERT INTO by_affinity VALUES(1, 5);
                        REPLACE INTO by_affinity VALUES(2, 6), (2, 0);
                        REPLACE INTO by_affinity VALUES(3, 1), ('not a rowid', 1)"""),
                Named.of("RAISE(FAIL) in a foreign key action keeps the deletion of the parent", """
                        CREATE TABLE parent(id INTEGER PRIMARY KEY);
                        CREATE TABLE child(id REFERENCES parent ON DELETE CASCADE);
                        CREATE TRIGGER stop AFTER DELETE ON child BEGIN SELECT RAISE(FAIL, 'stop'); END;
                        INSERT INTO parent VALUES(1), (2), (3); INSERT INTO child VALUES(1), (2);
                        REPLACE INTO parent VALUES(1);
                        DROP TABLE parent"""),
                Named.of("REPLACE deletes rows that conflict with a default, or with a BEFORE trigger's change", """
                        CREATE TABLE daily(id INTEGER PRIMARY KEY, day NOT NULL DEFAULT (length(CURRENT_DATE)) UNIQUE);
                        INSERT INTO daily(id) VALUES(1);
                        BEGIN; REPLACE INTO daily VALUES(2, NULL); UPDATE daily SET day = day + 1; COMMIT;
                        CREATE TABLE listed(id INTEGER PRIMARY KEY, list, place, UNIQUE(list, place));
                        INSERT INTO listed VALUES(1, 'b', 0), (2, 'a', 5);
                        CREATE TRIGGER to_top BEFORE UPDATE OF list ON listed BEGIN
                          UPDATE listed SET place = 0 WHERE id = old.id;
                        END;
                        BEGIN; UPDATE OR REPLACE listed SET list = 'b' WHERE id = 2;
                        UPDATE listed SET place = 9; COMMIT"""),
                Named.of("a foreign key action prevents the write for which REPLACE has deleted a row", """
                        CREATE TABLE node(id INTEGER PRIMARY KEY, name UNIQUE, up REFERENCES node ON DELETE CASCADE);
                        INSERT INTO node VALUES(1, 'a', NULL), (2, 'b', 1), (3, 'c', NULL), (4, 'd', NULL);
                        UPDATE OR REPLACE node SET name = 'a' WHERE id = 2;
                        CREATE TABLE leaf(id REFERENCES node ON DELETE CASCADE);
                        CREATE TRIGGER stop_leaf AFTER DELETE ON leaf BEGIN SELECT RAISE(FAIL, 'stop'); END;
                        INSERT INTO leaf VALUES(3);
                        BEGIN;
                        REPLACE INTO node VALUES(last_insert_rowid() + 10, changes(), NULL), (6, 'c', NULL);
                        COMMIT;
                        CREATE TABLE code(k NOT NULL DEFAULT 'new' PRIMARY KEY) WITHOUT ROWID;
                        CREATE TABLE coded(k REFERENCES code ON UPDATE CASCADE);
                        CREATE TRIGGER stop_coded AFTER UPDATE ON coded BEGIN SELECT RAISE(FAIL, 'stop'); END;
                        INSERT INTO code VALUES('old'); INSERT INTO coded VALUES('old');
                        UPDATE OR REPLACE code SET k = NULL"""),
                Named.of("defaults that name unknown functions, beside defaults that older rows depend on", """
                        CREATE TABLE note(id INTEGER PRIMARY KEY, created NOT NULL DEFAULT (now()));
                        INSERT INTO note VALUES(1, 'a'), (2, 'b');
                        INSERT INTO note(id) VALUES(3);
                        ALTER TABLE note ADD COLUMN late NOT NULL DEFAULT (CAST(-(7) AS VARCHAR(9)));
                        ALTER TABLE note ADD COLUMN sorted DEFAULT ('a' COLLATE NOCASE);
                        CREATE INDEX note_late ON note(late);
                        UPDATE note SET late = 8 WHERE id = 1;
                        DELETE FROM note WHERE id = 2;
                        CREATE TABLE keyed(k DEFAULT ("uuid"()) PRIMARY KEY) WITHOUT ROWID;
                        INSERT INTO keyed VALUES(1);
                        ALTER TABLE keyed RENAME COLUMN k TO id;
                        UPDATE keyed SET id = 2"""),
                Named.of("changes() in a trigger counts the trigger's own statements", """
                        CREATE TABLE visit(page);
                        CREATE TABLE hits(page, n);
                        CREATE TRIGGER count_visit AFTER INSERT ON visit BEGIN
                          UPDATE hits SET n = n + 1 WHERE page = new.page;
                          INSERT INTO hits SELECT new.page, 1 WHERE changes() = 0;
                        END;
                        INSERT INTO visit VALUES('a'), ('a'), ('b');
                        INSERT INTO visit VALUES(changes())"""),
                Named.of("keys with collations, and text that is not UTF-8", """
                        CREATE TABLE k(name TEXT, v, PRIMARY KEY(name COLLATE NOCASE DESC)) WITHOUT ROWID;
                        INSERT INTO k VALUES('a', 1), (CAST(x'4dfc' AS TEXT), CAST(x'ff00fe' AS TEXT)), ('', x'');
                        UPDATE k SET name = 'A' WHERE name = 'a';
                        UPDATE k SET name = name || 'x' WHERE name > 'L';
                        CREATE TABLE no_key(rowid, v REAL);
                        INSERT INTO no_key VALUES(1, 1), (1, 1), (NULL, 1e999), ('a' || char(0) || 'b', -0.0);
                        DELETE FROM no_key WHERE _rowid_ = 1"""),
                Named.of("foreign key actions and deferred constraints", """
                        CREATE TABLE p(k TEXT PRIMARY KEY);
                        CREATE TABLE c(k REFERENCES p ON UPDATE CASCADE ON DELETE SET NULL);
                        CREATE TABLE d(k REFERENCES p DEFERRABLE INITIALLY DEFERRED);
                        BEGIN; INSERT INTO d VALUES('x'); INSERT INTO p VALUES('x'), ('y'); COMMIT;
                        INSERT INTO d VALUES('missing');
                        INSERT INTO c VALUES('y');
                        UPDATE p SET k = 'z' WHERE k = 'y';
                        BEGIN; PRAGMA defer_foreign_keys = ON; INSERT INTO c VALUES('w'); INSERT INTO p VALUES('w'); COMMIT;
                        INSERT INTO c VALUES('missing');
                        DROP TABLE d;
                        DELETE FROM p;
                        DROP TABLE p"""),
                Named.of("SQLite's procedure for rebuilding a table", """
                        CREATE TABLE owner(id INTEGER PRIMARY KEY AUTOINCREMENT, zip INTEGER);
                        CREATE TABLE pet(owner REFERENCES owner ON DELETE CASCADE);
                        INSERT INTO owner(zip) VALUES(1), (2); INSERT INTO pet VALUES(1); DELETE FROM owner WHERE id = 2;
                        PRAGMA foreign_keys = OFF;
                        BEGIN;
                        CREATE TABLE new_owner(id INTEGER PRIMARY KEY AUTOINCREMENT, zip TEXT UNIQUE);
                        INSERT INTO new_owner SELECT * FROM owner;
                        DROP TABLE owner;
                        ALTER TABLE new_owner RENAME TO owner;
                        PRAGMA foreign_key_check;
                        COMMIT;
                        PRAGMA foreign_keys = ON;
                        UPDATE sqlite_sequence SET seq = 50;
                        INSERT INTO owner(zip) VALUES('a');
                        UPDATE owner SET id = 99 WHERE zip = 'a';
                        INSERT OR IGNORE INTO owner(zip) VALUES('a')"""),
                Named.of("a table that is named like a pragma function", """
                        CREATE TABLE pragma_index_list(a UNIQUE);
                        INSERT INTO pragma_index_list VALUES(1);
                        REPLACE INTO pragma_index_list VALUES(1)"""),
                Named.of("savepoints around schema changes", """
                        SAVEPOINT outer_one;
                        CREATE TABLE s(a, b AS (a * 2) STORED, c AS (a + 1));
                        INSERT INTO s VALUES(1);
                        SAVEPOINT two;
                        INSERT INTO s VALUES(2);
                        ALTER TABLE s ADD COLUMN d DEFAULT 7 CHECK(d > 0);
                        DROP TABLE s;
                        ROLLBACK TO two;
                        INSERT INTO s VALUES(3);
                        CREATE TABLE copy AS SELECT * FROM s;
                        ALTER TABLE s DROP COLUMN b;
                        CREATE VIEW v AS SELECT a FROM s;
                        CREATE TRIGGER v_i INSTEAD OF INSERT ON v BEGIN INSERT INTO s VALUES(-new.a); END;
                        INSERT INTO v VALUES(5);
                        PRAGMA user_version = 7;
                        RELEASE outer_one;
                        REINDEX"""),
                Named.of("conflict clauses that keep or undo earlier work", """
                        CREATE TABLE f(n UNIQUE);
                        INSERT OR FAIL INTO f VALUES(1), (2), (1), (3);
                        INSERT INTO f VALUES(4), (1);
                        BEGIN; INSERT INTO f VALUES(5); INSERT INTO f VALUES(5); INSERT INTO f VALUES(6); COMMIT;
                        INSERT OR ROLLBACK INTO f VALUES(7), (1);
                        INSERT INTO f VALUES(1) ON CONFLICT DO UPDATE SET n = 100 RETURNING n;
                        INSERT INTO f SELECT changes() + 200"""),
                Named.of(
                        "a key of 1,100 columns",
                        "CREATE TABLE wide(" + wide + ", PRIMARY KEY(" + wide + ")) WITHOUT ROWID;"
                                + "INSERT INTO wide VALUES(" + "1,".repeat(1_099) + "1), (" + "1,".repeat(1_099) + "2);"
                                + "DELETE FROM wide WHERE c1099 = 1"),
                Named.of("a transaction that is larger than a command", """
                        CREATE TABLE big(id INTEGER PRIMARY KEY, v);
                        WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3)
                          INSERT INTO big SELECT i, printf('%.*c', 1500000, char(96 + i)) FROM n;
                        UPDATE big SET v = length(v) || substr(v, -1)"""));
    }

    @ParameterizedTest
    @Tag("slow")
    @MethodSource("scripts")
    void everyMemberEndsLikePlainSqlite(String script) throws SQLException {
        try (Session session = trio.member(2).sessions().open()) {
            for (SqlText statement : SqlText.statements(script)) {
                String failure = "";
                try {
                    session.execute(
                                    Statement.newBuilder()
                                            .setSql(statement.text())
                                            .setAnyResult(true)
                                            .build(),
                                    0)
                            .close();
                } catch (SqlFailure e) {
                    failure = e.failure().getMessage();
                }
                assertThat(failure.isEmpty())
                        .as("%s: %s", statement.shown(), failure)
                        .isEqualTo(plain.succeeds(statement.text()));
            }
        }
        List<String> expected = plain.contents();
        for (int id = 1; id <= 3; id++) {
            assertThat(ReferenceDatabase.contents(trio.member(id))).isEqualTo(expected);
        }
    }
}
