package dev.multipaxos.transport.netty.client;

import dev.multipaxos.PaxosException;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.sender.ClientPort;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.wire.ErrorCode;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state of a running client. It passes calls and timer events to the groups in use, and flushes their requests.
 * Owned by one event loop. While the loop runs callbacks, {@link Callbacks} lets other threads fail calls.
 */
@SuppressWarnings("FutureReturnValueIgnored") // No caller waits for the tasks scheduled on the loop.
public final class ClientRuntime {

    /** A client's connections, and the groups that it reaches through them. */
    public interface Cluster {
        /** Connects, and maintains the connections from then on. */
        void start();

        /** {@return the client of the group with the given name, which is created if necessary} */
        GroupClient group(String name);

        Collection<GroupClient> groups();

        /** {@return the addresses that the servers have reported, by member id} */
        Map<Integer, HostPort> addresses();

        /** Does the periodic work of an idle client. Called four times per keep-alive interval. */
        void checkIdle(long now);

        /** Writes the queued frames. */
        void flush();

        /** Closes the connections permanently. */
        void close();
    }

    private static final long TIMEOUT_CHECK_NANOS = 20_000_000;
    private static final long WAIT_CHECK_NANOS = 200_000_000;

    private final Connector connector;
    private final Callbacks callbacks;
    private final BiFunction<Connector, ClientRuntime, Cluster> clusterFactory;
    private final Cluster cluster;

    /** The runtime that has started this one as its sibling, if any. */
    private final @Nullable ClientRuntime origin;

    private @Nullable ServerLink lastAdmitted;
    private Runnable onServerFull = () -> {};
    private @Nullable Future<?> idleTimer;

    /**
     * The groups that the next {@link #checkTimeouts} checks for timeouts and retries. Every group with pending calls
     * is in this set or in {@link #waiting}.
     */
    private final Set<GroupClient> busy = new LinkedHashSet<>();

    /**
     * The groups that only {@link GroupClient#isOnlyWaiting wait for an event}. A process may have thousands, so they
     * are checked less often.
     */
    private final Set<GroupClient> waiting = new LinkedHashSet<>();

    /** The groups that may have new requests to send. */
    private final Queue<GroupClient> toFlush = new ArrayDeque<>();

    /** The number of events being handled. A handler that closes a connection causes nested events. */
    private int depth;

    private long waitCheckNanos;
    private @Nullable Future<?> timeoutCheck;
    private boolean isCheckSlow; // whether that check was scheduled while no group was busy
    private boolean closed;

    public ClientRuntime(
            Connector connector, Callbacks callbacks, BiFunction<Connector, ClientRuntime, Cluster> cluster) {
        this(connector, callbacks, cluster, null);
    }

    private ClientRuntime(
            Connector connector,
            Callbacks callbacks,
            BiFunction<Connector, ClientRuntime, Cluster> cluster,
            @Nullable ClientRuntime origin) {
        this.origin = origin;
        this.clusterFactory = cluster;
        this.connector = connector;
        this.callbacks = callbacks;
        this.waitCheckNanos = connector.nanoTime();
        this.cluster = cluster.apply(connector, this);
    }

    public void start() {
        callbacks.begin();
        connect();
    }

