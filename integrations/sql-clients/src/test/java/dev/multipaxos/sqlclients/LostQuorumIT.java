package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;

/** Tests what Spring and HikariCP do when a commit cannot reach a majority of members. */
class LostQuorumIT {
    private final ProcessCluster cluster = ProcessCluster.SHARED;

    @Test
    void commitReportsAnUnknownOutcomeAndThePoolRecovers() throws SQLException {
        Applications.emptyDatabase(cluster);
        try (ConfigurableApplicationContext application = Applications.start(
                cluster, Applications.Jdbc.class, "spring.datasource.hikari.data-source-properties.timeout=4s")) {
            JdbcTemplate jdbc = application.getBean(JdbcTemplate.class);
            PlatformTransactionManager transactions = new JdbcTransactionManager(jdbc.getDataSource());
            jdbc.execute("CREATE TABLE payment (name TEXT)");
            TransactionStatus open = transactions.getTransaction(TransactionDefinition.withDefaults());
            jdbc.update("INSERT INTO payment VALUES ('first half')");
            jdbc.update("INSERT INTO payment VALUES ('second half')");

            cluster.withoutQuorum(() -> assertThatThrownBy(() -> transactions.commit(open))
                    .isInstanceOf(DataAccessResourceFailureException.class)
                    .extracting(Workload::sqlState)
                    .isEqualTo("08007"));

            cluster.awaitHealthy();
            jdbc.update("INSERT INTO payment VALUES ('later')");
            assertThat(String.join(", ", jdbc.queryForList("SELECT name FROM payment", String.class)))
                    .isIn("later", "first half, second half, later");
        }
    }
}
