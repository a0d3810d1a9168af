package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.SqlText.Token;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the temporary triggers that report the keys of a table's changed rows. Reporting the key of an unchanged row
 * is harmless, because the row's final image (its stored values) is read afterwards. A BEFORE trigger can therefore
 * report a key as soon as it is known, even if the change then fails. SQLite runs temporary triggers before all others,
 * so no RAISE in another trigger can skip that report.
 *
 * <p>REPLACE deletes rows without running triggers, so a BEFORE trigger looks for the rows that conflict with the new
 * one. That search can miss a row if a unique index has an expression or a generated column. The reason is that a
 * BEFORE trigger does not yet know an automatic rowid, and sees the values before they are converted to the columns'
 * types. For such a table, each version of a row is also copied to a temporary table. Members apply those versions with
 * REPLACE, which deletes the same rows as on the leader.
 */
final class CaptureTriggers {
    /** The SQL function that reports a changed row. Its arguments are a table id and a rowid. */
    static final String MARK_ROWID = ParsedStatement.RESERVED + "mark";

    /**
     * The SQL function that reports a changed row of a WITHOUT ROWID table. A long key needs several calls. The
     * arguments are a table id, whether this call completes the key, and the next values of the key.
     */
    static final String MARK_KEY = ParsedStatement.RESERVED + "mark_key";

    private static final int VALUES_PER_CALL = 96; // Older versions of SQLite accept 100 arguments.

    private final StatementCache statements;
    private final TableShape shape;
    private final int id;

    private CaptureTriggers(StatementCache statements, TableShape shape, int id) {
        this.statements = statements;
        this.shape = shape;
        this.id = id;
    }

    /** {@return the CREATE statement of each trigger, by its name} */
    static Map<String, String> of(StatementCache statements, TableShape shape, int id) throws SQLException {
        return new CaptureTriggers(statements, shape, id).all();
    }

    /** {@return the name of the temporary table for the versions of rows; null if the table needs none} */
    static @Nullable String versionsTable(StatementCache statements, TableShape shape, int id) throws SQLException {
        Cell computed = statements.value(
                "SELECT 1 FROM temp.pragma_index_list(?1, 'main') list, pragma_index_xinfo(list.name, 'main') part"
                        + " WHERE list.\"unique\" AND part.key AND (part.cid = -2"
                        + " OR part.cid IN (SELECT cid FROM temp.pragma_table_xinfo(?1, 'main') WHERE hidden))",
                Cells.of(shape.name()));
        return computed.hasInteger() ? ParsedStatement.RESERVED + id + "_versions" : null;
    }

    /** {@return a query that reports all rows of a table} */
    static String markAll(StatementCache statements, TableShape shape, int id) {
        return new CaptureTriggers(statements, shape, id).mark("") + " FROM " + shape.qualified();
    }

    private Map<String, String> all() throws SQLException {
        String replaced = markReplacedRows();
        String markOld = mark("old.") + ";";
        String markNew = mark("new.") + ";";
        Map<String, String> triggers = new LinkedHashMap<>();
        String versions = versionsTable(statements, shape, id);
        String copyNew = versions == null
                ? ""
                : "INSERT INTO " + versions + " VALUES(new." + String.join(",new.", shape.columns()) + ");";
        // Report conflicting rows before the insert: a foreign key action can stop the statement after REPLACE has
        // deleted the row with the same key.
        add(triggers, "BEFORE INSERT", markSameRowid() + replaced);
        add(triggers, "AFTER INSERT", markNew + copyNew);
        add(triggers, "BEFORE DELETE", markOld);
        if (shape.hasRowid()) {
            String rowid = shape.key().get(0);
            add(
                    triggers,
                    "BEFORE UPDATE",
                    markOld + mark("new.") + " WHERE new." + rowid + " IS NOT old." + rowid + ";" + replaced);
            if (versions != null) {
                add(triggers, "AFTER UPDATE", copyNew);
            }
        } else {
            add(triggers, "BEFORE UPDATE", markOld + markNew + replaced);
            // Report the new key again: REPLACE may have substituted a default for NULL.
            add(triggers, "AFTER UPDATE", markNew + copyNew);
        }
        return triggers;
    }

    private void add(Map<String, String> triggers, String event, String body) {
        String name = ParsedStatement.RESERVED + id + "_" + triggers.size();
        triggers.put(
                name,
                "CREATE TEMP TRIGGER " + name + " " + event + " ON " + shape.qualified() + " BEGIN " + body + " END");
    }

