package dev.multipaxos.runtime.group;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.runtime.calls.AdminHandler;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.calls.ReadCall;
import dev.multipaxos.runtime.calls.SnapshotCall;
import dev.multipaxos.runtime.calls.TransferLeadershipCall;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.journal.LogReader;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.replication.snapshot.TransferJob;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.stored.LogPart;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes each request of an operator to the handler of its task. A node or host supplies the handler of key rotations,
 * and this class has the others. Only two requests need a leader: a leadership transfer, and a read barrier
 * (which waits until this node has executed all acknowledged commands). No request delays commands, because the event
 * loop does not read snapshots or the log itself. It leaves that to the background jobs that also serve lagging
 * members. Owned by the event loop.
 */
public final class AdminDispatcher implements AdminHandler {

    record Parts(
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

    private final RequestBudget requestBudget = new RequestBudget(CALLS_MAX, 0);
    private final RequestBudget barriers = new RequestBudget(CALLS_MAX, 0);
    private @Nullable CompletableFuture<Long> snapshot; // the last snapshot that an operator requested
    private long snapshotReaches;
    private Executor beforeStatus = Runnable::run;
    private AdminHandler keyRotation = AdminDispatcher::refuse;

    AdminDispatcher(
            GroupConfig<?, ?> settings,
            Parts parts,
            Leadership leadership,
            TurnClock clock,
            Supplier<NodeStatus> status) {
        this.node = settings.node();
        this.frameBytesMax = settings.limits().frameBytes();
        this.parts = parts;
        this.leadership = leadership;
        this.clock = clock;
        this.status = status;
    }

    /** Sets the handler of key rotations. Must be called before the first frame. */
    public void rotateKeysBy(AdminHandler handler) {
        keyRotation = handler;
    }

    /** Sets the executor that responds to requests for the status. Must be called before the first frame. */
    public void reportStatusBy(Executor executor) {
        beforeStatus = executor;
    }

    @Override
    public void handle(AdminRequest request, Consumer<AdminResponse> reply) {
        switch (request.task()) {
            case STATUS -> reportStatus(request, reply);
            case TRANSFER_LEADERSHIP -> transferLeadership(request, reply);
            case SNAPSHOT -> ensureSnapshot(request, reply);
            case SNAPSHOT_PART -> copySnapshot(request, reply);
            case LOG -> copyLog(request, reply);
            case ROTATE_KEYS -> keyRotation.handle(request, reply);
            default -> refuse(request, reply);
        }
    }

    private static void refuse(AdminRequest request, Consumer<AdminResponse> reply) {
        reply.accept(AdminResponse.unsupported(
                request.id(), "task " + request.fields().getTaskValue()));
    }

    private static AdminResponse done(AdminRequest request, long slot, Bytes body) {
        return new AdminResponse(request.id(), Status.OK, slot, 0, 0, body);
    }

    private static AdminResponse failed(AdminRequest request, Throwable why) {
        return new AdminResponse(request.id(), Status.QUERY_FAILED, String.valueOf(why.getMessage()));
    }

    private AdminResponse busy(AdminRequest request) {
        return new AdminResponse(
                request.id(), Status.OVERLOADED, "node " + node + " is busy with other operator requests");
    }

    /** Responds with the number that a call returns, or with its failure. */
    private static void replyWhenDone(
            AdminRequest request, CompletableFuture<? extends Number> call, Consumer<AdminResponse> reply) {
        CompletableFuture<?> unused = call.whenComplete((number, failure) -> reply.accept(
                failure == null ? done(request, number.longValue(), Bytes.EMPTY) : failed(request, failure)));
    }

    /** Also serves the requests that are sent as a flag on this task. */
    private void reportStatus(AdminRequest request, Consumer<AdminResponse> reply) {
        if (request.isForStatus()) {
            beforeStatus.execute(() -> reply.accept(done(request, 0, Bytes.utf8(StatusText.write(status.get())))));
        } else if (request.isForLease()) {
            reply.accept(parts.transfers().lease(request));
        } else {
            readIndex(request, reply);
        }
    }

    private void transferLeadership(AdminRequest request, Consumer<AdminResponse> reply) {
        if (!requestBudget.enterReserved(0)) {
            reply.accept(busy(request));
            return;
        }
        long timeoutNanos =
                TRANSFER_TIMEOUT_NANOS + leadership.leadershipTransfers().networkNanos();
        TransferLeadershipCall call =
                new TransferLeadershipCall(requestBudget, request.fields().getNode(), clock.nowNanos() + timeoutNanos);
        replyWhenDone(request, call.future(), reply);
        leadership.leadershipTransfers().add(call);
    }

    /**
     * Waits until this node has executed every command that was acknowledged before the request, and then responds with
     * the last executed slot.
     */
    private void readIndex(AdminRequest request, Consumer<AdminResponse> reply) {
        if (!barriers.enter(1, 0)) {
            reply.accept(busy(request));
            return;
        }
        ReadCall<Long> read = new ReadCall<>(
                barriers,
                Freshness.of(Consistency.LINEARIZABLE),
                StateMachine.Context::slot,
                clock.nowNanos() + READ_INDEX_NANOS);
        replyWhenDone(request, read.future(), reply);
        parts.reads().add(read.terms().guarantee(), read);
    }

    private AdminResponse snapshotPending(AdminRequest request) {
        // Add 1, because operators of 8685de0a2 take 0 for a member that reports no progress.
        long progress = parts.snapshots().writes() + 1;
        return new AdminResponse(
                request.id(), Status.UNKNOWN, 0, progress, 0, Bytes.utf8("node " + node + " is taking a snapshot"));
    }

    /**
     * Responds with a snapshot that covers the requested slot. If there is no such snapshot, starts taking one and
     * responds that the snapshot is pending.
     */
    private void ensureSnapshot(AdminRequest request, Consumer<AdminResponse> reply) {
        long slot = request.fields().getSlot();
        CompletableFuture<Long> last = snapshot;
        long newest = parts.snapshots().availableSlot();
        boolean isDeleted = newest < parts.snapshots().view().slot();
        if (newest > 0 && newest >= slot) {
            copySnapshot(request, reply);
        } else if (last != null && last.isCompletedExceptionally() && snapshotReaches >= slot) {
            snapshot = null; // the next request retries
            replyWhenDone(request, last, reply);
        } else if (last != null && last.isDone() && snapshotReaches >= slot && !isDeleted) {
            copySnapshot(request, reply); // the response reports why no snapshot is available
        } else {
            if (last == null || last.isDone()) {
                takeSnapshot();
            }
            reply.accept(snapshotPending(request));
        }
    }

    private void takeSnapshot() {
        RequestBudget one = new RequestBudget(1, 0);
        one.enter(1, 0);
        SnapshotCall call = new SnapshotCall(node, one);
        snapshot = call.future();
        snapshotReaches = parts.apply().shownUpTo();
        parts.snapshots().requests().add(call);
    }

    private void copySnapshot(AdminRequest request, Consumer<AdminResponse> reply) {
        if (!parts.transfers().copy(request, reply)) {
            reply.accept(busy(request));
        }
    }

    private void copyLog(AdminRequest request, Consumer<AdminResponse> reply) {
        long upTo = parts.storage().writer().durablyChosenUpTo();
        long from = Math.max(1, request.fields().getSlot());
        if (from > upTo) {
            reply.accept(done(request, upTo, Bytes.EMPTY));
            return;
        }
        long to = Math.min(upTo, from + Math.min(SLOTS_MAX, frameBytesMax / SHARE / HEAD_BYTES) - 1);
        int maxBytes = Math.min(request.fields().getMaxBytes(), frameBytesMax / SHARE);
        if (!parts.reader().copy(from, to, maxBytes, values -> reply.accept(log(request, from, upTo, values)))) {
            reply.accept(busy(request));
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
