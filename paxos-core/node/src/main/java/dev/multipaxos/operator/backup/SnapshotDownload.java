package dev.multipaxos.operator.backup;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.backup.SnapshotCopy.CopyAborted;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.util.Delays;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads one snapshot from a member, one part at a time, and checks its checksum. The caller alternates {@link #request}
 * and {@link #accept}, so one thread can drive many downloads. Owned by one thread.
 */
final class SnapshotDownload {

    // The size of the parts follows the speed of the link, so that a part arrives well within the timeout.
    private static final int FIRST_BYTES = 256 << 10;
    private static final int BYTES_MIN = 16 << 10;
    private static final int BYTES_MAX = 2 << 20;

    private static final long THROTTLED_MILLIS = 20;

    private final AdminClient requests;
    private final BackupLease lease;
    private final String member;
    private final AdminResponse id;
    private final CRC32C checksum = new CRC32C();
    private long offset;
    private int partBytes = FIRST_BYTES;
    private long delayMillis; // 0 unless the next request repeats the last one.
    private long startNanos; // When the current part was first requested.
    private long sentNanos;
    private long respondedNanos;

    /** Creates a download of the snapshot that a member has named in the response {@code id}. */
    SnapshotDownload(AdminClient requests, BackupLease lease, String member, AdminResponse id) {
        this.requests = requests;
        this.lease = lease;
        this.member = member;
        this.id = id;
    }

    String member() {
        return member;
    }

    long slot() {
        return id.slot();
    }

    long bytes() {
        return id.bytes();
    }

    /** {@return how many bytes have been read} */
    long offset() {
        return offset;
    }

    boolean isDone() {
        return offset == id.bytes();
    }

    /** {@return the next part} Blocks until it has arrived. */
    Bytes read() throws IOException {
        while (true) {
            Bytes part = accept(request());
            if (part != null) {
                return part;
            }
        }
    }

    /** Requests the next part. */
    CompletableFuture<AdminResponse> request() {
        AdminRequest request = new AdminRequest(AdminRequest.builder(Task.SNAPSHOT_PART)
                        .setSlot(id.slot())
                        .setBytes(id.bytes())
                        .setChecksum(id.checksum())
                        .setOffset(offset)
                        .setMaxBytes(partBytes))
                .withLease(lease.forSnapshot(member));
        sentNanos = System.nanoTime();
        if (delayMillis == 0) {
            startNanos = sentNanos;
            respondedNanos = sentNanos;
            return requests.send(member, request);
        }
        return CompletableFuture.runAsync(() -> {}, Delays.executor(delayMillis, TimeUnit.MILLISECONDS))
                .thenCompose(waited -> requests.send(member, request));
    }

    /**
     * Waits for the response to the last request.
     *
     * @return the part; null if it must be requested again. The last part is returned only if the whole snapshot
     *     matches its checksum
     * @throws CopyAborted if the member refuses, or has not responded within the timeout
     */
    @Nullable
    Bytes accept(CompletableFuture<AdminResponse> pending) throws IOException {
        AdminResponse response;
        try {
            response = Waits.await(pending);
        } catch (PaxosException.Unavailable e) {
            if (System.nanoTime() - respondedNanos >= requests.timeout().toNanos()) {
                throw aborted(Waits.reason(member, e));
            }
            delayMillis = AdminClient.RETRY_MILLIS;
            return null;
        }
        respondedNanos = System.nanoTime();
        if (response.status() == Status.OK) {
            return add(response.body());
        } else if (response.status() != Status.OVERLOADED
                || respondedNanos - startNanos > requests.snapshotTimeout().toNanos()) {
            throw aborted(AdminClient.reason(response));
        }
        delayMillis = THROTTLED_MILLIS;
        return null;
    }

    private Bytes add(Bytes part) throws CopyAborted {
        checksum.update(part.array(), part.offset(), part.length());
        offset += part.length();
        if (part.length() == 0 || offset > id.bytes() || (isDone() && (int) checksum.getValue() != id.checksum())) {
            throw new CopyAborted(member + ": the copied snapshot does not match its checksum", null);
        }
        delayMillis = 0;
        boolean isQuick = respondedNanos - sentNanos < requests.timeout().toNanos() / 8;
        partBytes = isQuick ? Math.min(BYTES_MAX, partBytes * 2) : Math.max(BYTES_MIN, partBytes / 2);
        return part;
    }

    private CopyAborted aborted(String why) {
        return new CopyAborted(
                member + ": the copy was interrupted after " + offset + " of " + id.bytes() + " bytes: " + why, null);
    }
}
