package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Cells;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.Reader;
import java.io.StringReader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Date;
import java.sql.NClob;
import java.sql.SQLException;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.GregorianCalendar;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Converts SQLite values to Java types, and refuses a value that the type cannot hold. */
final class CellReader {
    private static final int UUID_BYTES = 16;

    private interface Conversion {
        @Nullable
        Object apply(Cell cell, DateCodec dates) throws SQLException;
    }

    /** The conversions of values other than NULL. */
    private static final Map<Class<?>, Conversion> CONVERSIONS = Map.ofEntries(
            to(Object.class, (cell, dates) -> toObject(cell)),
            to(String.class, (cell, dates) -> text(cell)),
            to(byte[].class, (cell, dates) -> bytes(cell)),
            to(Boolean.class, (cell, dates) -> CellNumbers.toBoolean(cell)),
            to(Byte.class, (cell, dates) -> CellNumbers.toByte(CellNumbers.whole(cell))),
            to(Short.class, (cell, dates) -> CellNumbers.toShort(CellNumbers.whole(cell))),
            to(Integer.class, (cell, dates) -> CellNumbers.toInt(CellNumbers.whole(cell))),
            to(Long.class, (cell, dates) -> CellNumbers.toLong(CellNumbers.whole(cell))),
            to(Float.class, (cell, dates) -> CellNumbers.toFloat(cell)),
            to(Double.class, (cell, dates) -> CellNumbers.toDouble(cell)),
            to(BigDecimal.class, (cell, dates) -> CellNumbers.toDecimal(cell)),
            to(
                    BigInteger.class,
                    (cell, dates) ->
                            CellNumbers.toDecimal(CellNumbers.whole(cell)).toBigInteger()),
            to(UUID.class, (cell, dates) -> uuid(cell)),
            to(Blob.class, (cell, dates) -> new MemoryBlob(bytes(cell))),
            to(Clob.class, (cell, dates) -> new MemoryClob(text(cell))),
            to(NClob.class, (cell, dates) -> new MemoryClob(text(cell))),
            to(InputStream.class, (cell, dates) -> new ByteArrayInputStream(bytes(cell))),
            to(Reader.class, (cell, dates) -> new StringReader(text(cell))),
            to(Timestamp.class, (cell, dates) -> dates.toTimestamp(cell, null)),
            to(java.util.Date.class, (cell, dates) -> dates.toTimestamp(cell, null)),
            to(Date.class, (cell, dates) -> toDate(cell, null, dates)),
            to(Time.class, (cell, dates) -> toTime(cell, null, dates)),
            to(LocalDateTime.class, (cell, dates) -> dates.toLocal(cell)),
            to(LocalDate.class, (cell, dates) -> dates.toLocal(cell).toLocalDate()),
            to(LocalTime.class, (cell, dates) -> dates.toLocalTime(cell)),
            to(ZonedDateTime.class, (cell, dates) -> dates.toZoned(cell)),
            to(OffsetDateTime.class, (cell, dates) -> dates.toZoned(cell).toOffsetDateTime()),
            to(OffsetTime.class, (cell, dates) -> dates.toOffsetTime(cell)),
            to(Instant.class, (cell, dates) -> dates.toZoned(cell).toInstant()),
            parsed(Duration.class, Duration::parse),
            parsed(Period.class, Period::parse),
            parsed(Year.class, Year::parse),
            parsed(YearMonth.class, YearMonth::parse),
            parsed(MonthDay.class, MonthDay::parse),
            parsed(ZoneId.class, ZoneId::of),
            parsed(ZoneOffset.class, ZoneOffset::of),
            to(Calendar.class, (cell, dates) -> calendar(cell, dates)));

    private CellReader() {}

    private static Map.Entry<Class<?>, Conversion> to(Class<?> type, Conversion conversion) {
        return Map.entry(type, conversion);
    }

    private static Map.Entry<Class<?>, Conversion> parsed(Class<?> type, Function<String, Object> parse) {
        return to(type, (cell, dates) -> {
            try {
                return parse.apply(text(cell));
            } catch (DateTimeException e) {
                throw cannotConvert("22007", cell, "a " + type.getName());
            }
        });
    }

    static boolean isNull(Cell cell) {
        return cell.getValueCase() == Cell.ValueCase.VALUE_NOT_SET;
    }

