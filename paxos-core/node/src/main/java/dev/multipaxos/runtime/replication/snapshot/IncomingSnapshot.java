package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.checkpoint.IncomingCheckpoint;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being received in sequential chunks. Several chunks are requested ahead. Chunks that arrive out of
 * order are ignored.
 *
 * <p>An overdue chunk may merely be slow, so this class first probes: it requests only the next byte. The sender keeps
 * the order of its responses. If that byte is still missing when it arrives, the chunk was therefore lost, and the
 * requests resume from the current position. Owned by the thread of {@link TransferJob}.
 */
final class IncomingSnapshot {

    /** The maximum number of outstanding chunk requests, once the first chunk has arrived. */
    private static final int AHEAD_MAX = 8;

    private static final long RETRY_NANOS_MIN = 1_000_000_000;
    private static final long RETRY_NANOS_MAX = 8_000_000_000L;

    private final SnapshotStore.Id id;
    private final ControlMessage.SnapshotId name;
    private final SnapshotStore.Writer writer;
    private final @Nullable IncomingCheckpoint checkpoint; // the writer, if it skips the files that this node has
    private final TransferContext host;
    private final CRC32C checksum = new CRC32C();
    private int from;
    private int partBytes;
    private int ahead = 1;
    private boolean losesChunks; // Whether a loss was seen since the last chunk, so that the next retry needs no probe.
    private long requestedUpTo; // The byte offset up to which chunks were requested.
    private long requestedNanos;
    private long progressNanos;
    private long retryNanos = RETRY_NANOS_MIN;

    /**
     * Starts receiving a snapshot.
     *
     * @param from the sending member
     * @param partBytesMax the largest chunk that fits into a frame
     */
    IncomingSnapshot(
            SnapshotStore.Id id,
            SnapshotStore.Writer writer,
            int from,
            int partBytesMax,
            TransferContext host,
            long nowNanos) {
        this.id = id;
        this.name = TransferJob.named(id);
        this.writer = writer;
        this.checkpoint = writer instanceof IncomingCheckpoint files ? files : null;
        this.from = from;
        this.partBytes = partBytesMax;
        this.host = host;
        this.progressNanos = nowNanos;
    }

    SnapshotStore.Id id() {
        return id;
    }

    int from() {
        return from;
    }

    SnapshotTransfer view(int self) {
        return new SnapshotTransfer(from, self, id.slot(), writer.position(), id.bytes());
    }

    boolean isComplete() {
        return writer.position() == id.bytes();
    }

    /** {@return whether the received bytes match the snapshot's checksum} */
    boolean hasValidChecksum() {
        if (checkpoint != null) {
            return checkpoint.isIntact();
        }
        return (int) checksum.getValue() == id.checksum();
    }

    boolean hasLocalWork() {
        return checkpoint != null && checkpoint.hasLocalWork();
    }

    private long wantedUpTo() {
        return checkpoint == null ? id.bytes() : checkpoint.wantedUpTo();
    }

    /** {@return when the last requested chunk arrived} */
    long progressNanos() {
        return progressNanos;
    }

    /** Resumes from the current position with another member that has the same snapshot. */
    void resumeWith(int provider, long nowNanos) {
        from = provider;
        progressNanos = nowNanos;
        retryRequests(nowNanos);
    }

    /** Requests further chunks, up to the limit on outstanding requests. */
    void requestChunks(long nowNanos) {
        while (requestedUpTo < wantedUpTo() && requestedUpTo - writer.position() < (long) ahead * partBytes) {
            int length = (int) Math.min(partBytes, wantedUpTo() - requestedUpTo);
            host.sendMessage(from, new ControlMessage.SnapshotRequest(name, requestedUpTo, length));
            requestedUpTo += length;
            requestedNanos = nowNanos;
        }
    }

    private void retryRequests(long nowNanos) {
        requestedUpTo = writer.position();
        ahead = 1;
        requestChunks(nowNanos);
    }

    /**
     * If the snapshot is a checkpoint, continues to look for files that this node already has. Otherwise, or once that
     * is done, retries if no chunk has arrived within the retry interval.
     */
    void onTime(long nowNanos) {
        if (checkpoint != null && checkpoint.hasLocalWork()) {
            checkpoint.readLocal();
            progressNanos = nowNanos;
            if (nowNanos - requestedNanos >= RETRY_NANOS_MIN) {
                requestedNanos = nowNanos;
                keepAlive();
            }
            retryRequests(nowNanos);
        } else if (nowNanos >= retryDueNanos()) {
            retryNanos = Math.min(2 * retryNanos, RETRY_NANOS_MAX);
            retry(nowNanos);
        }
    }

    /** Ends the back-off if the provider was silent for as long as the shortest interval between retries. */
    void onProviderHeard(long silentNanos, long nowNanos) {
        if (Math.min(silentNanos, nowNanos - progressNanos) >= RETRY_NANOS_MIN) {
            retryNanos = RETRY_NANOS_MIN;
            retry(nowNanos);
        }
    }

    private void retry(long nowNanos) {
        if (losesChunks) {
            losesChunks = false;
            retryRequests(nowNanos);
        } else {
            requestedNanos = nowNanos;
            host.sendMessage(from, new ControlMessage.SnapshotRequest(name, writer.position(), 1));
        }
    }

    /** {@return when the next retry by {@link #onTime} is due} */
    long retryDueNanos() {
        return hasLocalWork() ? progressNanos : Math.max(requestedNanos, progressNanos) + retryNanos;
    }

    /**
     * Writes a received chunk.
     *
     * @return false if the chunk is not the next one expected
     * @throws StorageException if the write failed
     */
    boolean onPart(int sender, ControlMessage.SnapshotChunk part, long nowNanos) throws StorageException {
        Bytes bytes = part.bytes();
        if (sender != from || !part.id().equals(name) || bytes.length() == 0) {
            return false;
        } else if (part.offset() != writer.position()) {
            losesChunks |= part.offset() > writer.position();
            return false;
        }
        long wanted = wantedUpTo();
        writer.write(bytes.array(), bytes.offset(), bytes.length());
        checksum.update(bytes.array(), bytes.offset(), bytes.length());
        progressNanos = nowNanos;
        retryNanos = RETRY_NANOS_MIN;
        losesChunks = bytes.length() == 1; // This is the response to a probe, or else the end of a file.
        if (losesChunks) {
            requestedUpTo = writer.position();
            ahead = 1;
        } else if (wanted != wantedUpTo() || writer.position() != part.offset() + bytes.length()) {
            requestedUpTo = writer.position(); // The checkpoint continues with another file.
        } else if (bytes.length() < partBytes && writer.position() < wanted) {
            // The sender uses smaller chunks than requested, so the outstanding requests would leave gaps.
            partBytes = bytes.length();
            requestedUpTo = writer.position();
        } else {
            ahead = Math.min(AHEAD_MAX, 2 * ahead);
        }
        requestChunks(nowNanos);
        return true;
    }

    /** Notifies the sender that the log after the snapshot is still needed. */
    void keepAlive() {
        host.sendMessage(from, new ControlMessage.SnapshotRequest(name, id.bytes(), 0));
    }

    /**
     * Makes the snapshot durable.
     *
     * @return the id that the store computed
     * @throws StorageException if the commit failed
     */
    SnapshotStore.Id commit() throws StorageException {
        return writer.commit();
    }

    /** Discards the received bytes unless they were committed. */
    void close() {
        writer.close();
    }
}
