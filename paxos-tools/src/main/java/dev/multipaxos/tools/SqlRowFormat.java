package dev.multipaxos.tools;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.session.Cursor;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Prints the rows of a statement. */
enum SqlRowFormat {
    /**
     * Aligned columns. The column widths are computed from the first rows only, so that a large result need not be held
     * in memory.
     */
    TABLE {
        @Override
        void print(Cursor rows, PrintWriter out) {
            List<List<String>> lines = new ArrayList<>();
            lines.add(rows.head().getColumnsList().stream()
                    .map(SqlRowFormat::visible)
                    .toList());
            Row row = rows.next();
            for (long bytes = 0; row != null && bytes < MEASURED_BYTES; row = rows.next()) {
                lines.add(shown(row));
                bytes += row.getSerializedSize() + 100;
            }
            int[] widths = new int[lines.get(0).size()];
            for (List<String> line : lines) {
                Arrays.setAll(
                        widths,
                        i -> Math.max(widths[i], Math.min(WIDTH_MAX, line.get(i).length())));
            }
            lines.add(1, Arrays.stream(widths).mapToObj("-"::repeat).toList());
            lines.forEach(line -> out.println(aligned(line, widths)));
            for (; row != null; row = rows.next()) {
                out.println(aligned(shown(row), widths));
            }
        }
    },
    /** A header and one record for each row. NULL is an empty field, and an empty string is two quotes. */
    CSV {
        @Override
        void print(Cursor rows, PrintWriter out) {
            out.println(rows.head().getColumnsList().stream()
                    .map(SqlRowFormat::field)
                    .collect(Collectors.joining(",")));
            for (Row row = rows.next(); row != null; row = rows.next()) {
                out.println(row.getCellsList().stream()
                        .map(cell -> cell.getValueCase() == Cell.ValueCase.VALUE_NOT_SET ? "" : field(text(cell)))
                        .collect(Collectors.joining(",")));
            }
        }
    };

    private static final int MEASURED_BYTES = 1 << 20;
    private static final int WIDTH_MAX = 80;
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");
    private static final Pattern NEEDS_QUOTES = Pattern.compile("[\",\r\n]|^\\s|\\s$|^$");

    abstract void print(Cursor rows, PrintWriter out);

    private static List<String> shown(Row row) {
        return row.getCellsList().stream().map(cell -> visible(text(cell))).toList();
    }

    private static String aligned(List<String> texts, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < widths.length - 1; i++) {
            line.append(texts.get(i))
                    .append(" ".repeat(Math.max(0, widths[i] - texts.get(i).length()) + 2));
        }
        return line.append(texts.get(widths.length - 1)).toString();
    }

    /** Escapes or replaces control characters, so that stored text cannot move the terminal's cursor. */
    private static String visible(String text) {
        return CONTROL.matcher(text.replace("\n", "\\n").replace("\t", "\\t")).replaceAll("?");
    }

    private static String field(String text) {
        return NEEDS_QUOTES.matcher(text).find() ? '"' + text.replace("\"", "\"\"") + '"' : text;
    }

    private static String text(Cell cell) {
        return switch (cell.getValueCase()) {
            case INTEGER -> Long.toString(cell.getInteger());
            case REAL -> real(cell.getReal());
            case TEXT -> cell.getText();
            case RAW_TEXT -> cell.getRawText().toStringUtf8();
            case BLOB -> "x'" + HexFormat.of().formatHex(cell.getBlob().toByteArray()) + "'";
            case VALUE_NOT_SET -> "NULL";
        };
    }

    /**
     * Formats a number. Unlike Java's default format, this method uses no exponent for magnitudes from 1e7 to below
     * 1e15, so that amounts and timestamps stay readable.
     */
    private static String real(double value) {
        if (Math.abs(value) < 1e7 || Math.abs(value) >= 1e15) {
            return Double.toString(value);
        }
        String plain = BigDecimal.valueOf(value).toPlainString();
        return plain.contains(".") ? plain : plain + ".0";
    }
}
