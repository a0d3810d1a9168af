package dev.multipaxos.sql.machine;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.sql.effects.ChunkInput;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.SQLException;

/**
 * A queue of applied batches in a temporary file. One thread appends, and one thread at a time replays. The file has
 * each batch followed by its chunks. Each of these parts is prefixed with its length and the batch's log time.
 */
final class BatchBacklog implements AutoCloseable {
    private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES;
    private static final long SHORT_BYTES = 2 << 20;

    private record Part(long position, int bytes, long logMillis) {
        long end() {
            return position + bytes;
        }
    }

    private final RandomAccessFile file; // guarded by this
    private volatile long end; // the end of the last complete batch
    private volatile long chunkedEnd; // the end of the last batch that has chunks
    private long position; // the start of the next batch to replay

    BatchBacklog(Path path) throws IOException {
        file = OwnerOnly.openRandomAccess(path);
    }

    /** {@return false if a chunk is unavailable} The backlog is then useless. */
    boolean append(Batch batch, ChunkInput.Parts chunks, long logMillis) throws IOException, SQLException {
        long at = write(end, batch.toByteString(), logMillis);
        for (int index = 0; index < batch.getChunks(); index++) {
            ByteString chunk = chunks.get(index);
            if (chunk == null) {
                return false;
            }
            at = write(at, chunk, logMillis);
            chunkedEnd = at;
        }
        end = at;
        return true;
    }

    /** {@return whether the remaining batches can be replayed in a moment} A batch that is slow to apply has chunks. */
    boolean isShort() {
        return end - position <= SHORT_BYTES && chunkedEnd <= position;
    }

    /**
     * Applies the next batch, unless the database has it already.
     *
     * @return false if no batch is left
     */
    boolean replayNext(EffectApplier applier) throws IOException, SQLException {
        if (position == end) {
            return false;
        }
        Part head = part(position);
        Batch batch = Batch.parseFrom(read(head));
        position = head.end();
        Part[] chunks = new Part[batch.getChunks()];
        for (int index = 0; index < chunks.length; index++) {
            chunks[index] = part(position);
            position = chunks[index].end();
        }
        if (batch.getBase() > applier.batch()) {
            throw new IOException("batch " + (applier.batch() + 1) + " was not recorded");
        } else if (batch.getBase() == applier.batch()) {
            String problem = applier.apply(batch, index -> read(chunks[index]), head.logMillis(), true);
            if (problem != null) {
                throw new IOException("the copy rejects a batch: " + problem);
            }
        }
        return true;
    }

    private synchronized long write(long at, ByteString content, long logMillis) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(HEADER_BYTES + content.size());
        content.copyTo(buffer.putInt(content.size()).putLong(logMillis));
        file.seek(at);
        file.write(buffer.array());
        return at + buffer.capacity();
    }

    private Part part(long at) throws IOException {
        ByteBuffer header = read(new Part(at, HEADER_BYTES, 0)).asReadOnlyByteBuffer();
        return new Part(at + HEADER_BYTES, header.getInt(), header.getLong());
    }

    private synchronized ByteString read(Part part) throws IOException {
        byte[] content = new byte[part.bytes()];
        file.seek(part.position());
        file.readFully(content);
        return UnsafeByteOperations.unsafeWrap(content);
    }

    @Override
    public synchronized void close() throws IOException {
        file.close();
    }
}
