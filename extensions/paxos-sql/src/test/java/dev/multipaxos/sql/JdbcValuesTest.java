package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.row;
import static dev.multipaxos.sql.JdbcCluster.update;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.JdbcCluster.Route;
import java.io.ByteArrayInputStream;
import java.io.StringReader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.net.URI;
import java.nio.CharBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.JDBCType;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.rowset.serial.SerialBlob;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that numbers, text and bytes read back equal or are refused, and that numbers compare as in Java. */
class JdbcValuesTest {
    private static final int SAMPLES = 300;
    private static JdbcCluster cluster;
    private final Random random = new Random(1);
    private Connection connection;

    private interface Getter {
        Object get(ResultSet row) throws Exception;
    }

    private interface Setter<T> {
        void set(PreparedStatement statement, T value) throws Exception;
    }

    private enum Swapped {
        LEFT,
        RIGHT,
        UP,
        DOWN;

        @Override
        public String toString() {
            return this == LEFT ? "RIGHT" : this == RIGHT ? "LEFT" : "vertical";
        }
    }

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = new JdbcCluster(directory, 1);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void connect() throws SQLException {
        connection = cluster.connect(Route.LEADER);
    }

    @AfterEach
    void disconnect() throws SQLException {
        connection.close();
    }

    /** {@return a number of any length and scale, or one beside a limit of a Java type} */
    private BigDecimal decimal() {
        BigDecimal size = switch (random.nextInt(5)) {
            case 0 -> BigDecimal.valueOf(random.nextInt(100_000), 2);
            case 1 -> new BigDecimal(new BigInteger(random.nextInt(70), random), random.nextInt(24) - 4);
            case 2 -> BigDecimal.valueOf(random.nextInt(1_000), random.nextInt(700) - 350);
            case 3 -> BigDecimal.valueOf(random.nextDouble() * Math.pow(10, random.nextInt(22)));
            default ->
                BigDecimal.TWO
                        .pow(List.of(0, 7, 15, 31, 53, 63).get(random.nextInt(6)))
                        .add(
                                random.nextBoolean()
                                        ? BigDecimal.valueOf(random.nextInt(3) - 1)
                                        : BigDecimal.valueOf(5L * (random.nextInt(5) - 2), 1));
        };
        return random.nextBoolean() ? size : size.negate();
    }

    private static boolean isWhole(BigDecimal number) {
        return number.stripTrailingZeros().scale() <= 0;
    }

    private static boolean isStorable(BigDecimal number) {
        double nearest = number.doubleValue();
        return (isWhole(number) && number.toBigInteger().bitLength() < Long.SIZE)
                || (Double.isFinite(nearest) && new BigDecimal(Double.toString(nearest)).compareTo(number) == 0);
    }

    private <T> ResultSet bound(String sql, Setter<T> setter, T value) throws Exception {
        PreparedStatement statement = connection.prepareStatement(sql);
        setter.set(statement, value);
        return row(statement);
    }

    @ParameterizedTest
    @EnumSource(names = {"LEADER", "REMOTE"})
    void decimals_of_a_batch_read_back_equal_and_sort_as_in_java_or_are_refused(Route route) throws SQLException {
        try (Connection routed = cluster.connect(route)) {
            update(routed, "DROP TABLE IF EXISTS t; CREATE TABLE t(typed DECIMAL(38, 2), untyped)");
            PreparedStatement insert = routed.prepareStatement("INSERT INTO t VALUES(?, ?)");
            List<BigDecimal> stored = new ArrayList<>();
            for (int i = 0; i < 3 * SAMPLES; i++) {
                BigDecimal number = decimal();
                if (isStorable(number)) {
                    insert.setBigDecimal(1, number);
                    insert.setObject(2, isWhole(number) && i % 2 == 0 ? number.toBigInteger() : number);
                    insert.addBatch();
                    stored.add(number);
                } else {
                    assertThat(assertState("22003", () -> insert.setBigDecimal(1, number))
                                    .getMessage())
                            .contains("decimalClass=text");
                }
            }
            insert.executeBatch();
            assertThat(stored).hasSizeBetween(SAMPLES, 3 * SAMPLES - 1);
            stored.sort(null);
            for (String column : List.of("typed", "untyped")) {
                ResultSet rows = routed.createStatement().executeQuery("SELECT " + column + " FROM t ORDER BY 1");
                for (BigDecimal number : stored) {
                    assertThat(rows.next()).isTrue();
                    assertThat(rows.getBigDecimal(1)).isEqualByComparingTo(number);
                }
            }
            for (int i = 0; i < stored.size(); i += 20) {
                BigDecimal limit = stored.get(i);
                assertThat(row(routed, "SELECT count(*) FROM t WHERE typed + 0 <= ?", limit)
                                .getLong(1))
                        .isEqualTo(stored.stream()
                                .filter(number -> number.compareTo(limit) <= 0)
                                .count());
            }
        }
    }

