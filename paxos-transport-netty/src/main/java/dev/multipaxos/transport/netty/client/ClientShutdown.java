package dev.multipaxos.transport.netty.client;

import dev.multipaxos.util.GuardedFuture;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.Threads;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the threads of a closed client. The wait is bounded while a thread runs application code. This class does
 * not wait at all for a thread that has called {@link System#exit}. Such a wait would deadlock if a shutdown hook
 * closes the client, because {@code exit} waits for the hook.
 */
final class ClientShutdown {
    private static final OneLineLog LOG = OneLineLog.of(ClientShutdown.class);

    private static final long POLL_MILLIS = 50;

    /**
     * If a thread has not started after this time, the system lacked the resources for it, and the thread will never
     * start.
     */
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final List<String> NOT_THE_APPLICATION = List.of(
            "java.", "jdk.", "sun.", "io.netty.", "dev.multipaxos.transport.netty.", GuardedFuture.class.getName());

    private long remainingNanos;

    /** Creates a shutdown that waits at most the given time for application code. */
    ClientShutdown(long timeoutNanos) {
        remainingNanos = timeoutNanos;
    }

    /**
     * Waits until a thread has terminated.
     *
     * @param thread the thread to wait for
     * @param called the thread on which application code might be running. Such code can keep {@code thread} from
     *     terminating
     */
    void await(Thread thread, Thread called) {
        boolean interrupted = false;
        long startNanos = System.nanoTime();
        long looked = startNanos;
        while (thread.getState() != Thread.State.TERMINATED && !Threads.isExiting(called)) {
            if (thread.getState() == Thread.State.NEW) {
                if (System.nanoTime() - startNanos > START_NANOS) {
                    break;
                }
                LockSupport.parkNanos(1_000_000);
            }
            try {
                thread.join(remainingNanos > 0 ? POLL_MILLIS : 1); // There may be many threads to wait for.
            } catch (InterruptedException e) {
                interrupted = true; // the interrupt status is restored at the end
            }
            long now = System.nanoTime();
            StackTraceElement where = application(called);
            if (where != null) {
                remainingNanos -= now - looked;
                if (remainingNanos <= 0) {
                    LOG.warn(
                            "closing the client without waiting any longer for its thread {}, which is in"
                                    + " the application's code at {}",
                            called.getName(),
                            where);
                    break;
                }
            }
            looked = now;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static @Nullable StackTraceElement application(Thread thread) {
        for (StackTraceElement frame : thread.getStackTrace()) {
            if (NOT_THE_APPLICATION.stream().noneMatch(frame.getClassName()::startsWith)) {
                return frame;
            }
        }
        return null;
    }
}
