package dev.multipaxos.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A generated transaction. If it writes, it also appends its id to the table {@code journal}, which thus records the
 * commit order.
 *
 * @param commits whether the caller asks to commit, rather than to roll back
 */
record TransactionPlan(
        long id, Api api, boolean foreignKeys, boolean recursiveTriggers, boolean commits, List<String> statements) {
    private static final String JOURNAL = "CREATE TABLE journal(position INTEGER PRIMARY KEY, id INTEGER)";

    // The number of views that Api.AUTO_COMMIT can insert into.
    private static final int JOBS = 6;

    /** How the caller runs the statements. */
    enum Api {
        TRANSACT,
        IMMEDIATE,
        DEFERRED,
        /** JDBC's default. These transactions seem to share a thread, so one that has only read gives way at once. */
        GIVING_WAY,
        READ_ONLY,
        /** The statements run in one round trip. A failure undoes all of them. */
        BATCH,
        /** One statement inserts into a view, whose trigger appends to the table {@code journal} and changes rows. */
        AUTO_COMMIT;

        /** {@return whether the caller sees each outcome, and continues after a failure} */
        boolean isInteractive() {
            return this != BATCH && this != AUTO_COMMIT;
        }
    }

    /** {@return the transaction that creates the table {@code journal} and a random schema} It has the id 0. */
    static TransactionPlan schema(SplittableRandom random) {
        List<String> statements = new ArrayList<>(List.of(JOURNAL, append(0)));
        RandomSql sql = new RandomSql(random);
        statements.addAll(sql.schema());
        for (int job = 0; job < JOBS; job++) {
            statements.add("CREATE VIEW job" + job + " AS SELECT 0 AS id");
            statements.add("CREATE TRIGGER run" + job + " INSTEAD OF INSERT ON job" + job
                    + " BEGIN INSERT INTO journal(id) VALUES(new.id); " + sql.writeInTrigger() + "; END");
        }
        return new TransactionPlan(0, Api.IMMEDIATE, true, false, true, statements);
    }

    /** {@return a transaction that only appends to the table {@code journal}} */
    static TransactionPlan empty(long id) {
        return new TransactionPlan(id, Api.IMMEDIATE, true, false, true, List.of(append(id)));
    }

    static TransactionPlan random(long id, SplittableRandom random) {
        RandomSql sql = new RandomSql(random);
        Api api = Api.values()[random.nextInt(Api.values().length)];
        if (api == Api.AUTO_COMMIT) {
            String job = "INSERT INTO job" + random.nextInt(JOBS) + " VALUES(" + id + ")";
            return new TransactionPlan(id, api, true, false, true, List.of(job));
        }
        boolean writes = api != Api.READ_ONLY && random.nextInt(12) > 0;
        boolean hasSettings = writes && api != Api.TRANSACT && api != Api.BATCH;
        boolean changesSchema = writes && random.nextInt(12) == 0;
        List<String> statements = new ArrayList<>();
        int savepoints = 0;
        for (int i = random.nextInt(api.isInteractive() ? 7 : 3); i >= 0; i--) {
            int choice = writes ? random.nextInt(20) : 0;
            if (choice < 5 || ((api == Api.DEFERRED || api == Api.GIVING_WAY) && statements.isEmpty())) {
                statements.add(sql.query());
            } else if (choice < 7) {
                statements.add("SAVEPOINT s" + savepoints++);
            } else if (choice < 11 && savepoints > 0) {
                savepoints = random.nextInt(savepoints);
                statements.add(choice < 8 ? "RELEASE s" + savepoints : "ROLLBACK TO s" + savepoints++);
            } else if (choice == 11 && random.nextInt(3) == 0) {
                statements.add("PRAGMA defer_foreign_keys = ON");
            } else if (changesSchema && random.nextBoolean()) {
                statements.addAll(sql.schemaChange());
            } else {
                statements.add(sql.write());
            }
        }
        if (writes) {
            statements.add(append(id));
        }
        return new TransactionPlan(
                id,
                api,
                !hasSettings || random.nextInt(changesSchema ? 2 : 30) > 0,
                hasSettings && random.nextInt(6) == 0,
                !api.isInteractive() || random.nextInt(10) > 0,
                statements);
    }

    /** {@return this transaction in JDBC's default mode, after as many queries as it has statements} */
    TransactionPlan afterQueries(SplittableRandom random) {
        List<String> all = new ArrayList<>();
        statements.forEach(statement -> all.add(new RandomSql(random).query()));
        all.addAll(statements);
        return new TransactionPlan(id, Api.GIVING_WAY, foreignKeys, recursiveTriggers, commits, all);
    }

    private static String append(long id) {
        return "INSERT INTO journal(id) VALUES(" + id + ")";
    }

    boolean writes() {
        return api == Api.AUTO_COMMIT || statements.contains(append(id));
    }

    static boolean returnsRows(String sql) {
        return sql.startsWith("SELECT") || sql.contains(" RETURNING ");
    }

    @Override
    public String toString() {
        return "transaction %d (%s, foreign_keys=%b, recursive_triggers=%b)%n  %s;%n  %s"
                .formatted(
                        id,
                        api,
                        foreignKeys,
                        recursiveTriggers,
                        String.join(";\n  ", statements),
                        commits ? "COMMIT" : "ROLLBACK");
    }
}
