package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import java.sql.Types;
import java.util.Locale;
import java.util.Map;

/** Derives a column's JDBC type from its declared type and its current value, as sqlite-jdbc does. */
final class ColumnTypes {
    private static final Map<String, Integer> INTEGERS = Map.ofEntries(
            Map.entry("BOOLEAN", Types.BOOLEAN), Map.entry("TINYINT", Types.TINYINT),
            Map.entry("SMALLINT", Types.SMALLINT), Map.entry("INT2", Types.SMALLINT),
            Map.entry("BIGINT", Types.BIGINT), Map.entry("INT8", Types.BIGINT),
            Map.entry("UNSIGNED BIG INT", Types.BIGINT), Map.entry("DATE", Types.DATE),
            Map.entry("DATETIME", Types.TIMESTAMP), Map.entry("TIMESTAMP", Types.TIMESTAMP));
    private static final Map<String, Integer> REALS = Map.ofEntries(
            Map.entry("DECIMAL", Types.DECIMAL),
            Map.entry("DOUBLE", Types.DOUBLE),
            Map.entry("DOUBLE PRECISION", Types.DOUBLE),
            Map.entry("NUMERIC", Types.NUMERIC),
            Map.entry("REAL", Types.REAL));
    private static final Map<String, Integer> TEXTS = Map.ofEntries(
            Map.entry("CHARACTER", Types.CHAR),
            Map.entry("NCHAR", Types.CHAR),
            Map.entry("NATIVE CHARACTER", Types.CHAR),
            Map.entry("CHAR", Types.CHAR),
            Map.entry("CLOB", Types.CLOB),
            Map.entry("DATE", Types.DATE),
            Map.entry("DATETIME", Types.TIMESTAMP),
            Map.entry("TIMESTAMP", Types.TIMESTAMP));

    private ColumnTypes() {}

    /** {@return the declared type without its size, or the value's storage class if no type is declared} */
    static String name(String declared, Cell value) {
        if (!declared.isEmpty()) {
            int size = declared.indexOf('(');
            return (size < 0 ? declared : declared.substring(0, size)).toUpperCase(Locale.ROOT);
        }
        return switch (value.getValueCase()) {
            case INTEGER -> "INTEGER";
            case REAL -> "FLOAT";
            case TEXT, RAW_TEXT -> "TEXT";
            case BLOB -> "BLOB";
            case VALUE_NOT_SET -> "NUMERIC";
        };
    }

    /** {@return a constant of {@link Types}} */
    static int type(String name, Cell value) {
        return switch (value.getValueCase()) {
            case INTEGER ->
                INTEGERS.getOrDefault(
                        name, value.getInteger() == (int) value.getInteger() ? Types.INTEGER : Types.BIGINT);
            case REAL -> REALS.getOrDefault(name, Types.FLOAT);
            case TEXT, RAW_TEXT -> TEXTS.getOrDefault(name, Types.VARCHAR);
            case BLOB -> name.equals("BINARY") ? Types.BINARY : Types.BLOB;
            case VALUE_NOT_SET -> typeOfNull(name);
        };
    }

    private static int typeOfNull(String name) {
        return switch (name) {
            case "INT", "INTEGER", "MEDIUMINT" -> Types.INTEGER;
            case "FLOAT" -> Types.FLOAT;
            case "VARCHAR", "VARYING CHARACTER", "NVARCHAR", "TEXT" -> Types.VARCHAR;
            case "BINARY" -> Types.BINARY;
            case "BLOB" -> Types.BLOB;
            default -> INTEGERS.getOrDefault(name, REALS.getOrDefault(name, TEXTS.getOrDefault(name, Types.NUMERIC)));
        };
    }

    static String className(Cell value) {
        return switch (value.getValueCase()) {
            case INTEGER -> (value.getInteger() == (int) value.getInteger() ? Integer.class : Long.class).getName();
            case REAL -> Double.class.getName();
            case TEXT, RAW_TEXT -> String.class.getName();
            case BLOB, VALUE_NOT_SET -> Object.class.getName();
        };
    }
}
