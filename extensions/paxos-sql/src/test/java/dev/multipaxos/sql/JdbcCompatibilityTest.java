package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.rows;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.JdbcCluster.Route;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.StringReader;
import java.io.Writer;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Path;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.Date;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Time;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.TimeZone;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares values and metadata with those of sqlite-jdbc. {@link JdbcValuesTest} and {@link JdbcDatesTest} cover the
 * values that sqlite-jdbc changes.
 */
@SuppressWarnings("JavaUtilDate")
class JdbcCompatibilityTest {
    private static final Timestamp TIME = new Timestamp(1_700_000_123_456L);
    private static JdbcCluster cluster;
    private Connection ours;
    private Connection plain;

    private interface Use<T> {
        Object on(T target) throws Exception;
    }

    private interface Setter {
        void set(PreparedStatement statement) throws Exception;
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
        ours = cluster.connect(Route.LEADER);
        plain = DriverManager.getConnection("jdbc:sqlite::memory:");
    }

    @AfterEach
    void disconnect() throws SQLException {
        ours.close();
        plain.close();
    }

    private static Calendar tokyo() {
        return Calendar.getInstance(TimeZone.getTimeZone("Asia/Tokyo"));
    }

    private static String outcome(Callable<Object> call) {
        try {
            Object value = call.call();
            if (value instanceof java.util.Date date) {
                return value.getClass() + " " + date.getTime();
            }
            return value == null ? "null" : value.getClass() + " " + Arrays.deepToString(new Object[] {value});
        } catch (Exception e) {
            return "failure";
        }
    }

    private static Object select(Connection connection, String list, Setter setter, Use<ResultSet> getter)
            throws Exception {
        try (PreparedStatement statement = connection.prepareStatement("SELECT " + list)) {
            setter.set(statement);
            ResultSet row = statement.executeQuery();
            assertThat(row.next()).isTrue();
            return getter.on(row);
        }
    }

    private static List<Setter> setters() {
        List<Setter> setters = new ArrayList<>(List.of(
                s -> s.setNull(1, Types.INTEGER),
                s -> s.setBoolean(1, true),
                s -> s.setByte(1, (byte) -3),
                s -> s.setShort(1, (short) 300),
                s -> s.setLong(1, Long.MIN_VALUE),
                s -> s.setFloat(1, 0.1f),
                s -> s.setDouble(1, Double.NEGATIVE_INFINITY),
                s -> s.setString(1, null),
                s -> s.setBytes(1, new byte[0]),
                s -> s.setTimestamp(1, TIME),
                s -> s.setTimestamp(1, TIME, tokyo()),
                s -> s.setTimestamp(1, null),
                s -> s.setDate(1, new Date(TIME.getTime()), tokyo()),
                s -> s.setTime(1, new Time(TIME.getTime())),
                s -> s.setBinaryStream(1, new ByteArrayInputStream(new byte[] {1, 2, 3}), 2),
                s -> s.setAsciiStream(1, new ByteArrayInputStream(new byte[] {65, 66}), 2),
                s -> s.setCharacterStream(1, new StringReader("Zoë!"), 3),
                s -> s.setObject(1, 12, Types.INTEGER)));
        for (Object value : List.of(
                1,
                1L << 40,
                (short) 2,
                0.1f,
                0.1,
                false,
                'c',
                "a\0😀",
                new byte[] {0},
                TIME,
                new java.util.Date(5),
                LocalDate.of(2024, 2, 29),
                LocalDateTime.of(2024, 2, 29, 1, 2),
                TIME.toInstant().plusNanos(1),
                new UUID(1, 2),
                DayOfWeek.MONDAY)) {
            setters.add(s -> s.setObject(1, value));
        }
        return setters;
    }

