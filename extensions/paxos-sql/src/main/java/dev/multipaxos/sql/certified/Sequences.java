package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.certified.ChangeCapture.ChangedRow;
import dev.multipaxos.sql.proto.SqlProto.Sequence;
import dev.multipaxos.sql.sqlite.Connections;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks the keys that AUTOINCREMENT assigns, because it must never reuse a key. A transaction gets its keys in a trial
 * run on one member, before it is proposed. If that member lags, it may pick a key that another member has already
 * assigned. If the other row has since been deleted, no unique constraint detects the reuse. An assigned key is
 * therefore valid only if the table has assigned no other key since the trial run.
 */
final class Sequences {
    private Sequences() {}

    /** {@return the last key that the table has assigned; 0 if none} */
    static long last(Statements statements, Table table) throws SQLException {
        PreparedStatement select = statements.get("SELECT seq FROM " + Schema.SEQUENCE + " WHERE name=?");
        select.setString(1, table.name());
        return Connections.number(select);
    }

    /** {@return the sequences that assigned keys during a trial run} The trial run must already be rolled back. */
    static List<Sequence> used(Statements statements, Schema schema, List<ChangedRow> changed) throws SQLException {
        List<Sequence> used = new ArrayList<>();
        Set<Integer> seen = new HashSet<>();
        for (ChangedRow row : changed) {
            Table table = schema.tables().get(row.table());
            if (!table.isSequenced() || !row.before().isEmpty() || seen.contains(row.table())) {
                continue;
            }
            long last = last(statements, table);
            if (table.keyOf(row.after()).get(0).getInteger() > last) {
                seen.add(row.table());
                used.add(Sequence.newBuilder()
                        .setTable(row.table())
                        .setLast(last)
                        .build());
            }
        }
        return used;
    }
}
