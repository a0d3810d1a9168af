package dev.multipaxos.transport.netty.client;

import dev.multipaxos.sender.PriorityCalls;
import dev.multipaxos.util.OneLineLog;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Passes each call to one of a client's two runtimes. The {@link PriorityCalls} have a runtime with connections of its
 * own, because on a slow link their responses would otherwise wait behind the application's large responses. That
 * runtime is created for the first such call.
 *
 * <p>If a server has reached its limit of clients, the extra connections might take the place of the ordinary ones, or
 * never open. The router then closes them, and sends all calls through the ordinary runtime for a minute.
 *
 * <p>Owned by one event loop. While the loop runs callbacks, {@link Callbacks} lets other threads add and fail calls.
 */
public final class CallRouter {
    private static final OneLineLog LOG = OneLineLog.of(CallRouter.class);
    private static final long SHARING_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Connector connector;
    private final ClientRuntime ordinary;
    private @Nullable ClientRuntime priority;
    private long sharesUntilNanos;

    public CallRouter(
            Connector connector,
            Callbacks callbacks,
            BiFunction<Connector, ClientRuntime, ClientRuntime.Cluster> cluster) {
        this.connector = connector;
        this.sharesUntilNanos = connector.nanoTime();
        this.ordinary = new ClientRuntime(connector, callbacks, cluster);
    }

    public void start() {
        // The refusal is reported in the middle of another event, during which no callback may run.
        ordinary.onServerFull(() -> connector.loop().execute(this::shareConnections));
        ordinary.start();
    }

    /** Any thread may call this method. */
    boolean isClusterReplaced() {
        return connector.foreignServers().isClusterReplaced();
    }

    /** Queues a call; {@link #flush} sends it. */
    public void add(PendingCall<?> call) {
        boolean isPriority = call instanceof ClientCall<?> request && request.options.isPriority();
        if (isPriority && priority == null && connector.nanoTime() - sharesUntilNanos >= 0) {
            priority = ordinary.startSibling();
        }
        (isPriority && priority != null ? priority : ordinary).add(call);
    }

    private void shareConnections() {
        ClientRuntime closing = priority;
        if (closing == null) {
            return;
        }
        LOG.warn("a server has reached its limit of clients (option clientConnectionsMax), so lock requests share this"
                + " client's other connections for a minute, where large responses can delay them. Raise the limit");
        priority = null;
        sharesUntilNanos = connector.nanoTime() + SHARING_NANOS;
        closing.moveCallsTo(ordinary);
        closing.close(() -> {});
        closing.disconnect();
        ordinary.flush();
    }

    public void flush() {
        if (priority != null) {
            priority.flush();
        }
        ordinary.flush();
    }

    private List<ClientRuntime> runtimes() {
        return priority == null ? List.of(ordinary) : List.of(priority, ordinary);
    }

    void expire() {
        runtimes().forEach(ClientRuntime::expire);
    }

    void failAll() {
        runtimes().forEach(ClientRuntime::failAll);
    }

    /** See {@link ClientRuntime#close}. */
    public void close(Runnable done) {
        failAll();
        List<ClientRuntime> closing = runtimes();
        AtomicInteger remaining = new AtomicInteger(closing.size());
        closing.forEach(runtime -> runtime.close(() -> {
            if (remaining.decrementAndGet() == 0) {
                done.run();
            }
        }));
    }

    public void disconnect() {
        runtimes().forEach(ClientRuntime::disconnect);
    }
}