    private static void assertSameStoredValues(Connection actual, Connection expected) throws Exception {
        List<Setter> setters = setters();
        for (int i = 0; i < setters.size(); i++) {
            String stored = "typeof(?1) || quote(?1) || hex(?1)";
            assertThat(select(actual, stored, setters.get(i), row -> row.getString(1)))
                    .as("setter %d", i)
                    .isEqualTo(select(expected, stored, setters.get(i), row -> row.getString(1)));
        }
    }

    @Test
    void setters_store_the_same_values() throws Exception {
        assertSameStoredValues(ours, plain);
    }

    @Test
    void decimals_can_be_stored_as_the_same_text() throws Exception {
        try (Connection actual = cluster.connect(Route.LEADER, "decimalClass=text")) {
            for (Setter setter : List.<Setter>of(
                    s -> s.setBigDecimal(1, new BigDecimal("1.10E+3")),
                    s -> s.setObject(1, BigDecimal.TEN),
                    s -> s.setObject(1, BigInteger.TEN))) {
                assertThat(select(actual, "quote(?)", setter, row -> row.getString(1)))
                        .isEqualTo(select(plain, "quote(?)", setter, row -> row.getString(1)));
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "dateClass=text, date_class=text",
        "dateClass=real, date_class=real",
        "datePrecision=seconds, date_precision=seconds",
        "dateClass=text&dateStringFormat=yyyy-dd-MM, date_class=text&date_string_format=yyyy-dd-MM"
    })
    void the_date_settings_have_the_same_effect(String settings, String plainSettings) throws Exception {
        try (Connection actual = cluster.connect(Route.LEADER, settings);
                Connection expected = DriverManager.getConnection("jdbc:sqlite::memory:?" + plainSettings)) {
            assertSameStoredValues(actual, expected);
            Timestamp midnight = Timestamp.valueOf("2024-02-03 00:00:00");
            assertThat(select(actual, "?", s -> s.setTimestamp(1, midnight), row -> row.getTimestamp(1)))
                    .isEqualTo(midnight);
        }
    }

    @ParameterizedTest
    @CsvSource({"de-DE, 03-Oktober-2024", "th-TH, 03-ตุลาคม-2024"})
    void text_dates_are_written_in_english_and_also_read_in_the_default_language(String locale, String local)
            throws Exception {
        Timestamp midnight = Timestamp.valueOf("2024-10-03 00:00:00");
        Locale before = Locale.getDefault();
        Locale.setDefault(Locale.forLanguageTag(locale));
        try (Connection actual = cluster.connect(Route.LEADER, "dateClass=text&dateStringFormat=dd-MMMM-yyyy")) {
            assertThat(select(actual, "?", s -> s.setTimestamp(1, midnight), row -> row.getString(1)))
                    .isEqualTo("03-October-2024");
            for (String text : List.of("03-October-2024", local)) {
                assertThat(select(actual, "?", s -> s.setString(1, text), row -> row.getTimestamp(1)))
                        .isEqualTo(midnight);
            }
        } finally {
            Locale.setDefault(before);
        }
    }

    private void assertSameReadings(List<String> literals, List<Use<ResultSet>> getters) {
        List<String> differences = new ArrayList<>();
        for (String literal : literals) {
            for (int i = 0; i < getters.size(); i++) {
                Use<ResultSet> getter = getters.get(i);
                String actual = outcome(() -> select(ours, literal, s -> {}, getter));
                String expected = outcome(() -> select(plain, literal, s -> {}, getter));
                if (!actual.equals(expected)) {
                    differences.add(literal + ", getter " + i + ": " + actual + " instead of " + expected);
                }
            }
        }
        assertThat(differences).isEmpty();
    }

    @Test
    void getters_convert_in_the_same_way() {
        List<String> integers = values("NULL 0 -1 127 128 -128 -129 32767 32768 -32768 -32769 2147483647 2147483648"
                + " -2147483648 -2147483649 4294967296 -9223372036854775808 0.0 -0.0 1e15 1e17");
        List<String> fractions = values("0.5 -2.75 19.99 127.9 -128.9 2147483647.5 2147483648.0 1e-5");
        List<String> digits = List.of("'128'", "'-007.50'", "x'3132'", "CAST('32768' AS BLOB)");
        List<String> others = values(
                "-9e999 9e999 1e100 '' 'abc' 'true' '12x' '+.5e1' '1e3' '99999999999999999999999'" + " 'Zoë' x''");
        List<String> binary = List.of("x'ff00'", "CAST(x'61ff62' AS TEXT)");
        assertSameReadings(
                join(integers, fractions, digits, others, binary),
                List.of(
                        r -> r.getBytes(1),
                        r -> r.getObject(1, byte[].class),
                        r -> r.getMetaData().getColumnType(1),
                        r -> r.getMetaData().getColumnTypeName(1),
                        r -> r.getMetaData().getColumnClassName(1)));
        List<String> decimals = join(integers, fractions, digits, others, binary);
        decimals.removeAll(values("1e-5 1e17 1e100")); // For these, sqlite-jdbc appends a zero to the shortest decimal.
        assertSameReadings(decimals, List.of(r -> r.getBigDecimal(1), r -> r.getObject(1, BigDecimal.class)));
        assertSameReadings(
                join(integers, fractions, digits, others),
                List.of(r -> r.getObject(1), r -> r.getString(1), r -> r.getObject(1, String.class)));
        assertSameReadings(
                join(integers, fractions, digits),
                List.of(
                        r -> r.getByte(1),
                        r -> r.getShort(1),
                        r -> r.getInt(1),
                        r -> r.getLong(1),
                        r -> r.getFloat(1),
                        r -> r.getDouble(1),
                        r -> r.getInt(1) + " " + r.wasNull()));
        assertSameReadings(
                integers,
                List.of(
                        r -> readUnlessNull(r, Integer.class),
                        r -> readUnlessNull(r, Long.class),
                        r -> readUnlessNull(r, Float.class),
                        r -> readUnlessNull(r, Double.class)));
        assertSameReadings(
                values("NULL 0 1 0.0 1.0 '0' '1'"),
                List.of(r -> r.getBoolean(1), r -> readUnlessNull(r, Boolean.class)));
    }

    private static List<String> values(String literals) {
        return List.of(literals.split(" ", -1));
    }

    @SafeVarargs
    private static List<String> join(List<String>... lists) {
        List<String> all = new ArrayList<>();
        for (List<String> list : lists) {
            all.addAll(list);
        }
        return all;
    }

    /** For NULL, sqlite-jdbc fails or returns false, whereas this driver returns null as JDBC specifies. */
    private static Object readUnlessNull(ResultSet row, Class<?> type) throws SQLException {
        return row.getObject(1) == null ? "NULL" : row.getObject(1, type);
    }

    @ParameterizedTest
    @CsvSource({
        "java.lang.Byte, -128, 127",
        "java.lang.Short, -32768, 32767",
        "java.lang.Integer, -2147483648, 2147483647"
    })
    void a_number_that_does_not_fit_its_type_is_refused(Class<?> type, long min, long max) throws Exception {
        Use<ResultSet> getter =
                r -> type == Byte.class ? r.getByte("n") : type == Short.class ? r.getShort("n") : r.getInt("n");
        for (Use<ResultSet> read : List.of(getter, r -> r.getObject("n", type))) {
            for (long fits : List.of(min, max)) {
                assertThat(select(ours, fits + " AS n", s -> {}, read)).hasToString(Long.toString(fits));
            }
            for (Object beyond : List.of(min - 1, max + 1, max + 1.5, 1L << 32)) {
                assertState("22003", () -> select(ours, beyond + " AS n", s -> {}, read));
            }
        }
    }

    @Test
    void dates_are_read_in_the_same_way() {
        assertSameReadings(
                List.of(
                        "NULL",
                        "'soon'",
                        "0",
                        "-1",
                        "1700000123456",
                        "'2024-02-29 13:14:15.678'",
                        "'2024-02-29 13:14:15'",
                        "'1500-01-02 03:04:05.000'"),
                List.of(
                        r -> r.getTimestamp(1),
                        r -> r.getTimestamp(1, tokyo()),
                        r -> r.getDate(1),
                        r -> r.getDate(1, tokyo()),
                        r -> r.getTime(1),
                        r -> r.getTime(1, tokyo())));
        assertSameReadings(
                List.of("2460000.75"),
                List.of(
                        r -> r.getTimestamp(1),
                        r -> r.getDate(1),
                        r -> r.getDate(1, tokyo()),
                        r -> r.getTime(1),
                        r -> r.getTime(1, tokyo())));
    }

    @Test
    void floating_point_numbers_have_the_same_text() throws Exception {
        Random random = new Random(1);
        List<String> differences = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            double value = switch (i % 4) {
                case 0 -> random.nextInt() / 100.0;
                case 1 -> random.nextDouble() * Math.pow(10, random.nextInt(30) - 10);
                case 2 -> random.nextInt(1_000) / 10.0 + random.nextInt(1_000) / 100.0;
                default -> Double.longBitsToDouble(random.nextLong());
            };
            if (Double.isNaN(value)) {
                continue;
            }
            Object actual = select(ours, "?", s -> s.setDouble(1, value), row -> row.getString(1));
            Object expected = select(plain, "?", s -> s.setDouble(1, value), row -> row.getString(1));
            // SQLite does not always round the 17th digit correctly. For an arbitrary number, the text therefore only
            // has to parse to the same value.
            boolean isAmount = i % 2 == 0;
            if (isAmount ? !actual.equals(expected) : actual != null && Double.parseDouble((String) actual) != value) {
                differences.add(actual + " instead of " + expected);
            }
        }
        assertThat(differences).isEmpty();
    }

