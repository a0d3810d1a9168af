package dev.multipaxos.transport.netty.client;

import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.client.connect.ClientSettings;
import dev.multipaxos.transport.netty.io.DirectMemoryLimit;
import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.tls.TlsContext;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.work.CommandHold;
import dev.multipaxos.work.WorkOwner;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.slf4j.event.Level;

/**
 * Starts and stops a client's event loop, and passes the calls of application threads to it. Thread-safe.
 */
public final class ClientThread {

    private static final OneLineLog LOG = OneLineLog.of("dev.multipaxos.transport.netty.PaxosClient");
    private static final long SESSION_CLOSE_MILLIS_MAX = 500;
    private static final long POLL_MILLIS = 50;
    private static final int PRIORITY_CALLS_MAX = 1_024;
    private static final long PRIORITY_BYTES_MAX = 256 << 10;

    private final ClientSettings settings;
    private final EventLoops loops;
    private final Resolver resolver;
    private final ClientRequestBudget budget;
    private final ClientRequestBudget priorityBudget = new ClientRequestBudget(PRIORITY_CALLS_MAX, PRIORITY_BYTES_MAX);
    private final ClientRequestBudget waitBudget = new ClientRequestBudget(Integer.MAX_VALUE, Long.MAX_VALUE);
    private final Callbacks callbacks;
    private final CallRouter router;
    private final Queue<PendingCall<?>> submitted = new ConcurrentLinkedQueue<>();
    private final Set<ClientWatch<?>> watches = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean flushPending = new AtomicBoolean();
    private final WorkOwner work = new WorkOwner();
    private volatile boolean closed;

    /** Starts a client, which connects in the background. */
    public ClientThread(ClientSettings settings, BiFunction<Connector, ClientRuntime, ClientRuntime.Cluster> cluster) {
        this(settings, cluster, ownLoop(settings));
    }

    /** Starts a client on one of the given loops. {@link #close} closes them all. */
    public ClientThread(
            ClientSettings settings,
            BiFunction<Connector, ClientRuntime, ClientRuntime.Cluster> cluster,
            EventLoops loops) {
        this.settings = settings;
        this.loops = loops;
        resolver = new Resolver("paxos-client-resolver", settings.isLoopbackOnly());
        budget = new ClientRequestBudget(settings.callsMax(), settings.bytesMax());
        work.longWaits().limit(settings.callsMax(), settings.bytesMax(), settings.builder() + ".inFlight");
        callbacks = new Callbacks(loops.next(), Callbacks.WATCHDOG, () -> endInPlaceOfLoop(false));
        router = new CallRouter(new Connector(settings, loops, callbacks.loop(), resolver), callbacks, cluster);
        TlsContext tlsContext = settings.tlsContext();
        if (tlsContext != null) {
            tlsContext.begin(() -> 0);
        }
        callbacks.loop().execute(router::start);
    }

    private static EventLoops ownLoop(ClientSettings settings) {
        boolean usesHeap = DirectMemoryLimit.isTooLow(NettyOptions.defaults());
        return new EventLoops(1, settings.nativeEpoll(), usesHeap, "paxos-client", Level.DEBUG);
    }

    public ClientSettings settings() {
        return settings;
    }

    public ClientRequestBudget budget() {
        return budget;
    }

    public Callbacks callbacks() {
        return callbacks;
    }

    WorkOwner work() {
        return work;
    }

    public long deadlineNanos(Duration deadline) {
        Duration max = ClientSettings.DEADLINE_MAX;
        return loops.nanoTime() + (deadline.compareTo(max) < 0 ? deadline : max).toNanos();
    }

    /**
     * Reserves capacity for a call, which must then be submitted.
     *
     * @throws PaxosException if the client is closed or has reached its limit
     */
    public void reserve(int bytes) {
        if (closed) {
            throw PendingCall.closedException(false);
        } else if (!budget.enter(bytes)) {
            throw new PaxosException.Overloaded("this client has reached its limit: " + budget + " ("
                    + settings.builder() + ".inFlight); the call was not sent, try again later");
        }
    }

    /**
     * Like {@link #reserve(int)}. A priority call uses the application's limit only if its own allowance is used up.
     *
     * @return the budget that counts the call
     */
    ClientRequestBudget reserve(int bytes, boolean isPriority) {
        if (isPriority && !closed && priorityBudget.enter(bytes)) {
            return priorityBudget;
        }
        reserve(bytes);
        return budget;
    }

