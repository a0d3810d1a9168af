package dev.multipaxos.storage.verify;

import java.io.Closeable;
import java.io.IOException;

/** Verifies one file from start to end. */
interface ScrubTask extends Closeable {
    /**
     * Verifies the next piece.
     *
     * @return the number of bytes checked; 0 at the end of the file, or after corruption has been reported
     * @throws IOException if the file was deleted or cannot be opened. Neither case counts as corruption
     */
    long step() throws IOException;

    /** Releases the file. */
    @Override
    void close() throws IOException;
}
