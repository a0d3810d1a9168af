package dev.multipaxos.transport.netty;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A client's event loop as the application's threads see it: they wake it for their calls, and end it. Any thread. */
final class ClientThread {

    /** What the loop does. */
    interface Work {
        void start();

        /** Sends whatever can be sent now. */
        void flush();

        /** Ends the calls whose deadline has passed. It may be called in place of the loop. */
        void expire();

        /** Fails what is open, and what still comes. It may be called in place of the loop. */
        void endAll();

        /** Fails what is open and ends all sessions. {@code done} runs when that was answered, or cannot be. */
        void close(Runnable done);

        void hangUp();
    }

    private static final Logger LOG = LoggerFactory.getLogger(PaxosClient.class);
    private static final long LAST_WORDS_MILLIS_MAX = 500;
    private static final long LOOK_MILLIS = 50;

    private final @Nullable Certificates certificates;
    private final EventLoops loops;
    private final Resolver resolver;
    private final Callbacks callbacks;
    private final Work work;
    private final Runnable handOver;
    private final Runnable failSubmitted;
    private final AtomicBoolean handOverPending = new AtomicBoolean();
    private volatile boolean closed;

    /** {@code handOver} gives the work all that was submitted; {@code failSubmitted} fails it, on any thread. */
    ClientThread(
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

    void start() {
        if (certificates != null) {
            certificates.begin(() -> 0);
        }
        callbacks.loop().execute(work::start);
    }

    boolean isClosed() {
        return closed;
    }

    /** Something was submitted. */
    void wake() {
        if (!handOverPending.get() && handOverPending.compareAndSet(false, true)) {
            try {
                callbacks.loop().execute(this::onSubmitted);
            } catch (RejectedExecutionException e) { // closed meanwhile
                failSubmitted.run();
            }
        } else if (closed) {
            failSubmitted.run();
        }
    }

    /** Gives the event loop all that was submitted. Whatever comes while it sends leaves with the next. */
    private void onSubmitted() {
        handOverPending.set(false);
        handOver.run();
        work.flush();
        callbacks.watch();
        callbacks.run();
    }

    /** The loop is in a callback, which may wait for any of the calls. */
    void endInPlaceOfLoop(boolean all) {
        handOver.run();
        if (all) {
            work.endAll();
        } else {
            work.expire();
        }
    }

    /** Does what {@link PaxosClient#close} says. */
    void close() {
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
            CountDownLatch lastWords = new CountDownLatch(1);
            callbacks.loop().execute(() -> {
                handOver.run();
                work.close(lastWords::countDown);
                callbacks.run();
            });
            if (!awaitLastWords(lastWords)) {
                LOG.debug("the end of the session was not answered; it will expire by itself");
            }
            callbacks.loop().execute(work::hangUp);
            resolver.close();
            callbacks.close(loops::close);
            if (certificates != null) {
                certificates.close();
            }
            failSubmitted.run();
        }
    }

    private boolean awaitLastWords(CountDownLatch lastWords) {
        try {
            for (long waited = 0; waited < LAST_WORDS_MILLIS_MAX; waited += LOOK_MILLIS) {
                if (lastWords.await(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
                    return true;
                }
                callbacks.endInPlaceOfLoop(() -> endInPlaceOfLoop(true));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // nothing more is waited for than the threads
        }
        return false;
    }
}
