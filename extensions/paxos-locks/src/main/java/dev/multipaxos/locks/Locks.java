package dev.multipaxos.locks;

import dev.multipaxos.GroupHandle;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.PaxosException;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.Watch;
import dev.multipaxos.runtime.state.locks.LockRules;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.locks.Encoding;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import dev.multipaxos.work.ScopedCarrier;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Acquires locks and elects leaders, through a node, a host's group or a remote client. Locks are exclusive,
 * fair and not reentrant. A lock's name has 1 to 255 bytes of UTF-8. See {@code docs/guide/locks.md}.
 *
 * <p>Thread-safe. Do not call the blocking methods from a state machine or from a callback of the {@link GroupHandle}
 * that this instance uses. The blocking methods throw {@link IllegalStateException} if this instance is closed, and
 * {@link PaxosException} if a retry cannot help.
 *
 * <p>A request for a lock that has an unknown outcome is retried, or withdrawn if the caller has given up. If the
 * withdrawal fails or is executed before the request, the abandoned request stays in the queue, and can block the lock
 * for one {@linkplain Builder#sessionTimeout session timeout}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Background checks are repeated, and the other callbacks cannot fail.
public final class Locks implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(Locks.class);
    private static final long CLOSE_SECONDS = 5;

    private final LockChannel channel;
    private final GroupHandle<?, ?> group;
    private final LockSession session;
    private final StartupGuard guard;
    private final String owner;
    private final Set<ClaimHandle> claims = ConcurrentHashMap.newKeySet();
    private final Set<LeaderElection> elections = ConcurrentHashMap.newKeySet();
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();
    private final Object monitor = new Object(); // Guards additions to the sets, and the following fields.
    private boolean closed;
    private long cleanupNanos;

    private Locks(Builder settings) {
        channel = settings.channel;
        group = settings.group;
        owner = settings.owner;
        session = new LockSession(settings.clock, settings.sessionTimeout);
        guard = new StartupGuard(
                channel, session, Objects.requireNonNullElse(settings.startupDelay, settings.sessionTimeout));
        cleanupNanos = session.nowNanos();
    }

    /**
     * Configures the locks that every group has. They work with any state machine, which never sees their commands.
     * Calls wait while a member runs a library that lacks these locks.
     *
     * <p>The library keeps the locks beside the application's state, so snapshots, backups and {@code paxos recover}
     * include them. The application's {@code apply}, {@code admit}, codecs and change feed never see a lock command.
     * Each renewal is a command in the log, however, and counts toward the log that a cursor retains.
     *
     * <p>Renewals have limits of their own, so they get through while the application's calls fill {@code inFlight} or
     * {@code Limits.pendingCalls}. A client that uses locks opens a second connection for them (a {@code HostClient}
     * one to each host), so that renewals do not wait behind large responses.
     *
     * <p>A request costs the same in a long queue as in a short one, unless the state machine has its own store. A
     * queue is one record there, which each command rewrites.
     *
     * @param group a {@link LocalGroup} or a {@link RemoteGroup}. {@code SqlClient} and {@code Ranges} are neither
     */
    public static Builder on(GroupHandle<?, ?> group) {
        return new Builder(group, new GroupChannel(group));
    }

    /**
     * Configures the locks of a group that runs {@link LockStateMachine}. They are independent of the locks of {@link
     * #on}, which new applications should use.
     *
     * <p>The lock table is inside the state machine, so these locks differ as follows:
     *
     * <ul>
     *   <li>Their commands go through {@code admit} and appear in the change feed.
     *   <li>A queue is one record, which each command rewrites, so a request costs more in a long queue.
     *   <li>{@link #tryAcquire(String, Duration)} also returns empty if the cluster has not responded in time.
     *   <li>After a restore, tokens that were ahead of the clock always need {@link #raiseTokens}.
     * </ul>
     *
     * <p>A lock in one table does not exclude a holder in the other. To switch to {@link #on}, first stop all processes
     * that use this method. If you ever called {@link #raiseTokens}, call it again. Keep the table in the state machine
     * while the log and the snapshots contain its data.
     *
     * @param group a {@link LocalGroup} or a {@link RemoteGroup}
     */
    public static Builder builder(GroupHandle<byte[], byte[]> group) {
        return builder(group, request -> request, reply -> reply);
    }

    /**
     * Configures the locks of a state machine that contains a {@link LockStateMachine} or a {@link LockTable}. They are
     * independent of the locks of {@link #on}, which new applications should use.
     *
     * <p>{@link #builder(GroupHandle)} describes the differences, and how to switch.
     *
     * @param group a {@link LocalGroup} or a {@link RemoteGroup}
     * @param wrap puts a lock request into a command or query of the application
     * @param unwrap extracts the lock reply from the result
     * @param <C> the type of commands and queries
     * @param <R> the type of results
     */
    public static <C, R extends @Nullable Object> Builder builder(
            GroupHandle<C, R> group, Function<byte[], ? extends C> wrap, Function<? super R, byte[]> unwrap) {
        return new Builder(group, new StateMachineChannel<>(group, wrap, unwrap));
    }

    /**
     * Waits for a lock without a time limit, also through outages of the cluster. The wait ends with a {@link
     * PaxosException} if the handle is closed, or a client's cluster is replaced.
     *
     * @param name the lock's name
     * @return the lock
     * @throws InterruptedException if the thread is interrupted; the caller leaves the queue
     */
    public FencedLock acquire(String name) throws InterruptedException {
        return acquisition(name, Long.MAX_VALUE).run(true).orElseThrow();
    }

    /**
     * Waits for a lock for a limited time.
     *
     * @param name the lock's name
     * @param timeout a positive limit, which includes the requests to the cluster and the {@linkplain
     *     Builder#startupDelay startup delay}
     * @return the lock, or empty if it still has another holder; the caller then leaves the queue
     * @throws PaxosException.Unavailable if the time has passed before the cluster reported another holder. The locks
     *     of {@link #builder} return empty in this case
     * @throws InterruptedException if the thread is interrupted; the caller leaves the queue
     */
    public Optional<FencedLock> tryAcquire(String name, Duration timeout) throws InterruptedException {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException(
                    "timeout must be positive, but is " + timeout + ": use tryAcquire(name) to avoid waiting");
        }
        return acquisition(name, TimeUnit.NANOSECONDS.convert(timeout)).run(true);
    }

    /**
     * Acquires a lock if it is free. This method waits only for the cluster's responses and the startup delay.
     *
     * @param name the lock's name
     * @return the lock, or empty if it has another holder
     * @throws PaxosException if a request fails or exceeds the handle's default deadline
     * @throws InterruptedException if the thread is interrupted
     */
    public Optional<FencedLock> tryAcquire(String name) throws InterruptedException {
        return acquisition(name, Long.MAX_VALUE).run(false);
    }

    private Acquisition acquisition(String name, long timeoutNanos) {
        synchronized (monitor) {
            check(name);
            ClaimHandle claim = new ClaimHandle(channel, session, name, owner);
            claims.add(claim);
            claim.removed.thenRun(() -> claims.remove(claim));
            if (session.nowNanos() - cleanupNanos >= 0) {
                cleanupNanos = session.nowNanos() + session.timeout().toNanos();
                channel.removeAbandoned();
            }
            return new Acquisition(channel, ScopedCarrier.scopeOf(group), session, guard, claim, timeoutNanos);
        }
    }

    /**
     * Joins an election without blocking. The leader is the holder of the lock with the same name.
     *
     * @param name the election's name
     * @param task runs on a daemon thread of the election each time this candidate becomes the leader
     * @return the candidate
     */
    public LeaderElection elect(String name, LeaderElection.Task task) {
        synchronized (monitor) {
            check(name);
            LeaderElection election = new LeaderElection(this, group, name, Objects.requireNonNull(task, "task"));
            elections.add(election);
            // An election that has failed stays in the set, so that close removes its problem from the health.
            election.ended().thenRun(() -> elections.remove(election));
            election.start();
            return election;
        }
    }

    /**
     * Reads the current holder or leader with a linearizable read. A holder that has timed out is removed first.
     *
     * @param name the name of the lock or election
     * @return the holder, or empty if the lock is free. The future fails in the same ways as a call to the
     *     {@link GroupHandle}
     */
    public CompletableFuture<Optional<LockHolder>> holder(String name) {
        check(name);
        return channel.liveHolder(name).thenApply(Locks::holderOf);
    }

    static Optional<LockHolder> holderOf(LockReply reply) {
        return reply.token() == 0 ? Optional.empty() : Optional.of(new LockHolder(reply.owner(), reply.token()));
    }

    /**
     * Reports the current holder or leader, and each change. Intermediate holders may be skipped. The watch is
     * supervised like an election: on a host, it reports whenever the group has a replica there.
     *
     * @param name the name of the lock or election
     * @param listener receives the holder, or empty if the lock is free. It runs on a thread of the {@link
     *     GroupHandle}, and must not block. If it throws, it receives the current holder again after a pause
     * @return the watch, which also ends when this instance is closed. It ends at once with {@link
     *     PaxosException.Overloaded} if the handle's client, node or host has reached its limit on watches. The
     *     observers of one lock count once with {@link #on}
     */
    public Watch observe(String name, Consumer<? super Optional<LockHolder>> listener) {
        Objects.requireNonNull(listener, "listener");
        synchronized (monitor) {
            check(name);
            Watch watch = HolderObserver.start(group, channel, name, listener);
            watches.add(watch);
            // A watch that has failed stays in the set, so that close removes its problem from the health.
            watch.ended().thenRun(() -> watches.remove(watch));
            expireHolders(name, watch);
            return watch;
        }
    }

    private void expireHolders(String name, Watch watch) {
        if (!watch.ended().isDone()) {
            channel.checkObserved(name)
                    .whenComplete((holder, failure) ->
                            session.schedule(session.intervalNanos(), () -> expireHolders(name, watch)));
        }
    }

    /**
     * Makes the tokens of all later holders higher than a number. Use this method when you migrate from another lock
     * service, or after you restore a cluster whose clock was ahead.
     *
     * <p>Tokens are derived from log time, in microseconds since 1970. Without a restore, they increase regardless of
     * any clock. If the tokens in a backup were ahead of the clock, because a clock was once wrong or this method was
     * called, a restored cluster keeps the tokens of {@link #on} as far ahead. They can fall only if they jumped ahead
     * after the last lock command in the backup, or if the new cluster's clock is behind. In those cases, call this
     * method before any process acquires a lock.
     *
     * @param floor the highest token that any resource has seen, at most 2<sup>62</sup>
     * @return a future that completes when the floor is in effect. It is safe to repeat a failed call
     */
    public CompletableFuture<Void> raiseTokens(long floor) {
        if (floor > LockRules.FLOOR_MAX) {
            throw new IllegalArgumentException("floor must be at most " + LockRules.FLOOR_MAX + ", but is " + floor);
        }
        return guard.endNanos()
                .thenCompose(end -> channel.send(LockRequest.of(Kind.RAISE, floor)))
                .thenAccept(reply -> {});
    }

    /**
     * Ends all elections, watches and waits, and releases all locks. This method waits up to 5 s for the tasks of
     * leaders to return, and then up to 5 s for the cluster. It does not close the handle.
     */
    @Override
    public void close() {
        boolean wasInterrupted;
        synchronized (monitor) {
            if (closed) {
                return;
            }
            closed = true;
            elections.forEach(LeaderElection::close);
            wasInterrupted = Thread.interrupted();
        }
        watches.forEach(Watch::close);
        awaitAll(
                "the tasks of leaders",
                elections.stream()
                        .filter(each -> !each.isCurrentThread())
                        .map(each -> each.ended().exceptionally(failure -> null))
                        .toList());
        claims.forEach(ClaimHandle::release);
        awaitAll("releases", claims.stream().map(claim -> claim.removed).toList());
        session.close();
        claims.forEach(claim -> claim.removed.complete(false));
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static void awaitAll(String subject, List<? extends CompletableFuture<?>> futures) {
        try {
            CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                    .get(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("closing the locks without waiting longer for {}: {}", subject, e.toString());
        }
    }

    private void check(String name) {
        Encoding.checkText("the lock's name", name);
        synchronized (monitor) {
            if (closed) {
                throw closedError();
            }
        }
    }

    static IllegalStateException closedError() {
        return new IllegalStateException("this Locks instance is closed");
    }

    /** The settings of a {@link Locks} instance. An invalid value throws {@link IllegalArgumentException}. */
    public static final class Builder {
        private final LockChannel channel;
        private final GroupHandle<?, ?> group;
        private Duration sessionTimeout = Duration.ofSeconds(10);
        private @Nullable Duration startupDelay;
        private String owner = "pid " + ProcessHandle.current().pid();
        private LongSupplier clock = System::nanoTime;

        private Builder(GroupHandle<?, ?> group, LockChannel channel) {
            if (!(group instanceof LocalGroup || group instanceof RemoteGroup)) {
                throw new IllegalArgumentException("locks need a LocalGroup or a RemoteGroup, but got " + group);
            }
            this.group = group;
            this.channel = channel;
        }

        /**
         * Sets how long a holder or waiter keeps its place in a lock's queue after its last renewal. A crashed caller
         * blocks the others for this long. A holder considers its lock lost after three quarters of this time without a
         * confirmed renewal. Each holder and waiter sends eight commands per timeout.
         *
         * <p>Neither wall clocks nor jumps of log time affect this timeout, and it is unrelated to the 60 s timeout of
         * the library's client sessions. A waiter that loses its place joins the end of the queue again.
         *
         * @param sessionTimeout from 2 s to 10 minutes; 10 s by default
         */
        public Builder sessionTimeout(Duration sessionTimeout) {
            this.sessionTimeout = checkRange("sessionTimeout", sessionTimeout, LockRules.TIMEOUT_MIN);
            return this;
        }

        /**
         * Sets how long a cluster that was restored from a backup must have been running before this instance acquires
         * a lock. Such a cluster does not know the locks that were acquired after the backup. This delay gives their
         * holders time to notice that they have lost those locks. It does not apply after a restart.
         *
         * <p>A cluster recognizes a restore, a recovery or a copy that {@code paxos} or {@code Restoration} made. The
         * delay does not apply to a new, empty cluster.
         *
         * @param startupDelay up to 10 minutes; by default this instance's session timeout. Use the longest session
         *     timeout of any client
         */
        public Builder startupDelay(Duration startupDelay) {
            this.startupDelay = checkRange("startupDelay", startupDelay, Duration.ZERO);
            return this;
        }

        /**
         * Sets the text that observers see, such as this process's address. It need not be unique.
         *
         * @param owner 1 to 255 bytes of UTF-8; by default the process id
         */
        public Builder owner(String owner) {
            this.owner = Encoding.checkText("owner", owner);
            return this;
        }

        Builder clock(LongSupplier clock) {
            this.clock = clock;
            return this;
        }

        /** {@return the new instance} This method does not contact the cluster. */
        public Locks start() {
            return new Locks(this);
        }

        private static Duration checkRange(String setting, Duration value, Duration min) {
            if (value.compareTo(min) < 0 || value.compareTo(LockRules.TIMEOUT_MAX) > 0) {
                throw new IllegalArgumentException(setting + " must be between " + min.toSeconds() + " s and "
                        + LockRules.TIMEOUT_MAX.toSeconds() + " s, but is " + value);
            }
            return value;
        }
    }
}
