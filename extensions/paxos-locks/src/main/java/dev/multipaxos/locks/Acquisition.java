package dev.multipaxos.locks;

import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.work.WorkScope;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One caller's wait for a lock. The caller repeats the command that creates or renews its claim, until a reply names
 * that claim as the holder. Between these commands, the caller removes any holder that has timed out, and then pauses.
 * A watch on the lock ends a pause early, but correctness does not depend on the watch. Owned by the calling thread.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The callbacks only wake the calling thread.
final class Acquisition {
    private static final OneLineLog LOG = OneLineLog.of(Locks.class);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final LockChannel channel;
    private final WorkScope scope;
    private final LockSession session;
    private final StartupGuard guard;
    private final ClaimHandle claim;
    private final long timeoutNanos;
    private final long startNanos = System.nanoTime();
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile boolean isNext;
    private @Nullable Watch watch;
    private boolean hasWarned;
    // Why the caller does not have the lock yet; null if the reason is another holder.
    private @Nullable String obstacle =
            "the cluster has not responded. It needs a majority. With data from before locks"
                    + " existed, it also waits until every member has connected or is removed";

    Acquisition(
            LockChannel channel,
            WorkScope scope,
            LockSession session,
            StartupGuard guard,
            ClaimHandle claim,
            long timeoutNanos) {
        this.scope = scope;
        this.channel = channel;
        this.session = session;
        this.guard = guard;
        this.claim = claim;
        this.timeoutNanos = timeoutNanos;
    }

    /**
     * Acquires the lock. If {@code waits} is false, this method gives up as soon as a request fails or finds another
     * holder that has not timed out.
     */
    Optional<FencedLock> run(boolean waits) throws InterruptedException {
        claim.withdrawn.thenRun(wakeUps::release);
        FencedLock lock = null;
        try {
            lock = contend(waits);
            return Optional.ofNullable(lock);
        } catch (TimeoutException e) {
            // The callers of a state machine's own table have always received empty here.
            if (obstacle != null && channel instanceof GroupChannel) {
                throw new PaxosException.Unavailable(
                        "lock '" + PeerText.oneLine(claim.name) + "' may be free, but was not acquired within "
                                + TimeUnit.NANOSECONDS.toMillis(timeoutNanos) + " ms: " + obstacle);
            }
            return Optional.empty();
        } finally {
            if (watch != null) {
                watch.close();
            }
            if (lock == null) {
                claim.release();
            }
        }
    }

    private @Nullable FencedLock contend(boolean waits) throws InterruptedException, TimeoutException {
        while (true) {
            try {
                long usableNanos = await(guard.endNanos());
                isNext = false;
                long sentNanos = session.nowNanos();
                LockReply holder = await(claim.join());
                long now = session.nowNanos();
                if (isOther(holder)) {
                    obstacle = null;
                }
                if (holder.claim().equals(claim.id)) {
                    obstacle = "the startupDelay after a restore has not passed";
                    // A renewal is valid for a limited time from when it was sent. After a slow reply, too little of
                    // that time is left, so the claim is renewed again before the caller gets the lock.
                    if (now - usableNanos >= 0 && now - sentNanos < session.leaseNanos() / 2) {
                        return FencedLock.start(session, claim, holder.token(), sentNanos);
                    } else if (now - usableNanos >= 0) {
                        warnOnce("the cluster responds too slowly for a sessionTimeout of " + session.timeout());
                    }
                    pause(Math.min(usableNanos - now, session.intervalNanos()));
                } else if (isOther(await(channel.liveHolder(claim.name)))) {
                    if (!waits) {
                        return null;
                    }
                    watchHolder();
                    pause(session.intervalNanos());
                }
            } catch (ExecutionException e) {
                Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
                if (cause instanceof PaxosException.Overloaded) {
                    channel.liveHolder(claim.name); // The queue may be full of claims that have timed out.
                }
                if (!waits || !LockChannel.isTransient(cause)) {
                    throw cause instanceof RuntimeException unchecked ? unchecked : new CompletionException(cause);
                }
                scope.check(); // This throws if no retry can succeed, as on a client whose cluster was replaced.
                warnOnce(cause.toString());
                pause(RETRY_NANOS);
            }
        }
    }

    private boolean isOther(LockReply holder) {
        return holder.token() != 0 && !holder.claim().equals(claim.id);
    }

    private void warnOnce(String problem) {
        obstacle = problem;
        if (!hasWarned) {
            hasWarned = true;
            LOG.warn("retrying a request for lock '{}': {}", claim.name, problem);
        }
    }

    private void watchHolder() {
        if (watch == null) {
            watch = channel.watch(claim.name, holder -> {
                if (!isOther(holder)) {
                    wakeUp();
                }
            });
            watch.ended().whenComplete((none, failure) -> wakeUp());
        }
    }

    private void wakeUp() {
        isNext = true;
        wakeUps.release();
    }

    private <T> T await(CompletableFuture<T> future) throws InterruptedException, TimeoutException, ExecutionException {
        future.whenComplete((result, failure) -> wakeUps.release());
        do {
            sleep(Long.MAX_VALUE);
        } while (!future.isDone());
        return future.get();
    }

    private void pause(long nanos) throws InterruptedException, TimeoutException {
        long endNanos = System.nanoTime() + nanos;
        while (!isNext && endNanos - System.nanoTime() > 0) {
            sleep(endNanos - System.nanoTime());
        }
    }

    private void sleep(long nanos) throws InterruptedException, TimeoutException {
        long leftNanos = timeoutNanos - (System.nanoTime() - startNanos);
        if (leftNanos <= 0) {
            throw new TimeoutException();
        }
        wakeUps.tryAcquire(Math.min(nanos, leftNanos), TimeUnit.NANOSECONDS);
        if (claim.withdrawn.isDone()) {
            throw Locks.closedError();
        }
    }
}
