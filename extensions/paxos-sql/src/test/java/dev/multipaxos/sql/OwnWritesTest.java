package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A caller gets the result of a write before SQLite has committed the slot that contains the write. The caller's next
 * read must nevertheless see the write.
 */
class OwnWritesTest {

    @Test
    void a_local_read_sees_the_writes_made_through_the_same_member(@TempDir Path directory) {
        try (Trio trio = new Trio(directory)) {
            SqlDatabase database = trio.member(2);
            database.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
            database.transact(sql -> sql.update("INSERT INTO t VALUES(1, 0)"));
            for (long i = 1; i <= 40; i++) {
                database.transact(sql -> sql.update("UPDATE t SET v = v + 1"));
                assertThat(database.query(Consistency.LOCAL, "SELECT v FROM t")
                                .get(0)
                                .getLong("v"))
                        .isEqualTo(i);
            }
        }
    }
}
