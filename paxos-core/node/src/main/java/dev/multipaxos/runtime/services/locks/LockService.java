package dev.multipaxos.runtime.services.locks;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.calls.GroupService;
import dev.multipaxos.runtime.calls.LeaderCall;
import dev.multipaxos.runtime.calls.OpenCalls;
import dev.multipaxos.runtime.cluster.leadership.MetadataProposer;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.state.locks.GroupLocks;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.locks.LockCall;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import dev.multipaxos.wire.locks.LockResponse;
import dev.multipaxos.wire.locks.LockUpdate;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests to a group's lock table, for this member and its clients. A command belongs to no client session,
 * so it does not wait for the caller's other commands. It is resent until this member has executed it, which is safe
 * for all lock commands. Owned by the event loop, except for {@link #decode} and its result.
 */
public final class LockService implements GroupService {
    /** {@code requestBudget} is a budget that the application's calls do not use. */
    public record Parts(
            GroupLocks locks,
            ClusterFeatureLevels levels,
            MetadataProposer metadata,
            Deadlines deadlines,
            Mailbox<? extends CallEvents> mailbox,
            RequestBudget requestBudget,
            TimeSource time) {}

    private final Parts parts;
    private final OpenCalls polls;
    private final long clusterId;
    private final boolean isRestored;
    private final long startNanos;
    private long lastId;

    /**
     * Creates the service.
     *
     * @param isRestored whether the group's history comes from a backup or from another cluster
     * @param seed makes the ids of updates unique, and must differ for each run of each member
     */
    public LockService(Parts parts, long clusterId, boolean isRestored, long seed) {
        this.parts = parts;
        this.polls = new OpenCalls(parts.deadlines(), parts.mailbox());
        this.clusterId = clusterId;
        this.isRestored = isRestored;
        this.startNanos = parts.time().nanoTime();
        this.lastId = new SplittableRandom(~seed).nextLong() >>> 2;
        parts.locks().useClock(parts.time()::nanoTime);
    }

    @Override
    public ServiceId id() {
        return ServiceId.LOCKS;
    }

    @Override
    public Request decode(Bytes request) {
        LockCall call = LockCall.of(request);
        boolean isCommand = call != null && call.isCommand();
        return new Request(
                isCommand ? Action.PROPOSE : Action.READ,
                !isCommand,
                call != null && call.belongsToWait() ? Budget.LONG_WAITS : Budget.SEPARATE,
                deadlineNanos -> call == null // The request is from a later version.
                        ? CompletableFuture.completedFuture(LockResponse.NOT_ENABLED.encode())
                        : serve(call, deadlineNanos).thenApply(LockResponse::encode));
    }

    @Override
    public void stop(StopReason stopReason) {
        polls.failAll(stopReason);
    }

    private CompletableFuture<LockResponse> serve(LockCall call, long deadlineNanos) {
        LockRequest request = call.request();
        if (call.isCommand()) {
            return parts.requestBudget().enter(1, 0, true) ? start(new Proposal(request, deadlineNanos)) : overloaded();
        } else if (request.kind() == Kind.UPTIME) {
            return age(request.number(), deadlineNanos);
        } else if (request.kind() == Kind.HOLDER && call.waitMillis() > 0) {
            long now = parts.time().nanoTime();
            long endNanos = now + Math.min(call.waitMillis() * 1_000_000L, (deadlineNanos - now) / 2);
            return start(new HolderPoll(request, endNanos));
        }
        return replied(parts.locks().query(request));
    }

    /**
     * Reports how long ago the cluster was restored. The first member whose uptime reaches the needed age records that
     * in the log, so that members that start later know it too.
     */
    private CompletableFuture<LockResponse> age(long neededNanos, long deadlineNanos) {
        long recordedNanos = isRestored ? parts.locks().ageNanos(clusterId) : Long.MAX_VALUE;
        long uptimeNanos = parts.time().nanoTime() - startNanos;
        if (recordedNanos < neededNanos
                && uptimeNanos >= neededNanos
                && parts.requestBudget().enter(1, 0)) {
            return start(new Proposal(LockRequest.of(Kind.UPTIME, uptimeNanos), deadlineNanos))
                    .thenApply(recorded -> LockResponse.of(LockReply.of(uptimeNanos)));
        }
        return replied(LockReply.of(Math.max(recordedNanos, uptimeNanos)));
    }

    private CompletableFuture<LockResponse> start(Call<LockResponse> call) {
        if (!parts.mailbox().add(call)) {
            call.succeed(LockResponse.failed("the member has stopped"));
        }
        return call.future();
    }

    private static CompletableFuture<LockResponse> replied(LockReply reply) {
        return CompletableFuture.completedFuture(LockResponse.of(reply));
    }

    private static CompletableFuture<LockResponse> overloaded() {
        return CompletableFuture.completedFuture(
                LockResponse.failed("too many lock requests are pending (Limits.pendingCalls)"));
    }

    private boolean isEnabled() {
        return parts.levels().now().covers(FeatureLevels.LOCKS);
    }

    /** A command that waits for its execution. */
    private final class Proposal extends LeaderCall<LockResponse> {
        private final LockRequest request;
        // From this time on, a caller is told that locks are not enabled. At the deadline, it would no longer listen.
        private final long explainNanos;
        private long id;
        private boolean wasEnabled; // when the command was last sent

        Proposal(LockRequest request, long deadlineNanos) {
            super(parts.requestBudget(), 0, deadlineNanos);
            this.request = request;
            this.explainNanos = deadlineNanos - (deadlineNanos - parts.time().nanoTime()) / 2;
        }

        @Override
        protected void begin() {
            id = ++lastId;
            parts.locks().awaitReply(id, reply -> succeed(LockResponse.of(reply)));
        }

        /** Sends the command even before locks are enabled, because an earlier version enables them only then. */
        @Override
        protected @Nullable String send(int leader) {
            wasEnabled = isEnabled();
            if (isRefused(parts.time().nanoTime())) {
                succeed(LockResponse.NOT_ENABLED);
                return "locks are not enabled";
            }
            LockUpdate update = new LockUpdate(request, clusterId, parts.time().currentTimeMillis());
            return parts.metadata().send(update.toCommand(id));
        }

        private boolean isRefused(long nowNanos) {
            return !isEnabled()
                    && nowNanos - explainNanos >= 0
                    && parts.metadata().problem().isEmpty();
        }

        @Override
        protected boolean isOutdated(long nowNanos) {
            return isEnabled() != wasEnabled || isRefused(nowNanos);
        }

        @Override
        protected void end() {
            parts.locks().forget(id);
        }

        @Override
        public void expire() {
            succeed(LockResponse.failed(parts.metadata().timeoutReason()));
        }
    }

    /** A query that waits until a lock has another holder than the one that the caller knows. */
    private final class HolderPoll extends Call<LockResponse> {
        private final LockRequest request;
        private long id;

        HolderPoll(LockRequest request, long endNanos) {
            super(RequestBudget.ofOneCall(), 0, endNanos);
            this.request = request;
        }

        @Override
        public void deliverTo(CallEvents loop) {
            id = ++lastId;
            parts.locks().awaitHolder(id, request.name(), holder -> succeed(LockResponse.of(holder)));
            polls.add(this);
            if (parts.locks().query(request).token() != request.number()) {
                expire();
            }
        }

        @Override
        public void expire() {
            parts.locks().forget(id);
            succeed(LockResponse.of(parts.locks().query(request)));
        }
    }
}
