package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that DROP TABLE in a migration never changes the rows of the remaining tables. A parent is a table to which the
 * foreign key of a child table refers.
 */
class DroppedParentsTest {
    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        member = LocalMember.upgraded(directory, log);
    }

    @AfterEach
    void close() {
        member.close();
    }

    private void create(String action) {
        member.migrate(
                "1",
                "CREATE TABLE customer(id INTEGER PRIMARY KEY, zip INTEGER)",
                "CREATE TABLE invoice(id INTEGER PRIMARY KEY, customer REFERENCES customer ON DELETE " + action + ")",
                "CREATE TABLE customer_new(id INTEGER PRIMARY KEY, zip TEXT)");
    }

    private void fill() {
        member.transact(sql -> sql.update("INSERT INTO customer VALUES(1, 1234)")
                + sql.update("INSERT INTO invoice VALUES(1, 1), (2, 1)")
                + sql.update("INSERT INTO customer_new SELECT * FROM customer"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {
                "CASCADE | DROP TABLE customer; ALTER TABLE customer_new RENAME TO customer",
                "SET NULL | drop table if exists main.'CUSTOMER'",
                "SET DEFAULT | DROP TABLE customer",
                "CASCADE | ALTER TABLE customer RENAME TO old; ALTER TABLE customer_new RENAME TO customer; DROP TABLE old",
                "CASCADE | DROP TABLE customer; ALTER TABLE invoice RENAME TO kept; CREATE TABLE invoice(id); DROP TABLE invoice"
            })
    void dropping_a_parent_with_rows_is_refused(String action, String script) {
        create(action);
        fill();
        DatabaseContents before = DatabaseContents.of(member);
        assertThatThrownBy(() -> member.migrate("2", script))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining("would delete or change the rows of invoice");
        assertThat(DatabaseContents.of(member)).isEqualTo(before);
    }

    @Test
    void a_parent_with_rows_can_be_dropped_while_it_has_no_children() {
        create("CASCADE");
        member.update("INSERT INTO customer VALUES(1, 1234)");
        member.migrate("2", "DROP TABLE customer");
        assertThat(DatabaseContents.of(member).tables()).containsOnlyKeys("customer_new", "invoice");
    }

    @Test
    void a_parent_that_is_rebuilt_with_foreign_keys_off_keeps_its_children() {
        create("CASCADE");
        fill();
        member.migrate(
                "2", "PRAGMA foreign_keys=OFF; DROP TABLE customer; ALTER TABLE customer_new RENAME TO customer");
        assertThat(member.query("SELECT * FROM invoice")).hasSize(2);
        member.update("DELETE FROM customer");
        assertThat(member.query("SELECT * FROM invoice")).isEmpty();
    }

    @Test
    void an_empty_parent_can_be_rebuilt() {
        create("CASCADE");
        member.migrate("2", "DROP TABLE customer; ALTER TABLE customer_new RENAME TO customer");
        assertThat(DatabaseContents.of(member).tables()).containsOnlyKeys("customer", "invoice");
    }

    @ParameterizedTest
    @ValueSource(strings = {"DROP TABLE invoice; DROP TABLE customer", "DROP TABLE customer; DROP TABLE invoice"})
    void rebuilding_a_parent_table_together_with_its_child_table_keeps_the_child_rows(String drops) {
        create("CASCADE");
        fill();
        member.migrate(
                "2",
                "CREATE TABLE invoice_new(id INTEGER PRIMARY KEY, customer REFERENCES customer_new ON DELETE CASCADE)");
        member.transact(sql -> sql.update("INSERT INTO invoice_new SELECT * FROM invoice"));
        member.migrate(
                "3", drops, "ALTER TABLE customer_new RENAME TO customer", "ALTER TABLE invoice_new RENAME TO invoice");
        assertThat(member.query("SELECT * FROM invoice")).hasSize(2);
        member.transact(sql -> sql.update("DELETE FROM customer"));
        assertThat(member.query("SELECT * FROM invoice")).isEmpty();
    }
}
