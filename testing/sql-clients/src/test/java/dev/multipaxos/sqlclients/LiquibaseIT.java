package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import liquibase.Liquibase;
import liquibase.change.Change;
import liquibase.changelog.ChangeSet;
import liquibase.changelog.DatabaseChangeLog;
import liquibase.changelog.visitor.AbstractChangeExecListener;
import liquibase.database.Database;
import liquibase.database.jvm.JdbcConnection;
import liquibase.exception.LiquibaseException;
import liquibase.resource.ClassLoaderResourceAccessor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** Tests Liquibase's update and rollback commands with a changelog that changes columns. */
@ParameterizedClass
@MethodSource("dev.multipaxos.sqlclients.Deployment#all")
@Tag("extended")
class LiquibaseIT {
    static final String CHANGELOG = "liquibase/changelog.yaml";

    /**
     * To rebuild a table, Liquibase first renames it. These settings keep the foreign keys of other tables from
     * following the rename.
     */
    static final String SETTINGS = "foreignKeys=false&legacyAlterTable=true";

    private final Deployment deployment;
    private ConfigurableApplicationContext application;
    private JdbcTemplate jdbc;

    LiquibaseIT(Deployment deployment) {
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
    void updateContinuesOnTheNextLeader() throws SQLException, LiquibaseException {
        List<Change> interrupted = new ArrayList<>();
        try (Liquibase liquibase = liquibase(SETTINGS)) {
            liquibase.setChangeExecListener(new AbstractChangeExecListener() {
                @Override
                public void ran(Change change, ChangeSet changeSet, DatabaseChangeLog changelog, Database database) {
                    if (changeSet.getId().equals("add-rows") && interrupted.isEmpty()) {
                        deployment.deposeLeader();
                        interrupted.add(change);
                    }
                }
            });
            liquibase.update();
        }

        assertThat(interrupted).hasSize(1);
        assertUpdatedOnce(jdbc);
    }

    @Test
    void rollbackRestoresTheColumnsAndUpdateRunsAgain() throws SQLException, LiquibaseException {
        try (Liquibase liquibase = liquibase(SETTINGS)) {
            liquibase.update();
            liquibase.rollback("first-release", "");
        }

        assertThat(jdbc.queryForMap("SELECT * FROM part WHERE id = 1"))
                .isEqualTo(Map.of("id", 1, "label", "bolt", "stock", 7));
        assertThat(jdbc.queryForList("SELECT name FROM pragma_index_list('part')", String.class))
                .containsExactly("part_label");

        try (Liquibase liquibase = liquibase(SETTINGS)) {
            liquibase.update();
        }
        assertUpdatedOnce(jdbc);
    }

    @Test
    void rebuildWithForeignKeysIsRefusedAndKeepsTheReferencingRows() throws SQLException, LiquibaseException {
        try (Liquibase liquibase = liquibase("")) {
            assertThatThrownBy(liquibase::update).hasStackTraceContaining("legacy_alter_table=ON");
        }

        assertThat(jdbc.queryForList("SELECT part FROM delivery", Integer.class))
                .containsExactly(2);
    }

    static void assertUpdatedOnce(JdbcTemplate jdbc) {
        assertThat(jdbc.queryForList("SELECT id FROM databasechangelog ORDER BY orderexecuted", String.class))
                .containsExactly("create-tables", "add-rows", "tag", "rename-column", "add-column");
        assertThat(jdbc.queryForList("SELECT name || ' ' || price FROM part ORDER BY id", String.class))
                .containsExactly("bolt 5", "nut 5");
        assertThat(jdbc.queryForObject("SELECT locked FROM databasechangeloglock", Boolean.class))
                .isFalse();
        assertThat(jdbc.queryForList("SELECT part FROM delivery", Integer.class))
                .containsExactly(2);
        assertThat(jdbc.queryForList("SELECT \"table\" FROM pragma_foreign_key_list('delivery')", String.class))
                .containsExactly("part");
    }

    private Liquibase liquibase(String settings) throws SQLException, LiquibaseException {
        return new Liquibase(
                CHANGELOG,
                new ClassLoaderResourceAccessor(),
                new JdbcConnection(deployment.dataSource(settings).getConnection()));
    }
}
