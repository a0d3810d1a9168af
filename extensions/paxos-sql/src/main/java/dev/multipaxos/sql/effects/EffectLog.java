package dev.multipaxos.sql.effects;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.sqlite.SqlLimits;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The encoded effects of one batch of transactions. A large batch overflows into a temporary file. One thread at a time
 * uses an instance.
 */
public final class EffectLog implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(EffectLog.class);
    private static final int BUFFER_BYTES_MAX = 2 << 20;

    private final Path overflowFile;
    private @Nullable RandomAccessFile overflow;
    private long overflowBytes; // The bytes in the file precede those in the buffer.
    private byte[] buffer = new byte[2 << 10];
    private int bufferBytes;

    public EffectLog(Path directory) {
        // A fixed name is enough, because only one batch exists at a time.
        this.overflowFile = directory.resolve("effects.tmp");
    }

    public long size() {
        return overflowBytes + bufferBytes;
    }

    /**
     * Appends an effect.
     *
     * @throws SqlFailure if the batch is too large, or the temporary file cannot be written
     */
    public void append(Effect effect) {
        int bytes = CodedOutputStream.computeMessageSizeNoTag(effect);
        // Receipts (responses stored for retries) and AUTOINCREMENT counters are appended after their transaction has
        // finished, so appending them must not fail. They therefore bypass the size limit and the file.
        boolean mayFail = !effect.hasReceipt() && !effect.hasSequences();
        if (mayFail && size() + bytes > SqlLimits.EFFECT_BYTES) {
            throw new SqlFailure(
                    Failure.Kind.TOO_LARGE,
                    "the transaction changes more than " + SqlLimits.EFFECT_BYTES
                            + " bytes of rows: split it into several transactions");
        }
        try {
            if (mayFail && bufferBytes + bytes > BUFFER_BYTES_MAX) {
                spill();
            }
            if (bufferBytes + bytes > buffer.length) {
                buffer = Arrays.copyOf(
                        buffer, Math.max(bufferBytes + bytes, Math.min(BUFFER_BYTES_MAX, 2 * buffer.length)));
            }
            CodedOutputStream.newInstance(buffer, bufferBytes, bytes).writeMessageNoTag(effect);
            bufferBytes += bytes;
        } catch (IOException e) {
            throw new SqlFailure(
                    Failure.Kind.FAILED,
                    "the leader cannot write the transaction's changes to " + overflowFile + ": " + e.getMessage());
        }
    }

    private void spill() throws IOException {
        if (overflow == null) {
            FileChanges.deleteIfExists(overflowFile);
            overflow = OwnerOnly.openRandomAccess(overflowFile);
        }
        overflow.seek(overflowBytes);
        overflow.write(buffer, 0, bufferBytes);
        overflowBytes += bufferBytes;
        bufferBytes = 0;
    }

    /** Discards the effects that were appended since {@link #size} returned the given value. */
    public void truncate(long size) {
        overflowBytes = Math.min(overflowBytes, size);
        bufferBytes = (int) (size - overflowBytes);
    }

    /** {@return the bytes at a position} */
    public ByteString read(long position, int length) throws IOException {
        byte[] bytes = new byte[length];
        int inFile = (int) Math.max(0, Math.min(length, overflowBytes - position));
        if (overflow != null && inFile > 0) {
            overflow.seek(position);
            overflow.readFully(bytes, 0, inFile);
        }
        if (inFile < length) {
            System.arraycopy(buffer, (int) (position + inFile - overflowBytes), bytes, inFile, length - inFile);
        }
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    @Override
    public void close() {
        if (overflow != null) {
            try {
                overflow.close();
                FileChanges.deleteIfExists(overflowFile);
            } catch (IOException e) {
                LOG.warn("cannot delete {}", overflowFile, e);
            }
        }
    }
}
