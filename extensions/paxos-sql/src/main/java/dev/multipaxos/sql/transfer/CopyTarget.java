package dev.multipaxos.sql.transfer;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import java.io.IOException;
import java.util.List;

/** An empty database that receives a copy in one transaction, with foreign keys off. */
interface CopyTarget {

    /** Executes a statement, now or together with later ones. */
    void execute(String sql, List<Cell> arguments) throws IOException;
}
