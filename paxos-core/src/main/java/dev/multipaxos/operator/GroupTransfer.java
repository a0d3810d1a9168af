package dev.multipaxos.operator;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.operator.HostPositions.Replica;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.client.ClientMessage.Operate;
import dev.multipaxos.wire.client.ClientMessage.Operated;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Task;
import dev.multipaxos.wire.stored.LogPart;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Copies the snapshot or the log of one group, with at most one request in flight. No method blocks, except while a
 * large snapshot is being copied, so one thread can drive the transfers of many groups. Owned by one thread.
 */
final class GroupTransfer {
    private static final int SMALL_BYTES = 64 << 10;
    private static final int LARGE_BYTES = 1 << 20;
    /**
     * The transfer switches to another replica after this many empty responses. A few empty responses are normal,
     * because a replica serves a slot only once its journal has recorded the slot.
     */
    private static final int EMPTY_MAX = 10;

    /** Receives the data. */
    interface Sink {
        void chunk(GroupCursor group, BackupEntry.Chunk chunk) throws IOException;

        void slots(GroupCursor group, Bytes logPart) throws IOException;
    }

    /** A response. {@code content} is the whole content of a small snapshot, and otherwise null. */
    private record Response(Operated operated, @Nullable Bytes content) {}

    private record Request(String address, boolean isSnapshot, long begunNanos, CompletableFuture<Response> response) {}

    private final GroupCursor group;
    private final Sink sink;
    private @Nullable Request request;
    private boolean needsSnapshot;
    private int logBytes = SMALL_BYTES;
    private int empty; // The number of consecutive responses without a slot.
    private int trimmed; // The number of replicas that no longer have the next slot.

    GroupTransfer(GroupCursor group, Sink sink, boolean needsSnapshot) {
        this.group = group;
        this.sink = sink;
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
        if (needsSnapshot && group.isComplete() && group.slot() == 0) {
            needsSnapshot = false; // The group is empty, so its log begins with the first slot.
        }
        boolean isDue = needsSnapshot ? group.isConfirmed() || trimmed > 0 : group.slot() < logUpTo;
        if (!isDue || request != null || !group.mayRetry(nowNanos)) {
            return;
        }
        long needed = needsSnapshot ? Math.max(group.slot() + 1, group.confirmedSlot()) : group.slot() + 1;
        Replica from = group.source(needed);
        if (from != null) {
            String address = from.address();
            CompletableFuture<Response> response = needsSnapshot
                    ? group.requests().snapshot(address, needed).thenCompose(id -> withSmallContent(address, id))
                    : group.requests()
                            .send(address, new Operate(1, Task.LOG, 0, needed, 0, 0, 0, logBytes))
                            .thenApply(log -> new Response(log, null));
            request = new Request(address, needsSnapshot, nowNanos, response);
            CompletableFuture<?> unused = response.whenComplete((done, failure) -> onResponse.run());
        }
    }

    private CompletableFuture<Response> withSmallContent(String address, Operated id) {
        if (id.bytes() > SMALL_BYTES) {
            return CompletableFuture.completedFuture(new Response(id, null));
        }
        return group.requests()
                .send(address, SnapshotCopy.partRequest(id, 0))
                .thenApply(part -> new Response(id, part.status() == Status.OK ? part.body() : null));
    }

    /** Passes the response to the sink if it has arrived. */
    void collect() throws IOException {
        Request sent = request;
        if (sent == null) {
            return;
        } else if (!sent.response().isDone()) {
            request = group.abandons(sent.address(), sent.begunNanos(), !sent.isSnapshot()) ? null : sent;
            return;
        }
        request = null;
        try {
            Response response = Waits.await(sent.response());
            if (sent.isSnapshot()) {
                onSnapshot(sent.address(), response);
            } else {
                onLog(sent.address(), response.operated());
            }
        } catch (PaxosException.Unavailable | SnapshotCopy.CopyAborted e) {
            group.failed(String.valueOf(e.getMessage()), sent.begunNanos());
        }
    }

    private void onSnapshot(String address, Response response) throws IOException {
        Operated id = response.operated();
        new SnapshotCopy.Parts(group.requests(), address, id)
                .copy(
                        response.content(),
                        (part, isFirst, isLast) ->
                                sink.chunk(group, new BackupEntry.Chunk(group.id(), part, isFirst, isLast)));
        needsSnapshot = false;
        trimmed = 0;
        group.copied(id.slot(), true);
    }

    private void onLog(String address, Operated response) throws IOException {
        if (response.status() == Status.OUTSIDE_WINDOW) {
            needsSnapshot = ++trimmed >= group.replicaCount();
            group.tryNextHost();
        } else if (response.status() != Status.OK) {
            throw MemberRequests.refusal(address, response);
        } else if (response.body().length() > 0) {
            append(address, response.body());
        } else if (++empty % EMPTY_MAX == 0) {
            throw new SnapshotCopy.CopyAborted(address + " sends nothing after slot " + group.slot(), null);
        } else {
            group.postpone();
        }
    }

    private void append(String address, Bytes part) throws IOException {
        List<Record.Chosen> slots = LogPart.decode(part);
        long first = slots.get(0).slot();
        if (first != group.slot() + 1) {
            throw new SnapshotCopy.CopyAborted(
                    address + " sent slot " + first + " instead of slot " + (group.slot() + 1), null);
        }
        sink.slots(group, part);
        group.copied(first + slots.size() - 1, slots.stream().anyMatch(slot -> slot.value() instanceof Value.Batch));
        logBytes = part.length() >= SMALL_BYTES / 2 ? LARGE_BYTES : SMALL_BYTES;
        empty = 0;
        trimmed = 0;
    }
}
