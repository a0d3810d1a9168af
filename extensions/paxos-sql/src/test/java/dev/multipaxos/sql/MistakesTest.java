package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.testkit.LocalNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application's mistakes do not harm a healthy member. */
class MistakesTest {

    private static SqlDatabase.Builder alone(Path directory) {
        LocalNetwork network = new LocalNetwork(1);
        return SqlDatabase.builder(directory)
                .member(1, Membership.of("1=local:1"))
                .node(node -> node.transport(network.transport(1)));
    }

    @Test
    void starting_a_member_twice_does_not_stop_the_first_instance(@TempDir Path directory) {
        SqlDatabase.Builder builder = alone(directory);
        try (SqlDatabase database = builder.start()) {
            assertThatThrownBy(builder::start)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("create a new builder");
            assertThatThrownBy(() -> alone(directory).start()).isInstanceOf(PaxosException.class);
            assertThat(database.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY)"))
                    .isTrue();
        }
    }

    @Test
    void closing_the_database_inside_a_transaction_aborts_the_transaction(@TempDir Path directory) throws Exception {
        SqlDatabase database = alone(directory).start();
        database.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY)");
        assertThatThrownBy(() -> database.transact(sql -> {
                    sql.update("INSERT INTO t VALUES(1)");
                    database.close();
                    return sql.update("INSERT INTO t VALUES(2)");
                }))
                .isInstanceOfSatisfying(
                        PaxosException.NodeStopped.class,
                        stopped -> assertThat(stopped.mayHaveBeenApplied()).isFalse());
        database.close();
        try (SqlDatabase again = alone(directory).start()) {
            assertThat(again.query(Consistency.LINEARIZABLE, "SELECT * FROM t")).isEmpty();
        }
    }
}
