package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import java.io.EOFException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads a stored snapshot from the first byte to the last, a piece at a time. */
public final class SnapshotInput extends InputStream {

    private static final int PIECE_BYTES = 256 << 10;

    /**
     * The maximum number of read calls after the end of the stream has been reached. A caller that exceeds this limit
     * is assumed to be ignoring the end of the stream, and would otherwise loop forever.
     */
    private static final int ENDS_MAX = 10_000;

    private final SnapshotStore.Reader reader;
    private Bytes piece = Bytes.EMPTY;
    private int at; // the position in the current piece
    private long next; // where the next piece begins
    private int ends; // the number of reads that reported the end of the stream
    private @Nullable StorageException failure;

    /**
     * Creates the stream.
     *
     * @param reader the snapshot, which the caller must close
     */
    public SnapshotInput(SnapshotStore.Reader reader) {
        this.reader = reader;
    }

    @Override
    public int read() throws StorageException, EOFException {
        return fill() ? piece.get(at++) & 0xff : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws StorageException, EOFException {
        Objects.checkFromIndexSize(offset, length, into.length);
        if (length == 0) {
            return 0;
        }
        if (!fill()) {
            return -1;
        }
        int part = Math.min(length, piece.length() - at);
        System.arraycopy(piece.array(), piece.offset() + at, into, offset, part);
        at += part;
        return part;
    }

    /** Reads the next piece if the current one is exhausted. Returns false at the end of the snapshot. */
    private boolean fill() throws StorageException, EOFException {
        if (at < piece.length()) {
            return true;
        }
        // The state machine's restore method may have set the interrupt flag. A read would then close the file.
        boolean interrupted = InterruptFlag.clear();
        try {
            piece = reader.read(next, PIECE_BYTES);
        } catch (StorageException e) {
            failure = e;
            throw e;
        } finally {
            InterruptFlag.restore(interrupted);
        }
        next += piece.length();
        at = 0;
        if (piece.length() == 0 && ++ends > ENDS_MAX) {
            throw new EOFException("there were repeated attempts to read past the end of the snapshot");
        }
        return piece.length() > 0;
    }

    /** {@return how many bytes were read} */
    long position() {
        return next - piece.length() + at;
    }

    /** {@return the last read failure, even if the caller swallowed or wrapped it; null if no read has failed} */
    public @Nullable StorageException failure() {
        return failure;
    }

    @Override
    public int available() {
        return piece.length() - at;
    }
}
