package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.sql.LogicTestFile.Record;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.SqlText;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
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
 * Runs sqllogictest files unchanged on two members that share a log, and on a standalone SQLite database, and compares
 * the results. Enable this test with {@code -Dsqllogictest=DIRECTORY}. A statement that the members refuse is also
 * skipped in the standalone database. Refusals are counted by reason.
 */
@Tag("long")
class SqlLogicTest {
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
        try (ComparedMembers members = new ComparedMembers(scratch)) {
            for (Record record : LogicTestFile.read(file).records()) {
                if (record.isQuery()) {
                    compare(record, file.getFileName() + ": " + record.sql(), members);
                } else {
                    SqlText.statements(record.sql()).forEach(statement -> execute(statement.text(), members));
                }
            }
            members.assertThatMembersEqualSqlite();
        }
    }

    private void compare(Record record, String at, ComparedMembers members) {
        LocalMember member = queries % 2 == 0 ? members.leader() : members.follower();
        List<List<@Nullable Object>> expected;
        try {
            expected = members.queryPlain(record.sql());
        } catch (SQLException e) {
            assertThatThrownBy(() -> member.query(record.sql()), "%s", at)
                    .hasMessageStartingWith(Connections.briefMessage(e));
            return;
        }
        List<String> found = printed(
                record, member.query(record.sql()).stream().map(SqlRow::values).toList());
        assertThat(found).as(at).isEqualTo(printed(record, expected));
        queries++;
        asInTheFile += found.equals(record.expected()) || List.of(hashed(found)).equals(record.expected()) ? 1 : 0;
    }

    private void execute(String sql, ComparedMembers members) {
        statements++;
        try {
            ParsedStatement.of(sql);
        } catch (SqlFailure e) {
            refused.merge(e.failure().getMessage().replaceAll("(?s) \\(.*", ""), 1, Integer::sum);
            return;
        }
        members.run(sql);
    }

    // ---- Formatting results as in the sqllogictest files

    private static List<String> printed(Record record, List<List<@Nullable Object>> rows) {
        List<List<String>> printed = new ArrayList<>();
        for (List<@Nullable Object> row : rows) {
            List<String> values = new ArrayList<>();
            for (int i = 0; i < row.size(); i++) {
                values.add(printed(
                        row.get(i), i < record.types().length() ? record.types().charAt(i) : 'T'));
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
