package dev.multipaxos.operator.backup;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.operator.backup.HostPositions.Replica;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.stored.LogPart;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Copies the snapshot or the log of one group, with at most one request in flight. No method blocks, so one thread can
 * drive the transfers of many groups. Owned by one thread.
 */
final class GroupTransfer {
    private static final int SMALL_BYTES = 64 << 10;
    private static final int LARGE_BYTES = 1 << 20;
    /**
     * The transfer switches to another replica after this many empty responses. A few empty responses are normal,
     * because a replica serves a slot only once its journal has recorded the slot.
     */
    private static final int EMPTY_MAX = 10;

    private static final String TRIMMED =
            "the hosts trimmed its log before it was copied. They keep the log for a backup"
                    + " only up to a limit, and only while disk space is not low. Take the"
                    + " backup under less write load, or raise Retention.transferBytesPerSecond or Retention.keepBytes";

    /** Receives the data. */
    interface Sink {
        void chunk(GroupCursor group, BackupEntry.Chunk chunk) throws IOException;

        void slots(GroupCursor group, Bytes logPart) throws IOException;
    }

    /**
     * What the transfers of one backup share.
     *
     * @param windows the window of each host, by address
     */
    record Shared(BackupLease lease, Map<String, SnapshotWindow> windows) {}

    private record Request(String address, long startNanos, CompletableFuture<AdminResponse> response) {}

    private final GroupCursor group;
    private final Sink sink;
    private final Shared shared;
    private @Nullable Request request;
    private boolean needsSnapshot;
    private @Nullable SnapshotWindow window; // Null unless a snapshot is being taken or copied.
    private @Nullable SnapshotDownload download;
    private int logBytes = SMALL_BYTES;
    private int empty; // The number of consecutive responses without a slot.
    private int trimmed; // The number of replicas that no longer have the next slot.

    GroupTransfer(GroupCursor group, Sink sink, Shared shared, boolean needsSnapshot) {
        this.group = group;
        this.sink = sink;
        this.shared = shared;
        this.needsSnapshot = needsSnapshot;
    }

    GroupCursor group() {
        return group;
    }

    boolean isBusy() {
        return request != null;
    }

    /** Sends the next request, if a snapshot or any slot up to {@code logUpTo} remains to be copied. */
    void start(long logUpTo, long nowNanos, Runnable onResponse) {
        if (request != null) {
            return;
        } else if (download != null) {
            send(download.member(), download.request(), nowNanos, onResponse);
            return;
        }
        if (needsSnapshot && group.isComplete() && group.slot() == 0) {
            needsSnapshot = false; // The group is empty, so its log begins with the first slot.
        }
        boolean isDue = needsSnapshot ? group.isConfirmed() || trimmed > 0 : group.slot() < logUpTo;
        if (!isDue || !group.mayRetry(nowNanos)) {
            return;
        }
        long needed = needsSnapshot ? Math.max(group.slot() + 1, group.confirmedSlot()) : group.slot() + 1;
        Replica from = group.source(needed);
        if (from == null) {
            return;
        }
        String address = from.address();
        if (!needsSnapshot) {
            AdminRequest log = shared.lease().logRequest(address, needed, logBytes);
            send(address, group.requests().send(address, log), nowNanos, onResponse);
            return;
        }
        SnapshotWindow ofHost = shared.windows().computeIfAbsent(address, unknown -> new SnapshotWindow());
        if (ofHost.tryRequest(group.id())) {
            window = ofHost;
            send(address, group.requests().snapshot(address, needed), nowNanos, onResponse);
        } else {
            group.skipBusyHost();
        }
    }

    private void send(String address, CompletableFuture<AdminResponse> response, long nowNanos, Runnable onResponse) {
        request = new Request(address, nowNanos, response);
        CompletableFuture<?> unused = response.whenComplete((done, failure) -> onResponse.run());
    }

    /** Passes the response to the sink if it has arrived. Slots after {@code logUpTo} are dropped. */
    void collect(long logUpTo) throws IOException {
        Request sent = request;
        if (sent == null) {
            return;
        } else if (!sent.response().isDone()) {
            // A download has its own timeout, so that a brief outage does not discard what has been copied.
            if (download == null && group.abandons(sent.address(), sent.startNanos(), window == null)) {
                abandon();
            }
            return;
        }
        request = null;
        try {
            if (download != null) {
                onPart(download, sent.response());
            } else if (window != null) {
                onSnapshot(window, sent.address(), Waits.await(sent.response()));
            } else {
                onLog(sent.address(), Waits.await(sent.response()), logUpTo);
            }
        } catch (PaxosException.Unavailable | SnapshotCopy.CopyAborted e) {
            if (download != null && download.offset() > 0) {
                group.restart(String.valueOf(e.getMessage()));
            }
            abandon();
            group.failed(String.valueOf(e.getMessage()), sent.startNanos());
        }
    }

    /** Forgets the request in flight, and makes room for the snapshot of another group. */
    void abandon() {
        if (window != null) {
            window.end(group.id());
        }
        window = null;
        download = null;
        request = null;
    }

    private void onSnapshot(SnapshotWindow ofHost, String address, AdminResponse id) {
        if (ofHost.tryCopy(group.id(), id.bytes())) {
            download = new SnapshotDownload(group.requests(), shared.lease(), address, id);
        } else {
            abandon();
        }
    }

    private void onPart(SnapshotDownload from, CompletableFuture<AdminResponse> response) throws IOException {
        boolean isFirst = from.offset() == 0;
        Bytes part = from.accept(response);
        if (part == null) {
            return;
        }
        sink.chunk(group, new BackupEntry.Chunk(group.id(), part, isFirst, from.isDone()));
        group.succeeded();
        if (from.isDone()) {
            abandon();
            needsSnapshot = false;
            trimmed = 0;
            group.copied(from.slot());
        }
    }

    private void onLog(String address, AdminResponse response, long upTo) throws IOException {
        if (response.status() == Status.OUTSIDE_WINDOW) {
            needsSnapshot = ++trimmed >= group.replicaCount();
            group.tryNextHost();
            if (needsSnapshot) {
                group.restart(TRIMMED);
            }
        } else if (response.status() != Status.OK) {
            throw AdminClient.refusal(address, response);
        } else if (response.body().length() > 0) {
            append(address, response.body(), upTo);
        } else if (++empty % EMPTY_MAX == 0) {
            throw new SnapshotCopy.CopyAborted(address + " sends nothing after slot " + group.slot(), null);
        } else {
            group.postpone();
        }
    }

    private void append(String address, Bytes part, long upTo) throws IOException {
        List<Record.Chosen> slots = LogPart.decode(part);
        long first = slots.get(0).slot();
        if (first != group.slot() + 1) {
            throw new SnapshotCopy.CopyAborted(
                    address + " sent slot " + first + " instead of slot " + (group.slot() + 1), null);
        }
        List<Value> wanted = slots.stream()
                .filter(slot -> slot.slot() <= upTo)
                .map(Record.Chosen::value)
                .toList();
        if (!wanted.isEmpty()) {
            sink.slots(group, wanted.size() == slots.size() ? part : LogPart.encode(first, wanted));
            group.copied(first + wanted.size() - 1);
        }
        logBytes = part.length() >= SMALL_BYTES / 2 ? LARGE_BYTES : SMALL_BYTES;
        empty = 0;
        trimmed = 0;
    }
}
