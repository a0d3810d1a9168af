package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Cells;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Writes unusual values to unusual tables. Transactions run sequentially, so they must not conflict. The resulting rows
 * must match the rows in a standalone SQLite database. A second member, which only applies the log, must have the same
 * rows.
 */
@Tag("slow")
class RandomValuesTest {
    private static final int STATEMENTS = 120;

    private static final List<@Nullable Object> VALUES = Arrays.asList(
            null,
            0,
            1,
            -1,
            5,
            1L << 62,
            Long.MIN_VALUE,
            1L << 53,
            (1L << 53) + 1,
            0.0,
            -0.0,
            1.0,
            0.1,
            5.5,
            1e18,
            9.3e18,
            1e300,
            Double.MIN_VALUE,
            Double.NaN,
            Double.POSITIVE_INFINITY,
            "",
            "1",
            " 1",
            "1.0",
            "1e3",
            "0x10",
            "a",
            "A",
            "a ",
            "a\0b",
            "ä",
            "\uD83D\uDE00",
            "\uD800",
            "it's \"so\"",
            new byte[0],
            new byte[] {'a'},
            new byte[] {(byte) 0xff, 0});

    /** Each table has the columns a, b and c. The primary key is either column a alone, or columns a and b together. */
    private static final List<String> TABLES = List.of(
            "CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT, c)",
            "CREATE TABLE t(a INTEGER PRIMARY KEY DESC, b NUMERIC, c REAL UNIQUE)",
            "CREATE TABLE t(a INTEGER PRIMARY KEY AUTOINCREMENT, b REAL, c INTEGER)",
            "CREATE TABLE t(a TEXT PRIMARY KEY, b INTEGER, c BLOB) WITHOUT ROWID",
            "CREATE TABLE t(a REAL PRIMARY KEY NOT NULL, b TEXT COLLATE NOCASE UNIQUE, c NUMERIC)",
            "CREATE TABLE t(a PRIMARY KEY NOT NULL, b REAL, c TEXT)",
            "CREATE TABLE t(a TEXT COLLATE NOCASE PRIMARY KEY NOT NULL, b, c COLLATE RTRIM UNIQUE)",
            "CREATE TABLE t(a TEXT COLLATE RTRIM, b NUMERIC, c, PRIMARY KEY(b, a)) WITHOUT ROWID",
            "CREATE TABLE t(a ANY PRIMARY KEY NOT NULL, b INT, c REAL) STRICT",
            "CREATE TABLE t(a INTEGER PRIMARY KEY, g AS (b || c) STORED, b TEXT, h AS (typeof(c)), c)",
            "CREATE TABLE t(a INTEGER PRIMARY KEY, b, c); CREATE UNIQUE INDEX i ON t(c) WHERE b IS NULL; CREATE INDEX j ON t(lower(b))",
            "CREATE TABLE t(a INTEGER PRIMARY KEY); ALTER TABLE t ADD COLUMN b TEXT DEFAULT 5; ALTER TABLE t ADD COLUMN c REAL DEFAULT 7");

    /** Tables that only format 2 supports. */
    private static final List<String> KEYLESS_TABLES = List.of(
            "CREATE TABLE t(a, b TEXT, c REAL)", "CREATE TABLE t(a NUMERIC UNIQUE, b, c TEXT COLLATE NOCASE UNIQUE)");

    private static @Nullable Object value(SplittableRandom random) {
        return VALUES.get(random.nextInt(VALUES.size()));
    }

