package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.sqlite.Cells;
import java.sql.SQLException;
import java.text.Format;
import java.text.ParsePosition;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The fields of ISO 8601 text, as SQLite's date functions and {@code java.time} write it: a date, a time or both, and
 * an optional offset and zone.
 *
 * @param date null if the text has only a time
 * @param time midnight if the text has only a date
 * @param zone the text's region, or else its offset
 */
record IsoText(
        @Nullable LocalDate date,
        LocalTime time,
        @Nullable ZoneOffset offset,
        @Nullable ZoneId zone) {
    static final int MAX_YEAR = 9_999;

    private static final Format PARSER = new DateTimeFormatterBuilder()
            .appendOptional(DateTimeFormatter.ISO_LOCAL_DATE)
            .appendPattern("['T'][ ]")
            .appendOptional(DateTimeFormatter.ISO_LOCAL_TIME)
            .appendPattern("[ ][XXXXX][XXXX][X]['['VV']']")
            .toFormatter(Locale.ROOT)
            .toFormat();

    private static final Format STRICT_DATE = DateTimeFormatter.ISO_LOCAL_DATE.toFormat();

    /** Has a fixed width, because the Z of a shorter text would sort after the digits of a longer one. */
    private static final DateTimeFormatter UTC =
            new DateTimeFormatterBuilder().appendInstant(9).toFormatter(Locale.ROOT);

    private static final Instant FIRST = Instant.parse("0000-01-01T00:00:00Z");
    private static final Instant LAST = Instant.parse("9999-12-31T23:59:59.999999999Z");

    /** {@return text that sorts by time among the values of the same type and offset} */
    static String format(Temporal value) throws SQLException {
        boolean hasFourDigits = value instanceof Instant instant
                ? !instant.isBefore(FIRST) && !instant.isAfter(LAST)
                : !value.isSupported(ChronoField.YEAR)
                        || (value.get(ChronoField.YEAR) >= 0 && value.get(ChronoField.YEAR) <= MAX_YEAR);
        if (!hasFourDigits) {
            throw SqlErrors.of(
                    "22008",
                    "cannot store a " + value.getClass().getName() + " outside the years 0 to 9999, because its text"
                            + " would not sort by time: use NULL or a date within those years");
        }
        return switch (value) {
            case Instant instant -> UTC.format(instant);
            case OffsetDateTime time when time.getOffset().equals(ZoneOffset.UTC) -> UTC.format(time);
            case ZonedDateTime time
            when time.getOffset().equals(ZoneOffset.UTC) ->
                UTC.format(time) + (time.getZone() instanceof ZoneOffset ? "" : "[" + time.getZone() + "]");
            default -> value.toString();
        };
    }

    /** {@return the fields; null unless the whole text is ISO 8601} */
    static @Nullable IsoText parse(String text) throws SQLException {
        ParsePosition position = new ParsePosition(0);
        if (!(PARSER.parseObject(text, position) instanceof TemporalAccessor fields)
                || position.getIndex() < text.length()) {
            return null;
        }
        LocalDate date = fields.query(TemporalQueries.localDate());
        LocalTime time = fields.query(TemporalQueries.localTime());
        if (date == null && time == null) {
            return null;
        }
        // The parser accepts 24:00, as SQLite does, but in that mode it also turns 31 February into the month's end.
        if (date != null && STRICT_DATE.parseObject(text, new ParsePosition(0)) == null) {
            throw SqlErrors.of("22008", "cannot convert " + Cells.describe(text) + " to a date: there is no such day");
        }
        return new IsoText(
                date,
                Objects.requireNonNullElse(time, LocalTime.MIDNIGHT),
                fields.query(TemporalQueries.offset()),
                fields.query(TemporalQueries.zone()));
    }

    /** {@return the date and time as written} As in JDBC's {@code Time}, a missing date is 1 January 1970. */
    LocalDateTime local() {
        return LocalDateTime.of(Objects.requireNonNullElse(date, LocalDate.EPOCH), time);
    }

    /** {@return the point in time; null if the text has no zone} */
    @Nullable
    ZonedDateTime zoned() {
        if (zone == null) {
            return null;
        }
        return offset == null ? local().atZone(zone) : ZonedDateTime.ofInstant(local(), offset, zone);
    }
}
