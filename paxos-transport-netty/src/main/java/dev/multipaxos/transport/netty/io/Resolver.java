package dev.multipaxos.transport.netty.io;

import dev.multipaxos.util.OneLineLog;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves host names. The system's lookup is a blocking call that takes many seconds if a name server is down. Each
 * name is therefore looked up on a thread of its own, and the address of a connected member is not looked up at all.
 * Thread-safe; the object's lock guards its collections.
 */
public final class Resolver implements AutoCloseable {

    /** A blocking lookup, like {@link InetAddress#getAllByName}. */
    @FunctionalInterface
    public interface NameService {
        InetAddress[] addresses(String host) throws UnknownHostException;
    }

    private static final OneLineLog LOG = OneLineLog.of(Resolver.class);

    /** How long {@link #close} waits for all lookups together. This suffices unless a name server is slow. */
    private static final long CLOSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private record Result(List<InetAddress> found, @Nullable UnknownHostException failure) {}

    private final String threadName;
    private final NameService names;
    private final Map<String, List<Consumer<Result>>> waiting = new HashMap<>();
    private final Map<HostPort, Map<Channel, InetSocketAddress>> connected = new HashMap<>();
    private final List<Thread> threads = new ArrayList<>();
    private boolean closed;

    public Resolver(String threadName) {
        this(threadName, InetAddress::getAllByName);
    }

    public Resolver(String threadName, NameService names) {
        this.threadName = threadName;
        this.names = names;
    }

    /** Resolves the address of a member to that of its connection for as long as the connection is open. */
    @SuppressWarnings("FutureReturnValueIgnored") // The close future never fails.
    public void onConnected(HostPort member, InetSocketAddress resolved, Channel channel) {
        synchronized (this) {
            connected.computeIfAbsent(member, first -> new HashMap<>()).put(channel, resolved);
        }
        channel.closeFuture().addListener(done -> onClosed(member, channel));
    }

    private synchronized void onClosed(HostPort member, Channel channel) {
        Map<Channel, InetSocketAddress> open = connected.get(member);
        if (open != null && open.remove(channel) != null && open.isEmpty()) {
            connected.remove(member);
        }
    }

    private synchronized @Nullable InetSocketAddress ofConnection(HostPort member) {
        Map<Channel, InetSocketAddress> open = connected.get(member);
        return open == null ? null : open.values().iterator().next();
    }

    /**
     * Resolves a name. If no lookup is needed, {@code then} runs before this method returns.
     *
     * @param attempt selects among several addresses of one name, so that all are tried in turn
     * @param loop the event loop that runs {@code then}
     * @param then receives the address or the failure
     */
    public void resolve(
            HostPort address,
            int attempt,
            EventLoop loop,
            BiConsumer<@Nullable InetSocketAddress, @Nullable UnknownHostException> then) {
        Consumer<Result> select = result -> {
            List<InetAddress> found = result.found();
            then.accept(
                    found.isEmpty()
                            ? null
                            : new InetSocketAddress(found.get(Math.floorMod(attempt, found.size())), address.port()),
                    result.failure());
        };
        String host = address.host();
        InetSocketAddress known = ofConnection(address);
        if (known != null) {
            then.accept(known, null);
        } else if (NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host)) {
            select.accept(lookUp(InetAddress::getAllByName, host));
        } else {
            await(host, result -> {
                try {
                    loop.execute(() -> select.accept(result));
                } catch (RejectedExecutionException e) {
                    LOG.debug("{} was resolved after the transport was closed", host);
                }
            });
        }
    }

    /** Adds a caller to the lookup of a name, and starts that lookup unless it is running. */
    private synchronized void await(String host, Consumer<Result> caller) {
        if (closed) {
            return;
        }
        List<Consumer<Result>> callers = waiting.computeIfAbsent(host, first -> new ArrayList<>());
        callers.add(caller);
        if (callers.size() == 1) {
            Thread thread = new Thread(() -> complete(host, lookUp(names, host)), threadName);
            thread.setDaemon(true);
            threads.removeIf(earlier -> !earlier.isAlive());
            threads.add(thread);
            try {
                thread.start();
            } catch (OutOfMemoryError e) { // The caller tries again after its backoff.
                complete(host, failed(host, e));
            }
        }
    }

    private synchronized void complete(String host, Result result) {
        List<Consumer<Result>> callers = waiting.remove(host);
        if (callers != null) {
            callers.forEach(caller -> caller.accept(result));
        }
    }

    private static Result lookUp(NameService service, String host) {
        try {
            return new Result(List.of(service.addresses(host)), null);
        } catch (UnknownHostException e) {
            return new Result(List.of(), e);
        } catch (RuntimeException e) { // from the application's own resolver
            return failed(host, e);
        }
    }

    private static Result failed(String host, Throwable cause) {
        UnknownHostException failure = new UnknownHostException(host + ": " + cause);
        failure.initCause(cause);
        return new Result(List.of(), failure);
    }

    /** Drops the callers of running lookups. A lookup cannot be cancelled, so a slow one ends after this method. */
    @Override
    public void close() {
        List<Thread> running;
        synchronized (this) {
            closed = true;
            waiting.clear();
            running = List.copyOf(threads);
        }
        long deadlineNanos = System.nanoTime() + CLOSE_NANOS;
        try {
            for (Thread thread : running) {
                TimeUnit.NANOSECONDS.timedJoin(thread, deadlineNanos - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