    /** Like {@link #reserve(int)}, for a request of a long wait. {@code LongWaits} has already limited those. */
    ClientRequestBudget reserveForWait(int bytes) {
        if (closed) {
            throw PendingCall.closedException(false);
        }
        waitBudget.enter(bytes);
        return waitBudget;
    }

    /** Throws a {@link PaxosException} if subscriptions and elections cannot continue on this client. */
    void checkUsable() {
        if (closed) {
            throw PendingCall.closedException(false);
        } else if (router.isClusterReplaced()) {
            throw ForeignServers.replaced();
        }
    }

    /** Registers a watch, so that it ends when the client is closed. */
    void register(ClientWatch<?> watch) {
        watches.add(watch);
        CompletableFuture<Void> unused = watch.ended().whenComplete((nothing, failure) -> watches.remove(watch));
    }

    /** Queues a call and wakes the event loop. */
    public void submit(PendingCall<?> call) {
        submitted.add(call);
        if (!flushPending.get() && flushPending.compareAndSet(false, true)) {
            try {
                callbacks.loop().execute(this::onSubmitted);
            } catch (RejectedExecutionException e) { // the client was closed concurrently
                failSubmitted();
            }
        } else if (closed) {
            failSubmitted();
        }
    }

    /** Submits a command, but not before the cursors of this client's earlier subscriptions exist. */
    void submit(PendingCall<?> command, CommandHold hold) {
        Consumer<PaxosException> fail = why -> {
            command.refusal = why;
            submit(command);
        };
        if (!hold.offer(command.deadlineNanos - loops.nanoTime(), () -> submit(command), fail)) {
            submit(command);
        }
    }

    /** Passes all submitted calls to the event loop. Calls submitted during the flush are sent by the next flush. */
    private void onSubmitted() {
        flushPending.set(false);
        flushSubmitted();
        router.flush();
    }

    private void flushSubmitted() {
        for (PendingCall<?> call = submitted.poll(); call != null; call = submitted.poll()) {
            PaxosException refusal = call.refusal;
            if (refusal == null) {
                router.add(call);
            } else {
                call.fail(refusal);
            }
        }
    }

    /** Fails the calls that the event loop will never take. May run on any thread. */
    private void failSubmitted() {
        for (PendingCall<?> call = submitted.poll(); call != null; call = submitted.poll()) {
            call.failClosed();
        }
        callbacks.serve();
    }

    /**
     * Fails calls on behalf of the event loop while the loop is in a callback. That callback may be waiting for one of
     * these calls.
     */
    private void endInPlaceOfLoop(boolean all) {
        flushSubmitted();
        if (all) {
            router.failAll();
        } else {
            router.expire();
        }
    }

    /** Implements {@code PaxosClient.close}. */
    public void close() {
        if (callbacks.isOnThread()) {
            Thread elsewhere = new Thread(this::close, "paxos-client-close");
            elsewhere.setDaemon(true);
            elsewhere.start();
            return;
        }
        work.close(PendingCall.closedException(false));
        long leftNanos = work.await();
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            watches.forEach(watch -> watch.fail(PendingCall.closedException(false)));
            CountDownLatch sessionsClosed = new CountDownLatch(1);
            callbacks.loop().execute(() -> {
                flushSubmitted();
                router.close(sessionsClosed::countDown);
            });
            if (!awaitSessionsClosed(sessionsClosed)) {
                LOG.debug("no response to the request to close the session; the session will expire");
            }
            callbacks.loop().execute(router::disconnect);
            resolver.close();
            callbacks.close(loops::close, leftNanos);
            TlsContext tlsContext = settings.tlsContext();
            if (tlsContext != null) {
                tlsContext.close();
            }
            failSubmitted();
        }
    }

    private boolean awaitSessionsClosed(CountDownLatch sessionsClosed) {
        try {
            for (long waited = 0; waited < SESSION_CLOSE_MILLIS_MAX; waited += POLL_MILLIS) {
                if (sessionsClosed.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                    return true;
                }
                callbacks.endInPlaceOfLoop(() -> endInPlaceOfLoop(true));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // from here on, close waits only for the threads
        }
        return false;
    }
}
