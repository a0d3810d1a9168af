package dev.multipaxos.sql.jdbc;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.sql.Blob;
import java.sql.SQLException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A blob in the heap. Changing it does not change the row that it was read from. */
final class MemoryBlob implements Blob {
    private byte @Nullable [] bytes; // null after free(); may have spare capacity
    private int size;

    MemoryBlob(byte[] bytes) {
        this.bytes = bytes;
        this.size = bytes.length;
    }

    private byte[] bytes() throws SQLException {
        if (bytes == null) {
            throw SqlErrors.of("0F001", "the blob has been freed");
        }
        return bytes;
    }

    private int size() throws SQLException {
        return Math.min(size, bytes().length);
    }

    /** Converts a 1-based position to an offset, and checks that {@code count} bytes or characters exist from there. */
    static int offset(long position, long count, int size) throws SQLException {
        if (position < 1 || count < 0 || count > size - (position - 1)) {
            throw SqlErrors.of(
                    "22011",
                    "position " + position + " and length " + count
                            + " are outside the value, whose positions are 1 to " + size);
        }
        return (int) (position - 1);
    }

    @Override
    public long length() throws SQLException {
        return size();
    }

    @Override
    public byte[] getBytes(long position, int length) throws SQLException {
        SqlErrors.checkNotNegative("length", length);
        int from = offset(position, 0, size());
        return Arrays.copyOfRange(bytes(), from, from + Math.min(length, size() - from));
    }

    @Override
    public InputStream getBinaryStream() throws SQLException {
        return new ByteArrayInputStream(bytes(), 0, size);
    }

    @Override
    public InputStream getBinaryStream(long position, long length) throws SQLException {
        return new ByteArrayInputStream(bytes(), offset(position, length, size()), (int) length);
    }

    @Override
    public long position(byte[] pattern, long start) throws SQLException {
        byte[] all = bytes();
        for (int at = offset(start, 0, size); at + pattern.length <= size; at++) {
            if (Arrays.equals(all, at, at + pattern.length, pattern, 0, pattern.length)) {
                return at + 1L;
            }
        }
        return -1;
    }

    @Override
    public long position(Blob pattern, long start) throws SQLException {
        return position(pattern.getBytes(1, (int) pattern.length()), start);
    }

    @Override
    public int setBytes(long position, byte[] source) throws SQLException {
        return setBytes(position, source, 0, source.length);
    }

    @Override
    public int setBytes(long position, byte[] source, int offset, int length) throws SQLException {
        int from = offset(offset + 1L, length, source.length);
        int to = offset(position, 0, size());
        size = Math.max(size, to + length);
        if (size > bytes().length) {
            bytes = Arrays.copyOf(bytes(), Math.max(size, 2 * bytes().length));
        }
        System.arraycopy(source, from, bytes(), to, length);
        return length;
    }

    @Override
    public OutputStream setBinaryStream(long position) throws SQLException {
        offset(position, 0, size());
        return new OutputStream() {
            private long next = position;

            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] source, int offset, int length) throws IOException {
                try {
                    next += setBytes(next, source, offset, length);
                } catch (SQLException e) {
                    throw new IOException(e.getMessage(), e);
                }
            }
        };
    }

    @Override
    public void truncate(long length) throws SQLException {
        offset(1, length, size());
        size = (int) length;
    }

    @Override
    public void free() {
        bytes = null;
    }
}
