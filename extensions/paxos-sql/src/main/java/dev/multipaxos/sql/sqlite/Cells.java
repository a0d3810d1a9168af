package dev.multipaxos.sql.sqlite;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts SQLite values: integers, floating-point numbers, text, blobs and NULL. */
public final class Cells {
    public static final Cell NULL = Cell.getDefaultInstance();
    public static final int DIGEST_BYTES = 16;
    private static final int SHOWN = 60; // the maximum characters of a string in a message

    private Cells() {}

    public static Cell of(long value) {
        return Cell.newBuilder().setInteger(value).build();
    }

    public static Cell of(double value) {
        return Double.isNaN(value) ? NULL : Cell.newBuilder().setReal(value).build(); // SQLite stores NaN as NULL.
    }

    public static Cell of(String value) {
        return Cell.newBuilder().setText(value).build();
    }

    public static Cell of(byte[] value) {
        return Cell.newBuilder().setBlob(ByteString.copyFrom(value)).build();
    }

    /** Wraps the bytes of a blob or text. Null means no bytes, because sqlite-jdbc returns null for an empty value. */
    public static Cell ofBytes(byte @Nullable [] bytes, boolean isText) {
        ByteString value = bytes == null ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(bytes);
        Cell.Builder cell = Cell.newBuilder();
        return (!isText ? cell.setBlob(value) : value.isValidUtf8() ? cell.setTextBytes(value) : cell.setRawText(value))
                .build();
    }

    /**
     * Converts an application's argument.
     * @throws IllegalArgumentException if SQLite has no such type; the message lists the supported types
     */
    public static Cell ofArgument(@Nullable Object argument) {
        if (argument == null) {
            return NULL;
        } else if (argument instanceof Long
                || argument instanceof Integer
                || argument instanceof Short
                || argument instanceof Byte) {
            return of(((Number) argument).longValue());
        } else if (argument instanceof Boolean truth) {
            return of(truth ? 1 : 0);
        } else if (argument instanceof Double || argument instanceof Float) {
            return of(((Number) argument).doubleValue());
        } else if (argument instanceof CharSequence || argument instanceof Character) {
            return of(argument.toString());
        } else if (argument instanceof byte[] bytes) {
            return of(bytes);
        }
        throw new IllegalArgumentException(
                "an argument has the type " + argument.getClass().getName()
                        + ", which SQLite does not support: pass a number, a string, a byte[], a boolean or null."
                        + " Store money as an integer number of cents, and a time as its milliseconds since 1970");
    }

    /** Converts several arguments. The call {@code update(sql, null)} passes a null array, which means one NULL. */
    public static List<Cell> ofArguments(@Nullable Object @Nullable ... arguments) {
        if (arguments == null) {
            return List.of(NULL);
        }
        List<Cell> cells = new ArrayList<>(arguments.length);
        for (Object argument : arguments) {
            cells.add(ofArgument(argument));
        }
        return Collections.unmodifiableList(cells);
    }

    public static @Nullable Object value(Cell cell) {
        return switch (cell.getValueCase()) {
            case INTEGER -> cell.getInteger();
            case REAL -> cell.getReal();
            case TEXT -> cell.getText();
            case RAW_TEXT -> cell.getRawText().toStringUtf8();
            case BLOB -> cell.getBlob().toByteArray();
            case VALUE_NOT_SET -> null;
        };
    }

    public static List<@Nullable Object> values(List<Cell> cells) {
        List<@Nullable Object> values = new ArrayList<>(cells.size());
        for (Cell cell : cells) {
            values.add(value(cell));
        }
        return values;
    }

    /** {@return a shortened, human-readable form of a value} */
    public static String describe(@Nullable Object value) {
        if (value instanceof byte[] bytes) {
            return "a blob of " + bytes.length + " bytes";
        } else if (value instanceof String text) {
            return "'" + (text.length() > SHOWN ? text.substring(0, SHOWN) + "…" : text) + "'";
        }
        return value == null ? "NULL" : value.toString();
    }

    public static void bind(PreparedStatement statement, int index, Cell cell) throws SQLException {
        switch (cell.getValueCase()) {
            case INTEGER -> statement.setLong(index, cell.getInteger());
            case REAL -> statement.setDouble(index, cell.getReal());
            case TEXT -> statement.setString(index, cell.getText());
            case RAW_TEXT -> statement.setString(index, cell.getRawText().toStringUtf8());
            case BLOB -> statement.setBytes(index, cell.getBlob().toByteArray());
            case VALUE_NOT_SET -> statement.setObject(index, null);
        }
    }

    /** Binds values to the parameters, starting with the first. */
    public static void bind(PreparedStatement statement, List<Cell> cells) throws SQLException {
        for (int i = 0; i < cells.size(); i++) {
            bind(statement, i + 1, cells.get(i));
        }
    }

    public static Cell read(ResultSet rows, int column) throws SQLException {
        Object value = rows.getObject(column);
        if (value instanceof Integer || value instanceof Long) {
            return of(((Number) value).longValue());
        } else if (value instanceof Double number) {
            return of(number);
        } else if (value instanceof String text) {
            return of(text);
        } else if (value instanceof byte[] bytes) {
            return of(bytes);
        }
        return rows.wasNull() ? NULL : of(new byte[0]); // The driver also returns null for an empty blob.
    }

    public static List<Cell> readRow(ResultSet rows, int columns) throws SQLException {
        List<Cell> cells = new ArrayList<>(columns);
        for (int column = 1; column <= columns; column++) {
            cells.add(read(rows, column));
        }
        return cells;
    }

    /** {@return a digest of the types and values of a row's columns} */
    public static ByteString digest(List<Cell> row) {
        MessageDigest digest = sha256();
        ByteBuffer number = ByteBuffer.allocate(1 + Long.BYTES);
        for (Cell cell : row) {
            byte type = (byte) cell.getValueCase().getNumber();
            switch (cell.getValueCase()) {
                case INTEGER -> number.put(type).putLong(cell.getInteger());
                // Adding 0.0 normalizes -0.0.
                case REAL -> number.put(type).putLong(Double.doubleToLongBits(cell.getReal() + 0.0));
                case TEXT -> number.put(type).putLong(cell.getTextBytes().size());
                case BLOB -> number.put(type).putLong(cell.getBlob().size());
                case RAW_TEXT -> number.put(type).putLong(cell.getRawText().size());
                case VALUE_NOT_SET -> number.put(type).putLong(0);
            }
            digest.update(number.flip());
            number.clear();
            if (cell.hasText()) {
                digest.update(cell.getText().getBytes(StandardCharsets.UTF_8));
            } else if (cell.hasRawText()) {
                digest.update(cell.getRawText().asReadOnlyByteBuffer());
            } else if (cell.hasBlob()) {
                digest.update(cell.getBlob().asReadOnlyByteBuffer());
            }
        }
        return ByteString.copyFrom(digest.digest(), 0, DIGEST_BYTES);
    }

    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is missing, although every Java platform must provide it", e);
        }
    }
}
