package dev.multipaxos.operator.backup;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.backup.SnapshotCopy.CopyAborted;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.SharedConnections;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.util.Delays;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads one snapshot from a member in parts, and checks its checksum. The caller alternates {@link #request} and {@link
 * #accept}, so one thread can drive many downloads. Several parts are requested ahead. Any response but the whole next
 * part discards the later requests. Owned by one thread.
 */
final class SnapshotDownload {
    // The window follows the speed of the link, so that all requested parts arrive well within the timeout.
    private static final int FIRST_BYTES = 256 << 10;
    private static final int WINDOW_BYTES_MIN = 16 << 10;
    private static final int PART_BYTES_MAX = 448 << 10; // Half a megabyte would take a whole region of a small heap.
    private static final int AHEAD_MAX = SharedConnections.WINDOW_BYTES / PART_BYTES_MAX;
    private static final long THROTTLED_MILLIS = 20;

    private record Part(int bytes, long sentNanos, CompletableFuture<AdminResponse> response) {}

    private final AdminClient requests;
    private final BackupLease lease;
    private final String member;
    private final AdminResponse id;
    private final CRC32C checksum = new CRC32C();
    private final ArrayDeque<Part> requested = new ArrayDeque<>();
    private long offset;
    private long requestedUpTo;
    private int windowBytes = FIRST_BYTES;
    private int windowBytesMax = SharedConnections.WINDOW_BYTES;
    private int partBytesMax = PART_BYTES_MAX;
    private long delayMillis; // 0 unless the next request repeats the last one.
    private long startNanos; // When the current part was first requested.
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

    /** {@return the response with the next part} Also requests the later parts that fit into the window. */
    CompletableFuture<AdminResponse> request() {
        if (delayMillis > 0) {
            requestAfter(CompletableFuture.runAsync(() -> {}, Delays.executor(delayMillis, TimeUnit.MILLISECONDS)));
            return requested.element().response();
        }
        startNanos = System.nanoTime();
        respondedNanos = startNanos;
        while (requested.isEmpty() || mayRequestAhead()) {
            requestAfter(CompletableFuture.completedFuture(true));
        }
        return requested.element().response();
    }

    /** The member may release the snapshot once it has sent the last part, so that part is never requested ahead. */
    private boolean mayRequestAhead() {
        long end = requestedUpTo + partBytesMax;
        return end < id.bytes() && end - offset <= windowBytes && requested.size() < AHEAD_MAX;
    }

    private void requestAfter(CompletableFuture<?> after) {
        int bytes = Math.min(windowBytes, partBytesMax);
        AdminRequest request = new AdminRequest(AdminRequest.builder(Task.SNAPSHOT_PART)
                        .setSlot(id.slot())
                        .setBytes(id.bytes())
                        .setChecksum(id.checksum())
                        .setOffset(requestedUpTo)
                        .setMaxBytes(bytes))
                .withLease(lease.forSnapshot(member));
        requested.add(new Part(bytes, System.nanoTime(), after.thenCompose(waited -> requests.send(member, request))));
        requestedUpTo += bytes;
    }

    private void discardRequests() {
        requested.clear();
        requestedUpTo = offset;
        windowBytes = Math.min(windowBytes, partBytesMax);
    }

    /**
     * Waits for the response that {@link #request} has returned.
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
            if (requested.size() > 1) { // The member's queue for a client may be smaller than the window.
                windowBytesMax = Math.max(PART_BYTES_MAX, windowBytes / 2);
            }
            discardRequests();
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
        discardRequests();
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
        Part asked = requested.remove();
        if (part.length() < asked.bytes()) { // The member sends smaller parts.
            partBytesMax = part.length();
            discardRequests();
        }
        boolean isQuick =
                respondedNanos - asked.sentNanos() < requests.timeout().toNanos() / 8;
        windowBytes = Math.clamp(isQuick ? 2L * windowBytes : windowBytes / 2, WINDOW_BYTES_MIN, windowBytesMax);
        return part;
    }

    private CopyAborted aborted(String why) {
        return new CopyAborted(
                member + ": the copy was interrupted after " + offset + " of " + id.bytes() + " bytes: " + why, null);
    }
}
