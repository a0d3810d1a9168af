package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Cells;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.SQLException;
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
import java.time.ZonedDateTime;
import java.time.temporal.Temporal;
import java.util.Calendar;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Converts Java values to SQLite values, and refuses a value that SQLite cannot hold. Immutable. */
final class CellWriter {
    /** The length of a stream that is read to its end. */
    static final long TO_END = Long.MAX_VALUE;

    /** A decimal with at most this many digits is the shortest decimal of its nearest double, if that is normal. */
    static final int REAL_DIGITS = 15;

    private static final int BUFFER_CHARS = 4_096;

    /** How a {@link BigDecimal} or {@link BigInteger} is stored. */
    enum DecimalClass {
        NUMBER,
        TEXT
    }

    private final DateCodec dates;
    private final DecimalClass decimals;

    CellWriter(DateCodec dates, DecimalClass decimals) {
        this.dates = dates;
        this.decimals = decimals;
    }

    Cell of(@Nullable Object value) throws SQLException {
        if (value == null) {
            return Cells.NULL;
        }
        return switch (value) {
            case String text -> ofText(text);
            case Long _, Integer _, Short _, Byte _ -> Cells.of(((Number) value).longValue());
            case Double _, Float _ -> ofReal(((Number) value).doubleValue());
            case Boolean truth -> Cells.of(truth ? 1 : 0);
            case byte[] bytes -> Cells.of(bytes);
            case BigDecimal number -> ofDecimal(number);
            case BigInteger number -> ofDecimal(new BigDecimal(number));
            case java.util.Date date -> dates.toCell(date, null);
            case Instant _,
                    LocalDate _,
                    LocalTime _,
                    LocalDateTime _,
                    OffsetTime _,
                    OffsetDateTime _,
                    ZonedDateTime _ -> dates.toCell((Temporal) value);
            case Enum<?> _, Character _, CharSequence _, URL _ -> ofText(value.toString());
            case UUID _, Duration _, Period _, Year _, YearMonth _, MonthDay _, ZoneId _ -> Cells.of(value.toString());
            case Calendar calendar -> dates.toCell(calendar.getTime(), calendar);
            case Blob blob -> ofBytes(blob.getBinaryStream(), blob.length());
            case Clob clob -> ofCharacters(clob.getCharacterStream(), clob.length());
            case InputStream stream -> ofBytes(stream, TO_END);
            case Reader reader -> ofCharacters(reader, TO_END);
            case Number number -> ofDecimal(CellNumbers.toDecimal(Cells.of(number.toString())));
            default ->
                throw SqlErrors.unsupported("parameters of the type "
                        + value.getClass().getTypeName() + ": convert the value to a string, a number or a byte[]");
        };
    }

    static Cell ofReal(double value) throws SQLException {
        if (Double.isNaN(value)) {
            throw SqlErrors.of("22003", "cannot store NaN, which SQLite would turn into NULL: pass NULL or a number");
        }
        return Cells.of(value);
    }

    static Cell ofText(String text) throws SQLException {
        if (hasSurrogate(text) && !StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw SqlErrors.of(
                    "22021",
                    "cannot store a string with half of a surrogate pair, because UTF-8 cannot encode it: cut strings"
                            + " only between code points");
        }
        return Cells.of(text);
    }

    private static boolean hasSurrogate(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Prefers the storage class that the number has as a literal, so that {@code 10 / ?} is 2.5 for 4.00. A whole
     * number beyond 2^53 must be a long if it can, because SQLite compares the binary value of a REAL.
     */
    Cell ofDecimal(BigDecimal value) throws SQLException {
        if (decimals == DecimalClass.TEXT) {
            return Cells.of(value.toString());
        }
        double real = value.doubleValue();
        if (value.scale() == 0 || Math.abs(real) >= 0x1p53) {
            long whole = value.longValue();
            if (value.compareTo(BigDecimal.valueOf(whole)) == 0) {
                return Cells.of(whole);
            }
        }
        if (Double.isFinite(real)
                && ((value.precision() <= REAL_DIGITS && Math.abs(real) >= Double.MIN_NORMAL)
                        || value.compareTo(BigDecimal.valueOf(real)) == 0)) {
            return Cells.of(real);
        }
        throw SqlErrors.of(
                "22003",
                "cannot store a decimal with precision " + value.precision() + " and scale " + value.scale()
                        + " exactly as an INTEGER or REAL: round it to " + REAL_DIGITS + " digits. For TEXT columns,"
                        + " set decimalClass=text, but SQL then compares decimals as text");
    }

    static Cell ofBytes(@Nullable InputStream stream, long length) throws SQLException {
        return stream == null ? Cells.NULL : Cells.of(read(stream, length));
    }

    static Cell ofUtf8(@Nullable InputStream stream, long length) throws SQLException {
        return stream == null ? Cells.NULL : Cells.of(CellReader.text(Cells.of(read(stream, length))));
    }

    private static byte[] read(InputStream stream, long length) throws SQLException {
        SqlErrors.checkNotNegative("length of the stream", length);
        try {
            byte[] bytes = stream.readNBytes((int) Math.min(length, Integer.MAX_VALUE));
            if (length != TO_END && bytes.length < length) {
                throw SqlErrors.of("22026", "the stream ended after " + bytes.length + " of " + length + " bytes");
            }
            return bytes;
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    /** Reads at most the given number of characters. */
    static Cell ofCharacters(@Nullable Reader reader, long length) throws SQLException {
        if (reader == null) {
            return Cells.NULL;
        }
        SqlErrors.checkNotNegative("length of the stream", length);
        StringBuilder text = new StringBuilder();
        char[] buffer = new char[BUFFER_CHARS];
        try {
            while (text.length() < length) {
                int count = reader.read(buffer, 0, (int) Math.min(buffer.length, length - text.length()));
                if (count < 0) {
                    break;
                }
                text.append(buffer, 0, count);
            }
        } catch (IOException e) {
            throw unreadable(e);
        }
        return ofText(text.toString());
    }

    private static SQLException unreadable(IOException cause) {
        return SqlErrors.create("cannot read the stream of a parameter: " + cause.getMessage(), "HY000", 0, cause);
    }
}
