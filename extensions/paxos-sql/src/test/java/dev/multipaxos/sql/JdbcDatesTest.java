package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.row;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.JdbcCluster.Route;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Date;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Time;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.TimeZone;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that dates and times read back equal or are refused, and that they compare as in Java. */
@SuppressWarnings("JavaUtilDate")
class JdbcDatesTest {
    private static final int SAMPLES = 100;
    private static final ZoneId NEW_YORK = ZoneId.of("America/New_York");
    private static final Instant NOON = Instant.parse("2026-03-02T12:00:00Z");
    private static final List<ChronoUnit> UNITS = List.of(
            ChronoUnit.NANOS,
            ChronoUnit.MICROS,
            ChronoUnit.MILLIS,
            ChronoUnit.SECONDS,
            ChronoUnit.MINUTES,
            ChronoUnit.HALF_DAYS);
    private static final List<Function<Instant, Object>> WITH_OFFSET = List.of(
            time -> time,
            time -> time.atOffset(ZoneOffset.UTC),
            time -> time.atOffset(ZoneOffset.ofHours(-3)),
            time -> time.atZone(ZoneOffset.UTC),
            time -> time.atZone(ZoneId.of("UTC")),
            time -> time.atZone(ZoneId.of("Etc/GMT-2")));

    private static TimeZone zoneBefore;
    private static JdbcCluster cluster;
    private final Random random = new Random(1);

    @BeforeAll
    static void start(@TempDir Path directory) {
        zoneBefore = TimeZone.getDefault();
        TimeZone.setDefault(TimeZone.getTimeZone(NEW_YORK));
        cluster = new JdbcCluster(directory, 1);
    }

    @AfterAll
    static void stop() {
        TimeZone.setDefault(zoneBefore);
        cluster.close();
    }

    private static Connection withPattern(String pattern) throws SQLException {
        return cluster.connect(Route.LEADER, "dateClass=text&dateStringFormat=" + pattern);
    }

    private static Calendar tokyo() {
        return Calendar.getInstance(TimeZone.getTimeZone("Asia/Tokyo"), Locale.ROOT);
    }

    /** {@return sorted instants of any precision, half of which are within two seconds} */
    private List<Instant> instants() {
        return Stream.generate(() -> NOON.plusSeconds(
                                random.nextBoolean() ? random.nextInt(2) : random.nextLong(-3_000_000_000L, 1L << 37))
                        .plusNanos(random.nextInt(1_000_000_000))
                        .truncatedTo(UNITS.get(random.nextInt(UNITS.size()))))
                .limit(SAMPLES)
                .sorted()
                .toList();
    }

