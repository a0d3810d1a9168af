package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.certified.ChangeCapture.ChangedRow;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Step;
import dev.multipaxos.sql.sqlite.Cells;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Builds a command from the rows that a transaction changed in its trial run on one member. */
final class WriteSet {

    /** Identifies a row by its table and key. */
    private record Place(int table, List<Cell> key) {}

    private WriteSet() {}

    /**
     * Builds the command.
     * @param slot the last slot whose effects the trial run saw
     * @param changed the changed rows, in order of change. Each change stays a separate step, because merging the
     *     changes of a row would violate a unique constraint when two rows swap values
     * @param reliedOn the indexes of the tables that must not change before the commit
     * @return the command
     * @throws SqlException.Refused if a row has no key
     */
    static Commit of(Schema schema, long slot, List<ChangedRow> changed, Set<Integer> reliedOn) {
        Commit.Builder commit = Commit.newBuilder().setSchema(schema.number()).setBaseSlot(slot);
        Set<Integer> deletedFrom = new HashSet<>();
        Set<Place> touched = new HashSet<>();
        for (ChangedRow row : joined(schema, changed)) {
            commit.addSteps(step(schema.tables().get(row.table()), row, touched));
            if (row.after().isEmpty()) {
                deletedFrom.add(row.table());
            }
        }
        Set<Integer> unchanged = new TreeSet<>(reliedOn);
        deletedFrom.forEach(table ->
                unchanged.addAll(unorderedCascades(schema, schema.tables().get(table))));
        return commit.addAllReliedOn(unchanged).build();
    }

    /**
     * {@return the tables that must stay unchanged until the commit, so that a cascading delete reaches only rows that
     * the transaction has seen} If the delete reached other rows, it could fail on some members but not on others. A
     * recursive cascade fails if it exceeds SQLite's depth limit, and its depth depends on the order of the rowids.
     * That order differs between members unless the rowid is the key.
     */
    private static List<Integer> unorderedCascades(Schema schema, Table table) {
        List<Table> reached =
                table.cascades().stream().map(schema.tables()::get).toList();
        boolean recursive = reached.stream().anyMatch(other -> other.cascades().contains(other.index()));
        return recursive && !reached.stream().allMatch(Table::hasNumberKey) ? table.cascades() : List.of();
    }

    /**
     * REPLACE deletes a row and inserts it again. This method joins those steps into one update, because otherwise the
     * row's children would have no parent between the two steps.
     */
    private static List<ChangedRow> joined(Schema schema, List<ChangedRow> changed) {
        List<ChangedRow> joined = new ArrayList<>();
        for (ChangedRow row : changed) {
            int removed = row.before().isEmpty() ? removed(schema.tables().get(row.table()), row, joined) : -1;
            joined.add(
                    removed < 0
                            ? row
                            : new ChangedRow(row.table(), joined.remove(removed).before(), row.after()));
        }
        return joined;
    }

    /**
     * {@return the index of the deletion, among the trailing deletions in {@code rows}, that has the inserted row's
     * key; -1 if there is none}
     */
    private static int removed(Table table, ChangedRow inserted, List<ChangedRow> rows) {
        if (!table.followers().isEmpty()) {
            return -1; // The deletion also affected the row's children.
        }
        List<Cell> key = table.keyOf(inserted.after());
        for (int i = rows.size() - 1; i >= 0; i--) {
            ChangedRow row = rows.get(i);
            if (row.table() != table.index() || !row.after().isEmpty()) {
                return -1;
            } else if (table.keyOf(row.before()).equals(key)) {
                return i;
            }
        }
        return -1;
    }

    private static Step step(Table table, ChangedRow row, Set<Place> touched) {
        Step.Builder step = Step.newBuilder().setTable(table.index());
        if (!row.before().isEmpty()) {
            List<Cell> key = table.keyOf(row.before());
            step.setKey(Row.newBuilder().addAllCells(key));
            if (touched.add(new Place(table.index(), key))) {
                step.setBefore(Cells.digest(row.before()));
            }
        }
        if (row.after().isEmpty()) {
            return step.setDeleted(true).build();
        }
        List<Cell> key = table.keyOf(row.after());
        if (key.contains(Cells.NULL)) {
            throw new SqlException.Refused("a row of " + table.name()
                    + " has NULL in its primary key, so it cannot be identified: declare the key NOT NULL");
        }
        touched.add(new Place(table.index(), key));
        if (row.before().isEmpty()) {
            return step.addAllValues(row.after()).build();
        }
        List<Integer> columns = Table.differences(row.before(), row.after());
        step.addAllColumns(columns);
        columns.forEach(column -> step.addValues(row.after().get(column)));
        return step.build();
    }
}
