package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.flywaydb.core.api.migration.BaseJavaMigration;
import org.flywaydb.core.api.migration.Context;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** Tests Flyway with migrations that create a trigger and rebuild a table that another table references. */
@ParameterizedClass
@MethodSource("dev.multipaxos.sqlclients.Deployment#all")
@Tag("extended")
class FlywayIT {
    /** Turns foreign keys off, because SQLite cannot otherwise rebuild a table that another table references. */
    static final String SETTINGS = "foreignKeys=false";

    private final Deployment deployment;
    private ConfigurableApplicationContext application;
    private JdbcTemplate jdbc;

    FlywayIT(Deployment deployment) {
        this.deployment = deployment;
    }

    @BeforeEach
    void start() throws SQLException {
        Applications.emptyDatabase(deployment);
        application = Applications.start(deployment, Applications.Jdbc.class);
        jdbc = application.getBean(JdbcTemplate.class);
    }

    @AfterEach
    void stop() {
        application.close();
    }

    @Test
    void migrationContinuesOnTheNextLeader() {
        Flyway flyway = flyway().javaMigrations(new V1_1__Add_tags(deployment::deposeLeader))
                .load();

        assertThat(flyway.migrate().migrationsExecuted).isEqualTo(5);

        flyway.validate();
        assertThat(flyway.migrate().migrationsExecuted).isZero();
        assertThat(jdbc.queryForList("SELECT name FROM tag", String.class)).containsExactly("before", "after");
        assertMigratedOnce(jdbc, "1", "1.1", "2", "3");
    }

    @Test
    void failedMigrationLeavesNoTrace() {
        Flyway failing = flyway().javaMigrations(new V1_1__Add_tags(() -> {
                    throw new IllegalStateException("the migration fails");
                }))
                .load();

        assertThatThrownBy(failing::migrate)
                .isInstanceOf(FlywayException.class)
                .hasRootCauseMessage("the migration fails");

        assertThat(schema()).containsExactlyInAnyOrder("flyway_schema_history", "album", "photo");
        flyway().load().migrate();
        assertMigratedOnce(jdbc, "1", "2", "3");
    }

    @Test
    void rebuildWithForeignKeysIsRefusedAndKeepsTheReferencingRows() {
        assertThatThrownBy(flywayWithForeignKeys().load()::migrate)
                .isInstanceOf(FlywayException.class)
                .hasStackTraceContaining("foreign_keys=OFF");

        assertThat(jdbc.queryForList("SELECT album FROM photo", Integer.class)).containsExactly(1, 1, 2);
    }

    @Test
    void cleanDropsEverythingAndMigrationsRunAgain() {
        Flyway flyway = flyway().load();
        flyway.migrate();

        flywayWithForeignKeys().cleanDisabled(false).load().clean();

        assertThat(schema()).isEmpty();
        flyway.migrate();
        assertMigratedOnce(jdbc, "1", "2", "3");
    }

    static void assertMigratedOnce(JdbcTemplate jdbc, String... versions) {
        assertThat(jdbc.queryForList("SELECT version FROM flyway_schema_history WHERE version NOT NULL", String.class))
                .containsExactly(versions);
        jdbc.update("INSERT INTO photo (album) VALUES (1)");
        assertThat(jdbc.queryForList("SELECT summary FROM album_summary", String.class))
                .containsExactly("Alps; 2026: 3", "Untitled: 1");
        jdbc.update("DELETE FROM album WHERE id = 1");
        assertThat(jdbc.queryForList("SELECT album FROM photo", Integer.class)).containsExactly(2);
    }

    private List<String> schema() {
        return jdbc.queryForList(
                "SELECT DISTINCT tbl_name FROM sqlite_master WHERE name NOT LIKE 'sqlite%'", String.class);
    }

    private FluentConfiguration flyway() {
        return Flyway.configure().dataSource(deployment.dataSource(SETTINGS)).locations("classpath:flyway");
    }

    private FluentConfiguration flywayWithForeignKeys() {
        return flyway().dataSource(application.getBean(DataSource.class));
    }

    /**
     * A migration that runs an action in the middle of its transaction. Flyway reads the version from the class name.
     */
    private static final class V1_1__Add_tags extends BaseJavaMigration {
        private final Runnable action;

        V1_1__Add_tags(Runnable action) {
            this.action = action;
        }

        @Override
        public void migrate(Context context) throws SQLException {
            try (Statement statement = context.getConnection().createStatement()) {
                statement.execute("CREATE TABLE tag (name TEXT)");
                statement.execute("INSERT INTO tag VALUES ('before')");
                action.run();
                statement.execute("INSERT INTO tag VALUES ('after')");
            }
        }
    }
}
