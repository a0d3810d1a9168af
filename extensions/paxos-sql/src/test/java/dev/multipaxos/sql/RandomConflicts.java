package dev.multipaxos.sql;

import dev.multipaxos.sql.TransactionPlan.Api;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Generates transactions in which REPLACE deletes rows that are hard to foresee. The values that conflict come from
 * defaults, BEFORE triggers, generated columns and indexed expressions, and foreign key actions interrupt the
 * statements. The table t has so few distinct values that most writes conflict.
 */
final class RandomConflicts {
    private static final int TRANSACTIONS_PER_SCHEMA = 8;

    private final SplittableRandom random;
    private boolean withoutRowid;

    RandomConflicts(SplittableRandom random) {
        this.random = random;
    }

    /** {@return a transaction that replaces the schema, followed by transactions that change rows} */
    List<TransactionPlan> round() {
        List<TransactionPlan> plans = new ArrayList<>();
        plans.add(new TransactionPlan(0, Api.IMMEDIATE, false, false, true, schema()));
        for (int id = 1; id <= TRANSACTIONS_PER_SCHEMA; id++) {
            List<String> statements = new ArrayList<>();
            if (id % 2 == 1) {
                statements.add("DELETE FROM t WHERE a > 4 OR b > 4");
                statements.add("INSERT OR IGNORE INTO t(id, a, b) VALUES" + fullTable());
                statements.add("INSERT INTO child SELECT id FROM t WHERE +id = " + value());
            } else {
                statements.addAll(several(3, this::write));
                // A row that has moved on no longer shows which rows it has replaced.
                statements.add(pick("UPDATE OR IGNORE t SET a = a + 4, b = b + 4", "DELETE FROM t") + allRows());
            }
            plans.add(new TransactionPlan(id, Api.IMMEDIATE, !oneIn(8), oneIn(4), true, statements));
        }
        return plans;
    }

    private List<String> schema() {
        List<String> schema = new ArrayList<>(List.of("DROP TABLE IF EXISTS child", "DROP TABLE IF EXISTS t"));
        withoutRowid = oneIn(3);
        schema.add("CREATE TABLE t(id " + pick("INTEGER", "INTEGER", "INT") + " PRIMARY KEY" + onConflict()
                + maybe(2, defaultValue()) + ", a " + column() + ", b " + column()
                + maybe(3, ", up DEFAULT 1 REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE")
                + maybe(4, ", g AS (" + pick("id % 3", "a + b") + ") " + pick("STORED", "VIRTUAL") + " UNIQUE")
                + maybe(2, ", UNIQUE(a, b)" + onConflict()) + ")" + (withoutRowid ? " WITHOUT ROWID" : ""));
        if (oneIn(3)) {
            schema.add("CREATE UNIQUE INDEX computed ON t(" + pick("a % 3", "a - b", "id % 3", "a > '2', b") + ")"
                    + maybe(3, " WHERE b > 1"));
        }
        if (oneIn(2)) {
            schema.add("CREATE TRIGGER early BEFORE UPDATE OF a ON t BEGIN UPDATE t SET b = " + value()
                    + " WHERE id = old.id; END");
        }
        if (oneIn(4)) {
            schema.add("CREATE TRIGGER earlier BEFORE INSERT ON t BEGIN UPDATE t SET b = new.b WHERE id = " + value()
                    + "; END");
        }
        schema.add("CREATE TABLE child(id REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE)");
        if (oneIn(2)) {
            // The function call makes plain SQLite undo a statement that fails with a foreign key still violated. The
            // leader always does so, because its capture triggers call functions.
            String fail = "SELECT RAISE(FAIL, 'stop') WHERE length(old.id)";
            schema.add("CREATE TRIGGER stop " + pick("BEFORE", "AFTER") + pick(" DELETE", " DELETE", " UPDATE")
                    + " ON child BEGIN "
                    + pick(fail, fail, "DELETE FROM t WHERE id = " + value()) + "; END");
        } else if (oneIn(3)) {
            schema.add("CREATE TRIGGER refill AFTER INSERT ON child BEGIN REPLACE INTO t(id, a, b) VALUES" + row()
                    + "; DELETE FROM t WHERE id = " + value() + "; END");
        }
        return schema;
    }

    private String column() {
        return pick("INTEGER", "", "TEXT")
                + maybe(2, " NOT NULL" + onConflict() + defaultValue())
                + maybe(2, " UNIQUE" + onConflict());
    }

    /** Some defaults read the clock or draw random numbers, but none has a value that depends on them. */
    private String defaultValue() {
        return " DEFAULT "
                + (oneIn(8)
                        ? pick("(now())", "(abs(1, 2))", "(max(1))", "('a' REGEXP 'b')", "('a' < 'b' COLLATE klingon)")
                        : pick("'1'", "(length(CURRENT_DATE) - 8)", "(random() * 0 + 3)"));
    }

    private String write() {
        String or = pick("", " OR REPLACE", " OR REPLACE", " OR REPLACE", " OR REPLACE", " OR IGNORE", " OR FAIL");
        return switch (random.nextInt(7)) {
            // Two rows make SQLite check foreign keys as it does in a table with triggers.
            case 0, 1 -> "INSERT" + or + " INTO t(id, a, b) VALUES" + row() + ", " + row();
            case 2 ->
                "INSERT" + or + " INTO t(id, a, b) VALUES" + row() + ", " + row() + " ON CONFLICT(id) DO "
                        + pick("NOTHING", "UPDATE SET a = excluded.a");
            default -> "UPDATE" + or + " t SET " + pick("a", "a", "a", "b", "id") + " = " + valueOrNull() + where();
        };
    }

    private String row() {
        return "(" + valueOrNull() + ", " + valueOrNull() + ", " + valueOrNull() + ")";
    }

    /** {@return rows that hold every value in every column} */
    private String fullTable() {
        int a = random.nextInt(4);
        int b = random.nextInt(4);
        return IntStream.rangeClosed(1, 4)
                .mapToObj(id -> "(" + id + ", " + (1 + (id + a) % 4) + ", " + (1 + (id + b) % 4) + ")")
                .collect(Collectors.joining(", "));
    }

    private String where() {
        return oneIn(4) ? allRows() : " WHERE id = " + value();
    }

    /** The condition makes SQLite visit the rows in the order in which they are stored. */
    private String allRows() {
        return withoutRowid ? " WHERE id BETWEEN 0 AND 99" : "";
    }

    private String onConflict() {
        return maybe(3, " ON CONFLICT " + pick("REPLACE", "REPLACE", "IGNORE", "FAIL"));
    }

    private String valueOrNull() {
        return oneIn(4) ? "NULL" : value();
    }

    private String value() {
        return String.valueOf(1 + random.nextInt(4));
    }

    private List<String> several(int max, Supplier<String> part) {
        return Stream.generate(part).limit(1 + random.nextInt(max)).toList();
    }

    private String maybe(int odds, String text) {
        return oneIn(odds) ? text : "";
    }

    private boolean oneIn(int odds) {
        return random.nextInt(odds) == 0;
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
