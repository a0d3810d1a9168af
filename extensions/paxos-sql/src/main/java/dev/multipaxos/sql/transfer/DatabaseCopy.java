package dev.multipaxos.sql.transfer;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.SqlText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Copies the schema and the rows of a database with SQL statements. Indexes, views and triggers are created after the
 * rows, so no trigger fires.
 */
final class DatabaseCopy {
    private static final String SEQUENCES = "sqlite_sequence";

    /** A row of sqlite_master. */
    private record SchemaObject(String type, String name, String sql) {
        boolean isInternal() {
            return SqlText.folded(name).startsWith("sqlite_");
        }

        boolean isTable() {
            return type.equals("table");
        }
    }

    private final CopySource source;
    private final List<SchemaObject> schema = new ArrayList<>();

    /**
     * Reads the schema.
     *
     * @throws SqlFailure if the schema cannot be copied
     */
    DatabaseCopy(CopySource source) throws IOException {
        this.source = source;
        for (List<Cell> row :
                source.rows("SELECT type, name, sql FROM sqlite_master WHERE sql IS NOT NULL ORDER BY rowid")) {
            if (row.stream().anyMatch(Cell::hasRawText)) {
                throw SqlFailure.refused("the definition of '" + row.get(1).getText() + "' is not valid UTF-8: create"
                        + " it again from a UTF-8 script");
            }
            schema.add(new SchemaObject(
                    row.get(0).getText(), row.get(1).getText(), row.get(2).getText()));
        }
        List<String> virtual = schema.stream()
                .filter(object -> object.sql().startsWith("CREATE VIRTUAL "))
                .map(SchemaObject::name)
                .toList();
        if (!virtual.isEmpty()) {
            throw SqlFailure.refused("virtual tables are not supported, because their changes cannot be captured. Drop "
                    + String.join(", ", virtual) + " from a copy of the file, and import the copy");
        }
    }

    void to(CopyTarget target) throws IOException {
        for (SchemaObject object : schema) {
            if (object.isTable() && !object.isInternal()) {
                target.execute(object.sql(), List.of());
                copyRows(object.name(), target);
            }
        }
        if (has(SEQUENCES)) {
            if (schema.stream().noneMatch(DatabaseCopy::createsSequences)) {
                for (String sql : DumpStatements.CREATE_SEQUENCES) {
                    target.execute(sql, List.of());
                }
            }
            target.execute("DELETE FROM " + SEQUENCES, List.of());
            copyRows(SEQUENCES, target);
        }
        for (String pragma : List.of("PRAGMA user_version", "PRAGMA application_id")) {
            target.execute(pragma + "=" + source.rows(pragma).get(0).get(0).getInteger(), List.of());
        }
        for (SchemaObject object : schema) {
            if (!object.isTable() && !object.isInternal()) {
                target.execute(object.sql(), List.of());
            }
        }
        if (has("sqlite_stat1")) {
            target.execute("ANALYZE", List.of());
        }
    }

    private boolean has(String table) {
        return schema.stream().anyMatch(object -> object.name().equals(table));
    }

    private static boolean createsSequences(SchemaObject object) {
        return object.isTable() && SqlText.statements(object.sql()).get(0).has("AUTOINCREMENT");
    }

    private void copyRows(String table, CopyTarget target) throws IOException {
        String name = SqlText.quoted(table);
        String columns = storedColumns(name).stream().map(SqlText::quoted).collect(Collectors.joining(","));
        // OR ABORT overrides an ON CONFLICT clause of the table, which could drop a row silently.
        RowInserter inserter = new RowInserter("INSERT OR ABORT INTO " + name + "(" + columns + ")", target);
        source.query("SELECT " + columns + " FROM " + name + " NOT INDEXED", inserter::add);
        inserter.flush();
    }

    /**
     * {@return the names of the columns to copy} These are the columns that are not generated, and the rowid if the
     * table has one. The rowid is omitted if columns have taken all three of its names.
     */
    private List<String> storedColumns(String table) throws IOException {
        List<String> stored = new ArrayList<>();
        List<String> all = new ArrayList<>();
        for (List<Cell> column : source.rows("PRAGMA table_xinfo(" + table + ")")) {
            all.add(SqlText.folded(column.get(1).getText()));
            if (column.get(6).getInteger() == 0) { // `hidden` is 2 or 3 for a generated column.
                stored.add(column.get(1).getText());
            }
        }
        // This pragma lists the key of a table without rowid. Unlike table_list, it compiles no view.
        boolean hasRowid = source.rows("PRAGMA index_info(" + table + ")").isEmpty();
        Stream.of("rowid", "_rowid_", "oid")
                .filter(alias -> hasRowid && !all.contains(alias))
                .findFirst()
                .ifPresent(alias -> stored.add(0, alias));
        return stored;
    }
}
