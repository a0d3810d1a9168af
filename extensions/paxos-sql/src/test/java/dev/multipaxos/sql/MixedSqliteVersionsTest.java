package dev.multipaxos.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.testkit.MemoryStorage;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a cluster whose member 1 has SQLite 3.54, in a child process, while the others have the current version. */
@Tag("slow")
class MixedSqliteVersionsTest {
    /** SQLite 3.54 counts the child 1 as a child of the parent '1', and so refuses this. Later versions do not. */
    private static final String DELETE = "DELETE FROM parent WHERE +id > 2";

    private int requests;

    @Test
    void all_members_have_the_outcome_of_the_leaders_version(@TempDir Path directory) throws SQLException {
        assertThat(OlderSqlite.loadedVersion()).isNotEqualTo(OlderSqlite.VERSION);
        List<String> addresses = Ports.freeAddresses(3);
        try (ChildProcess older = OlderSqlite.java(OlderMember.class)
                        .arguments(directory.toString())
                        .arguments(addresses)
                        .start();
                SqlDatabase second = start(directory, 2, addresses);
                SqlDatabase third = start(directory, 3, addresses)) {
            assertThat(older.awaitOutput("started with SQLite (.*)").group(1)).isEqualTo(OlderSqlite.VERSION);
            second.migrate("1", """
                    CREATE TABLE parent(id UNIQUE);
                    CREATE TABLE child(id INTEGER REFERENCES parent(id) ON DELETE CASCADE);
                    INSERT INTO parent VALUES(1), ('1'), (3);
                    INSERT INTO child VALUES(1);
                    """);

            makeLeader(second, 1);
            assertThatThrownBy(() -> second.transact(sql -> sql.update(DELETE)))
                    .isInstanceOf(SqlException.Constraint.class)
                    .hasMessageContaining("FOREIGN KEY");
            assertAllHave("1,'1',3 and 1", older, second, third);

            makeLeader(second, 2);
            second.transact(sql -> sql.update(DELETE));
            assertAllHave("1 and 1", older, second, third);

            // Both versions accept the next deletion, but only the current one cascades to the child.
            second.migrate("2", """
                    DROP TABLE child;
                    DROP TABLE parent;
                    CREATE TABLE parent(id TEXT UNIQUE);
                    CREATE TABLE child(id REFERENCES parent(id) ON DELETE CASCADE);
                    INSERT INTO parent VALUES('1'), ('2'), ('3');
                    INSERT INTO child VALUES(1), (2);
                    """);
            second.transact(sql -> sql.update("DELETE FROM parent WHERE id = '1'"));
            assertAllHave("'2','3' and 2", older, second, third);

            makeLeader(second, 1);
            second.transact(sql -> sql.update("DELETE FROM parent WHERE id = '2'"));
            assertAllHave("'3' and 2", older, second, third);
        }
    }

    private void assertAllHave(String keys, ChildProcess older, SqlDatabase second, SqlDatabase third) {
        String query = "SELECT (SELECT group_concat(quote(id) ORDER BY rowid) FROM parent) || ' and '"
                + " || (SELECT group_concat(quote(id) ORDER BY rowid) FROM child) AS keys";
        assertThat(second.query(Consistency.LINEARIZABLE, query).getFirst().getString("keys"))
                .isEqualTo(keys);
        String request = "contents " + ++requests;
        older.send(request);
        assertThat(older.awaitOutput(request + ": (.*)").group(1))
                .isEqualTo(ReferenceDatabase.contents(second).toString())
                .isEqualTo(ReferenceDatabase.contents(third).toString());
    }

    private static void makeLeader(SqlDatabase member, int id) {
        Await.until("the leadership of member " + id, () -> {
            try {
                member.node().transferLeadership(id).join();
                return true;
            } catch (CompletionException e) {
                assertThat(e).hasCauseInstanceOf(PaxosException.Unavailable.class);
                return false;
            }
        });
    }

    private static SqlDatabase start(Path directory, int id, List<String> addresses) {
        return SqlDatabase.builder(directory.resolve("member-" + id))
                .member(id, Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2)))
                .node(node -> node.storage(new MemoryStorage()).timing(Trio.STABLE))
                .start();
    }

    /** Runs member 1, and prints its rows for each line of its input. */
    static final class OlderMember {
        private OlderMember() {}

        public static void main(String[] arguments) throws IOException, SQLException {
            try (SqlDatabase member =
                            start(Path.of(arguments[0]), 1, List.of(arguments).subList(1, 4));
                    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
                System.out.println("started with SQLite " + OlderSqlite.loadedVersion());
                for (String line = in.readLine(); line != null; line = in.readLine()) {
                    System.out.println(line + ": " + ReferenceDatabase.contents(member));
                }
            }
        }
    }
}