    static <T> @Nullable T toType(Cell cell, Class<T> type, DateCodec dates) throws SQLException {
        Conversion conversion = CONVERSIONS.get(type);
        if (conversion == null && !type.isEnum()) {
            throw SqlErrors.unsupported("reading a value as " + type.getName());
        } else if (isNull(cell)) {
            return null;
        }
        return conversion == null ? constant(cell, type) : type.cast(conversion.apply(cell, dates));
    }

    static @Nullable Object toObject(Cell cell) throws SQLException {
        if (cell.hasInteger() && cell.getInteger() == (int) cell.getInteger()) {
            return (int) cell.getInteger();
        }
        return switch (cell.getValueCase()) {
            case INTEGER -> cell.getInteger();
            case REAL -> cell.getReal();
            case BLOB -> bytes(cell);
            case TEXT, RAW_TEXT -> text(cell);
            case VALUE_NOT_SET -> null;
        };
    }

    static @Nullable String toText(Cell cell) throws SQLException {
        return isNull(cell) ? null : text(cell);
    }

    static String text(Cell cell) throws SQLException {
        if (cell.hasRawText() || (cell.hasBlob() && !cell.getBlob().isValidUtf8())) {
            throw cannotConvert("22021", cell, "a string, because it is not UTF-8: use it as bytes");
        }
        return lossyText(cell);
    }

    /** {@return the text of a value, with U+FFFD in place of bytes that are not UTF-8} */
    static String lossyText(Cell cell) {
        return switch (cell.getValueCase()) {
            case INTEGER -> Long.toString(cell.getInteger());
            case REAL -> RealText.of(cell.getReal());
            case BLOB -> cell.getBlob().toStringUtf8();
            case RAW_TEXT -> cell.getRawText().toStringUtf8();
            case TEXT, VALUE_NOT_SET -> cell.getText();
        };
    }

    static byte @Nullable [] toBytes(Cell cell) {
        return isNull(cell) ? null : bytes(cell);
    }

    static byte[] bytes(Cell cell) {
        if (cell.hasBlob() || cell.hasRawText()) {
            return (cell.hasBlob() ? cell.getBlob() : cell.getRawText()).toByteArray();
        }
        return lossyText(cell).getBytes(StandardCharsets.UTF_8);
    }

    @SuppressWarnings("JavaUtilDate")
    static @Nullable Date toDate(Cell cell, @Nullable Calendar calendar, DateCodec dates) throws SQLException {
        return isNull(cell) ? null : new Date(dates.toTimestamp(cell, calendar).getTime());
    }

    @SuppressWarnings("JavaUtilDate")
    static @Nullable Time toTime(Cell cell, @Nullable Calendar calendar, DateCodec dates) throws SQLException {
        return isNull(cell) ? null : new Time(dates.toTimestamp(cell, calendar).getTime());
    }

    private static Calendar calendar(Cell cell, DateCodec dates) throws SQLException {
        try {
            return GregorianCalendar.from(dates.toZoned(cell));
        } catch (IllegalArgumentException e) {
            throw cannotConvert("22008", cell, "a Calendar, whose range is too small");
        }
    }

    private static UUID uuid(Cell cell) throws SQLException {
        if (cell.getBlob().size() == UUID_BYTES) {
            ByteBuffer bytes = cell.getBlob().asReadOnlyByteBuffer();
            return new UUID(bytes.getLong(), bytes.getLong());
        }
        String text = lossyText(cell);
        UUID uuid;
        try {
            uuid = UUID.fromString(text);
        } catch (IllegalArgumentException e) {
            throw cannotConvert("22018", cell, "a UUID");
        }
        if (!uuid.toString().equalsIgnoreCase(text)) { // The parser drops the first digits of a group that is too long.
            throw cannotConvert("22018", cell, "a UUID");
        }
        return uuid;
    }

    /** {@return the only constant that is written as this text, or else the one with this name} */
    private static <T> T constant(Cell cell, Class<T> type) throws SQLException {
        String text = text(cell);
        T written = null;
        T named = null;
        for (T constant : type.getEnumConstants()) {
            if (constant.toString().equals(text)) {
                if (written != null) {
                    throw cannotConvert("22018", cell, type.getName() + ", because several constants have this text");
                }
                written = constant;
            } else if (((Enum<?>) constant).name().equals(text)) {
                named = constant;
            }
        }
        T found = written != null ? written : named;
        if (found == null) {
            throw cannotConvert("22018", cell, "a constant of " + type.getName());
        }
        return found;
    }

    static SQLException cannotConvert(String state, Cell cell, String type) {
        return SqlErrors.of(state, "cannot convert " + Cells.describe(Cells.value(cell)) + " to " + type);
    }
}
