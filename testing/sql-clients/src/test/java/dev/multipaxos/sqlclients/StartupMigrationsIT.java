package dev.multipaxos.sqlclients;

import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** Tests the Spring Boot properties that run migrations when an application starts. */
@Tag("extended")
class StartupMigrationsIT {

    @AutoConfigured("FlywayAutoConfiguration")
    static class WithFlyway {}

    @AutoConfigured("LiquibaseAutoConfiguration")
    static class WithLiquibase {}

    private final ProcessCluster cluster = ProcessCluster.SHARED;
    private final JdbcTemplate jdbc = new JdbcTemplate(cluster.dataSource(""));

    @BeforeEach
    void emptyDatabase() throws SQLException {
        Applications.emptyDatabase(cluster);
    }

    @Test
    void flywayMigratesOnceWhenThreeApplicationsStartTogether() {
        Runnable start = () -> Applications.start(
                        cluster,
                        WithFlyway.class,
                        "spring.flyway.locations=classpath:flyway",
                        "spring.flyway.url=${spring.datasource.url}?" + FlywayIT.SETTINGS,
                        "spring.flyway.driver-class-name=dev.multipaxos.sql.SqlDriver")
                .close();

        CompletableFuture.allOf(Stream.generate(
                                () -> CompletableFuture.runAsync(start, task -> new Thread(task).start()))
                        .limit(3)
                        .toArray(CompletableFuture<?>[]::new))
                .join();

        FlywayIT.assertMigratedOnce(jdbc, "1", "2", "3");
    }

    @Test
    void liquibaseUsesItsOwnConnectionSettings() {
        Applications.start(
                        cluster,
                        WithLiquibase.class,
                        "spring.liquibase.change-log=classpath:" + LiquibaseIT.CHANGELOG,
                        "spring.liquibase.url=${spring.datasource.url}?" + LiquibaseIT.SETTINGS,
                        "spring.liquibase.driver-class-name=dev.multipaxos.sql.SqlDriver")
                .close();

        LiquibaseIT.assertUpdatedOnce(jdbc);
    }
}