    @Test
    void further_java_types_survive_a_round_trip() throws Exception {
        LocalDateTime time = LocalDateTime.of(2024, 2, 29, 13, 14, 15, 123_456_789);
        for (Object value : List.of(
                time,
                time.toLocalDate(),
                LocalTime.NOON,
                time.toInstant(ZoneOffset.UTC),
                time.atOffset(ZoneOffset.ofHours(2)),
                time.atZone(ZoneId.of("Europe/Paris")),
                OffsetTime.of(LocalTime.NOON, ZoneOffset.ofHours(-3)),
                new UUID(1, -2),
                DayOfWeek.MONDAY,
                BigInteger.TEN.pow(30),
                new BigDecimal("1.1"),
                5L,
                true)) {
            assertThat(select(ours, "?", s -> s.setObject(1, value), r -> r.getObject(1, value.getClass())))
                    .isEqualTo(value);
            assertThat(select(ours, "NULL", s -> {}, r -> r.getObject(1, value.getClass())))
                    .isNull();
        }
        assertThat(select(ours, "'2024-02-29 13:14:15.123456789'", s -> {}, r -> r.getTimestamp(1)))
                .isEqualTo(Timestamp.valueOf(time));
        assertState("22018", () -> select(ours, "'x'", s -> {}, r -> r.getObject(1, Long.class)));
        assertState("22007", () -> select(ours, "'x'", s -> {}, r -> r.getObject(1, LocalDate.class)));
    }

