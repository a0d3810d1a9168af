package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Adds the RETURNING clause that yields a statement's generated keys. The columns of a table are cached for a second,
 * or until this connection changes the schema or a statement fails.
 */
final class KeyColumns {
    private static final long CACHED_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final String COLUMNS = "SELECT c.name, c.pk, EXISTS(SELECT 1 FROM sqlite_master AS t"
            + " WHERE t.type = 'view' AND t.name = ?1 COLLATE NOCASE) FROM pragma_table_xinfo(?1) AS c ORDER BY c.cid";

    /**
     * The quoted column names of a table. {@code key} lists the columns of the table's key for a RETURNING clause, and
     * is empty for a view.
     */
    private record Table(List<String> columns, String key, long loadedNanos) {}

    private final GuardedSession session;
    private final Map<String, Table> tables = new ConcurrentHashMap<>();

    KeyColumns(GuardedSession session) {
        this.session = session;
    }

    /** {@return the text to execute for a statement} */
    String sql(Script.Part part, KeyRequest request) throws SQLException {
        if (!request.appliesTo(part) || part.hasReturning()) {
            return part.sql();
        } else if (!request.names().isEmpty()) {
            return part.withReturning(
                    request.names().stream().map(name -> quoted(unquoted(name))).collect(Collectors.joining(", ")));
        }
        Table table = table(part.table());
        if (table == null) {
            // The table does not exist, so the statement fails unless an earlier one in the same call creates it.
            return request.indexes().isEmpty() ? part.withReturning("rowid") : part.sql();
        }
        List<String> columns = new ArrayList<>();
        for (int index : request.indexes()) {
            if (index < 1 || index > table.columns().size()) {
                throw SqlErrors.of(
                        "07009",
                        "cannot return column " + index + " as a generated key: the table " + part.table()
                                + " has the columns 1 to " + table.columns().size());
            }
            columns.add(table.columns().get(index - 1));
        }
        String list = columns.isEmpty() ? table.key() : String.join(", ", columns);
        return list.isEmpty() ? part.sql() : part.withReturning(list);
    }

    private @Nullable Table table(String name) throws SQLException {
        Table table = tables.get(name);
        if (table != null && System.nanoTime() - table.loadedNanos() < CACHED_NANOS) {
            return table;
        }
        List<Row> rows = session.lookUp(COLUMNS, Cells.of(name)).getRowsList();
        if (rows.isEmpty()) {
            return null;
        }
        List<String> columns = new ArrayList<>();
        Map<Long, String> key = new TreeMap<>();
        for (Row row : rows) {
            String column = quoted(row.getCells(0).getText());
            columns.add(column);
            if (row.getCells(1).getInteger() > 0) {
                key.put(row.getCells(1).getInteger(), column);
            }
        }
        boolean usesRowid = key.isEmpty() && rows.get(0).getCells(2).getInteger() == 0;
        table = new Table(columns, usesRowid ? "rowid" : String.join(", ", key.values()), System.nanoTime());
        tables.put(name, table);
        return table;
    }

    void forget() {
        tables.clear();
    }

    private static String unquoted(String name) {
        return name.matches("\".+\"|`.+`|\\[.+]")
                ? SqlText.statements(name).get(0).tokens().get(0).text()
                : name;
    }

    /** Uses back quotes, because SQLite reads an unknown name in double quotes as a string. */
    private static String quoted(String name) {
        return '`' + name.replace("`", "``") + '`';
    }
}
