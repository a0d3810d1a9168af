package dev.multipaxos.sql.jdbc;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Reader;
import java.io.StringReader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.sql.Clob;
import java.sql.NClob;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** A clob in the heap. Changing it does not change the row that it was read from. */
final class MemoryClob implements NClob {
    private @Nullable StringBuilder text; // null after free()

    MemoryClob(String text) {
        this.text = new StringBuilder(text);
    }

    private StringBuilder text() throws SQLException {
        if (text == null) {
            throw SqlErrors.of("0F001", "the clob has been freed");
        }
        return text;
    }

    private int offset(long position, long count) throws SQLException {
        return MemoryBlob.offset(position, count, text().length());
    }

    @Override
    public long length() throws SQLException {
        return text().length();
    }

    @Override
    public String getSubString(long position, int length) throws SQLException {
        SqlErrors.checkNotNegative("length", length);
        int from = offset(position, 0);
        return text().substring(from, from + Math.min(length, text().length() - from));
    }

    @Override
    public Reader getCharacterStream() throws SQLException {
        return new StringReader(text().toString());
    }

    @Override
    public Reader getCharacterStream(long position, long length) throws SQLException {
        int from = offset(position, length);
        return new StringReader(text().substring(from, from + (int) length));
    }

    @Override
    public InputStream getAsciiStream() throws SQLException {
        if (!StandardCharsets.US_ASCII.newEncoder().canEncode(text())) {
            throw SqlErrors.of("22021", "the text has characters that are not ASCII: use getCharacterStream");
        }
        return new ByteArrayInputStream(text().toString().getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public long position(String pattern, long start) throws SQLException {
        int found = text().indexOf(pattern, offset(start, 0));
        return found < 0 ? -1 : found + 1L;
    }

    @Override
    public long position(Clob pattern, long start) throws SQLException {
        return position(pattern.getSubString(1, (int) pattern.length()), start);
    }

    @Override
    public int setString(long position, String source) throws SQLException {
        int to = offset(position, 0);
        text().replace(to, to + source.length(), source);
        return source.length();
    }

    @Override
    public int setString(long position, String source, int offset, int length) throws SQLException {
        int from = MemoryBlob.offset(offset + 1L, length, source.length());
        return setString(position, source.substring(from, from + length));
    }

    @Override
    public OutputStream setAsciiStream(long position) throws SQLException {
        Writer writer = setCharacterStream(position);
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                writer.write(value & 0xff);
            }
        };
    }

    @Override
    public Writer setCharacterStream(long position) throws SQLException {
        offset(position, 0);
        return new Writer() {
            private long next = position;

            @Override
            public void write(char[] source, int offset, int length) throws IOException {
                try {
                    next += setString(next, new String(source, offset, length));
                } catch (SQLException e) {
                    throw new IOException(e.getMessage(), e);
                }
            }

            @Override
            public void flush() {} // Nothing is buffered.

            @Override
            public void close() {}
        };
    }

    @Override
    public void truncate(long length) throws SQLException {
        offset(1, length);
        text().setLength((int) length);
    }

    @Override
    public void free() {
        text = null;
    }
}
