package dev.multipaxos.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates schemas and statements. The tables t0 to t3 all have the columns id, a, b and c, and there are few distinct
 * values, so constraints are often violated. The generator does not track the schema, and a statement may name an
 * object that does not exist. No outcome depends on the clock, or on the order in which a query plan visits rows,
 * as long as a table without rowid has an UPDATE trigger.
 */
final class RandomSql {
    private static final int TABLES = 4;

    private final SplittableRandom random;

    RandomSql(SplittableRandom random) {
        this.random = random;
    }

    /** {@return the statements that create a schema} */
    List<String> schema() {
        List<String> schema = new ArrayList<>(List.of("CREATE TABLE audit(what, id, n)"));
        for (int table = 0; table < TABLES; table++) {
            schema.add(createTable("t" + table, table));
        }
        schema.addAll(createView());
        Stream.generate(this::createIndex).limit(random.nextInt(6)).forEach(schema::add);
        Stream.generate(this::createTrigger).limit(random.nextInt(9)).forEach(schema::add);
        return schema;
    }

    /** Foreign keys refer to the table itself or to an earlier one. */
    private String createTable(String name, int number) {
        boolean withoutRowid = oneIn(4);
        String id = withoutRowid
                ? pick("INTEGER PRIMARY KEY", "TEXT COLLATE NOCASE PRIMARY KEY", "PRIMARY KEY DESC", "UNIQUE")
                : pick(
                        "INTEGER PRIMARY KEY" + onConflict(),
                        "INTEGER PRIMARY KEY AUTOINCREMENT",
                        "INTEGER PRIMARY KEY",
                        "TEXT PRIMARY KEY" + onConflict(),
                        "INT UNIQUE",
                        number < 2 ? "UNIQUE" : "");
        List<String> parts = new ArrayList<>();
        parts.add("id " + id);
        parts.add("a " + pick("INTEGER", "", "NUMERIC") + (oneIn(3) ? "" : references(number)));
        parts.add("b TEXT" + pick("", " COLLATE NOCASE", " COLLATE RTRIM") + maybe(3, " UNIQUE" + onConflict()));
        parts.add("c " + pick("INTEGER", "REAL", "TEXT", "BLOB")
                + maybe(3, " NOT NULL" + onConflict() + " DEFAULT " + pick("2", "'3'", "(random() * 0 + 2)"))
                + maybe(5, " CHECK(c IS NOT 4)"));
        if (oneIn(3)) {
            parts.add("g AS (" + pick("c + 1", "lower(b)", "a || b", "id % 5") + ") " + pick("STORED", "VIRTUAL")
                    + maybe(2, " UNIQUE"));
        }
        if (withoutRowid && id.equals("UNIQUE")) {
            parts.add("PRIMARY KEY(" + pick("b COLLATE NOCASE, id", "c DESC, b", "b") + ")" + onConflict());
        }
        if (oneIn(5)) {
            parts.add("UNIQUE(a, c)" + onConflict());
        }
        return "CREATE TABLE " + name + "(" + String.join(", ", parts) + ")" + (withoutRowid ? " WITHOUT ROWID" : "");
    }

    private String references(int child) {
        int parent = random.nextInt(Math.min(2, child + 1));
        // Avoid SET NULL if the table refers to itself, because plain SQLite then lets REPLACE insert a row that has no
        // parent.
        String clear = parent == child ? "SET DEFAULT" : "SET NULL";
        Supplier<String> action = () -> pick("CASCADE", "CASCADE", clear, "SET DEFAULT", "RESTRICT", "NO ACTION");
        return maybe(3, " DEFAULT 1") + " REFERENCES t" + parent + "(id) ON DELETE " + action.get() + " ON UPDATE "
                + action.get() + maybe(3, " DEFERRABLE INITIALLY DEFERRED");
    }

    private String onConflict() {
        return maybe(2, " ON CONFLICT " + pick("REPLACE", "REPLACE", "IGNORE", "FAIL", "ROLLBACK"));
    }

    private String createIndex() {
        String terms = pick(
                "a",
                "c DESC",
                "b COLLATE NOCASE",
                "a, b",
                "lower(b)",
                "a + c",
                "c || '', b",
                "id % 7",
                "c > '2', a",
                "b = 'a', c");
        String where = maybe(3, " WHERE " + pick("a > 2", "c IS NOT NULL", "b <> 'a'", "c < '3'", "id > 3"));
        return "CREATE " + pick("", "UNIQUE ", "UNIQUE ") + "INDEX IF NOT EXISTS i" + random.nextInt(8) + " ON "
                + table() + "(" + terms + ")" + where;
    }

