package dev.multipaxos.sql;

import dev.multipaxos.sql.SqlText.Token;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Runs the statements of a new migration on one member, and rejects a migration that must not enter the log. The caller
 * rolls the statements back. These rules do not apply to commands that are already in the log, so members of different
 * versions agree.
 */
final class MigrationTrial {
    private final Connection connection;
    private final Map<String, String> droppedParents = new TreeMap<>(); // keyed by a child table that still exists

    private MigrationTrial(Connection connection) {
        this.connection = connection;
    }

    /**
     * Runs the statements.
     *
     * @throws SqlException if a statement fails or is refused
     */
    static void run(Connection connection, List<String> statements) throws SQLException {
        MigrationTrial trial = new MigrationTrial(connection);
        List<Schema.Created> ofLibrary = Schema.ofLibrary(connection);
        List<String> onRowid = RowidConstraints.find(connection); // an earlier version may have accepted some
        for (String sql : statements) {
            trial.run(SqlText.statements(sql).get(0));
        }
        List<String> nowOnRowid = RowidConstraints.find(connection);
        if (nowOnRowid.size() > onRowid.size()) {
            onRowid.forEach(nowOnRowid::remove);
            throw new SqlException.Refused(
                    "a constraint of " + nowOnRowid.get(0) + " reads the rowid, which differs between"
                            + " members unless it is the primary key: use a column instead");
        }
        if (!Schema.ofLibrary(connection).equals(ofLibrary)) { // SQLite accepts string literals as names, too
            throw new SqlException.Refused(
                    "names that begin with " + Schema.RESERVED + " are reserved for the library");
        }
        if (!trial.droppedParents.isEmpty()) {
            throw trial.losesRows(trial.droppedParents.keySet().iterator().next());
        }
    }

    private void run(SqlText statement) throws SQLException {
        SchemaValidator.checkStatement(statement);
        List<Token> tokens = statement.tokens();
        if (statement.has("DROP", "TABLE")) {
            beforeDrop(tokens.get(tokens.size() - 1).text());
        }
        execute(statement.text(), statement);
        if (statement.verb().equals("ALTER") && (!droppedParents.isEmpty() || statement.has("AS"))) {
            afterAlter(statement);
        }
    }

    /**
     * Records the child tables that a drop affects. DROP TABLE deletes the rows first, which triggers foreign key
     * actions. Whether a child table has rows now is irrelevant, because a transaction can insert one before the
     * migration reaches the log.
     */
    private void beforeDrop(String name) throws SQLException {
        Schema schema = Schema.read(connection, 0);
        Table table = schema.table(name);
        if (table == null) {
            return;
        }
        try (PreparedStatement select =
                connection.prepareStatement("SELECT 1 FROM " + SqlText.quoted(table.name()) + " LIMIT 1")) {
            if (Connections.number(select) == 1) {
                table.followers()
                        .forEach(child -> droppedParents.putIfAbsent(
                                schema.tables().get(child).name(), table.name()));
            }
        }
        droppedParents.remove(table.name());
    }

    private void afterAlter(SqlText statement) throws SQLException {
        Schema schema = Schema.read(connection, 0);
        for (String child : droppedParents.keySet()) {
            if (schema.table(child) == null) { // The child was renamed, so it outlives its parent.
                throw losesRows(child);
            }
        }
        List<Token> tokens = statement.tokens();
        Table table =
                schema.table(tokens.get(tokens.get(3).isOther(".") ? 4 : 2).text());
        if (table != null && statement.has("ADD")) {
            // SQLite does not compute a new generated column for the existing rows, but loading a snapshot does.
            for (String column : Schema.virtualColumns(connection, table.name())) {
                execute("SELECT count(" + SqlText.quoted(column) + ") FROM " + SqlText.quoted(table.name()), statement);
            }
        }
    }

    private SqlException losesRows(String child) {
        String parent = droppedParents.get(child);
        return new SqlException.Refused("DROP TABLE " + parent + " would delete or change the rows of " + child
                + " that depend on it through a foreign key with an ON DELETE action. To rebuild " + parent
                + ", rebuild " + child + " with it and drop both old tables in one migration. To discard the rows,"
                + " delete them from " + parent + " in a transaction first");
    }

    private void execute(String sql, SqlText cause) {
        try {
            Connections.run(connection, sql);
        } catch (SQLException e) {
            String message = Connections.says(e) + " (" + cause.shown() + ")";
            throw Connections.isConstraint(e)
                    ? new SqlException.Constraint(message, e)
                    : new SqlException.Failed(message, e);
        }
    }
}
