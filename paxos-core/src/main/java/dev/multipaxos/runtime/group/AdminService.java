package dev.multipaxos.runtime.group;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.calls.AdminHandler;
import dev.multipaxos.runtime.calls.ClientOutcomes;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.calls.ReadCall;
import dev.multipaxos.runtime.calls.SnapshotCall;
import dev.multipaxos.runtime.calls.TransferLeadershipCall;
import dev.multipaxos.runtime.config.GroupConfig;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.journal.JournalQueue;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.monitoring.StatusText;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.snapshot.TransferJob;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.stored.LogPart;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves operators' requests from outside the process. Only two requests need a leader: a leadership transfer, and a
 * read barrier (which waits until this node has executed all acknowledged commands). No request delays commands,
 * because the event loop does not read snapshots or the log itself. It leaves that to the background jobs that also
 * serve lagging members. Owned by the event loop.
 */
final class AdminService implements AdminHandler {

    record Parts(
            Mailbox<EventDispatcher> mailbox,
            JournalQueue storage,
            Applier apply,
            LogReader reader,
            PendingReads reads,
            Snapshots snapshots,
            TransferJob transfers) {}

    /** The timeout of a leadership transfer. It is shorter than the operator's request timeout. */
    private static final long TRANSFER_TIMEOUT_NANOS = 5_000_000_000L;

    /** The timeout of a read barrier. After this time the request fails, and the operator retries it. */
    private static final long READ_INDEX_NANOS = 5_000_000_000L;

    private static final int CALLS_MAX = 16;
    /**
     * The maximum number of slots in one response to a request for the log. The response's size in bytes is limited too
     * (see {@link #SHARE}), but that limit does not count the header of each value.
     */
    private static final int SLOTS_MAX = 8_192;
    /**
     * In one response to a request for the log, the values may fill {@code 1 / SHARE} of the largest frame. Their
     * headers may use as many bytes again.
     */
    private static final int SHARE = 4;

    private static final int HEAD_BYTES = 64;

    private final int node;
    private final int frameBytesMax;
    private final Parts parts;
    private final Leadership leadership;
    private final TurnClock clock;
    private final Supplier<NodeStatus> status;
    private final KeyRotationRequests rotations;
    private final RequestBudget requestBudget = new RequestBudget(CALLS_MAX, 0);
    private final RequestBudget barriers = new RequestBudget(CALLS_MAX, 0);
    private @Nullable CompletableFuture<Long> snapshot; // the last snapshot that an operator requested
    private long snapshotReaches;

    AdminService(
            GroupConfig<?, ?> settings,
            Parts parts,
            Leadership leadership,
            TurnClock clock,
            Supplier<NodeStatus> status,
            KeyRotationRequests rotations) {
        this.node = settings.node();
        this.frameBytesMax = settings.limits().frameBytes();
        this.parts = parts;
        this.leadership = leadership;
        this.clock = clock;
        this.status = status;
        this.rotations = rotations;
    }

    @Override
    public void handle(long connection, AdminRequest request) {
        switch (request.task()) {
            case STATUS -> sendResponse(connection, done(request, 0, Bytes.utf8(StatusText.write(status.get()))));
            case TRANSFER_LEADERSHIP -> transferLeadership(connection, request);
            case SNAPSHOT -> ensureSnapshot(connection, request);
            case SNAPSHOT_PART -> copySnapshot(connection, request);
            case ROTATE_KEYS -> sendResponse(connection, rotations.respond(request));
            case LOG -> copyLog(connection, request);
            case READ_INDEX -> readIndex(connection, request);
            case RENEW_LEASE, END_LEASE ->
                sendResponse(connection, parts.transfers().lease(request));
        }
    }

    private static AdminResponse done(AdminRequest request, long slot, Bytes body) {
        return new AdminResponse(request.id(), Status.OK, slot, 0, 0, body);
    }

    /** Sends a response. Any thread may call this. */
    private void sendResponse(long connection, AdminResponse response) {
        ClientOutcomes.reply(parts.mailbox(), connection, response);
    }

    private void refuse(long connection, AdminRequest request, Throwable why) {
        sendResponse(
                connection, new AdminResponse(request.id(), Status.QUERY_FAILED, String.valueOf(why.getMessage())));
    }

    private void postpone(long connection, AdminRequest request) {
        sendResponse(
                connection,
                new AdminResponse(
                        request.id(), Status.OVERLOADED, "node " + node + " is busy with other operator requests"));
    }

