package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import java.sql.SQLException;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.sql.init.AbstractScriptDatabaseInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.session.jdbc.JdbcIndexedSessionRepository;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests Spring Session's JDBC repository with the SQLite schema scripts in its jar. */
@ParameterizedClass
@MethodSource("dev.multipaxos.sqlclients.Deployment#all")
@Tag("extended")
class SpringSessionIT {
    private final Deployment deployment;
    private ConfigurableApplicationContext application;
    private JdbcTemplate jdbc;
    private JdbcIndexedSessionRepository repository;

    SpringSessionIT(Deployment deployment) {
        this.deployment = deployment;
    }

    @BeforeEach
    void start() throws SQLException, ReflectiveOperationException {
        Applications.emptyDatabase(deployment);
        application =
                Applications.start(deployment, Applications.Jdbc.class, "spring.session.jdbc.initialize-schema=always");
        DataSource dataSource = application.getBean(DataSource.class);
        // Spring Boot detects the database, and selects schema-sqlite.sql.
        schemaInitializer(dataSource).initializeDatabase();
        jdbc = application.getBean(JdbcTemplate.class);
        repository =
                new JdbcIndexedSessionRepository(jdbc, new TransactionTemplate(new JdbcTransactionManager(dataSource)));
    }

    /** Creates the initializer that Spring Boot configures only in a web application. */
    private AbstractScriptDatabaseInitializer schemaInitializer(DataSource dataSource)
            throws ReflectiveOperationException {
        String prefix = Applications.IS_SPRING_BOOT_3
                ? "org.springframework.boot.autoconfigure.session."
                : "org.springframework.boot.session.jdbc.autoconfigure.";
        Object properties = Binder.get(application.getEnvironment())
                .bindOrCreate("spring.session.jdbc", Class.forName(prefix + "JdbcSessionProperties"));
        return Class.forName(prefix + "JdbcSessionDataSourceScriptDatabaseInitializer")
                .asSubclass(AbstractScriptDatabaseInitializer.class)
                .getConstructor(DataSource.class, properties.getClass())
                .newInstance(dataSource, properties);
    }

    @AfterEach
    void stop() {
        application.close();
    }

    @Test
    void sessionsAreSavedAndFoundAcrossAFailover() throws InterruptedException {
        Map<Integer, String> ids = new ConcurrentHashMap<>();

        Workload.Outcome outcome = Workload.runWithFailover(deployment, number -> {
            ids.put(number, logIn(repository, "user " + number));
            addToCart(repository, ids.get(number), number);
        });

        assertThat(outcome.conflicts()).isEmpty();
        assertThat(count("spring_session")).isEqualTo(ids.size());
        ids.forEach((number, id) -> {
            Map<String, ? extends Session> found = repository.findByPrincipalName("user " + number);
            assertThat(found).containsOnlyKeys(id);
            assertThat(found.get(id).<Integer>getAttribute("cart")).isEqualTo(number);
        });
    }

    @Test
    void deletedAndExpiredSessionsLoseTheirAttributes() {
        String deleted = logIn(repository, "Ada");
        expire(repository, logIn(repository, "Bob"));
        String active = logIn(repository, "Cy");

        repository.deleteById(deleted);
        repository.cleanUpExpiredSessions();

        assertThat(jdbc.queryForList("SELECT session_id FROM spring_session", String.class))
                .containsExactly(active);
        assertThat(count("spring_session_attributes")).isEqualTo(1);
    }

    @Test
    void dropScriptRemovesTheSchema() {
        logIn(repository, "Ada");

        new ResourceDatabasePopulator(new ClassPathResource("org/springframework/session/jdbc/schema-drop-sqlite.sql"))
                .execute(application.getBean(DataSource.class));

        assertThat(count("sqlite_master WHERE tbl_name LIKE 'spring%'")).isZero();
    }

    private int count(String rows) {
        return jdbc.queryForObject("SELECT count(*) FROM " + rows, Integer.class);
    }

    private static <S extends Session> String logIn(SessionRepository<S> repository, String user) {
        S session = repository.createSession();
        session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, user);
        repository.save(session);
        return session.getId();
    }

    private static <S extends Session> void addToCart(SessionRepository<S> repository, String id, int item) {
        S session = repository.findById(id);
        session.setAttribute("cart", item);
        repository.save(session);
    }

    private static <S extends Session> void expire(SessionRepository<S> repository, String id) {
        S session = repository.findById(id);
        session.setLastAccessedTime(Instant.EPOCH);
        repository.save(session);
    }
}
