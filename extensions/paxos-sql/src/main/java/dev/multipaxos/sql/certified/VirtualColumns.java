package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.sql.text.SqlText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps virtual generated columns out of the tables while a snapshot is loaded. A table may have a virtual column whose
 * expression fails for some rows, because ADD COLUMN does not evaluate the expression for existing rows. SQLite does
 * evaluate the expression for each inserted row, so loading those rows would fail. The columns take no space, so the
 * rows are stored identically without them.
 */
final class VirtualColumns {
    private final Connection connection;
    // The complete definitions of the tables from which columns were omitted, by table name.
    private final Map<String, String> definitions = new LinkedHashMap<>();

    VirtualColumns(Connection connection) {
        this.connection = connection;
    }

    /** Creates a table, but omits each virtual column on which nothing else in the table depends. */
    void createWithout(String definition) throws SQLException {
        boolean mayHaveAny = SqlText.statements(definition).stream().anyMatch(statement -> statement.has("AS"));
        Connections.run(connection, mayHaveAny ? reduce(definition) : definition);
    }

    private String reduce(String definition) throws SQLException {
        try (Connection scratch = Connections.inMemory()) {
            SqlFunctions.addNewId(scratch);
            Connections.run(scratch, definition);
            String table = Schema.created(scratch).get(0).name();
            List<String> columns = Schema.virtualColumns(scratch, table);
            Collections.reverse(columns); // An added column can depend only on earlier ones.
            for (String column : columns) {
                try {
                    Connections.run(
                            scratch, "ALTER TABLE " + SqlText.quoted(table) + " DROP COLUMN " + SqlText.quoted(column));
                    definitions.put(table, definition);
                } catch (SQLException e) {
                    if (!Connections.isStatementError(e)) {
                        throw e;
                    }
                    // Keep the column: a constraint or stored column uses it, so it has been computed for every row.
                }
            }
            return Schema.definition(scratch, table);
        }
    }

    /** Gives the tables their complete definitions. */
    void restore() throws SQLException {
        for (Map.Entry<String, String> table : definitions.entrySet()) {
            Schema.redefine(connection, table.getKey(), table.getValue());
        }
    }
}