    @Test
    void decimals_as_text_keep_all_digits_and_their_scale() throws SQLException {
        try (Connection asText = cluster.connect(Route.REMOTE, "decimalClass=text")) {
            for (int i = 0; i < SAMPLES / 10; i++) {
                BigDecimal number = decimal();
                assertThat(row(asText, "SELECT ?", number).getBigDecimal(1)).isEqualTo(number);
            }
        }
    }

    @Test
    void a_decimal_with_decimal_places_does_not_cause_an_integer_division() throws SQLException {
        assertThat(row(connection, "SELECT 10 / ?", new BigDecimal("4.00")).getDouble(1))
                .isEqualTo(2.5);
    }

    @ParameterizedTest
    @CsvSource({"0.1", "100.0", "0.0001", "1234567890.12345", "0.30000000000000004", "1E+23", "8.41E+21"})
    void a_real_is_read_as_its_shortest_decimal(String text) throws SQLException {
        assertThat(row(connection, "SELECT ?", Double.valueOf(text)).getBigDecimal(1))
                .hasToString(text);
    }

    @Test
    void number_getters_return_the_stored_number_or_refuse_it() throws Exception {
        Map<Class<?>, Getter> getters = Map.of(
                Byte.class, r -> r.getByte("n"),
                Short.class, r -> r.getShort("n"),
                Integer.class, r -> r.getInt("n"),
                Long.class, r -> r.getLong("n"));
        Map<Class<?>, Integer> bits = Map.of(Byte.class, 8, Short.class, 16, Integer.class, 32, Long.class, 64);
        for (int i = 0; i < 3 * SAMPLES; i++) {
            BigDecimal drawn = decimal();
            Object value = i % 3 == 0
                    ? drawn.toString()
                    : i % 3 == 1 && Double.isFinite(drawn.doubleValue())
                            ? Double.valueOf(drawn.doubleValue())
                            : (Object) drawn.longValue();
            BigDecimal exact = value instanceof Double real ? new BigDecimal(real) : new BigDecimal(value.toString());
            BigInteger whole = exact.setScale(0, RoundingMode.DOWN).toBigInteger();
            ResultSet row = row(connection, "SELECT ? AS n", value);
            for (Class<?> type : getters.keySet()) {
                boolean fits = whole.bitLength() < Objects.requireNonNull(bits.get(type));
                assertNumber(row, getters.get(type), fits, whole);
                assertNumber(row, r -> r.getObject(1, type), fits && isWhole(exact), whole);
            }
            BigDecimal shortest = new BigDecimal(value.toString());
            assertThat(row.getBigDecimal("n")).isEqualByComparingTo(shortest);
            assertNumber(row, r -> r.getObject(1, BigInteger.class), isWhole(exact), shortest.toBigInteger());
            assertNumber(row, r -> r.getDouble("n") + 0.0, isNear(exact, exact.doubleValue()), exact.doubleValue());
            for (Getter getter : List.<Getter>of(r -> r.getFloat("n") + 0f, r -> r.getObject(1, Float.class) + 0f)) {
                assertNumber(row, getter, isNear(exact, exact.floatValue()), exact.floatValue());
            }
            boolean isFlag = exact.signum() == 0 || exact.compareTo(BigDecimal.ONE) == 0;
            assertNumber(row, r -> r.getBoolean("n"), isFlag, exact.signum() != 0);
        }
    }

