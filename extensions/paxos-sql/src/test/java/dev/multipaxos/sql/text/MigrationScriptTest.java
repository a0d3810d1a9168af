package dev.multipaxos.sql.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MigrationScriptTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            BEGIN; DELETE FROM t;                                       | BEGIN without a COMMIT
            BEGIN; DELETE FROM t; ROLLBACK; -- due to errors            | the dump is incomplete
            DELETE FROM t; PRAGMA foreign_keys = OFF; DROP TABLE u      | split it into two migrations
            """)
    void a_script_that_cannot_be_one_transaction_is_refused(String script, String message) {
        assertThatThrownBy(() -> MigrationScript.of(List.of(script))).hasMessageContaining(message);
    }

    @Test
    void foreign_keys_are_switched_off_only_outside_a_transaction() {
        MigrationScript rebuild = MigrationScript.of(List.of(
                "PRAGMA foreign_keys=OFF; BEGIN; DROP TABLE t; COMMIT; PRAGMA foreign_keys=ON; CREATE TABLE u(a)"));
        assertThat(rebuild.foreignKeysOff()).isTrue();
        assertThat(rebuild.statements()).containsExactly("DROP TABLE t", "CREATE TABLE u(a)");
        assertThat(MigrationScript.of(List.of("BEGIN; PRAGMA foreign_keys=OFF; DROP TABLE t; COMMIT"))
                        .foreignKeysOff())
                .isFalse();
    }
}
