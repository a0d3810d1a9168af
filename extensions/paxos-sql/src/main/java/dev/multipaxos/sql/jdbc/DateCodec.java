package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Cells;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.text.ParseException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.Calendar;
import java.util.GregorianCalendar;
import java.util.Locale;
import java.util.Objects;
import java.util.TimeZone;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConfig.DateClass;
import org.sqlite.SQLiteConfig.DatePrecision;
import org.sqlite.date.FastDateFormat;

/** Converts dates and times to and from SQLite values, in the formats of sqlite-jdbc. Immutable. */
@SuppressWarnings("JavaUtilDate")
final class DateCodec {
    private static final double MILLIS_PER_DAY = 86_400_000;
    private static final double JULIAN_DAY_OF_EPOCH = 2_440_587.5;
    private static final double JULIAN_DAY_MAX = 5_373_484.5; // the end of the year 9999, as in SQLite
    private static final Pattern ISO_DATE = Pattern.compile("[0-9]{4}-[0-9]{2}-[0-9]{2}");

    /** The text of SQLite's date functions and of {@code java.time}: a date, a time or both, and an optional zone. */
    private static final DateTimeFormatter ISO = new DateTimeFormatterBuilder()
            .appendOptional(DateTimeFormatter.ISO_LOCAL_DATE)
            .appendPattern("['T'][ ]")
            .appendOptional(DateTimeFormatter.ISO_LOCAL_TIME)
            .appendPattern("[ ][XXXXX][XXXX][X]['['VV']']")
            .toFormatter(Locale.ROOT);

    /** The language of a pattern's months and days. The root locale has no full names for them. */
    private static final Locale LOCALE = Locale.US;

    private final DateClass storage;
    private final long millisPerUnit;
    private final String pattern;

    /** Creates a codec. It throws {@link IllegalArgumentException} if the pattern is malformed. */
    DateCodec(DateClass storage, DatePrecision precision, String pattern) {
        this.storage = storage;
        this.millisPerUnit = precision == DatePrecision.SECONDS ? 1_000 : 1;
        this.pattern = FastDateFormat.getInstance(pattern, zone(null), LOCALE).getPattern();
    }

    Cell toCell(java.util.@Nullable Date date, @Nullable Calendar calendar) {
        if (date == null) {
            return Cells.NULL;
        }
        long millis = date.getTime();
        return switch (storage) {
            case INTEGER -> Cells.of(millis / millisPerUnit);
            case REAL -> Cells.of(millis / MILLIS_PER_DAY + JULIAN_DAY_OF_EPOCH);
            case TEXT ->
                Cells.of(FastDateFormat.getInstance(pattern, zone(calendar), LOCALE)
                        .format(millis));
        };
    }

    /** {@return the point in time; null for NULL and empty text} The calendar's zone applies if the value has none. */
    @Nullable
    Timestamp toTimestamp(Cell cell, @Nullable Calendar calendar) throws SQLException {
        if (isAbsent(cell)) {
            return null;
        } else if (cell.hasInteger()) {
            return new Timestamp(cell.getInteger() * millisPerUnit);
        } else if (cell.hasReal()) {
            if (cell.getReal() < 0 || cell.getReal() >= JULIAN_DAY_MAX) {
                throw SqlErrors.of(
                        "22008",
                        "cannot read " + CellReader.describe(cell)
                                + " as a date: a REAL must be a Julian day. Store dates in a column of another type, or set dateClass=real");
            }
            long millis = Math.round((cell.getReal() - JULIAN_DAY_OF_EPOCH) * MILLIS_PER_DAY);
            return storage == DateClass.REAL
                    ? new Timestamp(millis)
                    : inZone(LocalDateTime.ofInstant(Instant.ofEpochMilli(millis), ZoneOffset.UTC), zone(calendar));
        }
        TemporalAccessor iso = parseIso(cell);
        if (iso != null) {
            ZoneId zone = iso.query(TemporalQueries.zone());
            return zone == null
                    ? inZone(local(iso), zone(calendar))
                    : Timestamp.from(zoned(iso, zone).toInstant());
        }
        Timestamp parsed = parsePattern(cell, zone(calendar));
        if (parsed == null) {
            throw SqlErrors.of(
                    "22007",
                    "cannot read " + CellReader.describe(cell)
                            + " as a date or time: it matches neither ISO 8601 nor the dateStringFormat " + pattern);
        }
        return parsed;
    }

