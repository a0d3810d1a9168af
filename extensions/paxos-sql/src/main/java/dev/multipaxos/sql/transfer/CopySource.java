package dev.multipaxos.sql.transfer;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A database that is being copied. All queries see the same state. */
interface CopySource {

    /** Receives the rows of a query. */
    interface RowConsumer {
        void accept(List<Cell> row) throws IOException;
    }

    /** Runs a query and streams its rows. */
    void query(String sql, RowConsumer consumer) throws IOException;

    /** {@return all rows of a query that has a small result} */
    default List<List<Cell>> rows(String sql) throws IOException {
        List<List<Cell>> rows = new ArrayList<>();
        query(sql, rows::add);
        return rows;
    }
}
