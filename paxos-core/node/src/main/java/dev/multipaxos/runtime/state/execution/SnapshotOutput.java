package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The stream to which a snapshot is written. The stream remembers any exception from the snapshot store, because the
 * exception passes through the state machine, which may swallow or wrap it.
 */
public final class SnapshotOutput extends OutputStream {

    private static final int BUFFER_BYTES = 64 << 10;

    private final SnapshotStore.Writer writer;
    private final BooleanSupplier abandoned;
    private byte[] buffer = new byte[512]; // It grows on demand, because a host writes thousands of small snapshots.
    private int filled;
    private @Nullable IOException failure;
    private @Nullable RuntimeException bug;

    /**
     * Creates the stream.
     *
     * @param writer receives the bytes
     * @param abandoned returns whether the snapshot was abandoned
     */
    public SnapshotOutput(SnapshotStore.Writer writer, BooleanSupplier abandoned) {
        this.writer = writer;
        this.abandoned = abandoned;
    }

    @Override
    public void write(int single) throws IOException {
        if (filled == buffer.length) {
            makeRoom();
        }
        buffer[filled++] = (byte) single;
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, source.length);
        int at = offset;
        int left = length;
        while (left > 0) {
            if (filled == buffer.length) {
                makeRoom();
            }
            int part = Math.min(left, buffer.length - filled);
            System.arraycopy(source, at, buffer, filled, part);
            filled += part;
            at += part;
            left -= part;
        }
    }

    private void makeRoom() throws IOException {
        if (buffer.length < BUFFER_BYTES) {
            buffer = Arrays.copyOf(buffer, Math.min(BUFFER_BYTES, 8 * buffer.length));
        } else {
            flushBuffer();
        }
    }

    private void flushBuffer() throws IOException {
        check();
        int length = filled;
        filled = 0;
        // writeTo may have set the interrupt flag; writing would then close the file
        boolean interrupted = InterruptFlag.clear();
        try {
            writer.write(buffer, 0, length);
        } catch (StorageException e) {
            failure = e;
            throw e;
        } catch (RuntimeException e) {
            bug = e;
            throw e;
        } finally {
            InterruptFlag.restore(interrupted);
        }
    }

    private void check() throws IOException {
        if (bug != null) {
            throw bug;
        }
        if (failure == null && abandoned.getAsBoolean()) {
            failure = new IOException("the node is stopping");
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Writes the buffered bytes. Fails if an earlier write failed, even if the state machine ignored that failure. */
    public void finish() throws IOException {
        check();
        if (filled > 0) {
            flushBuffer();
        }
    }

    /**
     * Rethrows the unchecked exception that the snapshot store threw, if any. Such an exception indicates a bug in the
     * store rather than a failed snapshot.
     */
    public void throwBug() {
        if (bug != null) {
            throw bug;
        }
    }
}
