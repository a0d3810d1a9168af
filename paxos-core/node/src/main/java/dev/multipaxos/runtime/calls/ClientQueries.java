package dev.multipaxos.runtime.calls;

import dev.multipaxos.StateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.calls.Permission.Denial;
import dev.multipaxos.runtime.replication.peer.Outbox;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.EncodedService;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.ReplacedJar;
import dev.multipaxos.runtime.state.execution.Watches;
import dev.multipaxos.runtime.state.store.QueryRunner;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.wire.Digest;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the queries of remote clients, on the leader or a follower. Each query counts against a {@link RequestBudget}
 * until it completes.
 *
 * <p>Owned by the event loop. A query normally runs on the apply thread. If the state machine provides views, the query
 * runs on a view, on a separate query thread. A {@link dev.multipaxos.service.RequestService} may respond later, from
 * any thread.
 */
final class ClientQueries {

    /**
     * The interval at which a client repeats a watch query (a query that waits for its result to change). The
     * repetition lets the client notice if this member is partitioned from the cluster.
     */
    private static final long WATCH_NANOS = 5_000_000_000L;

    /**
     * A member without a leader may be partitioned. It asks for the repetition after this time, and refuses a watch
     * query that it cannot confirm in twice this time, which is enough for an election.
     */
    private static final long LEADERLESS_WATCH_NANOS = 1_000_000_000L;

    /** Long waits and locks each have a separate budget, of {@code Limits.pendingBytes} divided by this number. */
    private static final int WATCHING_SHARE = 16;

    /**
     * The connection of a client.
     *
     * @param disconnected completes when the connection has closed
     */
    record Source(long connection, Caller caller, CompletableFuture<Void> disconnected) {}

    private final ClientRequest.Replies replies;
    private final long deadlineNanos;
    private final Supplier<Map<Integer, String>> members;
    private final Execution<?, ?> execution;
    private final Mailbox<? extends CallEvents> mailbox;
    private final Outbox outbox;
    private final PendingReads reads;
    private final Applier apply;
    private final RequestBudget requestBudget;
    private final RequestBudget watching;
    private final RequestBudget separate;
    private final IntSupplier knownLeader;
    private final LongPredicate isBehindPeers;
    private final GroupServices services;

    ClientQueries(
            GroupConfig<?, ?> settings,
            Supplier<Map<Integer, String>> members,
            int responseBytesMax,
            RemoteClients.Parts parts) {
        this.replies = new ClientRequest.Replies(parts.mailbox(), parts.outbox(), responseBytesMax);
        this.services = parts.services();
        this.deadlineNanos = settings.timing().callDeadline().toNanos();
        this.members = members;
        this.execution = parts.execution();
        this.mailbox = parts.mailbox();
        this.outbox = parts.outbox();
        this.reads = parts.reads();
        this.apply = parts.apply();
        this.requestBudget = parts.requestBudget();
        this.knownLeader = parts.leader();
        this.isBehindPeers = parts.isBehindPeers();
        this.watching = new RequestBudget(
                settings.limits().pendingCalls(), settings.limits().pendingBytes() / WATCHING_SHARE);
        this.separate = new RequestBudget(
                settings.limits().pendingCalls(), settings.limits().pendingBytes() / WATCHING_SHARE);
    }

    /**
     * Accepts a query, or responds with the reason for rejecting it.
     *
     * @param leader the leader's id, or 0
     */
    void add(Source from, ClientMessage.Query query, int leader, long nowNanos) {
        long connection = from.connection();
        if ((query.terms().guarantee().needsLeader() && leader == 0) || execution.isWitness()) {
            outbox.sendToClient(connection, new ClientMessage.NotLeader(query.id(), leader, members.get()));
            return;
        }
        if (!query.service().equals(ServiceId.STATE_MACHINE)) {
            addServiceRequest(from, query, nowNanos);
            return;
        }
        boolean watches = query.known() != 0;
        RequestBudget taken = watches ? watching : requestBudget;
        if (enter(from, query, taken, false)) {
            long timeoutNanos = watches ? Math.min(deadlineNanos, WATCH_NANOS) : deadlineNanos;
            ClientQuery read = new ClientQuery(from, query, taken, nowNanos, timeoutNanos);
            reads.add(query.terms().guarantee(), read);
        }
    }