    private List<String> createView() {
        String table = table();
        return List.of(
                "CREATE VIEW v AS SELECT id, a, b, c FROM " + table,
                "CREATE TRIGGER v_insert INSTEAD OF INSERT ON v BEGIN INSERT INTO " + table
                        + "(id, a, b, c) VALUES(new.id, new.a, upper(new.b), new.c); END",
                "CREATE TRIGGER v_update INSTEAD OF UPDATE ON v BEGIN UPDATE " + table
                        + " SET b = new.b, c = new.c WHERE id = old.id; END",
                "CREATE TRIGGER v_delete INSTEAD OF DELETE ON v BEGIN DELETE FROM " + table
                        + " WHERE id = old.id; END");
    }

    private String createTrigger() {
        int table = random.nextInt(TABLES);
        boolean after = random.nextBoolean();
        String event = pick("INSERT", "UPDATE", "UPDATE OF b, id", "DELETE");
        String row = event.equals("INSERT") ? "new" : event.equals("DELETE") ? "old" : pick("old", "new");
        return "CREATE TRIGGER IF NOT EXISTS r" + random.nextInt(12) + (after ? " AFTER " : " BEFORE ") + event
                + " ON t" + table + maybe(3, " WHEN " + row + ".a > 2") + " BEGIN "
                + several(2, "; ", () -> triggerStep(table, after, row)) + "; END";
    }

    /** A BEFORE trigger never changes its own table here, because SQLite leaves the result of that undefined. */
    private String triggerStep(int table, boolean after, String row) {
        int first = after ? table : table + 1;
        String target = "t" + (first + random.nextInt(Math.max(1, TABLES - first)));
        return switch (random.nextInt(first < TABLES ? 6 : 3)) {
            case 0 -> "INSERT INTO audit VALUES(" + row + ".b, " + row + ".id, " + row + ".c)";
            case 1 ->
                "UPDATE audit SET n = n + 1 WHERE id = " + row + ".id; INSERT INTO audit SELECT 'first', " + row
                        + ".id, 1 WHERE changes() = 0";
            case 2 ->
                "SELECT RAISE("
                        + pick("IGNORE", "IGNORE", "FAIL, 'fail'", "FAIL, 'fail'", "ABORT, 'abort'", "ROLLBACK, 'undo'")
                        + ") WHERE " + row + ".c + 0 = " + random.nextInt(6);
            case 3 -> "UPDATE" + or() + " " + target + " SET c = 1 WHERE id = " + row + ".id AND c + 0 <> 1";
            case 4 -> "DELETE FROM " + target + " WHERE id = " + row + ".a";
            default ->
                "INSERT" + or() + " INTO " + target + "(id, a, b, c) SELECT " + id() + ", NULL, " + row + ".b, 0 WHERE "
                        + row + ".c + 0 > 2";
        };
    }

    /** {@return a few statements that change the schema} */
    List<String> schemaChange() {
        int number = random.nextInt(TABLES);
        String table = "t" + number;
        return switch (random.nextInt(14)) {
            case 0, 1 -> List.of(createIndex());
            case 2 -> List.of("DROP INDEX IF EXISTS i" + random.nextInt(8));
            case 3, 4 -> List.of(createTrigger());
            case 5 -> List.of("DROP TRIGGER IF EXISTS r" + random.nextInt(12));
            case 6 ->
                List.of("ALTER TABLE " + table + " ADD COLUMN x " + pick("DEFAULT 7", "REAL DEFAULT 1", "AS (a)"));
            case 7 -> List.of("ALTER TABLE " + table + pick(" DROP COLUMN x", " DROP COLUMN g", " RENAME x TO y"));
            case 8 ->
                List.of(
                        "ALTER TABLE " + table + " RENAME TO moved",
                        write("moved"),
                        "ALTER TABLE moved RENAME TO " + table);
            case 9 ->
                List.of("DROP TABLE IF EXISTS copy", "CREATE TABLE copy AS SELECT * FROM " + table + " NOT INDEXED");
            case 10 -> List.of("DROP TABLE " + table, createTable(table, number));
            case 11 ->
                Stream.concat(Stream.of("DROP VIEW v"), createView().stream()).toList();
            case 12 -> List.of(pick("PRAGMA user_version = " + id(), "REINDEX", "UPDATE sqlite_sequence SET seq = 3"));
            default ->
                List.of(
                        "DROP TABLE IF EXISTS copy",
                        "CREATE TABLE copy AS SELECT id, a, b, c FROM " + table + " NOT INDEXED",
                        "DROP TABLE " + table,
                        createTable(table, number),
                        "INSERT OR IGNORE INTO " + table + "(id, a, b, c) SELECT * FROM copy");
        };
    }