    @Test
    void blobs_and_clobs_are_written_and_read_in_memory() throws Exception {
        Blob blob = ours.createBlob();
        try (OutputStream out = blob.setBinaryStream(1)) {
            out.write(new byte[] {1, 2, 3});
            out.write(4);
        }
        blob.setBytes(2, new byte[] {9});
        Blob readBlob = (Blob) select(ours, "?", s -> s.setBlob(1, blob), r -> r.getBlob(1));
        assertThat(readBlob.getBytes(1, 99)).containsExactly(1, 9, 3, 4);
        assertThat(readBlob.position(new byte[] {3, 4}, 1)).isEqualTo(3);
        assertState("22011", () -> readBlob.getBinaryStream(4, 2));
        Clob clob = ours.createClob();
        try (Writer out = clob.setCharacterStream(1)) {
            out.write("Zoë and more");
        }
        clob.truncate(3);
        Clob readClob = (Clob) select(ours, "?", s -> s.setClob(1, clob), r -> r.getClob(1));
        assertThat(readClob.getSubString(2, 99)).isEqualTo("oë");
        readClob.free();
        assertState("0F001", readClob::length);
        assertState(
                "22026", () -> select(ours, "?", s -> s.setBinaryStream(1, InputStream.nullInputStream(), 1), r -> 0));
    }

