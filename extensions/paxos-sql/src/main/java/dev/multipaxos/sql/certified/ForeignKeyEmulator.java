package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.effects.SchemaEditor;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.SqliteVersion;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.SqlText.Token;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.sqlite.Function;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Keeps the meaning that foreign keys have up to SQLite 3.54, because every member enforces them when it applies a
 * command of format 1. SQLite 3.55 finds other children for a parent if their columns differ in affinity. If the schema
 * has such a key, this class hides the foreign keys from the connection, and enforces them with {@link
 * ForeignKeyTriggers}. Otherwise, and with an older SQLite, it does nothing. See "Foreign keys in old logs" in
 * docs/internals/sql.md. Owned by the apply thread.
 *
 * <p>A schema of format 1 has no triggers, no deferred keys, and no ON UPDATE action that changes rows.
 */
final class ForeignKeyEmulator {
    private final StatementCache statements;
    private final SchemaEditor editor;
    private final boolean engineDiffers;
    private final List<String> triggers = new ArrayList<>(); // the names of those that may exist
    private List<ForeignKey> emulated = List.of();
    private int keptKeys; // what countKeys returns for the first emulated key's table while the keys are hidden
    private long violations; // the count of the running statement

    ForeignKeyEmulator(Connection connection) throws SQLException {
        statements = new StatementCache(connection);
        editor = new SchemaEditor(statements);
        engineDiffers = SqliteVersion.isAtLeast(statements.database().libversion(), 3, 55);
        Function.create(connection, ForeignKeyTriggers.COUNT, new Function() {
            @Override
            protected void xFunc() throws SQLException {
                violations += value_long(0);
                result(violations);
            }
        });
    }

    /** Reads the foreign keys after a schema change. The emulation must be stopped. */
    void readSchema() throws SQLException {
        // SQLite keeps a key that lacks its parent or index, and so refuses the statements that involve it.
        emulated =
                keysToEmulate().stream().filter(key -> !key.links().isEmpty()).toList();
    }

    private List<ForeignKey> keysToEmulate() throws SQLException {
        List<ForeignKey> keys = engineDiffers ? ForeignKey.readAll(statements) : List.of();
        return keys.stream().anyMatch(ForeignKey::mixesAffinities) ? keys : List.of();
    }

    /**
     * Starts the emulation, if the schema needs it. A write transaction must be open.
     *
     * @return whether it does. A statement that fails {@link #endStatement} must then be rolled back by the caller
     */
    boolean start() throws SQLException {
        if (emulated.isEmpty()) {
            return false;
        }
        violations = 0;
        // A rollback can make SQLite read the stored schema again, which has the keys.
        String child = emulated.getFirst().child();
        if (triggers.isEmpty() || countKeys(child) != keptKeys) {
            stop();
            install(emulated);
            keptKeys = countKeys(child);
        }
        return true;
    }

    private int countKeys(String table) throws SQLException {
        return ForeignKey.pragma(statements, "foreign_key_list", table).size();
    }

    /** Throws SQLite's error if the last statement has left a violation. */
    void endStatement() throws SQLException {
        if (violations != 0) {
            violations = 0;
            throw new SQLiteException(ForeignKeyTriggers.VIOLATION, SQLiteErrorCode.SQLITE_CONSTRAINT_FOREIGNKEY);
        }
    }

    /** Lets SQLite enforce the foreign keys again. */
    void stop() throws SQLException {
        if (triggers.isEmpty()) {
            return;
        }
        for (String trigger : triggers) {
            statements.runOnce("DROP TRIGGER IF EXISTS temp." + trigger);
        }
        triggers.clear();
        editor.reload();
    }