    /** Replaces the table {@code event} with one that has these values, in reverse order. */
    private static void store(Connection connection, String columnType, List<?> values) throws SQLException {
        update(connection, "DROP TABLE IF EXISTS event; CREATE TABLE event(at " + columnType + ")");
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO event VALUES(?)")) {
            for (Object value : values.reversed()) {
                insert.setObject(1, value);
                insert.addBatch();
            }
            insert.executeBatch();
        }
    }

    private static List<Object> read(Connection connection, String order, Class<?> type) throws SQLException {
        List<Object> values = new ArrayList<>();
        try (ResultSet rows = connection.createStatement().executeQuery("SELECT at FROM event ORDER BY " + order)) {
            while (rows.next()) {
                values.add(rows.getObject(1, type));
            }
        }
        return values;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            REMOTE | yyyy-MM-dd HH:mm:ss.SSS
            LEADER | yyyy-MM-dd
            LEADER | yyyy-MM-dd'T'HH:mm:ss
            LEADER | yyyy-MM-dd'T'HH:mm:ss.SSSXXX
            LEADER | yyyyMMdd
            """)
    void java_time_values_read_back_equal_and_sort_as_in_java(Route route, String pattern) throws SQLException {
        List<Instant> instants = instants();
        List<List<?>> series = new ArrayList<>();
        WITH_OFFSET.forEach(type -> series.add(instants.stream().map(type).toList()));
        List<LocalDateTime> locals = instants.stream()
                .map(time -> LocalDateTime.ofInstant(time, ZoneOffset.UTC))
                .toList();
        series.add(locals);
        series.add(locals.stream().map(LocalDate::from).toList());
        series.add(locals.stream().map(LocalTime::from).sorted().toList());
        try (Connection connection = cluster.connect(route, "dateClass=text&dateStringFormat=" + pattern)) {
            for (List<?> values : series) {
                store(connection, "TIMESTAMP", values);
                assertThat(read(connection, "at", values.getFirst().getClass())).isEqualTo(values);
                Object middle = values.get(SAMPLES / 2);
                assertThat(row(connection, "SELECT count(*) FROM event WHERE at < ?", middle)
                                .getInt(1))
                        .isEqualTo(values.indexOf(middle));
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            MILLIS  | TIMESTAMP | dateClass=integer
            SECONDS | TIMESTAMP | datePrecision=seconds
            MILLIS  | TIMESTAMP | dateClass=real
            MILLIS  | REAL      | dateClass=real
            MILLIS  | TIMESTAMP | dateClass=text
            MILLIS  | TEXT      | dateClass=text&dateStringFormat=yyyy-MM-dd'T'HH:mm:ss.SSSSSSZZ
            SECONDS | TEXT      | dateClass=text&dateStringFormat=yyyy-MM-dd'T'HH:mm:ss'Z'
            SECONDS | TEXT      | dateClass=text&dateStringFormat=EEE, d MMM yyyy hh:mm:ss a Z
            DAYS    | DATE      | dateClass=text&dateStringFormat=yyyy-dd-MM
            DAYS    | DATE      | dateClass=text&dateStringFormat=yyyyMMdd
            DAYS    | REAL      | dateClass=text&dateStringFormat=ddMMyyyy
            SECONDS | DATE      | dateClass=text&dateStringFormat=yyyyMMdd.HHmmss
            MILLIS  | DATE      | dateClass=text&dateStringFormat=yyyyMMddHHmmssSSS
            """)
    void timestamps_read_back_in_the_precision_of_their_settings(ChronoUnit unit, String columnType, String settings)
            throws SQLException {
        List<Timestamp> written = instants().stream().map(Timestamp::from).toList();
        List<Timestamp> expected = written.stream()
                .map(time -> Timestamp.from(
                        time.toInstant().atZone(NEW_YORK).truncatedTo(unit).toInstant()))
                .toList();
        try (Connection connection = cluster.connect(Route.LEADER, settings)) {
            store(connection, columnType, written);
            String order = settings.contains("dateStringFormat") ? "rowid DESC" : "at";
            assertThat(read(connection, order, Timestamp.class)).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @CsvSource({"integer", "real", "text"})
    void the_date_setters_and_getters_agree_on_a_calendar(String dateClass) throws SQLException {
        try (Connection connection = cluster.connect(Route.LEADER, "dateClass=" + dateClass)) {
            PreparedStatement select = connection.prepareStatement("SELECT ?, ?, ?");
            for (Instant instant : instants()) {
                long millis = instant.toEpochMilli();
                Calendar calendar = random.nextBoolean() ? tokyo() : null;
                select.setDate(1, new Date(millis), calendar);
                select.setTime(2, new Time(millis), calendar);
                select.setTimestamp(3, new Timestamp(millis), calendar);
                ResultSet row = row(select);
                assertThat(List.of(row.getDate(1, calendar), row.getTime(2, calendar), row.getTimestamp(3, calendar)))
                        .extracting(java.util.Date::getTime)
                        .containsOnly(millis);
            }
        }
    }

    @Test
    void the_update_in_the_changelog_gives_old_rows_the_new_text() throws Exception {
        String changelog = Files.readString(Path.of("../../CHANGELOG.md"));
        int start = changelog.indexOf("UPDATE event");
        String upgrade = changelog.substring(start, changelog.indexOf(';', start));
        List<Function<Instant, Object>> types = new ArrayList<>(WITH_OFFSET);
        types.add(time -> time.atZone(ZoneId.of("Europe/Zurich")));
        try (Connection connection = cluster.connect(Route.LEADER)) {
            for (Function<Instant, Object> type : types) {
                List<Object> values = instants().stream().map(type).toList();
                store(connection, "TIMESTAMP", values);
                List<Object> newText = read(connection, "rowid", String.class);
                store(
                        connection,
                        "TIMESTAMP",
                        values.stream()
                                .map(value -> random.nextInt(4) == 0 ? value : value.toString())
                                .toList());
                assertThat(read(connection, "rowid DESC", values.getFirst().getClass()))
                        .isEqualTo(values);
                update(connection, upgrade);
                assertThat(read(connection, "rowid", String.class)).isEqualTo(newText);
                assertThat(update(connection, upgrade)).isZero();
            }
        }
    }

    @Test
    void a_year_that_its_format_cannot_order_is_refused_but_old_rows_are_read() throws SQLException {
        try (Connection connection = withPattern("yyyy-MM-dd HH:mm:ss.SSS");
                Connection julian = cluster.connect(Route.LEADER, "dateClass=real")) {
            Instant last = Instant.parse("9999-12-31T23:59:59.999999999Z");
            for (Object value : List.of(
                    last,
                    Instant.parse("0000-01-01T00:00:00Z"),
                    LocalDate.of(0, 1, 1),
                    LocalDateTime.of(9999, 12, 31, 23, 59),
                    Timestamp.valueOf("0001-01-01 00:00:00"),
                    Timestamp.valueOf("9999-12-31 23:59:59"))) {
                assertThat(row(connection, "SELECT ?", value).getObject(1, value.getClass()))
                        .isEqualTo(value);
            }
            for (Object value : List.of(last.plusNanos(1), LocalDate.MAX, LocalDateTime.MIN, OffsetDateTime.MAX)) {
                assertState("22008", () -> row(connection, "SELECT ?", value));
                assertThat(row(connection, "SELECT ?", value.toString()).getObject(1, value.getClass()))
                        .isEqualTo(value);
            }
            for (Timestamp value : List.of(new Timestamp(-1L << 50), new Timestamp(1L << 50))) {
                assertState("22008", () -> row(connection, "SELECT ?", value));
                assertState("22008", () -> row(julian, "SELECT ?", value));
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            22007 | yyyy-MM-dd HH:mm:ss.SSS | '2026-03-02 10:15:30.123456 UTC'
            22007 | yyyy-MM-dd HH:mm:ss.SSS | '2026-03-02 25:15:30.123'
            22007 | yyyy-MM-dd HH:mm:ss.SSS | ''
            22008 | yyyy-MM-dd HH:mm:ss.SSS | '+999999999-12-31'
            22007 | dd/MM/yyyy              | '02/03/2026 10:15'
            22007 | dd/MM/yyyy              | '31/02/2026'
            22007 | yyyyMMdd                | 20261345
            22007 | yyyyMMdd                | 1700000123456
            22007 | yyyyMMddHHmmss.SSS      | 20260302101530.123
            """)
    void a_value_that_is_no_time_as_a_whole_is_refused(String state, String pattern, String literal)
            throws SQLException {
        try (Connection connection = withPattern(pattern)) {
            assertState(state, () -> row(connection, "SELECT " + literal).getTimestamp(1));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            2026-03-02T10:15:30.500Z | yyyy-MM-dd'T'HH:mm:ss.SSSXXX    | '2026-03-02T10:15:30.5Z'
            2026-03-02T09:15:30.123Z | yyyy-MM-dd'T'HH:mm:ss.SSSSSSXXX | '2026-03-02T10:15:30.000123+01:00'
            2026-03-02T09:15:00Z     | dd/MM/yyyy HH:mm z              | '02/03/2026 10:15 CET'
            2026-03-02T05:00:00Z     | dd/MM/yyyy                      | '2/3/2026'
            2026-03-02T15:15:30Z     | yyyy-MM-dd                      | '2026-03-02 10:15:30'
            2026-03-01T05:00:00Z     | yyyy-MM-dd                      | '2026-02-28 24:00:00'
            2026-03-02T10:15:00Z     | yyyy-MM-dd                      | '2026-03-02T10:15Z[Europe/Paris]'
            2023-11-14T22:15:23.456Z | yyyy-MM-dd                      | 1700000123456
            """)
    void values_of_other_writers_are_read(Instant expected, String pattern, String literal) throws SQLException {
        try (Connection connection = withPattern(pattern)) {
            assertThat(row(connection, "SELECT " + literal).getObject(1, Instant.class))
                    .isEqualTo(expected);
        }
    }

    @Test
    void iso_text_that_the_pattern_would_read_as_another_day_is_not_stored() throws SQLException {
        try (Connection connection = withPattern("yyyy-dd-MM")) {
            assertState("22007", () -> row(connection, "SELECT ?", LocalDate.of(2026, 3, 2)));
            assertThat(row(connection, "SELECT ?", LocalDate.of(2026, 3, 20)).getObject(1, LocalDate.class))
                    .isEqualTo("2026-03-20");
        }
    }

    @Test
    void numbers_keep_their_meaning_and_no_date_is_invented() throws SQLException {
        try (Connection julian = cluster.connect(Route.LEADER, "dateClass=real");
                Connection seconds = cluster.connect(Route.LEADER, "datePrecision=seconds")) {
            assertThat(row(julian, "SELECT ?", NOON.toEpochMilli()).getObject(1, Instant.class))
                    .isEqualTo(NOON);
            ResultSet row = row(seconds, "SELECT 1 << 62, julianday('2026-03-02 21:00'), '10:15'");
            assertState("22008", () -> row.getTimestamp(1));
            assertThat(row.getTimestamp(2, tokyo()).toInstant()).isEqualTo(NOON);
            assertState("22007", () -> row.getObject(3, LocalDate.class));
            assertThat(row.getTime(3)).isEqualTo(Time.valueOf("10:15:00"));
        }
    }

    @Test
    void set_object_converts_to_a_date_type_or_refuses() throws SQLException {
        Timestamp timestamp = Timestamp.valueOf("2026-03-02 10:15:30");
        LocalDateTime local = timestamp.toLocalDateTime();
        try (Connection connection = cluster.connect(Route.LEADER)) {
            for (Object value : List.of(timestamp, timestamp.getTime(), "2026-03-02 10:15:30")) {
                assertConverted(connection, value, Types.TIMESTAMP, timestamp);
                assertConverted(connection, value, Types.DATE, Date.valueOf("2026-03-02"));
                assertConverted(connection, value, Types.TIME, Time.valueOf("10:15:30"));
            }
            assertConverted(connection, "10:15:30", Types.TIME, Time.valueOf("10:15:30"));
            assertConverted(connection, timestamp, Types.VARCHAR, "2026-03-02 10:15:30.0");
            assertConverted(connection, local, Types.TIMESTAMP, local);
            assertConverted(connection, local, Types.DATE, local.toLocalDate());
            assertConverted(connection, local, Types.TIME, local.toLocalTime());
            assertConverted(connection, LocalDate.EPOCH, Types.TIMESTAMP, LocalDate.EPOCH.atStartOfDay());
            assertConverted(connection, NOON.atOffset(ZoneOffset.UTC), Types.TIMESTAMP_WITH_TIMEZONE, NOON);
            PreparedStatement select = connection.prepareStatement("SELECT ?");
            assertState("22007", () -> select.setObject(1, "soon", Types.DATE));
            assertState("22018", () -> select.setObject(1, LocalTime.NOON, Types.DATE));
        }
    }

    private static void assertConverted(Connection connection, Object value, int type, Object expected)
            throws SQLException {
        PreparedStatement select = connection.prepareStatement("SELECT quote(?), quote(?)");
        select.setObject(1, value, type);
        select.setObject(2, expected);
        ResultSet row = row(select);
        assertThat(row.getString(1)).isEqualTo(row.getString(2));
    }
}
