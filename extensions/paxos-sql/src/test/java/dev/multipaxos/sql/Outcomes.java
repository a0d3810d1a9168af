package dev.multipaxos.sql;

import java.util.HexFormat;
import java.util.List;

/** Describes the outcomes of statements as text, so that those of a cluster and of plain SQLite can be compared. */
final class Outcomes {
    /** The last outcome of a transaction that has committed. */
    static final String COMMITTED = "committed";

    private Outcomes() {}

    /** The order of the rows is ignored. */
    static String rows(List<? extends List<?>> rows) {
        return rows.stream()
                .map(row -> row.stream().map(Outcomes::value).toList().toString())
                .sorted()
                .toList()
                .toString();
    }

    private static String value(Object value) {
        if (value instanceof byte[] bytes) {
            return "x'" + HexFormat.of().formatHex(bytes) + "'";
        }
        return value instanceof String ? "'" + value + "'" : String.valueOf(value);
    }

    static String changed(long rows) {
        return rows + " changed";
    }

    static String error(int code, String message) {
        return "error " + code + ": " + message;
    }
}
