package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.SchemaEdit;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.ParsedStatement.Kind;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Derives the effects of a schema statement by comparing the schemas before and after it. No effect reads the clock or
 * tests a CHECK constraint, so the change has the same outcome on every member.
 */
final class SchemaChange {
    private SchemaChange() {}

    /**
     * Appends the effects of a statement that has succeeded.
     *
     * @throws SqlFailure if the new schema cannot be replicated
     */
    static void record(ParsedStatement statement, Catalog before, Workspace workspace, EffectLog log)
            throws SQLException {
        Map<Long, Catalog.Entry> old = new HashMap<>();
        before.entries().forEach(entry -> old.put(entry.rowid(), entry));
        List<Catalog.Entry> after = workspace.catalog().entries();
        List<Catalog.Entry> changed = after.stream()
                .filter(entry -> !entry.equals(old.get(entry.rowid())))
                .toList();
        for (Catalog.Entry entry : changed) {
            check(entry, workspace);
        }
        boolean onlyEdits =
                after.size() == old.size() && changed.stream().allMatch(entry -> old.containsKey(entry.rowid()));
        if (statement.kind() == Kind.CREATE) {
            for (Catalog.Entry entry : changed) {
                created(entry, workspace, log);
            }
        } else if (statement.kind() == Kind.ALTER && onlyEdits) {
            SchemaEdit.Builder edit = SchemaEdit.newBuilder();
            changed.forEach(entry -> edit.addChanges(change(Objects.requireNonNull(old.get(entry.rowid())), entry)));
            log.append(Effect.newBuilder().setEdit(edit).build());
        } else if (statement.kind() == Kind.MAINTENANCE || !onlyEdits || !changed.isEmpty()) {
            log.append(Effect.newBuilder().setStatement(statement.text()).build());
        }
    }

    private static void check(Catalog.Entry entry, Workspace workspace) throws SQLException {
        if (ParsedStatement.isReserved(entry.name()) || ParsedStatement.isReserved(entry.table())) {
            throw SqlFailure.refused("names that begin with " + ParsedStatement.RESERVED
                    + " are reserved for the library: rename '" + entry.table() + "'");
        }
        if (entry.isApplicationTable()) {
            // Test that the table's capture triggers can be created; otherwise every later write would fail.
            StatementCache statements = workspace.statements();
            for (Map.Entry<String, String> trigger : CaptureTriggers.of(
                            new TableShape(statements, entry.name()), Integer.MAX_VALUE, true)
                    .entrySet()) {
                statements.runOnce(trigger.getValue());
                statements.runOnce("DROP TRIGGER temp." + trigger.getKey());
            }
        }
    }

    private static void created(Catalog.Entry entry, Workspace workspace, EffectLog log) throws SQLException {
        if (entry.sql() == null || entry.isOfSqlite()) {
            return; // SQLite creates it together with the table.
        }
        log.append(Effect.newBuilder().setStatement(entry.sql()).build());
        if (entry.isApplicationTable()) { // Replicate any rows that CREATE TABLE AS has inserted.
            StatementCache statements = workspace.statements();
            Prepared rows = statements.get(new TableShape(statements, entry.name()).selectAll());
            try {
                boolean more = rows.start(List.of());
                if (more) {
                    log.append(Effect.newBuilder().setTable(entry.name()).build());
                }
                for (; more; more = rows.next()) {
                    log.append(Effect.newBuilder().setPut(rows.row()).build());
                }
            } finally {
                rows.reset();
            }
        }
    }

    private static SchemaEdit.Change change(Catalog.Entry before, Catalog.Entry after) {
        SchemaEdit.Change.Builder change = SchemaEdit.Change.newBuilder()
                .setType(after.type())
                .setOldName(before.name())
                .setName(after.name())
                .setTable(after.table());
        return (after.sql() == null ? change : change.setSql(after.sql())).build();
    }
}
