package dev.multipaxos.transport.netty.io;

import dev.multipaxos.util.Threads;
import io.netty.channel.EventLoop;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves host names on a dedicated thread. The system's lookup is a blocking call that takes many seconds if a name
 * server is down, so it must not run on an event loop. The thread exits after an idle period. Each caller has at most
 * one lookup queued.
 */
public final class Resolver implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Resolver.class);
    private static final long IDLE_SECONDS = 5;
    private static final long LAST_LOOKUP_SECONDS_MAX = 30;

    private final ThreadPoolExecutor lookups;
    private volatile @Nullable Thread worker; // the most recent thread; null before the first lookup

    public Resolver(String threadName) {
        lookups = new ThreadPoolExecutor(1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
            Thread thread = new Thread(task, threadName);
            worker = thread;
            thread.setDaemon(true);
            return thread;
        });
        lookups.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy()); // only after close
        lookups.allowCoreThreadTimeOut(true);
    }

    /**
     * Resolves a name. A literal address needs no lookup.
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
        if (NetUtil.isValidIpV4Address(address.host()) || NetUtil.isValidIpV6Address(address.host())) {
            lookUp(address, attempt, then);
            return;
        }
        lookups.execute(() ->
                lookUp(address, attempt, (found, error) -> loop.execute(() -> then.accept(found, error))));
    }

    private static void lookUp(
            HostPort address,
            int attempt,
            BiConsumer<@Nullable InetSocketAddress, @Nullable UnknownHostException> then) {
        InetAddress[] found;
        try {
            found = InetAddress.getAllByName(address.host());
        } catch (UnknownHostException e) {
            then.accept(null, e);
            return;
        } catch (RuntimeException e) { // from a security manager or the application's own resolver
            UnknownHostException failed = new UnknownHostException(address.host() + ": " + e);
            failed.initCause(e);
            then.accept(null, failed);
            return;
        }
        then.accept(new InetSocketAddress(found[Math.floorMod(attempt, found.length)], address.port()), null);
    }

    /** Drops the queued lookups and waits for the running lookup, which cannot be cancelled. */
    @Override
    public void close() {
        lookups.shutdownNow();
        Thread last = worker;
        if (!EventLoops.awaitTermination(lookups, LAST_LOOKUP_SECONDS_MAX)) {
            LOG.warn("a name lookup is still blocked after {} s; abandoning its thread", LAST_LOOKUP_SECONDS_MAX);
        } else if (last != null) {
            Threads.join(last); // a terminated executor's thread may still be exiting
        }
    }
}
