package dev.multipaxos.sql.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class VolatileStatementsTest {

    private static boolean isVolatile(String sql) {
        return ParsedStatement.isVolatile(SqlText.statements(sql).get(0));
    }

    @Test
    void strftime_reads_the_clock_only_without_a_time_argument() {
        assertThat(isVolatile("SELECT strftime('%s')")).isTrue();
        assertThat(isVolatile("SELECT strftime('%s', created) FROM t")).isFalse();
    }
}