    /** Returns a random statement followed by its arguments. */
    private static List<@Nullable Object> statement(SplittableRandom random) {
        return switch (random.nextInt(12)) {
            case 0, 1, 2, 3 ->
                Arrays.asList("INSERT INTO t(a, b, c) VALUES(?, ?, ?)", value(random), value(random), value(random));
            case 4 -> Arrays.asList("INSERT OR IGNORE INTO t(b, a) VALUES(?, ?)", value(random), value(random));
            case 5, 6 ->
                Arrays.asList("REPLACE INTO t(a, b, c) VALUES(?, ?, ?)", value(random), value(random), value(random));
            case 7 -> Arrays.asList("UPDATE t SET c = ? WHERE a = ?", value(random), value(random));
            case 8 -> Arrays.asList("UPDATE OR REPLACE t SET a = ? WHERE a = ?", value(random), value(random));
            case 9 -> Arrays.asList("UPDATE t SET b = c, c = b WHERE a > ?", value(random));
            case 10 -> Arrays.asList("DELETE FROM t WHERE a = ? OR c = ?", value(random), value(random));
            default ->
                Arrays.asList(
                        "INSERT INTO t(a, c) VALUES(?, ?) ON CONFLICT DO UPDATE SET c = excluded.c, b = a",
                        value(random),
                        value(random));
        };
    }

    static IntStream tables() {
        return IntStream.range(0, TABLES.size() + KEYLESS_TABLES.size());
    }

    @ParameterizedTest
    @MethodSource("tables")
    void every_value_is_replicated_exactly_as_sqlite_stores_it(int schema, @TempDir Path directory) throws Exception {
        SplittableRandom random = new SplittableRandom(schema);
        int succeeded = 0;
        try (ComparedMembers members = new ComparedMembers(directory)) {
            String table = schema < TABLES.size() ? TABLES.get(schema) : KEYLESS_TABLES.get(schema - TABLES.size());
            members.migrate("1", table);
            if (table.endsWith("STRICT")) {
                // With a BEFORE trigger, SQLite checks types before other constraints. The leader always has such
                // triggers to capture changes, so the standalone database needs them too in order to report the same
                // error.
                members.runAll("CREATE TRIGGER types_first BEFORE INSERT ON t BEGIN SELECT 1; END");
                members.runAll("CREATE TRIGGER types_first_too BEFORE UPDATE ON t BEGIN SELECT 1; END");
            }
            for (int i = 0; i < STATEMENTS; i++) {
                List<@Nullable Object> statement = statement(random);
                succeeded += members.run(
                                String.valueOf(statement.get(0)),
                                statement.subList(1, statement.size()).toArray())
                        ? 1
                        : 0;
            }
            members.assertThatMembersEqualSqlite();
        }
        assertThat(succeeded).isGreaterThan(STATEMENTS / 5);
    }

    @ParameterizedTest
    @ValueSource(ints = {48, 49, 97, 500})
    void a_table_may_have_many_columns(int columns, @TempDir Path directory) throws Exception {
        try (ComparedMembers members = new ComparedMembers(directory)) {
            wideTableScript(columns).forEach(members::runAll);
            members.assertThatMembersEqualSqlite();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {48, 49, 97, 500})
    void a_table_may_have_many_columns_in_format_1(int columns, @TempDir Path directory) throws Exception {
        List<List<Request>> log = new ArrayList<>();
        List<String> script = wideTableScript(columns);
        try (LocalMember one = new LocalMember(directory.resolve("one"), log);
                LocalMember other = new LocalMember(directory.resolve("other"), log)) {
            one.migrateInFormat1("1", script.get(0));
            one.transactInFormat1(script.get(1));
            one.transactInFormat1(script.get(2));
            other.catchUp();
            assertThat(other.dump()).isEqualTo(one.dump());
            assertThat(other.query("SELECT * FROM \"a \"\"b\"").get(1).values())
                    .hasSize(columns)
                    .startsWith(12L, "x")
                    .endsWith(7L);
        }
    }

    private static List<String> wideTableScript(int columns) {
        String names = IntStream.range(1, columns)
                .mapToObj(i -> ", \"c \"\"" + i + "\"")
                .collect(Collectors.joining());
        return List.of(
                "CREATE TABLE \"a \"\"b\"(id INTEGER PRIMARY KEY" + names + ")",
                "INSERT INTO \"a \"\"b\"(id, \"c \"\"1\") VALUES(1, 1), (2, 'x')",
                "UPDATE \"a \"\"b\" SET \"c \"\"" + (columns - 1) + "\" = 7, id = id + 10");
    }

    @Test
    void a_null_argument_array_means_one_null_argument() {
        assertThat(Cells.ofArguments((Object[]) null)).containsExactly(Cells.NULL);
    }
}
