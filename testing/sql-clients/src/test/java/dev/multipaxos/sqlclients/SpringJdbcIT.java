package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.SimpleJdbcInsert;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests {@link JdbcTemplate} and Spring's transaction management. */
@ParameterizedClass
@MethodSource("dev.multipaxos.sqlclients.Deployment#all")
@Tag("extended")
class SpringJdbcIT {
    private static final int BALANCE = 1_000_000;

    @Import(Bank.class)
    @AutoConfigured({
        "DataSourceTransactionManagerAutoConfiguration",
        "TransactionAutoConfiguration",
        "DataSourceInitializationAutoConfiguration"
    })
    static class Application {}

    private static ConfigurableApplicationContext application;

    private final Deployment deployment;
    private final JdbcTemplate jdbc = application.getBean(JdbcTemplate.class);
    private final Bank bank = application.getBean(Bank.class);

    SpringJdbcIT(Deployment deployment) {
        this.deployment = deployment;
    }

    @BeforeParameterizedClassInvocation
    static void start(Deployment deployment) throws SQLException {
        Applications.emptyDatabase(deployment);
        application = Applications.start(
                deployment,
                Application.class,
                "spring.sql.init.mode=always",
                "spring.sql.init.schema-locations=classpath:spring-jdbc.sql");
    }

    @AfterParameterizedClassInvocation
    static void stop() {
        application.close();
    }

    @BeforeEach
    void openAccounts() {
        jdbc.update("INSERT INTO account VALUES (1, ?), (2, ?)", BALANCE, BALANCE);
    }

    @AfterEach
    void deleteRows() {
        jdbc.batchUpdate("DELETE FROM transfer", "DELETE FROM account", "DELETE FROM customer");
    }

    @Test
    void contendedTransfersTakeEffectExactlyOnceAcrossAFailover() throws InterruptedException {
        Workload.Outcome outcome = Workload.runWithFailover(deployment, number -> {
            assertThat(bank.total()).isEqualTo(2 * BALANCE);
            bank.transfer(number, 1, 2, 3);
        });

        assertThat(jdbc.queryForList("SELECT operation FROM transfer", Integer.class))
                .containsExactlyInAnyOrderElementsOf(outcome.acknowledged());
        assertThat(bank.balance(1))
                .isEqualTo(BALANCE - 3 * outcome.acknowledged().size());
        assertThat(bank.total()).isEqualTo(2 * BALANCE);
    }

    @Test
    void openTransactionWithASavepointContinuesOnTheNextLeader() {
        deployment.awaitHealthy();
        transaction().executeWithoutResult(outer -> {
            bank.transfer(1, 1, 2, 10);
            transaction(TransactionDefinition.PROPAGATION_NESTED).executeWithoutResult(nested -> {
                bank.transfer(2, 1, 2, 200);
                deployment.deposeLeader();
                assertThat(bank.balance(2)).isEqualTo(BALANCE + 210);
                nested.setRollbackOnly();
            });
            bank.transfer(3, 1, 2, 3_000);
        });

        assertThat(jdbc.queryForList("SELECT operation FROM transfer", Integer.class))
                .containsExactly(1, 3);
        assertThat(bank.balance(2)).isEqualTo(BALANCE + 3_010);
    }

    @Test
    void openTransactionConflictsIfTheNextLeaderChangesWhatItRead() {
        deployment.awaitHealthy();
        assertThatThrownBy(() -> transaction().executeWithoutResult(status -> {
                    bank.transfer(1, 1, 2, 10);
                    deployment.deposeLeader();
                    CompletableFuture.runAsync(() -> bank.transfer(2, 1, 2, 200))
                            .join();
                }))
                .isInstanceOf(ConcurrencyFailureException.class)
                .extracting(Workload::sqlState)
                .isEqualTo("40001");

        assertThat(jdbc.queryForList("SELECT operation FROM transfer", Integer.class))
                .containsExactly(2);
        assertThat(bank.balance(2)).isEqualTo(BALANCE + 200);
    }

    @Test
    void failedNestedTransactionLeavesTheOuterOneIntact() {
        transaction().executeWithoutResult(outer -> {
            addCustomer("Ada");
            assertThatThrownBy(() -> transaction(TransactionDefinition.PROPAGATION_NESTED)
                            .executeWithoutResult(nested -> {
                                addCustomer("Bob");
                                addCustomer("Ada");
                            }))
                    .isInstanceOf(DuplicateKeyException.class);
            transaction(TransactionDefinition.PROPAGATION_NESTED).executeWithoutResult(nested -> addCustomer("Cy"));
        });

        assertThat(customers()).containsExactly("Ada", "Cy");
    }

    @Test
    void exceptionRollsTheTransactionBack() {
        assertThatThrownBy(() -> bank.transfer(1, 1, 3, 10)).isInstanceOf(DataAccessException.class);

        assertThat(bank.balance(1)).isEqualTo(BALANCE);
    }

