package dev.multipaxos.sql.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.SqlException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScriptsTest {
    @TempDir
    private Path directory;

    private LocalCluster cluster;

    @BeforeEach
    void start() {
        cluster = new LocalCluster(directory, 1);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void run(String script) throws IOException {
        cluster.first().runScript(Files.writeString(directory.resolve("script.sql"), script));
    }

    @Test
    void a_dump_loads_with_its_sequences_triggers_and_escapes() throws IOException {
        run("""
                PRAGMA foreign_keys=OFF;
                BEGIN TRANSACTION;
                CREATE TABLE child(id INTEGER PRIMARY KEY AUTOINCREMENT, parent REFERENCES parent, note);
                INSERT INTO child VALUES(1,7,unistr('a\\u000ab'));
                INSERT INTO child VALUES(2,7,replace('c\\nd','\\n',char(10)));
                CREATE TABLE parent(id INTEGER PRIMARY KEY);
                ANALYZE sqlite_schema;
                INSERT INTO sqlite_stat1 VALUES('child',NULL,'2');
                PRAGMA writable_schema=ON;
                CREATE TABLE IF NOT EXISTS sqlite_sequence(name,seq);
                DELETE FROM sqlite_sequence;
                INSERT INTO sqlite_sequence VALUES('child',41);
                CREATE TRIGGER adopt AFTER INSERT ON child BEGIN INSERT INTO parent VALUES(new.id); END;
                PRAGMA writable_schema=OFF;
                COMMIT;
                VACUUM;
                INSERT INTO child(note) VALUES('e')""");

        assertThat(cluster.column("SELECT id || note FROM child")).containsExactly("1a\nb", "2c\nd", "42e");
        assertThat(cluster.column("SELECT id FROM parent")).containsExactly("42");
    }

    @Test
    void foreign_keys_are_off_until_the_script_switches_them_on() {
        assertThatThrownBy(() -> run("""
                        CREATE TABLE parent(id INTEGER PRIMARY KEY);
                        CREATE TABLE child(parent REFERENCES parent);
                        INSERT INTO child VALUES(1);
                        PRAGMA foreign_keys = ON;
                        INSERT INTO child VALUES(2);"""))
                .isInstanceOf(SqlException.Constraint.class)
                .hasMessageContaining("script.sql, line 5: FOREIGN KEY");
        assertThat(cluster.column("SELECT parent FROM child")).containsExactly("1");
    }

    @Test
    @Tag("slow")
    void an_error_stops_the_script_and_keeps_the_statements_before_it() {
        StringBuilder script = new StringBuilder("CREATE TABLE t(n UNIQUE);\n");
        for (int n = 2; n <= 12_000; n++) {
            script.append("INSERT INTO t VALUES(").append(n == 11_000 ? 2 : n).append(");\n");
        }
        assertThatThrownBy(() -> run(script.toString()))
                .hasMessageContaining("script.sql, line 11000: UNIQUE")
                .hasMessageContaining("earlier statements have taken effect");
        assertThat(cluster.column("SELECT count(*) || ' ' || max(n) FROM t")).containsExactly("10998 10999");
    }

    @Test
    void an_error_in_a_transaction_rolls_back_only_that_transaction() {
        assertThatThrownBy(() -> run("CREATE TABLE t(n);\nBEGIN;\nINSERT INTO t VALUES(1);\nINSERT INTO u VALUES(1);"))
                .hasMessageContaining("line 4: no such table: u")
                .hasMessageContaining("The transaction that begins at line 2 was rolled back");
        assertThat(cluster.column("SELECT n FROM t")).isEmpty();
    }

    @Test
    void a_truncated_or_incomplete_dump_is_an_error_but_a_deliberate_rollback_is_not() throws IOException {
        String dump = "CREATE TABLE IF NOT EXISTS t(n);\nBEGIN;\nINSERT INTO t VALUES(1);\n";
        assertThatThrownBy(() -> run(dump)).hasMessageContaining("line 2: the script ends without committing");
        assertThatThrownBy(() -> run(dump + "ROLLBACK; -- due to errors\n"))
                .hasMessageContaining("line 4: the dump ends with ROLLBACK");
        run(dump + "ROLLBACK;\n");
        assertThat(cluster.column("SELECT n FROM t")).isEmpty();
    }

    @Test
    void supported_dot_commands_run_and_an_unsupported_one_is_refused() throws IOException {
        Path other = Files.writeString(directory.resolve("other file.sql"), "INSERT INTO t VALUES(1)");
        run(".mode box\nCREATE TABLE t(n);\n.read '" + other + "'\nSELECT * FROM t;\n.quit\nDROP TABLE t;");
        assertThatThrownBy(() -> run("INSERT INTO t VALUES(2);\n.import a.csv t\nDROP TABLE t;"))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining("line 2: the dot command .import");
        assertThatThrownBy(() -> run(".read '" + directory.resolve("script.sql") + "'"))
                .hasMessageContaining("reads itself");
        assertThat(cluster.column("SELECT n FROM t")).containsExactly("1", "2");
    }

    @Test
    void unreadable_input_is_reported_with_its_line_and_earlier_statements_take_effect() throws IOException {
        Path latin = Files.writeString(
                directory.resolve("latin.sql"),
                "CREATE TABLE t(n);\nINSERT INTO t\nVALUES('café');",
                StandardCharsets.ISO_8859_1);
        assertThatThrownBy(() -> cluster.first().runScript(latin))
                .hasMessageContaining("latin.sql, line 3: the line is not valid UTF-8");
        assertThatThrownBy(() -> run("INSERT INTO sqlite_schema(type,name,tbl_name,rootpage,sql)"
                        + "VALUES('table','f','f',0,'CREATE VIRTUAL TABLE f USING fts5(a)');"))
                .hasMessageContaining("line 1")
                .hasMessageContaining("Virtual tables are not supported");
        assertThatThrownBy(() -> run("DROP\u00A0TABLE t;")).hasMessageContaining("no-break spaces");
        assertThatThrownBy(() -> cluster.first().runScript(directory.resolve("missing.sql")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("missing.sql does not exist");
        assertThat(cluster.column("SELECT n FROM t")).isEmpty();
    }

    @Test
    void a_script_can_read_the_schema_table() throws IOException {
        run("CREATE TABLE t(name); SELECT * FROM sqlite_schema; INSERT INTO t SELECT name FROM sqlite_master;");
        assertThat(cluster.column("SELECT name FROM t")).containsExactly("t");
    }
}
