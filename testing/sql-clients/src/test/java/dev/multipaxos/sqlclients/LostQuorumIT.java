package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.SQLExceptionOverride;
import java.sql.SQLException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionSystemException;

/** Tests what Spring and HikariCP do when a commit cannot reach a majority of members. */
@Tag("extended")
class LostQuorumIT {
    private static final String NO_EFFECT = "08006";
    private static final int ATTEMPTS = 3;

    private final ProcessCluster cluster = ProcessCluster.SHARED;

    /** Tells HikariCP that a connection remains usable after the cluster has failed to respond. */
    public static final class KeepConnections implements SQLExceptionOverride {
        @java.lang.Override
        public Override adjudicate(SQLException e) {
            return "08006".equals(e.getSQLState()) || "08007".equals(e.getSQLState())
                    ? Override.DO_NOT_EVICT
                    : Override.CONTINUE_EVICT;
        }
    }

    @Test
    void defaultPoolClosesTheConnectionSoSpringReportsItsFailedRollback() throws SQLException {
        assertThat(commitWithoutQuorum())
                .isInstanceOf(TransactionSystemException.class)
                .hasRootCauseMessage("Connection is closed");
    }

    @Test
    void poolThatKeepsTheConnectionLetsSpringReportTheUnknownOutcome() throws SQLException {
        String keeps = "spring.datasource.hikari.exception-override-class-name=" + KeepConnections.class.getName();
        Throwable failure = commitWithoutQuorum(keeps);
        // After a stall, the leader may step down before the commit arrives. The outcome is then known.
        for (int attempt = 1; attempt < ATTEMPTS && Workload.sqlState(failure).equals(NO_EFFECT); attempt++) {
            failure = commitWithoutQuorum(keeps);
        }

        assertThat(failure)
                .isInstanceOf(DataAccessResourceFailureException.class)
                .extracting(Workload::sqlState)
                .isEqualTo("08007");
    }

    /** {@return the failure of the commit} This method also checks atomicity, and that the pool recovers. */
    private Throwable commitWithoutQuorum(String... properties) throws SQLException {
        Applications.emptyDatabase(cluster);
        String[] withDefaultTimeout = Stream.concat(
                        Stream.of(properties), Stream.of(ProcessCluster.TIMEOUT_PROPERTY + "=10s"))
                .toArray(String[]::new);
        try (ConfigurableApplicationContext application =
                Applications.start(cluster, Applications.Jdbc.class, withDefaultTimeout)) {
            JdbcTemplate jdbc = application.getBean(JdbcTemplate.class);
            PlatformTransactionManager transactions = new JdbcTransactionManager(jdbc.getDataSource());
            jdbc.execute("CREATE TABLE payment (name TEXT)");
            TransactionStatus open = transactions.getTransaction(TransactionDefinition.withDefaults());
            jdbc.update("INSERT INTO payment VALUES ('first half')");
            jdbc.update("INSERT INTO payment VALUES ('second half')");

            Throwable failure = cluster.withoutQuorum(() -> catchThrowable(() -> transactions.commit(open)));

            cluster.awaitHealthy();
            jdbc.update("INSERT INTO payment VALUES ('later')");
            String payments = String.join(", ", jdbc.queryForList("SELECT name FROM payment", String.class));
            assertThat(payments).isIn("later", "first half, second half, later");
            if (Workload.sqlState(failure).equals(NO_EFFECT)) {
                assertThat(payments).isEqualTo("later");
            }
            return failure;
        }
    }
}