    private static boolean isNear(BigDecimal exact, double rounded) {
        return Double.isFinite(rounded) && (rounded != 0 || exact.signum() == 0);
    }

    private static void assertNumber(ResultSet row, Getter getter, boolean fits, Object expected) throws Exception {
        if (fits) {
            assertThat(getter.get(row)).as(row.getString(1)).hasToString(expected.toString());
        } else {
            assertState("22003", () -> getter.get(row));
        }
    }

    @Test
    void number_getters_refuse_what_is_not_a_number() throws SQLException {
        List<Getter> getters = List.of(
                r -> r.getBoolean(1),
                r -> r.getByte(1),
                r -> r.getShort(1),
                r -> r.getInt(1),
                r -> r.getLong(1),
                r -> r.getFloat(1),
                r -> r.getDouble(1),
                r -> r.getBigDecimal(1),
                r -> r.getObject(1, Integer.class),
                r -> r.getObject(1, BigInteger.class));
        for (Getter getter : getters) {
            for (Object value : List.of("", "many", "7up", "1,5", "0x10", "1d", "NaN", new byte[] {-1})) {
                assertState("22018", () -> getter.get(row(connection, "SELECT ?", value)));
            }
            assertState("22003", () -> getter.get(row(connection, "SELECT '1e999999999'")));
        }
        ResultSet infinite = row(connection, "SELECT 9e999, ' 12 '");
        assertState("22003", () -> infinite.getLong(1));
        assertState("22003", () -> infinite.getBigDecimal(1));
        assertThat(infinite.getFloat(1)).isInfinite();
        assertThat(infinite.getInt(2)).isEqualTo(12);
    }

    @ParameterizedTest
    @CsvSource({"true, false", "T, F", "' Yes ', no", "y, n", "on, OFF", "1, 0"})
    void the_words_for_true_and_false_are_booleans(String yes, String no) throws SQLException {
        ResultSet row = row(connection, "SELECT ?, ?", yes, no);
        assertThat(row.getBoolean(1)).isTrue();
        assertThat(row.getObject(2, Boolean.class)).isFalse();
    }

    @Test
    void primitives_read_back_equal_and_compare_as_in_java() throws SQLException {
        PreparedStatement select =
                connection.prepareStatement("SELECT ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?8 < ?3, ?4 < ?5, ?6 < ?7");
        for (int i = 0; i < SAMPLES; i++) {
            long bits = random.nextLong() >> random.nextInt(Long.SIZE);
            long other = random.nextLong() >> random.nextInt(Long.SIZE);
            float single = random.nextFloat(-1e6f, 1e6f);
            double real = Math.scalb(random.nextGaussian(), random.nextInt(2_000) - 1_000);
            select.setBoolean(1, bits > 0);
            select.setByte(2, (byte) bits);
            select.setShort(3, (short) bits);
            select.setInt(4, (int) bits);
            select.setLong(5, other);
            select.setFloat(6, single);
            select.setDouble(7, real);
            select.setObject(8, (byte) other);
            ResultSet row = row(select);
            assertThat(List.of(row.getBoolean(1), row.getByte(2), row.getShort(3), row.getInt(4), row.getLong(5)))
                    .isEqualTo(List.of(bits > 0, (byte) bits, (short) bits, (int) bits, other));
            assertThat(List.of(row.getFloat(6), row.getDouble(7), row.getByte(8)))
                    .isEqualTo(List.of(single, real, (byte) other));
            assertThat(List.of(row.getBoolean(9), row.getBoolean(10), row.getBoolean(11)))
                    .containsExactly((byte) other < (short) bits, (int) bits < other, single < real);
        }
        assertState("22003", () -> select.setDouble(1, Double.NaN));
        assertState("22003", () -> select.setFloat(1, Float.NaN));
        assertState("22003", () -> select.setObject(1, Double.NaN));
    }

