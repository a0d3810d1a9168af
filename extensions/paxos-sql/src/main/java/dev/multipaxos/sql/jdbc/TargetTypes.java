package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Cells;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.sql.Date;
import java.sql.JDBCType;
import java.sql.SQLException;
import java.sql.Time;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.ZonedDateTime;
import java.time.temporal.Temporal;
import java.util.Calendar;
import org.jspecify.annotations.Nullable;

/** Converts the argument of {@code setObject} to the SQL type that the caller names. Immutable. */
@SuppressWarnings({"JavaUtilDate", "PlatformDefault"}) // JDBC specifies the default time zone for Date and Time.
final class TargetTypes {
    /** The scale that keeps all decimal places. */
    static final int ANY_SCALE = -1;

    private final CellWriter writer;
    private final DateCodec dates;

    TargetTypes(CellWriter writer, DateCodec dates) {
        this.writer = writer;
        this.dates = dates;
    }

    /**
     * Converts a value.
     *
     * @param type a constant of {@link Types}
     * @param scale the decimal places to which a DECIMAL or NUMERIC is rounded; negative to keep all
     */
    Cell convert(@Nullable Object value, int type, int scale) throws SQLException {
        if (value == null) {
            return Cells.NULL;
        }
        return switch (type) {
            case Types.BIT, Types.BOOLEAN -> Cells.of(CellNumbers.toBoolean(exact(value)) ? 1 : 0);
            // A TINYINT may be signed or unsigned, so PostgreSQL's driver treats it as a SMALLINT.
            case Types.TINYINT, Types.SMALLINT -> Cells.of(CellNumbers.toShort(CellNumbers.whole(exact(value))));
            case Types.INTEGER -> Cells.of(CellNumbers.toInt(CellNumbers.whole(exact(value))));
            case Types.BIGINT -> Cells.of(CellNumbers.toLong(CellNumbers.whole(exact(value))));
            // The REAL of SQLite, which the metadata reports, is a double.
            case Types.REAL, Types.FLOAT, Types.DOUBLE -> Cells.of(CellNumbers.toDouble(exact(value)));
            case Types.DECIMAL, Types.NUMERIC -> {
                BigDecimal number = value instanceof BigDecimal given ? given : CellNumbers.toDecimal(exact(value));
                yield writer.of(scale < 0 ? number : number.setScale(scale, RoundingMode.HALF_UP));
            }
            case Types.CHAR,
                    Types.VARCHAR,
                    Types.LONGVARCHAR,
                    Types.CLOB,
                    Types.NCHAR,
                    Types.NVARCHAR,
                    Types.LONGNVARCHAR,
                    Types.NCLOB -> Cells.of(text(value));
            case Types.BINARY, Types.VARBINARY, Types.LONGVARBINARY, Types.BLOB -> binary(value);
            case Types.DATE, Types.TIME, Types.TIME_WITH_TIMEZONE, Types.TIMESTAMP, Types.TIMESTAMP_WITH_TIMEZONE ->
                writer.of(value instanceof Temporal temporal ? temporal(temporal, type) : date(value, type));
            case Types.OTHER, Types.JAVA_OBJECT, Types.DATALINK -> writer.of(value);
            default -> throw SqlErrors.unsupported("the target type " + type + " of java.sql.Types");
        };
    }

    /** {@return the value with all its digits, even if no number of SQLite can hold them} */
    private Cell exact(Object value) throws SQLException {
        return value instanceof BigDecimal || value instanceof BigInteger
                ? Cells.of(value.toString())
                : writer.of(value);
    }

    private String text(Object value) throws SQLException {
        return switch (value) {
            case Number _, Boolean _, Date _, Time _, Timestamp _ -> value.toString();
            case java.util.Date date -> new Timestamp(date.getTime()).toString();
            case Calendar calendar -> new Timestamp(calendar.getTimeInMillis()).toString();
            default -> CellReader.text(writer.of(value));
        };
    }

    private Cell binary(Object value) throws SQLException {
        Cell cell = writer.of(value);
        if (!cell.hasBlob() && !(value instanceof CharSequence)) {
            throw cannotConvert(value, "a binary type");
        }
        return cell.hasBlob() ? cell : Cells.of(CellReader.bytes(cell));
    }

    /** A value of {@code java.time} stays one, so that it has the same text as without a target type. */
    private static Temporal temporal(Temporal value, int type) throws SQLException {
        try {
            return switch (type) {
                case Types.DATE -> LocalDate.from(value);
                case Types.TIME -> value instanceof OffsetTime ? value : LocalTime.from(value);
                case Types.TIME_WITH_TIMEZONE -> OffsetTime.from(value);
                default ->
                    switch (value) {
                        case Instant _, OffsetDateTime _, ZonedDateTime _ -> value;
                        case LocalDate day -> day.atStartOfDay();
                        default -> LocalDateTime.from(value);
                    };
            };
        } catch (DateTimeException e) {
            throw cannotConvert(value, JDBCType.valueOf(type).getName());
        }
    }

    /** {@return what {@code setDate}, {@code setTime} or {@code setTimestamp} would get} */
    private Object date(Object value, int type) throws SQLException {
        boolean isDate = value instanceof java.util.Date || value instanceof Calendar;
        if (!isDate && !(value instanceof CharSequence || value instanceof Number)) {
            throw cannotConvert(value, JDBCType.valueOf(type).getName());
        }
        return switch (type) {
            case Types.DATE ->
                value instanceof Date ? value : Date.valueOf(local(value).toLocalDate());
            case Types.TIME, Types.TIME_WITH_TIMEZONE ->
                value instanceof Time
                        ? value
                        : Timestamp.valueOf(LocalDate.EPOCH.atTime(
                                isDate ? local(value).toLocalTime() : dates.toLocalTime(writer.of(value))));
            default -> isDate ? value : dates.toTimestamp(writer.of(value), null);
        };
    }

    private LocalDateTime local(Object value) throws SQLException {
        return switch (value) {
            case java.util.Date date -> new Timestamp(date.getTime()).toLocalDateTime();
            case Calendar calendar ->
                LocalDateTime.ofInstant(
                        calendar.toInstant(), calendar.getTimeZone().toZoneId());
            default -> dates.toLocal(writer.of(value));
        };
    }

    private static SQLException cannotConvert(Object value, String type) {
        return SqlErrors.of("22018", "cannot convert a " + value.getClass().getName() + " to " + type);
    }
}
