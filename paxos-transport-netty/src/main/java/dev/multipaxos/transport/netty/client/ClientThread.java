package dev.multipaxos.transport.netty.client;

import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.tls.Certificates;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets application threads wake a client's event loop when there are new calls, and lets them shut the loop down.
 * Thread-safe.
 */
public final class ClientThread {

    /** The operations that the event loop runs. */
    public interface Work {
        void start();

        /** Sends all calls that can be sent now. */
        void flush();

        /** Fails the calls whose deadline has passed. Another thread may call this on behalf of the loop. */
        void expire();

        /** Fails all pending and future calls. Another thread may call this on behalf of the loop. */
        void endAll();

        /**
         * Fails the pending calls and closes all sessions. {@code done} runs when the servers have responded, or when
         * no response is possible.
         */
        void close(Runnable done);

        void disconnect();
    }

    private static final Logger LOG = LoggerFactory.getLogger("dev.multipaxos.transport.netty.PaxosClient");
    private static final long SESSION_CLOSE_MILLIS_MAX = 500;
    private static final long POLL_MILLIS = 50;

    private final @Nullable Certificates certificates;
    private final EventLoops loops;
    private final Resolver resolver;
    private final Callbacks callbacks;
    private final Work work;
    private final Runnable handOver;
    private final Runnable failSubmitted;
    private final AtomicBoolean handOverPending = new AtomicBoolean();
    private volatile boolean closed;

    /**
     * Creates the wrapper. {@code handOver} passes all submitted calls to {@code work}. {@code failSubmitted} fails all
     * submitted calls, and may run on any thread.
     */
    public ClientThread(
            ClientSettings settings,
            EventLoops loops,
            Resolver resolver,
            Callbacks callbacks,
            Work work,
            Runnable handOver,
            Runnable failSubmitted) {
        this.certificates = settings.certificates();
        this.loops = loops;
        this.resolver = resolver;
        this.callbacks = callbacks;
        this.work = work;
        this.handOver = handOver;
        this.failSubmitted = failSubmitted;
    }

    public void start() {
        if (certificates != null) {
            certificates.begin(() -> 0);
        }
        callbacks.loop().execute(work::start);
    }

    public boolean isClosed() {
        return closed;
    }

    /** Wakes the event loop after a call was submitted. */
    public void wake() {
        if (!handOverPending.get() && handOverPending.compareAndSet(false, true)) {
            try {
                callbacks.loop().execute(this::onSubmitted);
            } catch (RejectedExecutionException e) { // the client was closed concurrently
                failSubmitted.run();
            }
        } else if (closed) {
            failSubmitted.run();
        }
    }

    /** Passes all submitted calls to the event loop. Calls submitted during the flush are sent by the next flush. */
    private void onSubmitted() {
        handOverPending.set(false);
        handOver.run();
        work.flush();
        callbacks.watch();
        callbacks.run();
    }

    /**
     * Fails calls on behalf of the event loop while the loop is in a callback. That callback may be waiting for one of
     * these calls.
     */
    public void endInPlaceOfLoop(boolean all) {
        handOver.run();
        if (all) {
            work.endAll();
        } else {
            work.expire();
        }
    }

    /** Implements {@link PaxosClient#close}. */
    public void close() {
        if (callbacks.isOnThread()) {
            Thread elsewhere = new Thread(this::close, "paxos-client-close");
            elsewhere.setDaemon(true);
            elsewhere.start();
            return;
        }
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            CountDownLatch sessionsClosed = new CountDownLatch(1);
            callbacks.loop().execute(() -> {
                handOver.run();
                work.close(sessionsClosed::countDown);
                callbacks.run();
            });
            if (!awaitSessionsClosed(sessionsClosed)) {
                LOG.debug("no response to the request to close the session; the session will expire");
            }
            callbacks.loop().execute(work::disconnect);
            resolver.close();
            callbacks.close(loops::close);
            if (certificates != null) {
                certificates.close();
            }
            failSubmitted.run();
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
