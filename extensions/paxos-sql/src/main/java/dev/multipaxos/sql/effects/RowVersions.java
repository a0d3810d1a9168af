package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.ParsedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;

/**
 * A temporary table with the versions of rows that SQLite has written to one table while REPLACE was in effect.
 *
 * <p>REPLACE deletes conflicting rows without running a trigger, so the leader never sees their keys. It does see the
 * row that replaces them. Members write each such version with REPLACE too, and thereby delete the same rows, even if
 * the version was changed or deleted afterwards. A version cannot delete too much on a member: any row that the leader
 * has neither changed nor replaced has coexisted with it. SQLite rolls the temporary table back together with a failed
 * statement. One thread at a time uses an instance.
 */
final class RowVersions {
    private final StatementCache statements;
    private final TableShape shape;
    private final String name;
    private boolean mayHaveRows;
    private boolean hasWholeTable;

    RowVersions(StatementCache statements, TableShape shape, int id) {
        this.statements = statements;
        this.shape = shape;
        this.name = name(id);
    }

    /** {@return the name of the temporary table for the table with this id} */
    static String name(int id) {
        return ParsedStatement.RESERVED + id + "_versions";
    }

    void create() throws SQLException {
        statements.runOnce("CREATE TEMP TABLE IF NOT EXISTS " + name + "(" + String.join(",", shape.columns()) + ")");
    }

    /** Notes that a trigger is adding a version. */
    void onAdded() {
        mayHaveRows = true;
    }

    /** Adds all rows of the table, so that {@link #flush} finds every later change by comparison. */
    void addWholeTable() throws SQLException {
        statements.runOnce("INSERT INTO temp." + name + " " + shape.selectAll());
        mayHaveRows = true;
        hasWholeTable = true;
    }

    boolean hasWholeTable() {
        return hasWholeTable;
    }

    /**
     * Appends the versions that are no longer current, and discards all versions.
     *
     * @param changed receives keys whose current rows must be appended afterwards
     */
    void flush(EffectLog log, Consumer<List<Cell>> changed) throws SQLException {
        if (mayHaveRows) {
            forEachRow("SELECT * FROM temp." + name, version -> {
                List<Cell> key = shape.keyOf(version);
                if (!version.equals(statements.get(shape.select(key)).first(key))) {
                    log.append(Effect.newBuilder().setPut(version).build());
                    changed.accept(key);
                }
            });
        }
        if (hasWholeTable) {
            String keys = "SELECT " + String.join(" COLLATE BINARY,", shape.key()) + " COLLATE BINARY FROM ";
            forEachRow(
                    keys + shape.qualified() + " EXCEPT " + keys + "temp." + name,
                    added -> changed.accept(added.getCellsList()));
        }
        discard();
    }

    private interface RowAction {
        void accept(Row row) throws SQLException;
    }

    private void forEachRow(String query, RowAction action) throws SQLException {
        Prepared rows = statements.get(query);
        try {
            for (boolean more = rows.start(List.of()); more; more = rows.next()) {
                action.accept(rows.row());
            }
        } finally {
            rows.reset();
        }
    }

    void discard() throws SQLException {
        if (mayHaveRows) {
            statements.run("DELETE FROM temp." + name);
        }
        onEmptied();
    }

    /** Notes that the temporary table is empty, for example after a rollback. */
    void onEmptied() {
        mayHaveRows = false;
        hasWholeTable = false;
    }
}
