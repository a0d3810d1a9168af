package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.multipaxos.fixtures.Await;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests a pool without auto-commit, which ends no transaction after its own statements. */
@Tag("extended")
class HikariIT {
    private static final int POOL_SIZE = 4;

    @ParameterizedTest
    @MethodSource("dev.multipaxos.sqlclients.Deployment#all")
    void the_statements_of_the_pool_neither_block_writers_nor_fix_a_snapshot(Deployment deployment)
            throws SQLException {
        deployment.awaitHealthy();
        Applications.emptyDatabase(deployment);
        HikariConfig config = new HikariConfig();
        // In immediate mode no reader gives way, so a test query that took the lock would make the writer fail.
        config.setDataSource(deployment.dataSource("transactionMode=immediate&lockTimeout=5s"));
        config.setAutoCommit(false);
        config.setConnectionTestQuery("SELECT 1");
        config.setConnectionInitSql("PRAGMA journal_mode = WAL");
        config.setMaximumPoolSize(POOL_SIZE);
        try (Connection writer = deployment.dataSource("lockTimeout=5s").getConnection();
                Statement writes = writer.createStatement()) {
            writes.execute("CREATE TABLE item(stock); INSERT INTO item VALUES(0)");
            try (HikariDataSource pool = new HikariDataSource(config)) {
                Await.until("a full pool", () -> pool.getHikariPoolMXBean().getIdleConnections() == POOL_SIZE);
                borrowAll(pool, writes, POOL_SIZE);
            }
        }
    }

    /** Borrows each connection of the pool, after a write that it must see. */
    private static void borrowAll(HikariDataSource pool, Statement writes, int left) throws SQLException {
        writes.execute("UPDATE item SET stock = " + left);
        try (Connection borrowed = pool.getConnection()) {
            try (Statement statement = borrowed.createStatement();
                    ResultSet rows = statement.executeQuery("SELECT stock FROM item")) {
                assertThat(rows.next()).isTrue();
                assertThat(rows.getInt(1)).isEqualTo(left);
            }
            borrowed.commit();
            if (left > 1) {
                borrowAll(pool, writes, left - 1);
            }
        }
    }
}