    @Test
    void text_reads_back_equal_unless_utf8_cannot_encode_it() throws Exception {
        List<String> pieces = List.of("a", "7", " ", "\0", "ë", "😀", "\uD83D", "\uDE00");
        List<Setter<String>> setters = List.of(
                (s, text) -> s.setString(1, text),
                (s, text) -> s.setNString(1, text),
                (s, text) -> s.setObject(1, CharBuffer.wrap(text)),
                (s, text) -> s.setObject(1, text, Types.VARCHAR),
                (s, text) -> s.setCharacterStream(1, new StringReader(text), text.length()),
                (s, text) -> s.setNCharacterStream(1, new StringReader(text)),
                (s, text) -> s.setClob(1, new StringReader(text)),
                (s, text) -> s.setNClob(1, new StringReader(text)));
        for (int i = 0; i < SAMPLES; i++) {
            String text = String.join(
                    "",
                    random.ints(random.nextInt(4), 0, pieces.size())
                            .mapToObj(pieces::get)
                            .toList());
            Setter<String> setter = setters.get(i % setters.size());
            if (!UTF_8.newEncoder().canEncode(text)) {
                assertState("22021", () -> bound("SELECT ?", setter, text));
                continue;
            }
            ResultSet row = bound("SELECT ?", setter, text);
            assertThat(List.of(
                            row.getObject(1),
                            row.getString(1),
                            row.getNString(1),
                            row.getCharacterStream(1).readAllAsString(),
                            row.getNCharacterStream(1).readAllAsString(),
                            row.getClob(1).getSubString(1, 99),
                            row.getNClob(1).getSubString(1, 99)))
                    .containsOnly(text);
            if (US_ASCII.newEncoder().canEncode(text)) {
                assertThat(row.getAsciiStream(1)).hasBinaryContent(text.getBytes(US_ASCII));
            } else {
                assertState("22021", () -> row.getAsciiStream(1));
            }
        }
    }

    @Test
    void bytes_read_back_equal_and_are_text_only_if_they_are_utf8() throws Exception {
        List<Setter<byte[]>> setters = List.of(
                (s, bytes) -> s.setBytes(1, bytes),
                (s, bytes) -> s.setObject(1, bytes, Types.VARBINARY),
                (s, bytes) -> s.setBinaryStream(1, new ByteArrayInputStream(bytes), bytes.length),
                (s, bytes) -> s.setBlob(1, new ByteArrayInputStream(bytes)),
                (s, bytes) -> s.setBlob(1, new SerialBlob(bytes)));
        Setter<byte[]> ascii = (s, bytes) -> s.setAsciiStream(1, new ByteArrayInputStream(bytes));
        for (int i = 0; i < SAMPLES; i++) {
            byte[] bytes = new byte[random.nextInt(4)];
            random.nextBytes(bytes);
            ResultSet row = bound("SELECT ?1, CAST(?1 AS TEXT)", setters.get(i % setters.size()), bytes);
            assertThat(List.of(
                            row.getObject(1),
                            row.getBytes(1),
                            row.getBytes(2),
                            row.getBlob(1).getBytes(1, 9)))
                    .allSatisfy(read -> assertThat(read).isEqualTo(bytes));
            assertThat(row.getBinaryStream(1)).hasBinaryContent(bytes);
            String text = new String(bytes, UTF_8);
            if (text.contains("\uFFFD")) {
                assertState("22021", () -> row.getString(1));
                assertState("22021", () -> row.getObject(2));
                assertState("22021", () -> bound("SELECT ?", ascii, bytes));
            } else {
                assertThat(List.of(
                                row.getString(1),
                                row.getObject(2),
                                bound("SELECT ?", ascii, bytes).getString(1)))
                        .containsOnly(text);
            }
        }
    }

