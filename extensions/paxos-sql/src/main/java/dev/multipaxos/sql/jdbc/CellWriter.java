package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Cells;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.SQLException;
import java.util.Calendar;
import org.jspecify.annotations.Nullable;

/** Converts Java values to SQLite values, as sqlite-jdbc does. */
final class CellWriter {
    /** The length of a stream that is read to its end. */
    static final long TO_END = Long.MAX_VALUE;

    private static final int BUFFER_CHARS = 4_096;

    private CellWriter() {}

    /** Converts any value. Types that SQLite lacks, such as those of {@code java.time}, are stored as their text. */
    static Cell of(@Nullable Object value, DateCodec dates) throws SQLException {
        if (value == null) {
            return Cells.NULL;
        } else if (value instanceof Long || value instanceof Integer || value instanceof Short) {
            return Cells.of(((Number) value).longValue());
        } else if (value instanceof Double || value instanceof Float) {
            return Cells.of(((Number) value).doubleValue());
        } else if (value instanceof Boolean truth) {
            return Cells.of(truth ? 1 : 0);
        } else if (value instanceof byte[] bytes) {
            return Cells.of(bytes);
        } else if (value instanceof java.util.Date date) {
            return dates.toCell(date, null);
        } else if (value instanceof Calendar calendar) {
            return dates.toCell(calendar.getTime(), calendar);
        } else if (value instanceof Blob blob) {
            return ofBytes(blob.getBinaryStream(), blob.length());
        } else if (value instanceof Clob clob) {
            return ofCharacters(clob.getCharacterStream(), clob.length());
        } else if (value instanceof InputStream stream) {
            return ofBytes(stream, TO_END);
        } else if (value instanceof Reader reader) {
            return ofCharacters(reader, TO_END);
        } else if (value.getClass().isArray()) {
            throw SqlErrors.unsupported("arrays other than byte[]");
        }
        return Cells.of(value.toString());
    }

    static Cell ofBytes(@Nullable InputStream stream, long length) throws SQLException {
        return stream == null ? Cells.NULL : Cells.of(read(stream, length));
    }

    static Cell ofUtf8(@Nullable InputStream stream, long length) throws SQLException {
        return stream == null ? Cells.NULL : Cells.of(new String(read(stream, length), StandardCharsets.UTF_8));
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
        return Cells.of(text.toString());
    }

    private static SQLException unreadable(IOException cause) {
        return SqlErrors.create("cannot read the stream of a parameter: " + cause.getMessage(), "HY000", 0, cause);
    }
}