    /**
     * {@return the local date and time; null for NULL and empty text} They are taken from the text as written if
     * possible, and otherwise computed in the default zone.
     */
    @SuppressWarnings("PlatformDefault") // JDBC specifies the default time zone.
    @Nullable
    LocalDateTime toLocal(Cell cell) throws SQLException {
        TemporalAccessor iso = parseIso(cell);
        if (iso != null) {
            return local(iso);
        }
        Timestamp timestamp = toTimestamp(cell, null);
        return timestamp == null ? null : timestamp.toLocalDateTime();
    }

    /** {@return the point in time, in the zone that the text specifies, or else in the default zone} */
    @Nullable
    ZonedDateTime toZoned(Cell cell) throws SQLException {
        TemporalAccessor iso = parseIso(cell);
        ZoneId zone = iso == null ? null : iso.query(TemporalQueries.zone());
        if (iso != null && zone != null) {
            return zoned(iso, zone);
        }
        Timestamp timestamp = toTimestamp(cell, null);
        return timestamp == null
                ? null
                : timestamp.toInstant().atZone(zone(null).toZoneId());
    }

    private static boolean isAbsent(Cell cell) {
        return CellReader.isNull(cell) || (cell.hasText() && cell.getText().isEmpty());
    }

    /** {@return the fields of ISO text; null for other values, and for text that matches a custom pattern} */
    private @Nullable TemporalAccessor parseIso(Cell cell) throws SQLException {
        boolean isCustom = !pattern.equals(SQLiteConfig.DEFAULT_DATE_STRING_FORMAT);
        if (!cell.hasText() || (isCustom && parsePattern(cell, zone(null)) != null)) {
            return null;
        }
        checkDateExists(cell);
        try {
            TemporalAccessor fields = ISO.parse(cell.getText());
            boolean isEmpty = fields.query(TemporalQueries.localDate()) == null
                    && fields.query(TemporalQueries.localTime()) == null;
            return isEmpty ? null : fields;
        } catch (DateTimeException e) {
            return null;
        }
    }

    /** Rejects a date such as 31 February, which both the ISO and the pattern parser would silently change. */
    private static void checkDateExists(Cell cell) throws SQLException {
        Matcher date = ISO_DATE.matcher(cell.getText());
        try {
            if (date.lookingAt()) {
                LocalDate unused = LocalDate.parse(date.group());
            }
        } catch (DateTimeException e) {
            throw SqlErrors.of(
                    "22008", "cannot read " + CellReader.describe(cell) + " as a date: there is no such day");
        }
    }

    private @Nullable Timestamp parsePattern(Cell cell, TimeZone zone) {
        Timestamp parsed = parsePattern(cell, zone, LOCALE);
        return parsed != null ? parsed : parsePattern(cell, zone, localLanguage());
    }

    /** {@return the default locale, with the Gregorian calendar, in which all text is written} */
    @SuppressWarnings("PlatformDefault") // Earlier versions and sqlite-jdbc write the names of months in this language.
    private static Locale localLanguage() {
        return new Locale.Builder()
                .setLanguageTag(Locale.getDefault().toLanguageTag())
                .setUnicodeLocaleKeyword("ca", "gregory")
                .build();
    }

    private @Nullable Timestamp parsePattern(Cell cell, TimeZone zone, Locale locale) {
        try {
            return new Timestamp(FastDateFormat.getInstance(pattern, zone, locale)
                    .parse(cell.getText())
                    .getTime());
        } catch (ParseException | NumberFormatException e) {
            return null;
        }
    }

    private static LocalDateTime local(TemporalAccessor fields) {
        return LocalDateTime.of(
                Objects.requireNonNullElse(fields.query(TemporalQueries.localDate()), LocalDate.EPOCH),
                Objects.requireNonNullElse(fields.query(TemporalQueries.localTime()), LocalTime.MIDNIGHT));
    }

    private static ZonedDateTime zoned(TemporalAccessor fields, ZoneId zone) {
        return ZonedDateTime.ofLocal(local(fields), zone, fields.query(TemporalQueries.offset()));
    }

    /** Uses the calendar of {@link Timestamp}, which differs from that of {@code java.time} for historical dates. */
    private static Timestamp inZone(LocalDateTime time, TimeZone zone) {
        Calendar calendar = new GregorianCalendar(zone, LOCALE);
        calendar.clear();
        calendar.set(
                time.getYear(),
                time.getMonthValue() - 1,
                time.getDayOfMonth(),
                time.getHour(),
                time.getMinute(),
                time.getSecond());
        Timestamp timestamp = new Timestamp(calendar.getTimeInMillis());
        timestamp.setNanos(time.getNano());
        return timestamp;
    }

    @SuppressWarnings("PlatformDefault") // JDBC specifies the default time zone for a call without a calendar.
    private static TimeZone zone(@Nullable Calendar calendar) {
        return calendar == null ? TimeZone.getDefault() : calendar.getTimeZone();
    }
}
