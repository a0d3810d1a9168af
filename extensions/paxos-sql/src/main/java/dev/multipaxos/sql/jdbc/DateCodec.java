package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Cells;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.Temporal;
import java.util.Calendar;
import java.util.GregorianCalendar;
import java.util.TimeZone;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig.DateClass;
import org.sqlite.SQLiteConfig.DatePrecision;

/**
 * Converts dates and times to and from SQLite values. The types of {@code java.sql} have the formats of sqlite-jdbc,
 * and those of {@code java.time} are {@link IsoText}. Callers do not pass NULL to be read. Immutable.
 */
@SuppressWarnings("JavaUtilDate")
final class DateCodec {
    private static final double MILLIS_PER_DAY = 86_400_000;
    private static final double JULIAN_DAY_OF_EPOCH = 2_440_587.5;
    private static final double JULIAN_DAY_MAX = 5_373_484.5; // the end of the year 9999, as in SQLite

    /** The milliseconds of a later year do not fit into a long. */
    private static final int MAX_TIMESTAMP_YEAR = 292_000_000;

    private final DateClass storage;
    private final long millisPerUnit;
    private final DatePattern pattern;

    /** Creates a codec. It throws {@link IllegalArgumentException} if the pattern is malformed. */
    DateCodec(DateClass storage, DatePrecision precision, String pattern) {
        this.storage = storage;
        this.millisPerUnit = precision == DatePrecision.SECONDS ? 1_000 : 1;
        this.pattern = new DatePattern(pattern);
    }

    Cell toCell(java.util.@Nullable Date date, @Nullable Calendar calendar) throws SQLException {
        if (date == null) {
            return Cells.NULL;
        }
        long millis = date.getTime();
        return switch (storage) {
            case INTEGER -> Cells.of(Math.floorDiv(millis, millisPerUnit));
            case TEXT -> Cells.of(pattern.format(millis, zone(calendar)));
            case REAL -> {
                double day = millis / MILLIS_PER_DAY + JULIAN_DAY_OF_EPOCH;
                if (!isJulianDay(day)) {
                    throw SqlErrors.of(
                            "22008",
                            "cannot store a date outside the years 4713 BC to 9999 with dateClass=real: use NULL or a"
                                    + " date within those years");
                }
                yield Cells.of(day);
            }
        };
    }

    Cell toCell(Temporal value) throws SQLException {
        Cell cell = Cells.of(IsoText.format(value));
        if (!pattern.isDefault() && iso(cell, null) == null) {
            throw SqlErrors.of(
                    "22007",
                    "cannot store this " + value.getClass().getName() + ", because its ISO 8601 text means another"
                            + " time in the dateStringFormat " + pattern + ": pass a Date, Time or Timestamp");
        }
        return cell;
    }

    /** {@return the point in time} The calendar's zone applies if the value has none. */
    Timestamp toTimestamp(Cell cell, @Nullable Calendar calendar) throws SQLException {
        if (cell.hasText() && !pattern.isDefault()) {
            Timestamp written = pattern.parseExact(cell.getText(), zone(calendar));
            if (written != null) {
                return written;
            }
        }
        IsoText iso = iso(cell, calendar);
        return iso == null ? fromStorage(cell, calendar) : fromIso(cell, iso, calendar);
    }

    /** {@return the date and time of ISO text as written, and those of other values in the default zone} */
    LocalDateTime toLocal(Cell cell) throws SQLException {
        return local(cell, withDate(cell, iso(cell, null)));
    }

    LocalTime toLocalTime(Cell cell) throws SQLException {
        return local(cell, iso(cell, null)).toLocalTime();
    }

    /** {@return the point in time, in the zone that ISO text specifies, or else in the default zone} */
    ZonedDateTime toZoned(Cell cell) throws SQLException {
        return zoned(cell, withDate(cell, iso(cell, null)));
    }

    OffsetTime toOffsetTime(Cell cell) throws SQLException {
        return OffsetTime.from(zoned(cell, iso(cell, null)));
    }

    private static @Nullable IsoText withDate(Cell cell, @Nullable IsoText iso) throws SQLException {
        if (iso != null && iso.date() == null) {
            throw CellReader.cannotConvert("22007", cell, "a date: it is only a time of day");
        }
        return iso;
    }

