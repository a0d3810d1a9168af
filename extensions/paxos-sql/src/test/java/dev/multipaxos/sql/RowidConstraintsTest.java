package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a constraint may read the rowid, because rowids are equal on all members. */
class RowidConstraintsTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE t(a TEXT PRIMARY KEY, CHECK(rowid <= 3))",
                "CREATE TABLE t(a INT PRIMARY KEY CHECK(t.\"OID\" <= 3))",
                "CREATE TABLE t(a TEXT PRIMARY KEY); ALTER TABLE t ADD COLUMN b CHECK(_rowid_ <= 3)",
                "CREATE TABLE t(a TEXT PRIMARY KEY, b DEFAULT 0); CREATE UNIQUE INDEX i ON t(b) WHERE rowid > 2",
                "CREATE TABLE t(a INTEGER PRIMARY KEY, CHECK(rowid <= 3))",
                "CREATE TABLE t(a TEXT PRIMARY KEY, oid INT DEFAULT 1 CHECK(oid > 0), CHECK(rowid <= 3))",
                "CREATE TABLE u(a TEXT PRIMARY KEY CHECK(a <> 'rowid'), CHECK(rowid <= 3)); ALTER TABLE u RENAME TO t",
            })
    void a_constraint_on_the_rowid_works_as_in_sqlite(String script, @TempDir Path directory) throws Exception {
        try (ComparedMembers members = new ComparedMembers(directory)) {
            members.migrate("1", script);
            members.runAll("INSERT INTO t(a) VALUES(3), (1), (2); DELETE FROM t WHERE a = 1");
            assertThat(members.run("INSERT INTO t(a) VALUES(4)")).isFalse();
            members.assertThatMembersEqualSqlite();
        }
    }
}