    private static List<Object> describeColumns(Connection connection) throws SQLException {
        List<Object> found = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT *, id AS other, cast(id as varchar) FROM typed")) {
            ResultSetMetaData columns = rows.getMetaData();
            while (rows.next()) {
                for (int i = 1; i <= columns.getColumnCount(); i++) {
                    found.add(List.of(
                            columns.getColumnLabel(i),
                            columns.getColumnType(i),
                            columns.getColumnTypeName(i),
                            columns.getPrecision(i),
                            columns.getScale(i),
                            columns.getTableName(i),
                            columns.isSigned(i),
                            columns.isAutoIncrement(i),
                            columns.isNullable(i) == ResultSetMetaData.columnNoNulls));
                }
            }
        }
        return found;
    }

    @Test
    void result_columns_have_the_same_metadata() throws SQLException {
        List<String> types = List.of(
                "",
                "boolean",
                "TINYINT",
                "SMALLINT",
                "INT",
                "BIGINT",
                "DATE",
                "DATETIME",
                "TIMESTAMP",
                "DECIMAL(10, 2)",
                "DOUBLE PRECISION",
                "NUMERIC",
                "REAL",
                "FLOAT",
                "CHAR(3)",
                "CLOB",
                "VARCHAR(20)",
                "TEXT",
                "BINARY",
                "BLOB",
                "JSON");
        StringBuilder script = new StringBuilder("CREATE TABLE typed(id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL");
        types.forEach(type -> script.append(", \"c ").append(type).append("\" ").append(type));
        script.append(");");
        for (String value : List.of("NULL", "1", "1 << 40", "1.5", "'a'", "x'00'")) {
            script.append("INSERT INTO typed VALUES(NULL")
                    .append((", " + value).repeat(types.size()))
                    .append(");");
        }
        update(ours, script.toString());
        update(plain, script.toString());
        assertThat(describeColumns(ours)).containsExactlyElementsOf(describeColumns(plain));
    }

    @Test
    void the_numbers_and_flags_of_database_metadata_can_be_read_as_such() throws SQLException {
        update(ours, """
                CREATE TABLE owner(id INTEGER PRIMARY KEY, name VARCHAR(20) UNIQUE, paid DECIMAL(5, 2), note);
                CREATE TABLE pet(owner INT REFERENCES owner ON DELETE CASCADE)""");
        DatabaseMetaData metaData = ours.getMetaData();
        String keys = "KEY_SEQ UPDATE_RULE DELETE_RULE DEFERRABILITY";
        assertReadable(
                metaData.getColumns(null, null, "owner", "%"),
                "DATA_TYPE COLUMN_SIZE DECIMAL_DIGITS NUM_PREC_RADIX NULLABLE SQL_DATA_TYPE SQL_DATETIME_SUB"
                        + " CHAR_OCTET_LENGTH ORDINAL_POSITION SOURCE_DATA_TYPE");
        assertReadable(metaData.getPrimaryKeys(null, null, "owner"), "KEY_SEQ");
        assertReadable(metaData.getImportedKeys(null, null, "pet"), keys);
        assertReadable(metaData.getExportedKeys(null, null, "owner"), keys);
        assertReadable(
                metaData.getIndexInfo(null, null, "owner", false, false),
                "TYPE ORDINAL_POSITION CARDINALITY PAGES",
                "NON_UNIQUE");
        assertReadable(
                metaData.getTypeInfo(),
                "DATA_TYPE PRECISION NULLABLE SEARCHABLE MINIMUM_SCALE MAXIMUM_SCALE NUM_PREC_RADIX",
                "CASE_SENSITIVE",
                "UNSIGNED_ATTRIBUTE",
                "FIXED_PREC_SCALE",
                "AUTO_INCREMENT");
    }

    private static void assertReadable(ResultSet rows, String numbers, String... flags) throws SQLException {
        assertThat(rows.next()).isTrue();
        do {
            for (String column : values(numbers)) {
                assertThat(String.valueOf(rows.getInt(column)))
                        .isEqualTo(rows.wasNull() ? "0" : rows.getString(column));
            }
            for (String column : flags) {
                assertThat(rows.getBoolean(column)).isEqualTo(rows.getInt(column) == 1);
            }
        } while (rows.next());
    }

    @Test
    void database_metadata_is_the_same_and_includes_uncommitted_tables(@TempDir Path directory) throws Exception {
        String schema = """
                CREATE TABLE parent(id INTEGER PRIMARY KEY AUTOINCREMENT, name VARCHAR(20) NOT NULL DEFAULT 'x' UNIQUE);
                CREATE TABLE child(a INT, b DECIMAL(5, 2), c AS (a + 1), CONSTRAINT pk PRIMARY KEY(b, a),
                    CONSTRAINT fk FOREIGN KEY(a) REFERENCES parent(id) ON DELETE CASCADE);
                CREATE INDEX by_b ON child(b);
                CREATE VIEW both_tables AS SELECT * FROM parent, child""";
        try (JdbcCluster empty = new JdbcCluster(directory, 1);
                Connection connection = empty.connect(Route.REMOTE)) {
            DatabaseMetaData actual = connection.getMetaData();
            String[] tables = {"TABLE"};
            assertThat(rows(actual.getTables(null, null, "%", tables))).isEmpty();
            connection.setAutoCommit(false);
            update(connection, schema);
            update(plain, schema);
            for (Use<DatabaseMetaData> use : List.<Use<DatabaseMetaData>>of(
                    m -> rows(m.getTables(null, null, "%", null)),
                    m -> rows(m.getColumns(null, null, "%", "%")),
                    m -> rows(m.getPrimaryKeys(null, null, "child")),
                    m -> rows(m.getImportedKeys(null, null, "child")),
                    m -> rows(m.getExportedKeys(null, null, "parent")),
                    m -> rows(m.getIndexInfo(null, null, "child", false, false)),
                    m -> rows(m.getTypeInfo()),
                    m -> rows(m.getTableTypes()),
                    m -> rows(m.getSchemas()),
                    m -> rows(m.getCatalogs()),
                    DatabaseMetaData::getSQLKeywords,
                    DatabaseMetaData::getDatabaseProductName,
                    DatabaseMetaData::getDatabaseProductVersion,
                    DatabaseMetaData::getDatabaseMinorVersion)) {
                assertThat(use.on(actual)).isEqualTo(use.on(plain.getMetaData()));
            }
            connection.rollback();
            assertThat(rows(actual.getTables(null, null, "%", tables))).isEmpty();
            update(connection, "CREATE TABLE keyed(id INTEGER PRIMARY KEY DEFAULT (new_id())) WITHOUT ROWID");
            assertThat(rows(actual.getColumns(null, null, "keyed", null))).contains("new_id()");
            assertThat(actual.getConnection()).isSameAs(connection);
        }
    }
}