    private void transferLeadership(long connection, AdminRequest request) {
        if (!requestBudget.enterReserved(0)) {
            postpone(connection, request);
            return;
        }
        long timeoutNanos =
                TRANSFER_TIMEOUT_NANOS + leadership.leadershipTransfers().networkNanos();
        TransferLeadershipCall call =
                new TransferLeadershipCall(requestBudget, request.node(), clock.nowNanos() + timeoutNanos);
        CompletableFuture<Void> unused = call.future().handle((leader, failure) -> {
            if (failure == null) {
                sendResponse(connection, done(request, leader, Bytes.EMPTY));
            } else {
                refuse(connection, request, failure);
            }
            return null;
        });
        leadership.leadershipTransfers().add(call);
    }

    /**
     * Waits until this node has executed every command that was acknowledged before the request, and then responds with
     * the last executed slot.
     */
    private void readIndex(long connection, AdminRequest request) {
        if (!barriers.enter(1, 0)) {
            postpone(connection, request);
            return;
        }
        ReadCall<Long> read = new ReadCall<>(
                barriers,
                Freshness.of(Consistency.LINEARIZABLE),
                StateMachine.Context::slot,
                clock.nowNanos() + READ_INDEX_NANOS);
        CompletableFuture<Void> unused = read.future().handle((slot, failure) -> {
            if (failure == null) {
                sendResponse(connection, done(request, slot, Bytes.EMPTY));
            } else {
                refuse(connection, request, failure);
            }
            return null;
        });
        parts.reads().add(read.terms().guarantee(), read);
    }

    private AdminResponse snapshotPending(AdminRequest request) {
        // Add 1, because the value 0 is reserved for earlier library versions, which do not report their progress.
        long progress = parts.snapshots().writes() + 1;
        return new AdminResponse(
                request.id(), Status.UNKNOWN, 0, progress, 0, Bytes.utf8("node " + node + " is taking a snapshot"));
    }

    /**
     * Responds with a snapshot that covers the requested slot. If there is no such snapshot, starts taking one and
     * responds that the snapshot is pending.
     */
    private void ensureSnapshot(long connection, AdminRequest request) {
        CompletableFuture<Long> last = snapshot;
        long newest = parts.snapshots().availableSlot();
        boolean isDeleted = newest < parts.snapshots().view().slot();
        if (newest > 0 && newest >= request.slot()) {
            copySnapshot(connection, request);
        } else if (last != null && last.isCompletedExceptionally() && snapshotReaches >= request.slot()) {
            snapshot = null; // the next request retries
            CompletableFuture<Void> unused = last.handle((slot, failure) -> {
                refuse(connection, request, failure);
                return null;
            });
        } else if (last != null && last.isDone() && snapshotReaches >= request.slot() && !isDeleted) {
            copySnapshot(connection, request); // the response reports why no snapshot is available
        } else {
            if (last == null || last.isDone()) {
                takeSnapshot();
            }
            sendResponse(connection, snapshotPending(request));
        }
    }

    private void takeSnapshot() {
        RequestBudget one = new RequestBudget(1, 0);
        one.enter(1, 0);
        SnapshotCall call = new SnapshotCall(node, one);
        snapshot = call.future();
        snapshotReaches = parts.apply().shownUpTo();
        parts.snapshots().requestSnapshot(call);
    }

    private void copySnapshot(long connection, AdminRequest request) {
        if (!parts.transfers().copy(request, response -> sendResponse(connection, response))) {
            postpone(connection, request);
        }
    }

    private void copyLog(long connection, AdminRequest request) {
        long upTo = parts.storage().writer().durablyChosenUpTo();
        long from = Math.max(1, request.slot());
        if (from > upTo) {
            sendResponse(connection, done(request, upTo, Bytes.EMPTY));
            return;
        }
        long to = Math.min(upTo, from + Math.min(SLOTS_MAX, frameBytesMax / SHARE / HEAD_BYTES) - 1);
        int maxBytes = Math.min(request.maxBytes(), frameBytesMax / SHARE);
        if (!parts.reader()
                .copy(from, to, maxBytes, values -> sendResponse(connection, log(request, from, upTo, values)))) {
            postpone(connection, request);
        }
    }

    private AdminResponse log(AdminRequest request, long from, long upTo, List<Value> values) {
        if (values.isEmpty()) {
            return new AdminResponse(
                    request.id(),
                    Status.OUTSIDE_WINDOW,
                    "the log of node " + node + " does not reach back to slot " + from);
        }
        parts.transfers().onLogCopied(request.lease(), from + values.size());
        return done(request, upTo, LogPart.encode(from, values));
    }
}
