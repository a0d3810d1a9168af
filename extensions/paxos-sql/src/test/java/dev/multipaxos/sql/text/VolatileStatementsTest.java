package dev.multipaxos.sql.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.StatementCache;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VolatileStatementsTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT strftime('%s')",
                "SELECT strftime('%s', created) FROM t",
                "SELECT \"RANDOM\" ()",
                "SELECT * FROM t, 'pragma_page_count'"
            })
    void a_statement_that_may_read_the_clock_or_the_file_is_volatile(String sql) {
        assertThat(ParsedStatement.of(sql).isVolatile()).isTrue();
    }

    @Test
    void a_column_or_a_text_with_the_name_of_a_function_is_not_volatile() {
        assertThat(ParsedStatement.of("SELECT date, time, 'now' FROM t").isVolatile())
                .isFalse();
    }

    /** This fails if a new version of SQLite adds a function that needs to be classified. */
    @Test
    void the_other_functions_that_sqlite_does_not_call_deterministic_repeat_in_a_replay() throws SQLException {
        try (Connection connection = Connections.inMemory()) {
            assertThat(new StatementCache(connection)
                            .rows("SELECT DISTINCT name FROM pragma_function_list"
                                    + " WHERE builtin AND type = 's' AND NOT flags & 0x800"))
                    .map(row -> row.getCells(0).getText())
                    .filteredOn(name -> !Volatility.isVolatileFunction(name))
                    .containsExactlyInAnyOrder(
                            "changes",
                            "current_date",
                            "current_time",
                            "current_timestamp",
                            "last_insert_rowid",
                            "load_extension",
                            "sqlite_compileoption_get",
                            "sqlite_compileoption_used",
                            "sqlite_log",
                            "sqlite_source_id",
                            "sqlite_version");
        }
    }
}
