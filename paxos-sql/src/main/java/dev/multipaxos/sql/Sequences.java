package dev.multipaxos.sql;

import dev.multipaxos.sql.Recorder.ChangedRow;
import dev.multipaxos.sql.proto.SqlProto.Sequence;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Keys that AUTOINCREMENT gives. A member that is behind would give one again that others have given since, and whose
 * row is gone: so such a key holds only if the table has given no other one meanwhile.
 */
final class Sequences {
    private Sequences() {}

    /** {@return the last key that the table has given; 0 if none} */
    static long last(Statements statements, Table table) throws SQLException {
        PreparedStatement select = statements.get("SELECT seq FROM " + Schema.SEQUENCE + " WHERE name=?");
        select.setString(1, table.name());
        return Connections.number(select);
    }

    /** {@return where a rehearsal, which has been taken back, was given keys} */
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
