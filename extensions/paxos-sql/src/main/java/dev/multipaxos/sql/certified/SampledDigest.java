package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Cells;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * Computes a digest of a sample of rows, to detect divergence. The slot number is the seed for choosing the table, so
 * every member takes the same sample. If the table's key is a number, the seed also determines the first key of the
 * sample. Otherwise the sample starts at the lowest key.
 */
final class SampledDigest {
    private static final int ROWS = 1_000;

    private SampledDigest() {}

    static OptionalLong digest(Statements statements, Schema schema, long slot) throws SQLException {
        if (schema.tables().isEmpty()) {
            return OptionalLong.empty();
        }
        SplittableRandom random = new SplittableRandom(slot);
        Table table = schema.tables().get(random.nextInt(schema.tables().size()));
        PreparedStatement select = statements.get(table.selectFrom(ROWS));
        List<Cell> first = lowest(statements, table, random);
        Cells.bind(select, first);
        long sum = table.index();
        try (ResultSet rows = select.executeQuery()) {
            while (rows.next()) {
                sum = 31 * sum
                        + Cells.digest(Cells.readRow(rows, table.columns().size()))
                                .hashCode();
            }
        }
        return OptionalLong.of(sum);
    }

    /** {@return the start key of the sample; empty to start at the first row} */
    private static List<Cell> lowest(Statements statements, Table table, SplittableRandom random) throws SQLException {
        if (!table.hasNumberKey()) {
            return List.of();
        }
        try (ResultSet rows = statements.get(table.selectRange()).executeQuery()) {
            rows.next();
            long lowest = rows.getLong(1);
            long highest = rows.getLong(2);
            return List.of(Cells.of(lowest < highest ? random.nextLong(lowest, highest) : lowest));
        }
    }
}