    private void addServiceRequest(Source from, ClientMessage.Query query, long nowNanos) {
        GroupService.Request request;
        try {
            request = services.get(query.service()).decode(query.query());
        } catch (WireException e) {
            Bytes why = ClientRequest.clipped(String.valueOf(e.getMessage()));
            outbox.sendToClient(from.connection(), new ClientMessage.QueryResult(query.id(), Status.QUERY_FAILED, why));
            return;
        }
        RequestBudget taken = switch (request.budget()) {
            case CALLS, RESERVE -> requestBudget;
            case SEPARATE -> separate;
            case LONG_WAITS -> watching;
        };
        if (enter(from, query, taken, request.budget() != GroupService.Budget.LONG_WAITS)) {
            reads.add(
                    query.terms().guarantee(),
                    new ClientServiceRequest(
                            replies, from, query, taken, request, apply::shownUpTo, nowNanos, deadlineNanos));
        }
    }

    /** Counts a request against a budget, or else responds that the member is overloaded and returns false. */
    private boolean enter(Source from, ClientMessage.Query query, RequestBudget budget, boolean usesReserve) {
        boolean hasEntered = budget.enter(1, query.query().length(), usesReserve);
        if (!hasEntered) {
            outbox.sendToClient(
                    from.connection(), new ClientMessage.QueryResult(query.id(), Status.OVERLOADED, Bytes.EMPTY));
        }
        return hasEntered;
    }

    /** Abandons the requests of a disconnected client. */
    void forget(long connection) {
        reads.giveUp(read -> read instanceof ClientRequest request && request.from.connection() == connection);
    }

    /** A pending query. */
    private final class ClientQuery extends ClientRequest implements Watches.WatchedQuery, EncodedService.Requester {
        private final long known;
        private final long deadline;
        private volatile @Nullable Bytes query; // null once completed
        private @Nullable String topic; // set by the apply thread when the query starts watching
        // Whether the first evaluation of the query on a view is in progress.
        private volatile boolean hasView;
        private volatile boolean hasStarted; // whether the state machine has been given the query
        private volatile boolean isOnApplyThread; // whether the query is running there
        private boolean isEvaluating; // whether any evaluation on a view is in progress; apply thread only
        private boolean isOutdated; // whether the state has changed during that evaluation; apply thread only
        private volatile boolean waits; // whether the query is waiting for its result to change

        ClientQuery(Source from, ClientMessage.Query query, RequestBudget taken, long nowNanos, long timeoutNanos) {
            super(replies, from, query, taken, nowNanos);
            this.known = query.known();
            this.query = query.query();
            this.deadline = nowNanos + timeoutNanos;
        }

        @Override
        public long deadlineNanos() {
            if (known != 0 && isOnApplyThread) {
                // The client would repeat an expired watch on the next member, so each report extends the deadline.
                return reportedNanos() + deadlineNanos + RUNNING_NANOS;
            } else if (known != 0 && !hasView && (waits || !hasStarted) && knownLeader.getAsInt() == 0) {
                long timeoutNanos = Math.min(deadlineNanos, WATCH_NANOS);
                return deadline - Math.max(0, timeoutNanos - (waits ? 1 : 2) * LEADERLESS_WATCH_NANOS);
            }
            // A watch query normally ends after WATCH_NANOS, but its first evaluation on a view gets as much time as
            // any other query.
            return hasView && known != 0 ? deadline + Math.max(0, deadlineNanos - WATCH_NANOS) : deadline;
        }

        /**
         * Refuses a watch that another member would serve better. Tells the client that a slow query is still running,
         * so that it does not repeat the query elsewhere.
         */
        @Override
        public void onWaiting(long nowNanos) {
            if (known != 0 && !isOnApplyThread && (waits || !hasStarted) && isBehindPeers.test(nowNanos)) {
                refuseWatch();
            } else if (hasView || isOnApplyThread) {
                reportRunning(nowNanos);
            }
        }

        @Override
        public void expire(String why) {
            if (hasView || (isOnApplyThread && known == 0)) { // A retry would only occupy another thread.
                reject("the query did not finish within the member's Timing.callDeadline of "
                        + deadlineNanos / 1_000_000 + " ms, which includes the wait for other queries");
                continueWatch();
            } else if (known == 0) {
                end(Status.UNKNOWN);
            } else if (waits) { // the result has not changed
                end(Status.UNKNOWN);
                apply.run(() -> execution.watches().remove(topic, this));
            } else { // this member cannot confirm the current result
                refuseWatch();
            }
        }

        /** Makes the client move the watch to another member. */
        private void refuseWatch() {
            if (finish()) {
                outbox.sendToClient(from.connection(), new ClientMessage.NotLeader(id, 0, members.get()));
                if (waits) {
                    apply.run(() -> execution.watches().remove(topic, this));
                }
            }
        }

