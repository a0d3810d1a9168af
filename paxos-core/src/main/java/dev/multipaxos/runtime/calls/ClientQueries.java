package dev.multipaxos.runtime.calls;

import dev.multipaxos.StateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.calls.Permission.Denial;
import dev.multipaxos.runtime.config.GroupConfig;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.EncodedService;
import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.execution.ReadTask;
import dev.multipaxos.runtime.execution.ReplacedJar;
import dev.multipaxos.runtime.execution.Watches;
import dev.multipaxos.runtime.loop.LoopEvent;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.runtime.store.QueryRunner;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.wire.Digest;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.FeedRequest;
import dev.multipaxos.wire.client.FeedResponse;
import dev.multipaxos.wire.client.ReadTerms;
import dev.multipaxos.wire.locks.LockCall;
import dev.multipaxos.wire.locks.LockResponse;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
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

    private static final int TEXT_CHARS_MAX = 500;

    /** The interval between reports that a query is still running. */
    private static final long RUNNING_NANOS = 100_000_000;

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

    /** Watch queries have a separate budget. Its size is {@code Limits.pendingBytes} divided by this number. */
    private static final int WATCHING_SHARE = 16;

    /**
     * The connection of a client.
     *
     * @param disconnected completes when the connection has closed
     */
    record Source(long connection, Caller caller, CompletableFuture<Void> disconnected) {}

    private final int responseBytesMax;
    private final long deadlineNanos;
    private final Supplier<Map<Integer, String>> members;
    private final Execution<?, ?> execution;
    private final Mailbox<? extends CallEvents> mailbox;
    private final Outbox outbox;
    private final PendingReads reads;
    private final Applier apply;
    private final RequestBudget requestBudget;
    private final RequestBudget watching;
    private final IntSupplier knownLeader;
    private final LongPredicate isBehindPeers;
    private @Nullable BiFunction<FeedRequest, Long, CompletableFuture<FeedResponse>> feed;
    private @Nullable BiFunction<LockCall, Long, CompletableFuture<LockResponse>> locks;

    ClientQueries(
            GroupConfig<?, ?> settings,
            Supplier<Map<Integer, String>> members,
            int responseBytesMax,
            ClientService.Parts parts) {
        this.responseBytesMax = responseBytesMax;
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
        boolean watches = query.known() != 0;
        // Watches and locks do not use the budget of commands.
        boolean isLock = query.isFeed() && LockCall.of(query.query()) != null;
        RequestBudget taken = watches || isLock ? watching : requestBudget;
        if (taken.enter(1, query.query().length(), query.isFeed())) {
            long timeoutNanos = watches ? Math.min(deadlineNanos, WATCH_NANOS) : deadlineNanos;
            ClientQuery read = new ClientQuery(from, query, taken, nowNanos + timeoutNanos);
            read.reportedNanos = nowNanos;
            reads.add(query.terms().guarantee(), read);
        } else {
            outbox.sendToClient(connection, new ClientMessage.QueryResult(query.id(), Status.OVERLOADED, Bytes.EMPTY));
        }
    }

    /** Abandons the queries of a disconnected client. */
    void forget(long connection) {
        reads.giveUp(read -> read instanceof ClientQuery query && query.connection == connection);
    }

    void setFeed(BiFunction<FeedRequest, Long, CompletableFuture<FeedResponse>> by) {
        feed = by;
    }

    void setLocks(BiFunction<LockCall, Long, CompletableFuture<LockResponse>> by) {
        locks = by;
    }

    /** Truncates an error text, so that text from the application cannot overflow a frame. */
    static Bytes clipped(String text) {
        return Bytes.utf8(text.length() <= TEXT_CHARS_MAX ? text : text.substring(0, TEXT_CHARS_MAX));
    }

    /** A pending query. */
    private final class ClientQuery implements ReadTask, Watches.WatchedQuery, EncodedService.Requester {
        private final long connection;
        private final Caller caller;
        private final CompletableFuture<Void> disconnected;
        private final long id;
        private final RequestBudget taken;
        private final int bytes;
        private final ReadTerms terms;
        private final long known;
        private final boolean isFeed;
        private final long deadline;
        private final AtomicBoolean done = new AtomicBoolean();
        private volatile @Nullable Bytes query; // null once completed
        private @Nullable String topic; // set by the apply thread when the query starts watching
        // Whether the query is running outside the apply thread. That is the case for a change feed request, and during
        // the query's first evaluation on a view.
        private volatile boolean hasView;
        private volatile boolean hasStarted; // whether the state machine has been given the query
        private volatile boolean isOnApplyThread; // whether the query is running there
        private boolean isEvaluating; // whether any evaluation on a view is in progress; apply thread only
        private boolean isOutdated; // whether the state has changed during that evaluation; apply thread only
        private long reportedNanos; // when the query arrived or was last reported as running
        private volatile boolean waits; // whether the query is waiting for its result to change

        ClientQuery(Source from, ClientMessage.Query query, RequestBudget taken, long deadline) {
            this.taken = taken;
            this.connection = from.connection();
            this.caller = from.caller();
            this.disconnected = from.disconnected();
            this.id = query.id();
            this.bytes = query.query().length();
            this.terms = query.terms();
            this.isFeed = query.isFeed();
            this.known = query.known();
            this.query = query.query();
            this.deadline = deadline;
        }

        @Override
        public long deadlineNanos() {
            if (known != 0 && isOnApplyThread) {
                // The client would repeat an expired watch on the next member, so each report extends the deadline.
                return reportedNanos + deadlineNanos + RUNNING_NANOS;
            } else if (known != 0 && !hasView && (waits || !hasStarted) && knownLeader.getAsInt() == 0) {
                long timeoutNanos = Math.min(deadlineNanos, WATCH_NANOS);
                return deadline - Math.max(0, timeoutNanos - (waits ? 1 : 2) * LEADERLESS_WATCH_NANOS);
            }
            // A watch query normally ends after WATCH_NANOS, but its first evaluation on a view gets as much time as
            // any other query.
            return hasView && known != 0 ? deadline + Math.max(0, deadlineNanos - WATCH_NANOS) : deadline;
        }

        @Override
        public boolean isDone() {
            return done.get();
        }

        @Override
        public ReadTerms terms() {
            return terms;
        }

        /**
         * Refuses a watch that another member would serve better. Tells the client that a slow query is still running,
         * so that it does not repeat the query elsewhere.
         */
        @Override
        public void onWaiting(long nowNanos) {
            if (known != 0 && !isOnApplyThread && (waits || !hasStarted) && isBehindPeers.test(nowNanos)) {
                refuseWatch();
            } else if ((hasView || isOnApplyThread) && nowNanos - reportedNanos >= RUNNING_NANOS) {
                reportedNanos = nowNanos;
                outbox.sendToClient(connection, ClientMessage.QueryResult.stillRunning(id));
            }
        }

        @Override
        public void expire(String why) {
            if (isFeed) {
                end(Status.UNKNOWN, Bytes.EMPTY);
            } else if (hasView || (isOnApplyThread && known == 0)) { // A retry would only occupy another thread.
                reject("the query did not finish within the member's Timing.callDeadline of "
                        + deadlineNanos / 1_000_000 + " ms, which includes the wait for other queries");
                continueWatch();
            } else if (known == 0) {
                end(Status.UNKNOWN, Bytes.EMPTY);
            } else if (waits) { // the result has not changed
                end(Status.UNKNOWN, Bytes.EMPTY);
                apply.run(() -> execution.watches().remove(topic, this));
            } else { // this member cannot confirm the current result
                refuseWatch();
            }
        }

        /** Makes the client move the watch to another member. */
        private void refuseWatch() {
            if (done.compareAndSet(false, true)) {
                leave();
                outbox.sendToClient(connection, new ClientMessage.NotLeader(id, 0, members.get()));
                if (waits) {
                    apply.run(() -> execution.watches().remove(topic, this));
                }
            }
        }

        @Override
        public void fail(Throwable cause) {
            end(Status.STOPPED, Bytes.EMPTY);
        }

        /**
         * Tells the client that its query is stopping the member. This must precede the stop, because a client leaves
         * at the first response that reports one.
         */
        private void endAsCause() {
            if (done.compareAndSet(false, true)) {
                leave();
                mailbox.add(new ClientOutcomes.LastReply(connection, ClientMessage.QueryResult.causedStop(id)));
            }
        }

        @Override
        public boolean run(StateMachine.Context at, BooleanSupplier mayRespond) {
            Bytes queryBytes = query;
            if (queryBytes == null) {
                return true;
            }
            LockCall lock = isFeed ? LockCall.of(queryBytes) : null;
            Denial refusal = caller.equals(Caller.ANYBODY) ? null : Permission.refusal(caller, action(lock));
            if (refusal != null) {
                end(Status.QUERY_FAILED, clipped(refusal.text()), 0, refusal.code());
                return true;
            }
            if (lock != null) {
                serveLock(lock);
                return true;
            } else if (isFeed) {
                serveFeed(queryBytes);
                return true;
            }
            hasStarted = true;
            QueryRunner runner = execution.queryRunner();
            if (runner != null && !execution.hasService()) {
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
            isEvaluating = runner.submit(() -> execution.openQuery(at, queryBytes), mayRespond, receiver);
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

        private void respond(Bytes result, long slot) {
            if (result.length() > responseBytesMax) {
                reject("the result of " + result.length() + " bytes does not fit into a frame of " + responseBytesMax);
            } else {
                end(Status.OK, result, slot, ErrorCode.NONE);
            }
        }

        private Action action(@Nullable LockCall lock) {
            if (lock != null) {
                return lock.isCommand() ? Action.PROPOSE : Action.READ;
            }
            return isFeed ? Action.OPERATE : Action.READ;
        }

        private void serveLock(LockCall lock) {
            hasView = true;
            CompletableFuture<?> unused = Objects.requireNonNull(locks)
                    .apply(lock, deadline)
                    .thenAccept(response -> respond(response.encode()));
        }

        private void serveFeed(Bytes request) {
            try {
                hasView = true;
                CompletableFuture<?> unused = Objects.requireNonNull(feed)
                        .apply(FeedRequest.decode(request), deadline)
                        .thenAccept(response -> respond(response.encode()));
            } catch (WireException e) {
                reject(String.valueOf(e.getMessage()));
            }
        }

        @Override
        public void redirect() {
            if (done.compareAndSet(false, true)) {
                leave();
                ClientOutcomes.reply(
                        mailbox, connection, new ClientMessage.NotLeader(id, knownLeader.getAsInt(), members.get()));
            }
        }

        @Override
        public void reject(String why) {
            end(Status.QUERY_FAILED, clipped(why), 0, RefusalTexts.codeOfResponse(ErrorCode.NONE, why));
        }

        @Override
        public CompletableFuture<Void> disconnected() {
            return disconnected;
        }

        @Override
        public @Nullable String writeRefusal() {
            Denial refusal = caller.equals(Caller.ANYBODY) ? null : Permission.refusal(caller, Action.PROPOSE);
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

        private void leave() {
            taken.leave(1, bytes);
            query = null; // frees the payload, since the read may stay queued for a long time after it has ended
        }

        private void end(Status status, Bytes payload) {
            end(status, payload, 0, ErrorCode.NONE);
        }

        private void end(Status status, Bytes payload, long slot, ErrorCode code) {
            if (done.compareAndSet(false, true)) {
                leave();
                ClientOutcomes.reply(
                        mailbox, connection, new ClientMessage.QueryResult(id, status, payload, slot, code));
            }
        }
    }
}
