package dev.multipaxos.work;

import dev.multipaxos.PaxosException;
import dev.multipaxos.util.CallOrigin;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.Threads;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The background work of one node, host or client, which closes that work and waits for it. The Spring starter also
 * pauses the work while the application is incomplete. Thread-safe, and only {@link #await} blocks.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The callback cannot fail.
public final class WorkOwner {
    private static final OneLineLog LOG = OneLineLog.of(WorkOwner.class);

    /** The maximum total time for which application code can delay the shutdown of a node, host or client. */
    public static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    /** The time for the last writes of the work, after its code has returned. A cluster may have no majority. */
    public static final Duration WRITE_TIMEOUT = Duration.ofSeconds(1);

    private static final long POLL_NANOS = 5_000_000;

    // The work that has not ended, without the work that belongs to a term.
    private final Set<Supervisor> registrations = ConcurrentHashMap.newKeySet();
    // The threads that are running work, each with the registration to which that work belongs.
    private final Map<Thread, Supervisor> running = new ConcurrentHashMap<>();
    private final Map<Object, CommandHold> holds = new ConcurrentHashMap<>(); // by WorkScope.groupKey
    private final LongWaits longWaits = new LongWaits();
    private volatile CompletableFuture<Void> resumed = CompletableFuture.completedFuture(null);
    private volatile @Nullable PaxosException closed;

    void adopt(Supervisor work) {
        registrations.add(work);
        work.ended().whenComplete((nothing, failure) -> registrations.remove(work));
        PaxosException why = closed;
        if (why != null) {
            work.shutDown(why);
        }
    }

    /** Runs a piece of work on the calling thread, so that {@link #await} waits for it. */
    void run(Supervisor registration, Runnable code) {
        Thread thread = Thread.currentThread();
        boolean isOutermost = running.putIfAbsent(thread, registration) == null;
        try {
            CallOrigin.WORK.run(code);
        } finally {
            if (isOutermost) {
                running.remove(thread);
            }
        }
    }

    public LongWaits longWaits() {
        return longWaits;
    }

    // ---- subscriptions

    /** Holds back a group's later commands until the opening ends. {@code hurry} is called if commands are waiting. */
    public CommandHold.Opening beginOpening(Object group, Runnable hurry) {
        CommandHold.Opening[] opening = new CommandHold.Opening[1];
        holds.compute(group, (key, existing) -> {
            CommandHold hold = existing == null ? new CommandHold() : existing;
            opening[0] = hold.begin(hurry, () -> holds.computeIfPresent(key, (_, now) -> now.isEmpty() ? null : now));
            return hold;
        });
        return opening[0];
    }

    /** {@return what a command to the group must be offered to; null if no cursor is being created} */
    public @Nullable CommandHold holdOf(Object group) {
        return holds.isEmpty() ? null : holds.get(group);
    }

    // ---- pauses

    /** Makes work wait before it next calls the application. */
    public synchronized void pause() {
        resumed = resumed.isDone() ? new CompletableFuture<>() : resumed;
    }

    public void resume() {
        resumed.complete(null);
    }

    CompletableFuture<Void> resumed() {
        return resumed;
    }

    // ---- the end

    /** Closes the present work, as if the application had closed each registration. */
    public void closeRegistrations() {
        registrations.forEach(Supervisor::close);
    }

    /** Closes all present and future work. Its futures fail with the given reason. */
    public void close(PaxosException why) {
        closed = why;
        registrations.forEach(work -> work.shutDown(why));
    }

    /**
     * Waits until the closed work has returned and has finished its writes. An interrupt is deferred. Nobody waits for
     * work that is itself closing its owner, or has called {@link System#exit}, which may be waiting for this thread.
     *
     * @return the nanoseconds that are left of {@link #CLOSE_TIMEOUT}
     */
    public long await() {
        excuse(Thread.currentThread());
        boolean wasInterrupted = false;
        long endNanos = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
        long returnedNanos = System.nanoTime();
        while (!running.isEmpty() || registrations.stream().anyMatch(Supervisor::isStopped)) {
            long nowNanos = System.nanoTime();
            returnedNanos = running.isEmpty() ? returnedNanos : nowNanos;
            if (nowNanos - endNanos >= 0 || nowNanos - returnedNanos >= WRITE_TIMEOUT.toNanos()) {
                abandon();
                break;
            }
            wasInterrupted |= Thread.interrupted();
            LockSupport.parkNanos(POLL_NANOS);
            running.keySet().stream().filter(Threads::isExiting).forEach(this::excuse);
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
        return Math.max(0, endNanos - System.nanoTime());
    }

    private void excuse(Thread thread) {
        Supervisor registration = running.remove(thread);
        if (registration != null) {
            registrations.remove(registration);
        }
    }

    /** Logs the work that has not finished. A second {@link #await} does not wait for it again. */
    private void abandon() {
        for (Thread thread : List.copyOf(running.keySet())) {
            Throwable where = new Throwable("the stack of " + thread.getName());
            where.setStackTrace(thread.getStackTrace());
            LOG.warn("the shutdown continues although {} has not returned", running.get(thread), where);
            excuse(thread);
        }
        for (Supervisor work : List.copyOf(registrations)) {
            if (work.isStopped()) {
                LOG.info("the shutdown continues although the cluster has not confirmed the last write of {}", work);
                registrations.remove(work);
            }
        }
    }
}
