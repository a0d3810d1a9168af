package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restores a backup that was written by the library at Git commit e922fe5f. In the backup, the virtual column {@code
 * book.year} cannot be computed for book 2, and book 9 was deleted.
 */
class OldBackupTest {
    private static final Path BACKUP = Path.of("src/test/resources/golden/format-1/backup.paxos");

    /**
     * The migration 002, which was applied before the backup was taken. The current version would refuse it, because it
     * drops the table {@code author}, to which {@code book} refers.
     */
    private static final String REBUILD = """
            CREATE TABLE author_new(name TEXT COLLATE NOCASE PRIMARY KEY);
            DROP TABLE author;
            ALTER TABLE author_new RENAME TO author;
            """;

    private SqlDatabase database;

    @BeforeEach
    void restore(@TempDir Path directory) throws IOException {
        Membership members = Membership.of("1=" + Ports.freeAddresses(1).get(0));
        try (Restoration backup = Restoration.ofBackup(BACKUP)) {
            backup.restore(1, members, "restored", FileStorage.at(directory.resolve("log")));
        }
        database = SqlDatabase.builder(directory).member(1, members).start();
    }

    @AfterEach
    void close() {
        database.close();
    }

    @Test
    void the_restored_database_is_complete_and_switches_to_format_2() {
        assertThat(rows("SELECT id, author FROM book")).containsExactly("[1, Woolf]", "[2, Austen]");

        assertThat(database.migrate("004", """
                        DELETE FROM author WHERE name = 'AUSTEN';
                        INSERT INTO book(author, details) VALUES('Woolf', '{"year": 1931}');
                        """)).isTrue();

        assertThat(rows("SELECT id, year FROM book")).containsExactly("[1, 1927]", "[10, 1931]");
        assertThat(rows("PRAGMA integrity_check")).containsExactly("[ok]");
    }

    @Test
    void an_applied_migration_is_recognized_even_if_it_would_be_refused_today() {
        assertThatThrownBy(() -> database.migrate("004", REBUILD))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining("DROP TABLE author");

        assertThat(database.migrate("002", REBUILD)).isFalse();
        assertThatThrownBy(() -> database.migrate("002", "DROP TABLE author"))
                .hasMessageContaining("already applied with different statements");
    }

    private List<String> rows(String query) {
        return database.query(Consistency.LINEARIZABLE, query).stream()
                .map(row -> row.values().toString())
                .toList();
    }
}
