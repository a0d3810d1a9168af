package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sqlclients.shop.Coupon;
import dev.multipaxos.sqlclients.shop.Product;
import dev.multipaxos.sqlclients.shop.Sale;
import jakarta.persistence.LockModeType;
import jakarta.persistence.OptimisticLockException;
import java.math.BigDecimal;
import java.sql.SQLException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.hibernate.SessionFactory;
import org.hibernate.StaleStateException;
import org.hibernate.community.dialect.SQLiteDialect;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.exception.ConstraintViolationException;
import org.hibernate.tool.schema.spi.SchemaManagementException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** Tests Hibernate ORM with the SQLite dialect of {@code hibernate-community-dialects}. */
@ParameterizedClass
@MethodSource("dev.multipaxos.sqlclients.Deployment#all")
@Tag("extended")
class HibernateIT {

    @AutoConfigurationPackage(basePackageClasses = Product.class)
    @AutoConfigured("HibernateJpaAutoConfiguration")
    static class Application {}

    private static ConfigurableApplicationContext application;

    private final Deployment deployment;
    private final SessionFactory sessions = application.getBean(SessionFactory.class);
    private final JdbcTemplate jdbc = application.getBean(JdbcTemplate.class);

    HibernateIT(Deployment deployment) {
        this.deployment = deployment;
    }

    @BeforeParameterizedClassInvocation
    static void start(Deployment deployment) throws SQLException {
        Applications.emptyDatabase(deployment);
        application = start(deployment, "create");
    }

    private static ConfigurableApplicationContext start(Deployment deployment, String schemaAction) {
        return Applications.start(
                deployment,
                Application.class,
                "spring.jpa.hibernate.ddl-auto=" + schemaAction,
                // Otherwise Hibernate 7.4 creates the identity column without a type, also with plain sqlite-jdbc.
                "spring.jpa.properties.hibernate.column_ordering_strategy=legacy",
                "spring.jpa.properties.hibernate.hbm2ddl.halt_on_error=true",
                "spring.jpa.properties.hibernate.jdbc.batch_size=50");
    }

    @AfterParameterizedClassInvocation
    static void stop() {
        application.close();
    }

    @Test
    void dialectIsDetected() {
        assertThat(sessions.unwrap(SessionFactoryImplementor.class)
                        .getJdbcServices()
                        .getDialect())
                .isInstanceOf(SQLiteDialect.class);
    }

    @Test
    void validationFindsAMissingColumnAndUpdateAddsIt() {
        jdbc.execute("ALTER TABLE sale DROP COLUMN receipt");
        assertThatThrownBy(() -> sessions.getSchemaManager().validateMappedObjects())
                .isInstanceOf(SchemaManagementException.class)
                .hasMessageContaining("receipt");

        start(deployment, "update").close();

        sessions.getSchemaManager().validateMappedObjects();
    }

    @Test
    void lockedSalesTakeEffectExactlyOnceAcrossAFailover() throws InterruptedException {
        long id = addProduct("contended").id;

        Workload.Outcome outcome = Workload.runWithFailover(
                deployment,
                number -> sessions.inTransaction(session -> {
                    LockModeType lock = number % 2 == 0 ? LockModeType.PESSIMISTIC_WRITE : LockModeType.OPTIMISTIC;
                    Product product = session.find(Product.class, id, lock);
                    product.sold++;
                    session.persist(new Sale(product, number));
                }));

        assertThat(operations(id)).containsExactlyInAnyOrderElementsOf(outcome.acknowledged());
        assertThat(product(id).sold).isEqualTo(outcome.acknowledged().size());
    }

    @Test
    void identityKeyStaysValidWhenTheTransactionContinuesOnTheNextLeader() {
        deployment.awaitHealthy();
        Product product = new Product("identity");
        sessions.inTransaction(session -> {
            session.persist(product);
            assertThat(product.id).isPositive();
            deployment.deposeLeader();
            session.persist(new Sale(product, 7));
        });

        assertThat(product(product.id).name).isEqualTo("identity");
        assertThat(operations(product.id)).containsExactly(7);
    }

    @Test
    void staleVersionIsRejected() {
        Product stale = addProduct("versioned");
        sessions.inTransaction(session -> session.find(Product.class, stale.id).sold = 1);

        stale.sold = 2;
        assertThatThrownBy(() -> sessions.inTransaction(session -> session.merge(stale)))
                .isInstanceOf(OptimisticLockException.class);
        assertThatThrownBy(() -> sessions.inStatelessTransaction(session -> session.update(stale)))
                .hasRootCauseInstanceOf(StaleStateException.class);

        assertThat(product(stale.id).sold).isEqualTo(1);
    }

    @Test
    void insertsAreBatchedAndQueriesArePaged() {
        Product product = addProduct("batched");
        AtomicInteger batches = new AtomicInteger();
        sessions.inTransaction(session -> {
            countBatches(session, batches);
            for (int i = 0; i < 200; i++) {
                session.persist(new Sale(product, i));
            }
        });

        assertThat(batches).hasValue(4);
        sessions.inSession(session -> assertThat(session.createSelectionQuery(
                                "select operation from Sale where product = :product order by operation", Integer.class)
                        .setParameter("product", product)
                        .setFirstResult(197)
                        .setMaxResults(2)
                        .getResultList())
                .containsExactly(197, 198));
    }

    @SuppressWarnings("serial") // The listener is never serialized.
    private static void countBatches(Session session, AtomicInteger batches) {
        session.addEventListeners(new SessionEventListener() {
            @Override
            public void jdbcExecuteBatchEnd() {
                batches.incrementAndGet();
            }
        });
    }

    @Test
    void valuesOfTheUsualTypesAreReadBackUnchanged() {
        Sale sale = new Sale(addProduct("typed"), 1);
        sale.paid = true;
        sale.price = new BigDecimal("1234.56");
        sale.soldAt = Instant.parse("2026-03-29T01:30:15.123Z");
        sale.dueOn = LocalDate.of(2026, 4, 30);
        sale.pickUpAt = LocalDateTime.of(2026, 4, 1, 9, 15, 30);
        sale.receipt = new byte[] {0, -1, 7};
        sessions.inTransaction(session -> session.persist(sale));

        sessions.inSession(session -> assertThat(session.find(Sale.class, sale.id))
                .usingRecursiveComparison()
                .isEqualTo(sale));
    }

    @Test
    void duplicateIsReportedAsAConstraintViolation() {
        addProduct("unique");

        assertThatThrownBy(() -> addProduct("unique")).isInstanceOf(ConstraintViolationException.class);
    }

    @Test
    void tableGeneratorWorksBeforeTheFirstStatementOfATransaction() {
        Coupon coupon = new Coupon();
        sessions.inTransaction(session -> session.persist(coupon));

        assertThat(jdbc.queryForList("SELECT id FROM coupon", Long.class)).containsExactly(coupon.id);
    }

    private Product addProduct(String name) {
        Product product = new Product(name);
        sessions.inTransaction(session -> session.persist(product));
        return product;
    }

    private Product product(long id) {
        return sessions.fromSession(session -> session.find(Product.class, id));
    }

    private List<Integer> operations(long product) {
        return jdbc.queryForList("SELECT operation FROM sale WHERE product_id = ?", Integer.class, product);
    }
}