        /**
         * Tells the client that its query is stopping the member. This must precede the stop, because a client leaves
         * at the first response that reports one.
         */
        private void endAsCause() {
            if (finish()) {
                mailbox.add(new ClientOutcomes.LastReply(from.connection(), ClientMessage.QueryResult.causedStop(id)));
            }
        }

        @Override
        public boolean run(StateMachine.Context at, BooleanSupplier mayRespond) {
            Bytes queryBytes = query;
            if (queryBytes == null || !authorize(Action.READ)) {
                return true;
            }
            hasStarted = true;
            QueryRunner runner = execution.clientQueryRunner();
            if (runner != null) {
                return runOnView(runner, queryBytes, at, mayRespond);
            }
            Bytes result;
            isOnApplyThread = true;
            try {
                result = known == 0 ? execution.serveOrQuery(at, queryBytes, this) : execution.query(at, queryBytes);
            } catch (StoreFailedException e) {
                endAsCause();
                throw e;
            } catch (Throwable thrown) { // the query failed or is unsupported; report that to the client
                if (mayRespond.getAsBoolean()) {
                    reject(ReplacedJar.reason(thrown));
                }
                return isDone();
            } finally {
                isOnApplyThread = false;
            }
            if (result == null) {
                return true; // the service responds later; until then, the query can expire like any other
            }
            if (!mayRespond.getAsBoolean()) {
                return false;
            }
            if (known != 0 && Digest.of(result) == known) {
                wait(queryBytes);
                return true;
            }
            respond(result, at.slot());
            return true;
        }

        /**
         * Opens a view, and passes the query to a query thread. A watch query is registered for changes right away,
         * before it runs. Otherwise it could miss a change that happens while it runs.
         */
        private boolean runOnView(
                QueryRunner runner, Bytes queryBytes, StateMachine.Context at, BooleanSupplier mayRespond) {
            if (isEvaluating) {
                isOutdated = true;
                return true;
            }
            QueryRunner.Receiver<Bytes> receiver = new QueryRunner.Receiver<>(
                    this::isDone,
                    result -> {
                        if (known == 0 || Digest.of(result) != known) {
                            respond(result, at.slot());
                        }
                        continueWatch();
                    },
                    thrown -> {
                        reject(ReplacedJar.reason(thrown));
                        continueWatch();
                    },
                    this::endAsCause);
            isEvaluating = runner.submit(caller(), () -> execution.openQuery(at, queryBytes), mayRespond, receiver);
            hasView = isEvaluating && !waits;
            if (isEvaluating && known != 0) {
                wait(queryBytes);
            }
            return isEvaluating;
        }

        /**
         * Continues a watch on the apply thread after a query thread has evaluated it. The watch is evaluated again if
         * the state has changed in the meantime, and is removed if it has ended.
         */
        private void continueWatch() {
            if (known == 0) {
                return;
            }
            LoopEvent<CallEvents> evaluated = loop -> apply.runAt(at -> {
                boolean isDue = isOutdated;
                hasView = false;
                isEvaluating = false;
                isOutdated = false;
                if (isDue ? !reevaluate(at) : isDone()) {
                    execution.watches().remove(topic, this);
                }
            });
            mailbox.add(evaluated);
        }

        @Override
        public void respond(Bytes response) {
            // The response may reflect slots that were executed after the query was passed to the service.
            respond(response, apply.shownUpTo());
        }

        @Override
        public void redirect() {
            if (finish()) {
                ClientOutcomes.reply(
                        mailbox,
                        from.connection(),
                        new ClientMessage.NotLeader(id, knownLeader.getAsInt(), members.get()));
            }
        }

        @Override
        public CompletableFuture<Void> disconnected() {
            return from.disconnected();
        }

        @Override
        public @Nullable String writeRefusal() {
            Denial refusal = denial(Action.PROPOSE);
            return refusal == null ? null : refusal.text();
        }

        /**
         * Registers the query to run again after a change. Called when the client already has the current result, or
         * might have it because the query is still being evaluated.
         */
        private void wait(Bytes queryBytes) {
            if (!waits) {
                topic = execution.topicOf(queryBytes);
                waits = true; // set before adding the watch, so that a concurrent expiry removes the watch afterwards
                execution.watches().add(topic, this);
            }
        }

        @Override
        public boolean reevaluate(StateMachine.Context at) {
            return !isDone() && run(at, () -> true) && !isDone();
        }

        @Override
        boolean finish() {
            boolean wasOpen = super.finish();
            query = null; // frees the payload, since the read may stay queued for a long time after it has ended
            return wasOpen;
        }
    }
}
