package dev.multipaxos.sql;

import dev.multipaxos.sql.sqlite.Cells;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A row returned by a query. Its values are {@link Long}, {@link Double}, {@link String}, {@code byte[]} or null, as
 * SQLite stores them.
 */
public final class SqlRow {
    private final List<String> columns;
    private final List<@Nullable Object> values;

    SqlRow(List<String> columns, List<? extends @Nullable Object> values) {
        this.columns = columns;
        this.values = Collections.unmodifiableList(new ArrayList<>(values));
    }

    /** {@return the names of the columns, in the order of the query} */
    public List<String> columns() {
        return columns;
    }

    /** {@return the values, in the order of the query} */
    public List<@Nullable Object> values() {
        return values;
    }

    /**
     * Returns the value of a column.
     *
     * @param column the case-insensitive column name; if several columns have this name, the first is used
     * @return the value; null for NULL
     * @throws IllegalArgumentException if there is no such column; the message lists the existing columns
     */
    public @Nullable Object get(String column) {
        for (int i = 0; i < columns.size(); i++) {
            if (columns.get(i).equalsIgnoreCase(column)) {
                return values.get(i);
            }
        }
        throw new IllegalArgumentException(
                "the row has no column '" + column + "'; its columns are " + String.join(", ", columns));
    }

    /**
     * Returns the value of an integer column.
     *
     * @param column as in {@link #get}
     * @return the integer
     * @throws IllegalArgumentException if there is no such column, or its value is not an integer
     */
    public long getLong(String column) {
        return get(column, Long.class, "an integer");
    }

    /**
     * Returns the value of a numeric column.
     *
     * @param column as in {@link #get}
     * @return the number; an integer is converted to the nearest double
     * @throws IllegalArgumentException if there is no such column, or its value is not a number
     */
    public double getDouble(String column) {
        return get(column, Number.class, "a number").doubleValue();
    }

    /**
     * Returns the value of a text column.
     *
     * @param column as in {@link #get}
     * @return the text
     * @throws IllegalArgumentException if there is no such column, or its value is not text
     */
    public String getString(String column) {
        return get(column, String.class, "a string");
    }

    /**
     * Returns the value of a blob column.
     *
     * @param column as in {@link #get}
     * @return a copy of the bytes
     * @throws IllegalArgumentException if there is no such column, or its value is not a blob
     */
    public byte[] getBytes(String column) {
        return get(column, byte[].class, "a blob").clone();
    }

    private <T> T get(String column, Class<T> type, String what) {
        Object value = get(column);
        if (!type.isInstance(value)) {
            throw new IllegalArgumentException("column '" + column + "' is not " + what + ", but "
                    + Cells.describe(value) + (value == null ? ": use get(…), which returns null" : ""));
        }
        return type.cast(value);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof SqlRow row
                && columns.equals(row.columns)
                && Objects.deepEquals(values.toArray(), row.values.toArray());
    }

    @Override
    public int hashCode() {
        return java.util.Arrays.deepHashCode(values.toArray());
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("{");
        for (int i = 0; i < columns.size(); i++) {
            text.append(i == 0 ? "" : ", ").append(columns.get(i)).append('=').append(Cells.describe(values.get(i)));
        }
        return text.append('}').toString();
    }
}
