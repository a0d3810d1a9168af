package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.sql.SqlDataSource;
import dev.multipaxos.sql.SqlDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;

/** Runs the examples in {@code docs/guide/sql-jdbc.md} and {@code docs/guide/sql-frameworks.md}. */
@Tag("extended")
class GuideIT {

    static class Beans {
        @Bean
        DataSource dataSource(SqlDatabase database) {
            return database.dataSource();
        }
    }

    @Test
    void the_examples_in_the_guides_work(@TempDir Path directory) throws IOException, SQLException {
        String address = Ports.freeAddresses(1).get(0);
        String url = "jdbc:multipaxos://" + address;
        try (SqlDatabase database = SqlDatabase.builder(directory)
                        .member(1, Membership.of("1=" + address))
                        .start();
                AnnotationConfigApplicationContext application = new AnnotationConfigApplicationContext()) {
            Flyway.configure()
                    .dataSource(new SqlDataSource(url + "?foreignKeys=false"))
                    .load()
                    .migrate();

            // In a member of the cluster:
            DataSource embedded = database.dataSource();

            // In any other process, with a URL such as jdbc:multipaxos://a:7001,b:7001,c:7001?tlsToken=…
            DataSource remote = new SqlDataSource(url);

            try (Connection connection = remote.getConnection();
                    PreparedStatement insert = connection.prepareStatement("INSERT INTO account(owner) VALUES(?)")) {
                insert.setString(1, "Ada");
                insert.executeUpdate();
            }

            application.getBeanFactory().registerSingleton("database", database);
            application.register(Beans.class);
            application.refresh();
            assertThat(owner(embedded)).isEqualTo("Ada");
            assertThat(owner(application.getBean(DataSource.class))).isEqualTo("Ada");
        }
    }

    private static Object owner(DataSource dataSource) {
        DSLContext sql = DSL.using(dataSource, SQLDialect.SQLITE);
        return sql.fetchSingle("SELECT owner FROM account").get(0);
    }
}