    @Test
    void uuids_and_enums_are_not_read_as_other_ones() throws SQLException {
        UUID uuid = new UUID(random.nextLong(), random.nextLong());
        ResultSet row =
                row(connection, "SELECT upper(?), '123456789-2-3-4-5', ?, ?", uuid, Swapped.RIGHT, Swapped.DOWN);
        assertThat(row.getObject(1, UUID.class)).isEqualTo(uuid);
        assertState("22018", () -> row.getObject(2, UUID.class));
        assertThat(row(connection, "SELECT ?, 'UP'", Swapped.LEFT).getObject(2, Swapped.class))
                .isEqualTo(Swapped.UP);
        assertThat(row.getObject(3, Swapped.class)).isEqualTo(Swapped.RIGHT);
        assertState("22018", () -> row.getObject(4, Swapped.class));
    }

    private String stored(@Nullable Object value, JDBCType type) throws Exception {
        try {
            return bound("SELECT quote(?)", (s, target) -> s.setObject(1, value, target), type)
                    .getString(1);
        } catch (SQLDataException e) {
            return e.getSQLState();
        }
    }

    @Test
    void set_object_converts_to_the_target_type_or_refuses() throws Exception {
        BigDecimal manyDigits = new BigDecimal("0.12500000000000000001");
        assertThat(stored("12", JDBCType.INTEGER)).isEqualTo("12");
        assertThat(stored(12.0, JDBCType.BIGINT)).isEqualTo("12");
        assertThat(stored(200, JDBCType.TINYINT)).isEqualTo("200");
        assertThat(stored(40_000, JDBCType.SMALLINT)).isEqualTo("22003");
        assertThat(stored(3_000_000_000L, JDBCType.INTEGER)).isEqualTo("22003");
        assertThat(stored(1.5, JDBCType.INTEGER)).isEqualTo("22003");
        assertThat(stored("7up", JDBCType.INTEGER)).isEqualTo("22018");
        assertThat(stored("true", JDBCType.BOOLEAN)).isEqualTo("1");
        assertThat(stored(2, JDBCType.BIT)).isEqualTo("22003");
        assertThat(stored(3, JDBCType.DOUBLE)).isEqualTo("3.0");
        assertThat(stored(0.1, JDBCType.REAL)).isEqualTo("0.1");
        assertThat(stored(manyDigits, JDBCType.DOUBLE)).isEqualTo("0.125");
        assertThat(stored("1.25", JDBCType.DECIMAL)).isEqualTo("1.25");
        assertThat(stored(manyDigits, JDBCType.NUMERIC)).isEqualTo("22003");
        assertThat(stored(manyDigits, JDBCType.VARCHAR)).isEqualTo("'0.12500000000000000001'");
        assertThat(stored(0.1f, JDBCType.CHAR)).isEqualTo("'0.1'");
        assertThat(stored(true, JDBCType.VARCHAR)).isEqualTo("'true'");
        assertThat(stored("a", JDBCType.BLOB)).isEqualTo("X'61'");
        assertThat(stored(1, JDBCType.BLOB)).isEqualTo("22018");
        assertThat(stored(true, JDBCType.DATE)).isEqualTo("22018");
        assertThat(stored(null, JDBCType.ARRAY)).isEqualTo("NULL");
        assertThat(stored(new AtomicLong(5), JDBCType.OTHER)).isEqualTo("5");
        assertThat(stored(URI.create("file:/a").toURL(), JDBCType.DATALINK)).isEqualTo("'file:/a'");
        assertThat(bound("SELECT ?", (s, given) -> s.setObject(1, given, Types.DECIMAL, 2), manyDigits)
                        .getString(1))
                .isEqualTo("0.13");
        assertState("0AS02", () -> stored("a", JDBCType.ARRAY));
        for (Object value : List.of(List.of(1), new int[0], new Object())) {
            assertState("0AS02", () -> row(connection, "SELECT ?", value));
            assertState("0AS02", () -> stored(value, JDBCType.VARCHAR));
        }
    }

    @Test
    void the_reported_type_of_an_unset_parameter_converts_nothing() throws Exception {
        Setter<Object> setter =
                (s, value) -> s.setObject(1, value, s.getParameterMetaData().getParameterType(1));
        assertThat(bound("SELECT typeof(?)", setter, 5).getString(1)).isEqualTo("integer");
    }
}