    private String mark(String prefix) {
        List<String> key = shape.key().stream().map(column -> prefix + column).toList();
        if (shape.hasRowid()) {
            return "SELECT " + MARK_ROWID + "(" + id + "," + key.get(0) + ")";
        }
        List<String> calls = new ArrayList<>();
        for (int from = 0; from < key.size(); from += VALUES_PER_CALL) {
            int to = Math.min(key.size(), from + VALUES_PER_CALL);
            calls.add(MARK_KEY + "(" + id + "," + (to == key.size() ? 1 : 0) + ","
                    + String.join(",", key.subList(from, to)) + ")");
        }
        return "SELECT " + String.join(",", calls);
    }

    private String markSameRowid() {
        String rowid = shape.key().get(0);
        return shape.hasRowid()
                ? mark("") + " FROM " + shape.qualified() + " AS paxos_row WHERE " + rowid + "=new." + rowid + ";"
                : "";
    }

    /**
     * {@return statements that report the rows which conflict with the new row in a unique index} REPLACE deletes those
     * rows without running delete triggers.
     */
    private String markReplacedRows() throws SQLException {
        // Alias a table named "new", which would otherwise hide the trigger's new row.
        String from = " FROM " + shape.qualified() + (shape.name().equalsIgnoreCase("new") ? " AS paxos_row" : "");
        StringBuilder body = new StringBuilder();
        for (Row index : statements.rows(
                "SELECT name FROM temp.pragma_index_list(?, 'main') WHERE \"unique\"", Cells.of(shape.name()))) {
            body.append(mark(""))
                    .append(from)
                    .append(" WHERE ")
                    .append(conflicts(index.getCells(0)))
                    .append(";");
        }
        return body.toString();
    }

    private String conflicts(Cell index) throws SQLException {
        Cell sql = statements.value("SELECT sql FROM main.sqlite_schema WHERE type = 'index' AND name = ?", index);
        IndexText text =
                sql.hasText() ? IndexText.of(SqlText.statements(sql.getText()).get(0)) : null;
        Map<String, String> newValues = newValues();
        String newRow = newValues.entrySet().stream()
                .map(value -> value.getValue() + " AS " + SqlText.quoted(value.getKey()))
                .collect(Collectors.joining(","));
        List<String> conditions = new ArrayList<>();
        for (Row part : statements.rows("SELECT name, coll FROM temp.pragma_index_xinfo(?, 'main') WHERE key", index)) {
            String collation = " COLLATE " + SqlText.quoted(part.getCells(1).getText());
            String column = part.getCells(0).getText();
            if (text == null || part.getCells(0).hasText()) {
                conditions.add(SqlText.quoted(column) + "=" + newValues.get(column) + collation);
            } else {
                String term = text.terms().get(conditions.size());
                conditions.add("(" + term + "\n)=(SELECT " + term + "\nFROM (SELECT " + newRow + "))" + collation);
            }
        }
        if (text == null || text.where().isEmpty()) {
            return TableShape.and(conditions);
        }
        // Test the partial index's condition first: its expressions may fail for a row that is not in the index.
        String applies = "EXISTS(SELECT 1 FROM (SELECT " + newRow + ") WHERE " + text.where() + "\n)";
        boolean hasExpression = conditions.stream().anyMatch(condition -> condition.startsWith("("));
        return (hasExpression ? applies + " AND " : "") + "(" + text.where() + "\n) AND " + TableShape.and(conditions);
    }

    /** {@return each column's new value} REPLACE substitutes the default for NULL in a NOT NULL column. */
    private Map<String, String> newValues() throws SQLException {
        Map<String, String> values = new LinkedHashMap<>();
        for (Row column : statements.rows(
                "SELECT name, iif(\"notnull\", dflt_value, NULL) FROM temp.pragma_table_xinfo(?, 'main')",
                Cells.of(shape.name()))) {
            String value = "new." + SqlText.quoted(column.getCells(0).getText());
            String fallback = column.getCells(1).getText();
            List<Token> tokens = SqlText.statements(fallback).stream()
                    .flatMap(text -> text.tokens().stream())
                    .toList();
            if (tokens.size() == 1 && tokens.get(0).kind() != SqlText.Kind.OTHER && !isValueKeyword(tokens.get(0))) {
                // Quote the name: in a DEFAULT clause, SQLite reads a lone name as a string.
                fallback = "'" + tokens.get(0).text().replace("'", "''") + "'";
            }
            boolean usable = !tokens.isEmpty() && !ParsedStatement.isVolatile(new SqlText(fallback, tokens));
            values.put(column.getCells(0).getText(), usable ? "coalesce(" + value + ",(" + fallback + "\n))" : value);
        }
        return values;
    }

    private static boolean isValueKeyword(Token token) {
        return token.is("TRUE") || token.is("FALSE") || token.is("NULL");
    }
}