    @Test
    void readOnlyTransactionKeepsItsSnapshotAndDoesNotBlockWriters() {
        TransactionTemplate readOnly = transaction();
        readOnly.setReadOnly(true);
        readOnly.executeWithoutResult(status -> {
            assertThat(bank.balance(1)).isEqualTo(BALANCE);
            CompletableFuture.runAsync(() -> bank.transfer(1, 1, 2, 10)).join();
            assertThat(bank.balance(2)).isEqualTo(BALANCE);
            assertThatThrownBy(() -> addCustomer("Ada"))
                    .extracting(Workload::sqlState)
                    .isEqualTo("25006");
        });

        assertThat(bank.balance(2)).isEqualTo(BALANCE + 10);
        assertThat(customers()).isEmpty();
    }

    @Test
    void newReadOnlyTransactionRunsInsideAWriteTransaction() {
        TransactionTemplate inner = transaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        inner.setReadOnly(true);
        transaction().executeWithoutResult(outer -> {
            addCustomer("Ada");
            inner.executeWithoutResult(status -> assertThat(customers()).isEmpty());
        });

        assertThat(customers()).containsExactly("Ada");
    }

    @Test
    void newWriteTransactionWaitsForTheOuterOneUntilItsTimeout() {
        TransactionTemplate inner = transaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        inner.setTimeout(1);
        transaction().executeWithoutResult(outer -> {
            addCustomer("Ada");
            assertThatThrownBy(() -> inner.executeWithoutResult(status -> addCustomer("Bob")))
                    .isInstanceOf(QueryTimeoutException.class);
        });

        assertThat(customers()).containsExactly("Ada");
    }

    @Test
    void everyIsolationLevelIsAccepted() {
        for (int level : List.of(
                TransactionDefinition.ISOLATION_READ_UNCOMMITTED,
                TransactionDefinition.ISOLATION_READ_COMMITTED,
                TransactionDefinition.ISOLATION_REPEATABLE_READ,
                TransactionDefinition.ISOLATION_SERIALIZABLE)) {
            TransactionTemplate template = transaction();
            template.setIsolationLevel(level);
            template.executeWithoutResult(status -> addCustomer("level " + level));
        }

        assertThat(customers()).hasSize(4);
    }

    @Test
    void batchReportsItsCountsAndInsertReturnsItsKey() {
        List<Object[]> rows = IntStream.range(0, 500)
                .mapToObj(i -> new Object[] {"customer " + i, i % 2 == 0 ? null : "note"})
                .toList();
        assertThat(jdbc.batchUpdate("INSERT INTO customer (name, note) VALUES (?, ?)", rows))
                .hasSize(500)
                .containsOnly(1);

        Number key = new SimpleJdbcInsert(jdbc)
                .withTableName("customer")
                .usingGeneratedKeyColumns("id")
                .executeAndReturnKey(Map.of("name", "Ada"));

        assertThat(jdbc.queryForObject("SELECT name FROM customer WHERE id = ?", String.class, key))
                .isEqualTo("Ada");
        assertThat(jdbc.queryForObject("SELECT count(note) FROM customer", Integer.class))
                .isEqualTo(250);
    }

    @Test
    void errorsAreTranslatedToSpringsExceptions() {
        addCustomer("Ada");

        assertThatThrownBy(() -> addCustomer("Ada")).isInstanceOf(DuplicateKeyException.class);
        assertThatThrownBy(() -> jdbc.update("INSERT INTO account VALUES (1, 0)"))
                .isInstanceOf(DuplicateKeyException.class);
        assertThatThrownBy(() -> jdbc.batchUpdate(
                        "INSERT INTO customer (name) VALUES (?)", List.of(new Object[] {"Bob"}, new Object[] {"Ada"})))
                .isInstanceOf(DuplicateKeyException.class);
        assertThatThrownBy(() -> jdbc.update("UPDATE account SET balance = -1"))
                .isExactlyInstanceOf(DataIntegrityViolationException.class);
        assertThatThrownBy(() -> jdbc.update("INSERT INTO transfer VALUES (1, 99, 1)"))
                .isExactlyInstanceOf(DataIntegrityViolationException.class);
        assertThatThrownBy(() -> jdbc.queryForList("SELECT * FROM missing")).isInstanceOf(BadSqlGrammarException.class);
    }

    private void addCustomer(String name) {
        jdbc.update("INSERT INTO customer (name) VALUES (?)", name);
    }

    private List<String> customers() {
        return jdbc.queryForList("SELECT name FROM customer ORDER BY id", String.class);
    }

    private static TransactionTemplate transaction() {
        return transaction(TransactionDefinition.PROPAGATION_REQUIRED);
    }

    private static TransactionTemplate transaction(int propagation) {
        TransactionTemplate template = new TransactionTemplate(application.getBean(PlatformTransactionManager.class));
        template.setPropagationBehavior(propagation);
        return template;
    }
}
