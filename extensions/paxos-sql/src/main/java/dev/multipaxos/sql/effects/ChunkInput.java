package dev.multipaxos.sql.effects;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the effects of a batch that was sent in several commands. The first bytes were sent ahead in chunks, which are
 * read one at a time. The remaining bytes are in the batch itself.
 */
public final class ChunkInput extends InputStream {

    /** Supplies the parts of one batch. */
    public interface Parts {

        /**
         * {@return the part with an index; null if there is none}
         *
         * @throws IOException if the batch is malformed. A failure of this member must be another exception
         */
        @Nullable
        ByteString get(int index) throws SQLException, IOException;
    }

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

    private final Parts parts;
    private InputStream current = InputStream.nullInputStream();
    private int next;

    /** Creates a stream that ends before the first part that does not exist. */
    ChunkInput(Parts parts) {
        this.parts = parts;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        while (current.available() == 0) {
            ByteString part;
            try {
                part = parts.get(next);
            } catch (SQLException e) {
                throw new ReadFailed(e);
            }
            if (part == null) {
                return -1;
            }
            current = part.newInput();
            next++;
        }
        return current.read(into, offset, length);
    }
}
