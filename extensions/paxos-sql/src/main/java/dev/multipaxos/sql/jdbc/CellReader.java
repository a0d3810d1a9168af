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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Converts SQLite values to Java types, with the coercions of SQLite and sqlite-jdbc. */
final class CellReader {
    private static final Pattern INTEGER_PREFIX = Pattern.compile("\\s*([+-]?)0*([0-9]{1,20})");
    private static final Pattern REAL_PREFIX =
            Pattern.compile("\\s*[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?");
    private static final int UUID_BYTES = 16;

    private interface Conversion {
        @Nullable
        Object apply(Cell cell, DateCodec dates) throws SQLException;
    }

    /** The conversions of values other than NULL. */
    private static final Map<Class<?>, Conversion> CONVERSIONS = Map.ofEntries(
            to(Object.class, (cell, dates) -> toObject(cell)),
            to(String.class, (cell, dates) -> toText(cell)),
            to(byte[].class, (cell, dates) -> toBytes(cell)),
            to(Boolean.class, (cell, dates) -> toBoolean(cell)),
            to(Byte.class, (cell, dates) -> toByte(number(cell))),
            to(Short.class, (cell, dates) -> toShort(number(cell))),
            to(Integer.class, (cell, dates) -> toInt(number(cell))),
            to(Long.class, (cell, dates) -> toLong(number(cell))),
            to(Float.class, (cell, dates) -> (float) toDouble(number(cell))),
            to(Double.class, (cell, dates) -> toDouble(number(cell))),
            to(BigDecimal.class, (cell, dates) -> decimal(cell)),
            to(BigInteger.class, (cell, dates) -> decimal(cell).toBigInteger()),
            to(UUID.class, (cell, dates) -> uuid(cell)),
            to(Blob.class, (cell, dates) -> new MemoryBlob(bytes(cell))),
            to(Clob.class, (cell, dates) -> new MemoryClob(text(cell))),
            to(NClob.class, (cell, dates) -> new MemoryClob(text(cell))),
            to(InputStream.class, (cell, dates) -> new ByteArrayInputStream(bytes(cell))),
            to(Reader.class, (cell, dates) -> new StringReader(text(cell))),
            to(Timestamp.class, (cell, dates) -> dates.toTimestamp(cell, null)),
            to(java.util.Date.class, (cell, dates) -> dates.toTimestamp(cell, null)),
            to(Date.class, (cell, dates) -> toDate(dates.toTimestamp(cell, null))),
            to(Time.class, (cell, dates) -> toTime(dates.toTimestamp(cell, null))),
            to(LocalDateTime.class, (cell, dates) -> dates.toLocal(cell)),
            to(LocalDate.class, (cell, dates) -> map(dates.toLocal(cell), LocalDate::from)),
            to(LocalTime.class, (cell, dates) -> map(dates.toLocal(cell), LocalTime::from)),
            to(ZonedDateTime.class, (cell, dates) -> dates.toZoned(cell)),
            to(OffsetDateTime.class, (cell, dates) -> map(dates.toZoned(cell), OffsetDateTime::from)),
            to(OffsetTime.class, (cell, dates) -> map(dates.toZoned(cell), OffsetTime::from)),
            to(Instant.class, (cell, dates) -> map(dates.toZoned(cell), Instant::from)),
            parsed(Duration.class, Duration::parse),
            parsed(Period.class, Period::parse),
            parsed(Year.class, Year::parse),
            parsed(YearMonth.class, YearMonth::parse),
            parsed(MonthDay.class, MonthDay::parse),
            parsed(ZoneId.class, ZoneId::of),
            parsed(ZoneOffset.class, ZoneOffset::of),
            to(Calendar.class, (cell, dates) -> map(dates.toZoned(cell), GregorianCalendar::from)));

    private CellReader() {}

    private static Map.Entry<Class<?>, Conversion> to(Class<?> type, Conversion conversion) {
        return Map.entry(type, conversion);
    }

    private static Map.Entry<Class<?>, Conversion> parsed(Class<?> type, Function<String, Object> parse) {
        return to(type, (cell, dates) -> {
            try {
                return parse.apply(text(cell));
            } catch (DateTimeException e) {
                throw SqlErrors.of("22007", "cannot read " + describe(cell) + " as a " + type.getName());
            }
        });
    }

