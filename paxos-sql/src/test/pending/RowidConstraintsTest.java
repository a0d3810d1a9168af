package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a migration cannot add a constraint on a rowid if that rowid can differ between members. */
class RowidConstraintsTest {

    private static void migrate(String script) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite::memory:")) {
            Connections.run(connection, "CREATE TABLE old(a TEXT PRIMARY KEY, CHECK(rowid > 0))");
            MigrationTrial.run(connection, List.of(script.split(";")));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE t(a TEXT PRIMARY KEY, CHECK(rowid <= 3))",
                "CREATE TABLE t(a INT PRIMARY KEY CHECK(t.\"OID\" <= 3))",
                "CREATE TABLE t(a TEXT PRIMARY KEY); ALTER TABLE t ADD COLUMN b CHECK(_rowid_ <= 3)",
                "CREATE TABLE u(a TEXT PRIMARY KEY, b); CREATE UNIQUE INDEX t ON u(b) WHERE rowid > 3"
            })
    void a_new_constraint_on_a_hidden_rowid_is_refused(String script) {
        assertThatThrownBy(() -> migrate(script))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining("a constraint of t reads the rowid");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE t(id INTEGER PRIMARY KEY, CHECK(rowid <= 3))",
                "CREATE TABLE t(a TEXT PRIMARY KEY, oid INT CHECK(oid > 0))",
                "CREATE TABLE t(a TEXT PRIMARY KEY CHECK(a <> 'rowid'))",
                "ALTER TABLE old RENAME TO older"
            })
    void other_uses_of_rowid_and_its_aliases_are_accepted(String script) {
        assertThatCode(() -> migrate(script)).doesNotThrowAnyException();
    }
}