    /**
     * Deletes the rows of a parent table that a statement is about to drop, as SQLite would. The emulation must be
     * stopped. After an exception, the caller must roll back.
     */
    void beforeSchemaChange(SqlText statement) throws SQLException {
        if (!statement.verb().equals("DROP") || !statement.tokens().get(1).is("TABLE")) {
            return;
        }
        String table = statement.tokens().getLast().text();
        List<ForeignKey> keys = keysToEmulate();
        if (keys.stream().noneMatch(key -> key.references(table) && !key.links().isEmpty())) {
            return;
        }
        violations = 0;
        try {
            install(keys); // This also hides the keys that lack their parent or index, which DROP TABLE ignores.
            statements.runOnce("DELETE FROM main." + SqlText.quoted(table));
            endStatement();
        } finally {
            stop();
        }
    }

    private void install(List<ForeignKey> keys) throws SQLException {
        List<Row> substitutes = new ArrayList<>();
        for (Row table : statements.rows("SELECT rowid, type, name, tbl_name, rootpage, sql FROM main.sqlite_schema"
                + " WHERE type = 'table'")) {
            String name = table.getCells(2).getText();
            Set<Integer> hidden = keys.stream()
                    .filter(key -> key.child().equals(name))
                    .map(ForeignKey::position)
                    .collect(Collectors.toSet());
            if (!hidden.isEmpty()) {
                String definition = withoutKeys(table.getCells(5).getText(), hidden);
                substitutes.add(
                        table.toBuilder().setCells(5, Cells.of(definition)).build());
            }
            for (Map.Entry<String, List<String>> trigger :
                    new ForeignKeyTriggers(name, keys).byEvent().entrySet()) {
                triggers.add(ForeignKeyTriggers.COUNT + triggers.size());
                statements.runOnce("CREATE TEMP TRIGGER " + triggers.getLast() + " " + trigger.getKey() + " ON main."
                        + SqlText.quoted(name) + " BEGIN " + String.join("; ", trigger.getValue()) + "; END");
            }
        }
        editor.hide(
                substitutes.stream()
                        .map(row -> Long.toString(row.getCells(0).getInteger()))
                        .collect(Collectors.joining(",", "rowid IN (", ")")),
                substitutes);
    }

    /** {@return a CREATE TABLE statement in which a CHECK that always holds replaces some of the foreign keys} */
    private static String withoutKeys(String definition, Set<Integer> positions) {
        List<Token> tokens = SqlText.statements(definition).getFirst().tokens();
        StringBuilder result = new StringBuilder();
        int copied = 0;
        int position = 0;
        int first = -1; // the index of FOREIGN, if the key is a table constraint
        for (int i = 0; i < tokens.size(); i++) {
            if (tokens.get(i).is("FOREIGN")) {
                first = i;
            } else if (tokens.get(i).is("REFERENCES")) {
                if (positions.contains(position++)) {
                    result.append(
                                    definition,
                                    copied,
                                    tokens.get(first < 0 ? i : first).offset())
                            .append(" CHECK(1) ");
                    copied = tokens.get(afterKey(tokens, i)).offset();
                }
                first = -1;
            }
        }
        return result.append(definition, copied, definition.length()).toString();
    }

    /** {@return the index of the token after the clause that begins with REFERENCES} */
    private static int afterKey(List<Token> tokens, int references) {
        int at = references + 2;
        if (tokens.get(at).isOther("(")) {
            while (!tokens.get(at).isOther(")")) {
                at++;
            }
            at++;
        }
        while (tokens.get(at).is("ON") || tokens.get(at).is("MATCH")) {
            if (tokens.get(at).is("MATCH")) {
                at += 2;
            } else {
                at += tokens.get(at + 2).is("SET") || tokens.get(at + 2).is("NO") ? 4 : 3;
            }
        }
        if (tokens.get(at).is("NOT") && tokens.get(at + 1).is("DEFERRABLE")) {
            at++;
        }
        if (tokens.get(at).is("DEFERRABLE")) {
            at += tokens.get(at + 1).is("INITIALLY") ? 3 : 1;
        }
        return at;
    }
}
