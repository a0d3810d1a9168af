package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.StatementCache;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * Computes a digest of a sample of rows, to detect divergence. The slot number determines the table and the first
 * rowid, so every member takes the same sample. The sample includes rowids and generated columns.
 */
public final class RowDigest {
    private static final int ROWS = 1_000;
    private static final long BYTES = 4 << 20;

    private RowDigest() {}

    public static OptionalLong of(StatementCache statements, long slot) throws SQLException {
        List<String> tables = new Catalog(statements)
                .entries().stream()
                        .filter(Catalog.Entry::isApplicationTable)
                        .map(Catalog.Entry::name)
                        .sorted()
                        .toList();
        if (tables.isEmpty()) {
            return OptionalLong.empty();
        }
        SplittableRandom random = new SplittableRandom(slot);
        TableShape table = new TableShape(statements, tables.get(random.nextInt(tables.size())));
        String key = String.join(",", table.key());
        String from = " FROM " + table.qualified();
        if (table.hasRowid()) {
            long lowest = statements.value("SELECT min(" + key + ")" + from).getInteger();
            long highest = statements.value("SELECT max(" + key + ")" + from).getInteger();
            from += " WHERE " + key + " >= " + (lowest < highest ? random.nextLong(lowest, highest) : lowest);
        }
        long sum = 31L * tables.hashCode();
        long bytes = 0;
        String order = " ORDER BY " + table.keyOrder();
        try (Prepared rows =
                new Prepared(statements.connection(), "SELECT " + key + ", *" + from + order + " LIMIT " + ROWS)) {
            for (boolean more = rows.start(List.of()); more && bytes < BYTES; more = rows.next()) {
                Row row = rows.row();
                bytes += row.getSerializedSize();
                sum = 31 * sum + Cells.digest(row.getCellsList()).hashCode();
            }
        } catch (SQLException e) {
            if (!Connections.isStatementError(e)) {
                throw e;
            }
            // A generated column cannot be computed for this row, on any member. The sample ends here.
        }
        return OptionalLong.of(sum);
    }
}