    private void connect() {
        cluster.start();
        long nanos = Math.max(TimeUnit.MILLISECONDS.toNanos(1), connector.idleNanos() / 4);
        idleTimer = connector
                .loop()
                .scheduleWithFixedDelay(() -> runTask(this::checkIdle), nanos, nanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Starts another runtime on the same event loop, with its own connections to the same cluster. Returns null if this
     * runtime is closed, or has not identified its cluster yet.
     */
    @Nullable
    ClientRuntime startSibling() {
        if (closed || lastAdmitted == null) {
            return null;
        }
        ClientRuntime sibling = new ClientRuntime(new Connector(connector), callbacks, clusterFactory, this);
        sibling.onServerFull = onServerFull;
        sibling.connect();
        return sibling;
    }

    /** Tells a sibling's new link what the original runtime knows, because the configured servers may be gone. */
    void onStarting(ServerLink link) {
        if (origin != null) {
            link.inherit(Objects.requireNonNull(origin.lastAdmitted), origin.cluster.addresses());
        }
    }

    void onAdmitted(ServerLink link) {
        lastAdmitted = link;
    }

    /** Sets the action for a connection that a server has refused because of its limit of clients. */
    void onServerFull(Runnable action) {
        onServerFull = action;
    }

    void onUnreachable(ErrorCode code) {
        if (code == ErrorCode.TOO_MANY_CLIENTS) {
            onServerFull.run();
        }
    }

    /** Moves the pending calls to another runtime. A command that may be in the log fails instead. */
    void moveCallsTo(ClientRuntime other) {
        Predicate<ClientCall<?>> moves = call -> {
            call.markForResend();
            if (call.mayTakeEffect()) {
                call.fail(new PaxosException.OutcomeUnknown(
                        "the command was sent and may be executed, but its connection was closed"));
            } else {
                other.add(call);
            }
            return true;
        };
        cluster.groups().forEach(group -> group.removeIf(moves));
    }

    /** Queues a call; {@link #flush} sends it. */
    public void add(PendingCall<?> call) {
        if (closed) {
            call.failClosed();
        } else if (call instanceof ClientCall<?> request) {
            GroupClient group = cluster.group(request.group);
            group.add(request);
            wake(group);
        } else {
            GroupClient group = cluster.group("");
            group.add((MembersCall<?>) call);
            wake(group);
        }
    }

    /** Makes the next flush and the next timeout check include a group whose state has changed. */
    public void wake(GroupClient group) {
        if (!group.isFlushDue && !closed) {
            group.isFlushDue = true;
            toFlush.add(group);
            busy.add(group);
            scheduleTimeoutCheck();
        }
    }

    /**
     * Runs an event handler. Until it returns, {@link #flush} has no effect, so no application callback runs while the
     * client's state is half updated.
     */
    void handle(Runnable handler) {
        depth++;
        try {
            OutOfLine.run(handler);
        } finally {
            depth--;
        }
    }

    /** Runs an event handler and then flushes. */
    public void runTask(Runnable task) {
        handle(task);
        flush();
    }

    /** Sends all calls that can be sent now, and runs the callbacks. Must be the last action of an event loop task. */
    void flush() {
        if (depth == 0) {
            handle(this::send);
            callbacks.run();
        }
    }

    private void send() {
        long now = connector.nanoTime();
        for (GroupClient group = toFlush.poll(); group != null; group = toFlush.poll()) {
            group.isFlushDue = false;
            if (!closed) {
                group.send(now);
            }
        }
        if (!closed) {
            connector.responses().resumeWaiting(now);
        }
        cluster.flush();
    }

    private void scheduleTimeoutCheck() {
        if (closed || (busy.isEmpty() && waiting.isEmpty())) {
            return;
        }
        boolean isSlow = busy.isEmpty();
        if (timeoutCheck != null && isCheckSlow && !isSlow) {
            timeoutCheck.cancel(false);
            timeoutCheck = null;
        }
        if (timeoutCheck == null) {
            isCheckSlow = isSlow;
            long nanos = isSlow ? WAIT_CHECK_NANOS : TIMEOUT_CHECK_NANOS;
            timeoutCheck = connector.loop().schedule(() -> runTask(this::checkTimeouts), nanos, TimeUnit.NANOSECONDS);
        }
    }

    /** A single timer for all calls. It fails expired calls, and retries calls that got no response. */
    private void checkTimeouts() {
        timeoutCheck = null;
        long now = connector.nanoTime();
        if (now - waitCheckNanos >= WAIT_CHECK_NANOS) {
            waitCheckNanos = now;
            busy.addAll(waiting);
            waiting.clear();
        }
        for (GroupClient group : List.copyOf(busy)) {
            group.expire(now);
            if (group.isBusy() && !closed) {
                group.onTime(now);
            }
            if (!group.isBusy()) {
                busy.remove(group);
            } else if (group.isOnlyWaiting(now, 2 * WAIT_CHECK_NANOS)) {
                busy.remove(group);
                waiting.add(group);
            } else {
                wake(group);
            }
        }
        scheduleTimeoutCheck();
    }

    private void checkIdle() {
        if (!closed) {
            long now = connector.nanoTime();
            cluster.checkIdle(now);
            for (GroupClient group : cluster.groups()) {
                if (group.renewIfDue(now)) {
                    wake(group);
                }
            }
        }
    }

    /** Fails the calls whose deadline has passed. Another thread may call this while the loop is in a callback. */
    void expire() {
        long now = connector.nanoTime();
        busy.forEach(group -> group.expire(now));
        waiting.forEach(group -> group.expire(now));
    }

    /** Fails all pending and future calls. Another thread may call this while the loop is in a callback. */
    void failAll() {
        closed = true;
        cluster.groups().forEach(GroupClient::failAll);
    }

    /**
     * Fails the pending calls and closes all sessions. {@code done} runs when the servers have responded, or when no
     * response is possible.
     */
    public void close(Runnable done) {
        failAll();
        Set<ClientPort<ClientCall<?>>> closing = new HashSet<>();
        for (GroupClient group : cluster.groups()) {
            for (ClientPort<ClientCall<?>> session : group.sessions()) {
                Runnable onSessionClosed = () -> {
                    if (closing.remove(session) && closing.isEmpty()) {
                        done.run();
                    }
                };
                if (session.closeSession(onSessionClosed)) {
                    closing.add(session);
                }
            }
        }
        if (closing.isEmpty()) {
            done.run();
        }
        flush();
    }

    public void disconnect() {
        if (idleTimer != null) {
            idleTimer.cancel(false);
        }
        cluster.close();
    }
}
