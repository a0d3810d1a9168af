package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.NestingDepth;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.Volatility;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The rows of {@code sqlite_schema} at one moment, with the facts that decide how transactions are executed. */
final class Catalog {

    /** A row of {@code sqlite_schema}. An automatic index has no {@code sql}. */
    record Entry(
            long rowid,
            String type,
            String name,
            String table,
            @Nullable String sql) {
        boolean isApplicationTable() {
            return type.equals("table") && !isOfSqlite() && !ParsedStatement.isReserved(name);
        }

        boolean isOfSqlite() {
            return SqlText.folded(name).startsWith("sqlite_");
        }

        /** {@return whether the definition contains a text in any letter case} The text must be in lower case. */
        boolean mentions(String text) {
            return sql != null && SqlText.folded(sql).contains(text);
        }

        /** {@return whether the definition may resolve a conflict with REPLACE} */
        boolean replaces() {
            return mentions("replace")
                    && SqlText.statements(Objects.requireNonNull(sql)).stream().anyMatch(ParsedStatement::replaces);
        }
    }

    private final List<Entry> entries = new ArrayList<>();
    private final boolean hasSequences;
    private final boolean hasDeferredKeys;
    private final boolean hasForeignKeys;
    private final boolean hasReplacingTable;
    private final boolean hasReplacingTrigger;
    private final boolean countsChanges;
    private @Nullable Boolean hasFailClause;
    private @Nullable Boolean isVolatile;
    private @Nullable NestingDepth nesting;

    Catalog(StatementCache statements) throws SQLException {
        for (Row row :
                statements.rows("SELECT rowid, type, name, tbl_name, sql FROM main.sqlite_schema ORDER BY rowid")) {
            Cell sql = row.getCells(4);
            entries.add(new Entry(
                    row.getCells(0).getInteger(),
                    text(row.getCells(1)),
                    text(row.getCells(2)),
                    text(row.getCells(3)),
                    sql.equals(Cells.NULL) ? null : text(sql)));
        }
        countsChanges =
                entries.stream().anyMatch(entry -> entry.sql() != null && ParsedStatement.countsChanges(entry.sql()));
        hasSequences = hasTable("sqlite_sequence");
        hasDeferredKeys = entries.stream().anyMatch(entry -> entry.mentions("deferred"));
        hasForeignKeys = entries.stream().anyMatch(entry -> entry.mentions("references"));
        hasReplacingTable = entries.stream().anyMatch(entry -> entry.type().equals("table") && entry.replaces());
        hasReplacingTrigger = entries.stream().anyMatch(entry -> entry.type().equals("trigger") && entry.replaces());
    }

    private static String text(Cell cell) {
        return String.valueOf(Cells.value(cell));
    }

    List<Entry> entries() {
        return entries;
    }

    boolean hasTable(String name) {
        return entries.stream()
                .anyMatch(entry -> entry.type().equals("table") && entry.name().equalsIgnoreCase(name));
    }

    NestingDepth nesting() {
        if (nesting == null) {
            nesting = new NestingDepth(entries.stream()
                    .map(entry -> new NestingDepth.Definition(
                            entry.type(), entry.table(), Objects.requireNonNullElse(entry.sql(), "")))
                    .toList());
        }
        return nesting;
    }

    boolean hasSequences() {
        return hasSequences;
    }

    /** {@return whether a default, trigger or view may call changes()} */
    boolean countsChanges() {
        return countsChanges;
    }

    /** {@return whether a trigger or constraint can stop a statement without undoing it} */
    boolean hasFailClause() {
        if (hasFailClause == null) {
            hasFailClause = entries.stream()
                    .flatMap(entry -> SqlText.statements(Objects.requireNonNullElse(entry.sql(), "")).stream())
                    .anyMatch(text -> text.has("FAIL"));
        }
        return hasFailClause;
    }

    boolean hasReplacingTable() {
        return hasReplacingTable;
    }

    boolean hasReplacingTrigger() {
        return hasReplacingTrigger;
    }

    /** {@return whether a table may have a foreign key} */
    boolean hasForeignKeys() {
        return hasForeignKeys;
    }

    /** {@return whether a foreign key may be deferred} */
    boolean hasDeferredKeys() {
        return hasDeferredKeys;
    }

    /** {@return whether a definition of the application names a volatile function or table} */
    boolean isVolatile() {
        if (isVolatile == null) {
            isVolatile = entries.stream()
                    .filter(entry -> !entry.isOfSqlite() && !ParsedStatement.isReserved(entry.table()))
                    .flatMap(entry -> SqlText.statements(Objects.requireNonNullElse(entry.sql(), "")).stream())
                    .anyMatch(Volatility::isNamedIn);
        }
        return isVolatile;
    }
}
