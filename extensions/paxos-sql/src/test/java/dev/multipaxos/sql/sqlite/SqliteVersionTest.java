package dev.multipaxos.sql.sqlite;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SqliteVersionTest {

    @ParameterizedTest
    @ValueSource(strings = {"3.8.11.1", "3.39.4", "3.44.5", "3.45.0", "3.49.1", "3.50.6", "3.51.0", "3.51.2"})
    void a_version_with_the_wal_reset_bug_is_rejected(String version) {
        assertThatThrownBy(() -> SqliteVersion.check(version))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("SQLite " + version)
                .hasMessageContaining("<sqlite-jdbc.version>");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.44.6", "3.44.10", "3.50.7", "3.51.3", "3.53.0", "3.100.0", "4.0.0"})
    void a_fixed_version_is_accepted(String version) {
        assertThatCode(() -> SqliteVersion.check(version)).doesNotThrowAnyException();
    }
}
