package dev.multipaxos.runtime.node;

import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.spi.Transport;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs the event loop's turns on a transport thread, so that incoming and outgoing messages need no thread handoff.
 * This class is also a {@link Job} that runs on a second thread, the loop thread of the node or host. That thread runs
 * no turns: it only waits for the loop to end, and then performs the shutdown.
 */
public final class TransportThreadLoop implements Job {
    /** The event loop of a node or host. */
    public interface Loop extends Job {
        void turn();

        /** {@return when a turn is due even without events, on the clock of the loop} */
        long nextTickNanos();

        /** {@return whether the loop must not run another turn} */
        boolean isStopping();
    }

    /** The maximum time spent in turns before the transport gets to poll its connections. */
    private static final long BUSY_NANOS_MAX = 2_000_000;

    /** A transport may count in milliseconds, and refuse an interval of zero. */
    private static final long DELAY_NANOS_MIN = 1_000_000;

    /** The interval for checking whether the application has closed the transport. */
    private static final long POLL_SECONDS = 1;

    private final Loop loop;
    private final Mailbox<?> mailbox;
    private final Transport.Host host;
    private final TimeSource time;
    private final Runnable turns = this::turn; // allocated once, not per turn
    private final Runnable resume = this::resume;
    private final AtomicBoolean due = new AtomicBoolean(); // a turn is scheduled
    private final CountDownLatch stopped = new CountDownLatch(1);
    private volatile @Nullable Thread hostThread;
    private @Nullable Throwable thrown; // written before the latch is released
    // The following fields are owned by the transport's thread.
    private long busyNanos;
    private boolean isInTurn;
    private @Nullable Runnable cancelAlarm;
    private long alarmNanos;

    /**
     * Creates the job. Turns begin with {@link #step}.
     *
     * @param host the transport's thread
     */
    public TransportThreadLoop(Loop loop, Mailbox<?> mailbox, Transport.Host host, TimeSource time) {
        this.loop = loop;
        this.mailbox = mailbox;
        this.host = host;
        this.time = time;
    }

    @Override
    public boolean step() throws Exception {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        host.execute(() -> {
            // codecs need this class loader, which every thread of the node has
            Thread.currentThread().setContextClassLoader(loader);
            hostThread = Thread.currentThread();
        });
        mailbox.turnNowBy(this::turnWithinRead);
        mailbox.wakeBy(this::scheduleTurn);
        scheduleTurn();
        awaitEnd();
        if (thrown instanceof Error error) {
            throw error;
        } else if (thrown instanceof Exception exception) {
            throw exception;
        }
        return false;
    }

    private void awaitEnd() {
        while (stopped.getCount() > 0) {
            try {
                if (!stopped.await(POLL_SECONDS, TimeUnit.SECONDS) && host.isOver() && stopped.getCount() > 0) {
                    thrown = new IllegalStateException(
                            "the transport was closed before its node; close only the node, which closes"
                                    + " the transport");
                    return;
                }
            } catch (InterruptedException e) {
                // Interrupts are not used to stop this thread.
            }
        }
    }

    private void scheduleTurn() {
        if (!due.get() && due.compareAndSet(false, true) && stopped.getCount() > 0) {
            host.execute(turns);
        }
    }

    private void resume() {
        busyNanos = 0;
        if (due.get()) {
            turn();
        }
    }

    /** Runs a turn while the transport delivers frames. It does not wait for a poll, because one is in progress. */
    private void turnWithinRead() {
        if (Thread.currentThread().equals(hostThread) && !isInTurn) {
            busyNanos = 0;
            turn();
        }
    }

    private void turn() {
        if (busyNanos > BUSY_NANOS_MAX) {
            due.set(true); // resume() is scheduled, and runs this turn
            return;
        }
        if (stopped.getCount() == 0) {
            return;
        }
        due.set(false); // before draining the mailbox, so that a later event schedules another turn
        try {
            long startNanos = System.nanoTime();
            isInTurn = true;
            OutOfLine.run(loop::turn);
            isInTurn = false;
            setAlarm();
            busyNanos += System.nanoTime() - startNanos;
            if (busyNanos > BUSY_NANOS_MAX) {
                host.executeAfterIo(resume);
            }
        } catch (Throwable failure) { // rethrown by the waiting thread
            thrown = failure;
        }
        if (thrown != null || loop.isStopping()) {
            clearAlarm();
            stopped.countDown();
        }
    }

    /** A transport offers only a periodic timer, which is replaced whenever the time of the next turn changes. */
    private void setAlarm() {
        long nextNanos = loop.nextTickNanos();
        if (cancelAlarm == null || nextNanos != alarmNanos) {
            clearAlarm();
            alarmNanos = nextNanos;
            long delayNanos = Math.max(DELAY_NANOS_MIN, nextNanos - time.nanoTime());
            cancelAlarm = host.repeat(() -> onAlarm(nextNanos - delayNanos / 2), delayNanos);
        }
    }

    /** Ignores a call before the given time, because a transport may run a periodic task at once. */
    private void onAlarm(long earliestNanos) {
        if (time.nanoTime() - earliestNanos >= 0) {
            clearAlarm();
            turn();
        }
    }

    private void clearAlarm() {
        if (cancelAlarm != null) {
            cancelAlarm.run();
            cancelAlarm = null;
        }
    }

    @Override
    public void ended() {
        loop.ended();
    }
}