    @SuppressWarnings("PlatformDefault") // JDBC specifies the default time zone.
    private LocalDateTime local(Cell cell, @Nullable IsoText iso) throws SQLException {
        return iso == null ? fromStorage(cell, null).toLocalDateTime() : iso.local();
    }

    private ZonedDateTime zoned(Cell cell, @Nullable IsoText iso) throws SQLException {
        ZonedDateTime written = iso == null ? null : iso.zoned();
        if (written != null) {
            return written;
        }
        Timestamp timestamp = iso == null ? fromStorage(cell, null) : fromIso(cell, iso, null);
        return timestamp.toInstant().atZone(zone(null).toZoneId());
    }

    /**
     * {@return the fields of ISO text; null for other values} Text is not ISO if the pattern writes exactly that text
     * for another time, as {@code yyyy-dd-MM} does.
     */
    private @Nullable IsoText iso(Cell cell, @Nullable Calendar calendar) throws SQLException {
        IsoText iso = cell.hasText() ? IsoText.parse(cell.getText()) : null;
        if (iso == null || pattern.isDefault()) {
            return iso;
        }
        Timestamp written = pattern.parseExact(cell.getText(), zone(calendar));
        if (written == null && iso.offset() != null) {
            written = pattern.parseExact(cell.getText(), TimeZone.getTimeZone(iso.offset()));
        }
        return written == null || written.equals(fromIso(cell, iso, calendar)) ? iso : null;
    }

    private static Timestamp fromIso(Cell cell, IsoText iso, @Nullable Calendar calendar) throws SQLException {
        LocalDateTime local = iso.local();
        if (Math.abs(local.getYear()) > MAX_TIMESTAMP_YEAR) {
            throw outOfRange(cell);
        }
        ZonedDateTime zoned = iso.zoned();
        return zoned == null ? inZone(local, zone(calendar)) : Timestamp.from(zoned.toInstant());
    }

    /**
     * Converts a value other than ISO text. A column may have changed the storage class of what was written, so a
     * number has the meaning that it has in the connection's {@code dateClass}, if it has one there.
     */
    private Timestamp fromStorage(Cell cell, @Nullable Calendar calendar) throws SQLException {
        if (!cell.hasInteger() && !cell.hasReal()) {
            return matched(cell, pattern.parse(cell.getText(), zone(calendar)));
        } else if (storage == DateClass.TEXT && pattern.writesNumbers()) {
            return matched(cell, pattern.parseNumber(cell, zone(calendar)));
        } else if (cell.hasReal() || (storage == DateClass.REAL && isJulianDay((double) cell.getInteger()))) {
            return fromJulianDay(cell, calendar);
        }
        try {
            return new Timestamp(Math.multiplyExact(cell.getInteger(), millisPerUnit));
        } catch (ArithmeticException e) {
            throw outOfRange(cell);
        }
    }

    private Timestamp matched(Cell cell, @Nullable Timestamp parsed) throws SQLException {
        if (parsed == null) {
            throw CellReader.cannotConvert(
                    "22007", cell, "a date or time: it matches neither ISO 8601 nor the dateStringFormat " + pattern);
        }
        return parsed;
    }

    private Timestamp fromJulianDay(Cell cell, @Nullable Calendar calendar) throws SQLException {
        double day = CellNumbers.toDouble(cell);
        if (!isJulianDay(day)) {
            throw CellReader.cannotConvert(
                    "22008",
                    cell,
                    "a date: a REAL must be a Julian day. Store dates in a column of another type, or set"
                            + " dateClass=real");
        }
        long millis = Math.round((day - JULIAN_DAY_OF_EPOCH) * MILLIS_PER_DAY);
        return storage == DateClass.REAL
                ? new Timestamp(millis)
                : inZone(LocalDateTime.ofInstant(Instant.ofEpochMilli(millis), ZoneOffset.UTC), zone(calendar));
    }

    private static boolean isJulianDay(double day) {
        return day >= 0 && day < JULIAN_DAY_MAX;
    }

    private static SQLException outOfRange(Cell cell) {
        return CellReader.cannotConvert("22008", cell, "a Timestamp, whose range is too small");
    }

    /** Uses the calendar of {@link Timestamp}, which differs from that of {@code java.time} for historical dates. */
    private static Timestamp inZone(LocalDateTime time, TimeZone zone) {
        Calendar calendar = new GregorianCalendar(zone, DatePattern.LOCALE);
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