    /** {@return a statement that changes rows} */
    String write() {
        return write(oneIn(12) ? "v" : table());
    }

    String writeInTrigger() {
        return write(table()).replaceFirst(" RETURNING .*", "");
    }

    private String write(String table) {
        String insert = "INSERT" + or() + " INTO " + table;
        String returning = maybe(6, " RETURNING id, b, c");
        return switch (random.nextInt(16)) {
            case 0, 1, 2, 3, 4 -> insert + "(id, a, b, c) " + rows(3) + returning;
            case 5 -> insert + "(b, c) SELECT " + text() + ", " + pick("last_insert_rowid()", "changes()") + " % 6";
            case 6 ->
                insert + "(id, a, b, c) " + rows(2) + " ON CONFLICT DO "
                        + pick("NOTHING", "UPDATE SET c = excluded.c", "UPDATE SET " + assignment()) + returning;
            case 7 -> insert + "(id, a, b, c) SELECT id, a, b, c FROM " + table() + " WHERE id = " + id();
            case 8, 9, 10, 11, 12 ->
                "UPDATE" + or() + " " + table + " SET " + several(2, ", ", this::assignment) + where() + returning;
            case 13 -> oneIn(4) ? "DELETE FROM audit" : "REPLACE INTO " + table + "(id, a, b, c) " + rows(1);
            default -> "DELETE FROM " + table + where() + returning;
        };
    }

    String query() {
        return switch (random.nextInt(8)) {
            case 0 -> "SELECT count(*), total(n) FROM audit";
            case 1 -> "SELECT count(*) FROM journal";
            case 2 -> "SELECT p.id, q.b FROM " + table() + " p JOIN " + table() + " q ON q.a = p.id";
            case 3 -> pick("SELECT * FROM v", "SELECT * FROM copy", "SELECT count(x) FROM " + table());
            default -> "SELECT * FROM " + table() + where();
        };
    }

    /**
     * Generates the rows of an INSERT. A single row with a foreign key is written as a SELECT, because VALUES would
     * behave differently on the two databases. For VALUES with one row, SQLite checks the foreign key before the
     * insert, unless the table has triggers. On the leader, every table has triggers, which capture the changes. The
     * difference shows in last_insert_rowid(), and in tables with rows that have no parent.
     */
    private String rows(int max) {
        List<String> rows = new ArrayList<>();
        boolean hasParent = false;
        for (int i = random.nextInt(max); i >= 0; i--) {
            hasParent = random.nextBoolean();
            rows.add(String.join(", ", oneIn(5) ? "NULL" : id(), hasParent ? id() : "NULL", text(), number()));
        }
        return rows.size() == 1 && hasParent
                ? "SELECT " + rows.get(0) + " WHERE true"
                : "VALUES(" + String.join("), (", rows) + ")";
    }

    private String assignment() {
        return pick(
                "id = " + id(),
                "id = id + 1",
                "a = " + id(),
                "a = NULL",
                "b = " + text(),
                "b = upper(b)",
                "c = " + number(),
                "c = (c + 1) % 6");
    }

    /** The unary plus keeps SQLite from visiting the rows in the order of an index. */
    private String where() {
        return oneIn(12)
                ? ""
                : " WHERE " + pick("id = " + id(), "id = " + id(), "+a = " + id(), "+b = " + text(), "+id > " + id());
    }

    private String or() {
        return maybe(
                2, " OR " + pick("REPLACE", "REPLACE", "REPLACE", "REPLACE", "IGNORE", "FAIL", "FAIL", "ROLLBACK"));
    }

    private String table() {
        return "t" + random.nextInt(TABLES);
    }

    private String id() {
        return String.valueOf(1 + random.nextInt(8));
    }

    private String text() {
        return pick("'a'", "'A'", "'a '", "'b'", "'B'", "'c'", "'d'", "'é'", "''", "1", "x'00ff'", "NULL");
    }

    private String number() {
        return pick("0", "1", "2", "3", "4", "5", "2.0", "2.5", "'3'", "NULL", "NULL");
    }

    private String several(int max, String separator, Supplier<String> part) {
        return Stream.generate(part).limit(1 + random.nextInt(max)).collect(Collectors.joining(separator));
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
