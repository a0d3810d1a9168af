package dev.multipaxos.runtime.state.store;

import dev.multipaxos.Snapshot;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/**
 * Ensures that {@code writeTo} is called on a database snapshot that has no {@code close} method. Such a snapshot can
 * release its transaction or its files only in {@code writeTo}. If the snapshot is abandoned, {@link #close} therefore
 * still calls {@code writeTo}, so that its cleanup code runs. The stream of that call fails on the first write. Used by
 * one thread at a time.
 */
public final class WrittenOnceSnapshot implements Snapshot, AutoCloseable {
    private static final OneLineLog LOG = NodeLog.of(WrittenOnceSnapshot.class);

    private final Snapshot snapshot;
    private boolean isWritten;

    public WrittenOnceSnapshot(Snapshot snapshot) {
        this.snapshot = snapshot;
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        isWritten = true;
        snapshot.writeTo(out);
    }

    @Override
    public void close() {
        if (isWritten) {
            return;
        }
        try {
            OutputStream closed = OutputStream.nullOutputStream();
            closed.close();
            writeTo(closed);
        } catch (IOException | UncheckedIOException expected) {
            LOG.debug("an abandoned snapshot has ended", expected);
        }
    }
}
