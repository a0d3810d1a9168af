package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.sql.LogicTestFile.Record;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs sqllogictest files on two members that share a log, and also on a standalone SQLite database, and compares the
 * results. Enable this test with {@code -Dsqllogictest=DIRECTORY}. The test adds a primary key to every table that has
 * none, both on the members and in the standalone database. A statement that the members refuse is also skipped in the
 * standalone database. Refusals are counted by reason.
 */
@Tag("long")
class SqlLogicTest {
    private static final String KEY = "row_key";

    private final Map<String, Integer> refused = new TreeMap<>();
    private int statements;
    private int queries;
    private int asInTheFile;

    @Test
    void sqllogictest_files_return_the_same_rows_as_on_standalone_sqlite(@TempDir Path scratch) throws Exception {
        String directory = System.getProperty("sqllogictest");
        assumeTrue(directory != null, "set -Dsqllogictest=DIRECTORY to a directory with sqllogictest files");
        List<Path> files;
        try (Stream<Path> all = Files.walk(Path.of(directory))) {
            files = all.filter(file -> file.toString().endsWith(".test"))
                    .sorted()
                    .toList();
        }
        assertThat(files).isNotEmpty();
        for (Path file : files) {
            run(file, scratch.resolve(String.valueOf(files.indexOf(file))));
        }
        System.out.printf(
                "%d files, %d statements, %d queries with equal rows, %d of them as in the files%n",
                files.size(), statements, queries, asInTheFile);
        refused.forEach((reason, count) -> System.out.printf("%5d refused: %s%n", count, reason));
    }

    private void run(Path file, Path scratch) throws Exception {
        List<List<Request>> log = new ArrayList<>();
        Files.createDirectories(scratch);
        try (Connection plain = Connections.writer(scratch.resolve("plain"));
                LocalMember one = new LocalMember(scratch.resolve("one"), log);
                LocalMember other = new LocalMember(scratch.resolve("other"), log)) {
            for (Record record : LogicTestFile.read(file).records()) {
                String at = file.getFileName() + ": " + record.sql();
                if (record.isQuery()) {
                    compare(record, at, plain, statements % 2 == 0 ? one : other);
                } else {
                    execute(record, at, plain, one);
                    other.catchUp();
                }
            }
            assertThat(other.dump()).isEqualTo(one.dump());
        }
    }

    private void compare(Record record, String at, Connection plain, LocalMember member) throws SQLException {
        List<SqlRow> expected;
        try {
            expected = Connections.query(plain, record.sql(), List.of());
        } catch (SQLException e) {
            return; // The query uses a table whose creation was refused.
        }
        List<String> found = printed(record, member.query(record.sql()));
        assertThat(found).as(at).isEqualTo(printed(record, expected));
        queries++;
        asInTheFile += found.equals(record.expected()) || List.of(hashed(found)).equals(record.expected()) ? 1 : 0;
    }

    private void execute(Record record, String at, Connection plain, LocalMember member) throws SQLException {
        statements++;
        String sql = withKey(record.sql(), plain);
        String problem = problem(sql, member);
        if (problem != null && problem.startsWith("refused")) {
            refused.merge(problem.substring("refused: ".length()), 1, Integer::sum);
            return;
        }
        String plainProblem = null;
        try {
            Connections.run(plain, sql);
        } catch (SQLException e) {
            plainProblem = Connections.says(e);
        }
        assertThat(problem == null ? null : "failed")
                .as("%s: %s", at, problem)
                .isEqualTo(plainProblem == null ? null : "failed");
    }

    /** Runs a statement through the log and returns its error, or null if it succeeded. */
    private static @Nullable String problem(String sql, LocalMember member) {
        try {
            Answer answer = SqlText.statements(sql).get(0).verb().matches("CREATE|ALTER|DROP")
                    ? member.migrate("m" + member.slot(), sql)
                    : member.transact(run -> run.update(sql));
            return answer.hasRefused() ? answer.getRefused() : null;
        } catch (SqlException.Refused e) {
            String reason = String.valueOf(e.getMessage());
            return "refused: " + reason.replaceAll(" \\(.*", "").replaceAll("table \\w+", "a table");
        } catch (SqlException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /**
     * {@return the adapted statement} If the statement creates a table without a primary key, a key column is added. If
     * the statement inserts into such a table, an explicit column list is added.
     */
    private static String withKey(String sql, Connection plain) throws SQLException {
        SqlText text = SqlText.statements(sql).get(0);
        String words = text.normal().toUpperCase(Locale.ROOT);
        if (words.matches("(?s)CREATE TABLE [^(]*\\(.*") && !words.contains("PRIMARY KEY")) {
            int end = text.text().lastIndexOf(')');
            return text.text().substring(0, end) + ", " + KEY + " INTEGER PRIMARY KEY"
                    + text.text().substring(end);
        }
        int verb = words.startsWith("INSERT") || words.startsWith("REPLACE") ? words.indexOf("INTO ") : -1;
        if (verb < 0) {
            return sql;
        }
        String table = words.substring(verb + 5).split("[ (]", -1)[0];
        Table known = Schema.read(plain, 0).table(table);
        if (known == null
                || !known.columns().contains(KEY)
                || !words.matches("(?s).*INTO " + table + " (VALUES|SELECT).*")) {
            return sql;
        }
        String columns =
                known.columns().stream().filter(column -> !column.equals(KEY)).collect(Collectors.joining(","));
        return text.text().replaceFirst("(?i)into\\s+" + table, "INTO " + table + "(" + columns + ")");
    }

    // ---- Formatting results as in the sqllogictest files

    private static List<String> printed(Record record, List<SqlRow> rows) {
        List<List<String>> printed = new ArrayList<>();
        for (SqlRow row : rows) {
            List<String> values = new ArrayList<>();
            for (int i = 0; i < row.values().size(); i++) {
                values.add(printed(
                        row.values().get(i),
                        i < record.types().length() ? record.types().charAt(i) : 'T'));
            }
            printed.add(values);
        }
        if (record.sort().equals("rowsort")) {
            printed.sort((a, b) -> String.join("\n", a).compareTo(String.join("\n", b)));
        }
        List<String> all = printed.stream().flatMap(List::stream).collect(Collectors.toCollection(ArrayList::new));
        if (record.sort().equals("valuesort")) {
            Collections.sort(all);
        }
        return all;
    }

    private static String printed(@Nullable Object value, char type) {
        if (value == null) {
            return "NULL";
        } else if (type == 'R' && value instanceof Number number) {
            return String.format(Locale.ROOT, "%.3f", number.doubleValue());
        } else if (type == 'I' && value instanceof Number number) {
            return String.valueOf(number.longValue());
        }
        return value.toString().isEmpty() ? "(empty)" : value.toString();
    }

    private static String hashed(List<String> values) {
        try {
            MessageDigest digest = MessageDigest.getInstance("MD5");
            for (String value : values) {
                digest.update((value + "\n").getBytes(StandardCharsets.UTF_8));
            }
            return values.size() + " values hashing to " + HexFormat.of().formatHex(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
