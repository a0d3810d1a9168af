package dev.multipaxos.sql.effects;

import com.google.protobuf.ByteString;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.StatementCache;
import java.io.IOException;
import java.io.InputStream;
import java.sql.SQLException;

/**
 * Reads the effects (row and schema changes) of a batch that is too large for one command. The first bytes were sent
 * ahead in chunks, which are stored in the database and read one at a time. The remaining bytes are in the batch
 * itself.
 */
final class ChunkInput extends InputStream {

    /** Reports a failure of this member's database. An {@link IOException} would mean that the batch is malformed. */
    static final class ReadFailed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final SQLException error;

        ReadFailed(SQLException error) {
            super(error);
            this.error = error;
        }

        SQLException error() {
            return error;
        }
    }

    private final StatementCache statements;
    private final Batch batch;
    private InputStream current = InputStream.nullInputStream();
    private int next;

    ChunkInput(StatementCache statements, Batch batch) {
        this.statements = statements;
        this.batch = batch;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        while (current.available() == 0) {
            if (next > batch.getChunks()) {
                return -1;
            }
            current = (next == batch.getChunks() ? batch.getEffects() : chunk()).newInput();
            next++;
        }
        return current.read(into, offset, length);
    }

    private ByteString chunk() throws IOException {
        Cell effects;
        try {
            effects = statements.value(
                    "SELECT effects FROM paxos_chunk WHERE id = ? AND part = ?",
                    Cells.of(batch.getId()),
                    Cells.of(next));
        } catch (SQLException e) {
            throw new ReadFailed(e);
        }
        if (!effects.hasBlob()) {
            throw new IOException("chunk " + next + " is missing");
        }
        return effects.getBlob();
    }
}
