package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.foreignKey;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.primaryKey;
import static org.jooq.impl.DSL.table;

import java.sql.SQLException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jooq.BatchBindStep;
import org.jooq.Cursor;
import org.jooq.DSLContext;
import org.jooq.Field;
import org.jooq.Record;
import org.jooq.Record1;
import org.jooq.SQLDialect;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DuplicateKeyException;

/** Tests jOOQ's DSL and its metadata API. */
@ParameterizedClass
@MethodSource("dev.multipaxos.sqlclients.Deployment#all")
@Tag("extended")
class JooqIT {
    private static final Table<Record> QUEUE = table(name("queue"));
    private static final Table<Record> TICKET = table(name("ticket"));

    @SuppressWarnings("removal") // jOOQ 3.19, which Spring Boot 3 selects, lacks the replacement.
    private static final Field<Integer> ID = field(name("id"), SQLDataType.INTEGER.identity(true));

    private static final Field<String> NAME =
            field(name("name"), SQLDataType.VARCHAR(20).notNull());
    private static final Field<Integer> LENGTH = field(name("length"), SQLDataType.INTEGER.notNull());
    private static final Field<Integer> OPERATION = field(name("operation"), SQLDataType.INTEGER);
    private static final Field<LocalDate> DUE = field(name("due"), SQLDataType.LOCALDATE);
    private static final Field<LocalDateTime> OPENED = field(name("opened"), SQLDataType.LOCALDATETIME);

    @AutoConfigured({"DataSourceTransactionManagerAutoConfiguration", "JooqAutoConfiguration"})
    static class Application {}

    private static ConfigurableApplicationContext application;

    private final Deployment deployment;
    private final DSLContext sql = application.getBean(DSLContext.class);

    JooqIT(Deployment deployment) {
        this.deployment = deployment;
    }

    @BeforeParameterizedClassInvocation
    static void start(Deployment deployment) throws SQLException {
        Applications.emptyDatabase(deployment);
        application = Applications.start(deployment, Application.class);
    }

    @AfterParameterizedClassInvocation
    static void stop() {
        application.close();
    }

    @BeforeEach
    void createTables() {
        sql.createTable(QUEUE)
                .columns(NAME, LENGTH)
                .constraint(primaryKey(NAME))
                .execute();
        sql.createTable(TICKET)
                .columns(ID, NAME, OPERATION, DUE, OPENED)
                .constraint(foreignKey(NAME).references(QUEUE, NAME))
                .execute();
        sql.createIndex("ticket_operation").on(TICKET, OPERATION).execute();
        sql.insertInto(QUEUE, NAME, LENGTH).values("support", 0).execute();
    }

    @AfterEach
    void dropTables() {
        sql.dropTable(TICKET).execute();
        sql.dropTable(QUEUE).execute();
    }

    @Test
    void dialectIsDetected() {
        assertThat(sql.dialect()).isEqualTo(SQLDialect.SQLITE);
    }

    @Test
    void autoCommitInsertsNeverFailAndReturnTheirKeysAcrossAFailover() throws InterruptedException {
        Map<Integer, Integer> keys = new ConcurrentHashMap<>();

        Workload.Outcome outcome =
                Workload.runWithFailover(deployment, number -> keys.put(number, addTicket(sql, number)));

        assertThat(outcome.conflicts()).isEmpty();
        assertThat(sql.select(OPERATION, ID).from(TICKET).fetchMap(OPERATION, ID))
                .isEqualTo(keys);
    }

    @Test
    void upsertCountsAndUpdateReturnsTheNewValues() {
        List.of("sales", "sales", "support").forEach(this::enqueue);

        Map<String, Integer> lengths = sql.update(QUEUE)
                .set(LENGTH, LENGTH.times(10))
                .returningResult(NAME, LENGTH)
                .fetch()
                .intoMap(NAME, LENGTH);

        assertThat(lengths).isEqualTo(Map.of("sales", 20, "support", 10));
    }

    @Test
    void failedNestedTransactionLeavesTheOuterOneIntact() {
        sql.transaction(outer -> {
            addTicket(outer.dsl(), 1);
            assertThatThrownBy(() -> outer.dsl().transaction(nested -> {
                        addTicket(nested.dsl(), 2);
                        nested.dsl()
                                .insertInto(QUEUE, NAME, LENGTH)
                                .values("support", 0)
                                .execute();
                    }))
                    .isInstanceOf(DuplicateKeyException.class);
        });

        assertThat(sql.select(OPERATION).from(TICKET).fetch(OPERATION)).containsExactly(1);
    }

    @Test
    void lazyCursorReadsTheRowsOfABatch() {
        BatchBindStep batch = sql.batch(sql.insertInto(TICKET, NAME, OPERATION).values((String) null, null));
        for (int i = 1; i <= 1_000; i++) {
            batch = batch.bind("support", i);
        }
        assertThat(batch.execute()).hasSize(1_000).containsOnly(1);

        try (Cursor<Record1<Integer>> cursor =
                sql.select(OPERATION).from(TICKET).fetchSize(64).fetchLazy()) {
            assertThat(cursor.stream().mapToInt(Record1::value1).sum()).isEqualTo(500_500);
        }
    }

    @Test
    void datesAreReadBackUnchanged() {
        LocalDate due = LocalDate.of(2026, 4, 30);
        LocalDateTime opened = LocalDateTime.of(2026, 4, 1, 9, 15, 30);
        sql.insertInto(TICKET, NAME, DUE, OPENED).values("support", due, opened).execute();

        assertThat(sql.select(DUE, OPENED)
                        .from(TICKET)
                        .where(DUE.eq(due))
                        .fetchSingle()
                        .intoList())
                .containsExactly(due, opened);
    }

    @Test
    void metaDescribesOnlyTheApplicationsTables() {
        assertThat(sql.meta().getTables())
                .extracting(Table::getName)
                .filteredOn(table -> !table.startsWith("sqlite_"))
                .containsExactlyInAnyOrder("queue", "ticket");

        Table<?> ticket = sql.meta().getTables("ticket").get(0);
        assertThat(ticket.fields())
                .extracting(Field::getName)
                .containsExactly("id", "name", "operation", "due", "opened");
        assertThat(ticket.field("name").getDataType().nullable()).isFalse();
        assertThat(ticket.field("operation").getType()).isEqualTo(Integer.class);
        assertThat(ticket.getPrimaryKey().getFields())
                .extracting(Field::getName)
                .containsExactly("id");
        assertThat(ticket.getIndexes()).extracting(index -> index.getName()).containsExactly("ticket_operation");
        assertThat(ticket.getReferences())
                .extracting(key -> key.getKey().getTable().getName())
                .containsExactly("queue");
    }

    private static int addTicket(DSLContext sql, int operation) {
        return sql.insertInto(TICKET, NAME, OPERATION)
                .values("support", operation)
                .returningResult(ID)
                .fetchSingle()
                .value1();
    }

    private void enqueue(String queue) {
        sql.insertInto(QUEUE, NAME, LENGTH)
                .values(queue, 1)
                .onConflict(NAME)
                .doUpdate()
                .set(LENGTH, LENGTH.plus(1))
                .execute();
    }
}