    private static <T> @Nullable Object map(@Nullable T value, Function<T, Object> function) {
        return value == null ? null : function.apply(value);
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

    static @Nullable Object toObject(Cell cell) {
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

    static @Nullable String toText(Cell cell) {
        return isNull(cell) ? null : text(cell);
    }

    private static String text(Cell cell) {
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

    private static byte[] bytes(Cell cell) {
        if (cell.hasBlob() || cell.hasRawText()) {
            return (cell.hasBlob() ? cell.getBlob() : cell.getRawText()).toByteArray();
        }
        return text(cell).getBytes(StandardCharsets.UTF_8);
    }

    static boolean toBoolean(Cell cell) {
        return toLong(cell) != 0;
    }

    static byte toByte(Cell cell) throws SQLException {
        return (byte) toLongWithin(cell, Byte.MIN_VALUE, Byte.MAX_VALUE, "a byte");
    }

    static short toShort(Cell cell) throws SQLException {
        return (short) toLongWithin(cell, Short.MIN_VALUE, Short.MAX_VALUE, "a short");
    }

    static int toInt(Cell cell) throws SQLException {
        return (int) toLongWithin(cell, Integer.MIN_VALUE, Integer.MAX_VALUE, "an int");
    }

    private static long toLongWithin(Cell cell, long min, long max, String type) throws SQLException {
        long value = toLong(cell);
        if (value < min || value > max) {
            throw SqlErrors.of(
                    "22003",
                    "cannot read " + describe(cell) + " as " + type + ", whose range is " + min + " to " + max
                            + ": read it as a wider type");
        }
        return value;
    }

    /**
     * Converts a value to a long as SQLite does. For text, the leading digits count. A number that is out of range
     * becomes the nearest long.
     */
    static long toLong(Cell cell) {
        if (cell.hasInteger() || isNull(cell)) {
            return cell.getInteger();
        } else if (cell.hasReal()) {
            return (long) cell.getReal();
        }
        Matcher prefix = INTEGER_PREFIX.matcher(text(cell));
        if (!prefix.lookingAt()) {
            return 0;
        }
        BigInteger value = new BigInteger(prefix.group(1) + prefix.group(2));
        if (value.bitLength() < Long.SIZE) {
            return value.longValue();
        }
        return value.signum() < 0 ? Long.MIN_VALUE : Long.MAX_VALUE;
    }

    static double toDouble(Cell cell) {
        if (cell.hasReal() || isNull(cell)) {
            return cell.getReal();
        } else if (cell.hasInteger()) {
            return (double) cell.getInteger();
        }
        Matcher prefix = REAL_PREFIX.matcher(text(cell));
        return prefix.lookingAt() ? Double.parseDouble(prefix.group()) : 0;
    }

    static @Nullable BigDecimal toDecimal(Cell cell) throws SQLException {
        return isNull(cell) ? null : decimal(cell);
    }

    private static BigDecimal decimal(Cell cell) throws SQLException {
        try {
            return cell.hasInteger() ? BigDecimal.valueOf(cell.getInteger()) : new BigDecimal(text(cell));
        } catch (NumberFormatException e) {
            throw cannotRead(cell, "a decimal number");
        }
    }

    @SuppressWarnings("JavaUtilDate")
    static @Nullable Date toDate(@Nullable Timestamp timestamp) {
        return timestamp == null ? null : new Date(timestamp.getTime());
    }

    @SuppressWarnings("JavaUtilDate")
    static @Nullable Time toTime(@Nullable Timestamp timestamp) {
        return timestamp == null ? null : new Time(timestamp.getTime());
    }

    private static Cell number(Cell cell) throws SQLException {
        if (!cell.hasInteger() && !cell.hasReal()) {
            throw cannotRead(cell, "a number");
        }
        return cell;
    }

    private static UUID uuid(Cell cell) throws SQLException {
        if (cell.getBlob().size() == UUID_BYTES) {
            ByteBuffer bytes = cell.getBlob().asReadOnlyByteBuffer();
            return new UUID(bytes.getLong(), bytes.getLong());
        }
        try {
            return UUID.fromString(text(cell));
        } catch (IllegalArgumentException e) {
            throw cannotRead(cell, "a UUID");
        }
    }

    private static <T> T constant(Cell cell, Class<T> type) throws SQLException {
        String text = text(cell);
        for (T constant : type.getEnumConstants()) {
            if (constant.toString().equals(text) || ((Enum<?>) constant).name().equals(text)) {
                return constant;
            }
        }
        throw cannotRead(cell, "a constant of " + type.getName());
    }

    private static SQLException cannotRead(Cell cell, String type) {
        return SqlErrors.of("22018", "cannot read " + describe(cell) + " as " + type);
    }

    static String describe(Cell cell) {
        return Cells.describe(toObject(cell));
    }
}
