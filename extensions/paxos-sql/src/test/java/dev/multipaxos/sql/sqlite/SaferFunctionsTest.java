package dev.multipaxos.sql.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.LocalMember;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The replacements agree with the native functions wherever those work, and survive where those do not. */
class SaferFunctionsTest {
    private static final List<String> TEXTS =
            List.of("''", "'a'", "'abcab'", "'é😀 x'", "12", "2.5", "x'6162'", "x''", "NULL");

    private static String outcome(Connection connection, String expression) {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT quote((SELECT " + expression + "))")) {
            rows.next();
            return rows.getString(1);
        } catch (SQLException e) {
            return Connections.message(e);
        }
    }

    private static void assertSameAsNative(List<String> expressions) throws SQLException {
        try (Connection safer = Connections.inMemory();
                Connection plain = DriverManager.getConnection("jdbc:sqlite::memory:")) {
            for (String expression : expressions) {
                assertThat(outcome(safer, expression)).as(expression).isEqualTo(outcome(plain, expression));
            }
        }
    }

    @Test
    void text_functions_return_what_the_native_ones_return() throws SQLException {
        List<String> calls = new ArrayList<>();
        for (String text : TEXTS) {
            TEXTS.forEach(allowed -> calls.add("strfilter(" + text + ", " + allowed + ")"));
            for (String count : List.of("1", "2", "7", "8", "'3'", "2.9")) {
                Stream.of("replicate", "padl", "padr", "padc", "rightstr")
                        .forEach(name -> calls.add(name + "(" + text + ", " + count + ")"));
            }
            Stream.of("replicate(%s, -1)", "padl(%s, -1)", "padc(%s, NULL)", "rightstr(%s, NULL)", "rightstr(%s, 0)")
                    .forEach(call -> calls.add(call.formatted(text)));
        }
        assertSameAsNative(calls);
    }

    @Test
    void aggregates_return_what_the_native_ones_return() throws SQLException {
        SplittableRandom random = new SplittableRandom(1);
        List<String> calls = new ArrayList<>();
        for (int round = 0; round < 120; round++) {
            String form = List.of("%d", "%d.5", "'%d'", "nullif(%d, 0)").get(round % 4);
            int spread = 1 + random.nextInt(round + 1);
            String rows = random.ints(1 + random.nextInt(2 * round + 4), -spread, spread)
                    .mapToObj(value -> "(" + form.formatted(value) + ")")
                    .collect(Collectors.joining(","));
            Stream.of("mode", "lower_quartile", "upper_quartile")
                    .forEach(name -> calls.add(name + "(column1) FROM (VALUES" + rows + ")"));
        }
        calls.add("mode(1) WHERE false");
        assertSameAsNative(calls);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '\0', textBlock = """
            replicate('ab', 2147483649)                                 | replicate() would return more than
            padl('a', 4294967297)                                       | padl() would return more than
            padr('a', 9223372036854775807)                              | padr() would return more than
            padc('a', 4294967297)                                       | padc() would return more than
            replicate('', 9223372036854775807)                          | ''
            replicate('a', 0)                                           | ''
            rightstr('a', -2000000000)                                  | ''
            strfilter('aaaa', x'61808080808080808080')                  | strfilter() needs text that is valid UTF-8
            fts3_tokenizer('simple', x'0100000000000000')               | fts3_tokenizer() cannot register
            mode(column1) FROM (VALUES(5000000000))                     | 5000000000
            upper_quartile(column1) FROM (VALUES(-1), (2.5), (2))       | 2.5
            """)
    void arguments_that_the_native_functions_mishandle_give_a_result_or_an_error(String call, String expected)
            throws SQLException {
        try (Connection safer = Connections.inMemory()) {
            assertThat(outcome(safer, call)).startsWith(expected);
        }
    }

    @Test
    void reads_and_transactions_aggregate_a_long_ascending_column(@TempDir Path directory) throws IOException {
        String query = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 100001)"
                + " SELECT lower_quartile(5000000000 + i) AS quartile FROM n";
        try (LocalMember member = LocalMember.upgraded(directory, new ArrayList<>())) {
            long inTransaction = member.transact(sql -> sql.queryLong(query));
            assertThat(inTransaction).isEqualTo(5_000_025_001L);
            assertThat(member.query(query).get(0).getLong("quartile")).isEqualTo(inTransaction);
        }
    }
}
