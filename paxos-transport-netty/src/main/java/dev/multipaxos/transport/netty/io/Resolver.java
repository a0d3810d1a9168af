package dev.multipaxos.transport.netty.io;

import dev.multipaxos.util.AddressParts;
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

    private static final String BEYOND_LOOPBACK =
            "it is not a loopback address, and this side has no TLS. Give this side"
                    + " the secret, a token or a certificate, or choose plaintext with insecure()";

    private record Result(List<InetAddress> found, String problem) {}

    private final String threadName;
    private final NameService names;
    private final boolean isLoopbackOnly;
    private final Map<String, List<Consumer<Result>>> waiting = new HashMap<>();
    private final Map<HostPort, Map<Channel, InetSocketAddress>> connected = new HashMap<>();
    private final List<Thread> threads = new ArrayList<>();
    private boolean closed;

    /** Creates a resolver for all addresses. */
    public Resolver(String threadName) {
        this(threadName, false);
    }

    /**
     * Creates a resolver. Every outbound connection begins here, so this is also where a transport or client without
     * TLS is kept from leaving its machine, whatever addresses it learns from others.
     *
     * @param isLoopbackOnly whether to refuse every address that is not written as a loopback address
     */
    public Resolver(String threadName, boolean isLoopbackOnly) {
        this(threadName, isLoopbackOnly, InetAddress::getAllByName);
    }

    public Resolver(String threadName, boolean isLoopbackOnly, NameService names) {
        this.threadName = threadName;
        this.isLoopbackOnly = isLoopbackOnly;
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
     * @param then receives the address, or null and the reason why there is none
     */
    public void resolve(
            HostPort address, int attempt, EventLoop loop, BiConsumer<@Nullable InetSocketAddress, String> then) {
        Consumer<Result> select = result -> {
            List<InetAddress> found = result.found();
            then.accept(
                    found.isEmpty()
                            ? null
                            : new InetSocketAddress(found.get(Math.floorMod(attempt, found.size())), address.port()),
                    result.problem());
        };
        String host = address.host();
        InetSocketAddress known = ofConnection(address);
        if (isLoopbackOnly && !AddressParts.isLoopback(address.toString())) {
            then.accept(null, BEYOND_LOOPBACK);
        } else if (known != null) {
            then.accept(known, "");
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
                complete(host, failed(host + ": " + e));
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
            return new Result(List.of(service.addresses(host)), "");
        } catch (UnknownHostException e) {
            return failed(String.valueOf(e.getMessage()));
        } catch (RuntimeException e) { // from the application's own resolver
            return failed(host + ": " + e);
        }
    }

    private static Result failed(String why) {
        return new Result(List.of(), "its name cannot be resolved: " + why);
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
