package dev.multipaxos.sqlclients;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Starts Spring Boot applications, so that each framework is configured as it is in a typical application. */
final class Applications {
    static final boolean IS_SPRING_BOOT_3 = SpringBootVersion.getVersion().startsWith("3.");

    static {
        System.setProperty(LoggingSystem.SYSTEM_PROPERTY, LoggingSystem.NONE);
        System.setProperty("org.jooq.no-logo", "true");
        System.setProperty("org.jooq.no-tips", "true");
        System.setProperty("liquibase.analytics.enabled", "false"); // Otherwise Liquibase contacts its vendor.
        Logger.getLogger("").setLevel(Level.WARNING);
    }

    @AutoConfigured({"DataSourceAutoConfiguration", "JdbcTemplateAutoConfiguration"})
    static class Jdbc {}

    private Applications() {}

    /** Starts an application with a data source, a {@link JdbcTemplate}, and the beans of a configuration class. */
    static ConfigurableApplicationContext start(Deployment deployment, Class<?> configuration, String... properties) {
        ApplicationContextInitializer<GenericApplicationContext> connect = deployment::connect;
        return new SpringApplicationBuilder(Jdbc.class, configuration)
                .bannerMode(Banner.Mode.OFF)
                .initializers(connect)
                .properties(properties)
                .run();
    }

    /** Drops all tables and views that earlier tests have created. */
    static void emptyDatabase(Deployment deployment) throws SQLException {
        deployment.awaitHealthy();
        try (ConfigurableApplicationContext application = start(deployment, Jdbc.class);
                Connection connection = application.getBean(DataSource.class).getConnection()) {
            JdbcTemplate jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
            jdbc.execute("PRAGMA foreign_keys = OFF");
            List<String> drops = jdbc.queryForList(
                    "SELECT format('DROP %s \"%w\"', type, name) FROM sqlite_master"
                            + " WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite%'",
                    String.class);
            drops.forEach(jdbc::execute);
        }
    }
}
