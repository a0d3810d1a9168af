package dev.multipaxos.locks;

import dev.multipaxos.util.Completions;
import dev.multipaxos.util.OneLineLog;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * An acquired lock. It is renewed in the background until it is released or lost. Always close it, even if it was lost.
 * The lock belongs to no thread, and all methods are thread-safe and do not block.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The callbacks handle all outcomes.
public final class FencedLock implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(Locks.class);

    private final LockSession session;
    private final ClaimHandle claim;
    private final long token;
    private final CompletableFuture<String> lost = new CompletableFuture<>();
    private volatile boolean isResigning;
    private final Object monitor = new Object(); // Guards the following fields.
    private long confirmedNanos; // When the last confirmed renewal was sent.
    private boolean isRenewing;
    private boolean hasEnded;
    private String lastFailure = "";
    private @Nullable Future<?> timer;

    private FencedLock(LockSession session, ClaimHandle claim, long token, long confirmedNanos) {
        this.session = session;
        this.claim = claim;
        this.token = token;
        this.confirmedNanos = confirmedNanos;
    }

    static FencedLock start(LockSession session, ClaimHandle claim, long token, long confirmedNanos) {
        FencedLock lock = new FencedLock(session, claim, token, confirmedNanos);
        lock.scheduleTick();
        claim.withdrawn.thenRun(lock::onWithdrawn);
        return lock;
    }

    /** {@return the lock's name} */
    public String name() {
        return claim.name;
    }

    /**
     * {@return the fencing token, which is higher than that of every earlier holder} The token never changes. After a
     * cluster is restored from a backup, tokens keep increasing only under the conditions in {@code
     * docs/guide/locks.md}.
     */
    public long token() {
        return token;
    }

    /**
     * {@return whether the lock is still held} The result becomes false before another caller can acquire the lock, and
     * then stays false. Each call reads the monotonic clock, so the result is correct even right after a process pause.
     * The task of an election also gets false once the election is closed.
     */
    public boolean isHeld() {
        return isValid() && !isResigning;
    }

    /** Makes {@link #isHeld} false. The lock is still renewed until it is released. */
    void resign() {
        isResigning = true;
    }

    private boolean isValid() {
        synchronized (monitor) {
            if (!hasEnded && leftNanos() <= 0) {
                lose("the cluster confirmed no renewal for three quarters of the sessionTimeout of "
                        + session.timeout().toMillis() + " ms" + lastFailure);
            }
            return !hasEnded;
        }
    }

    /**
     * {@return a future that completes with the reason when the lock is lost} It never completes if the lock is
     * released first. It completes on a thread of its own, so its callbacks cannot delay other locks.
     */
    public CompletableFuture<String> lost() {
        return lost.copy();
    }

    /**
     * Releases the lock. The request is retried in the background, and further calls have no effect.
     *
     * @return a future that completes with true when the cluster has confirmed the release, or with false if the lock
     *     is left to time out
     */
    public CompletableFuture<Boolean> release() {
        end();
        claim.release();
        return claim.removed.copy();
    }

    /** Releases the lock without waiting for the cluster. */
    @Override
    public void close() {
        release();
    }

    private long leftNanos() {
        return session.leaseNanos() - (session.nowNanos() - confirmedNanos);
    }

    private void scheduleTick() {
        synchronized (monitor) {
            timer = session.schedule(Math.min(session.intervalNanos(), leftNanos()), this::tick);
        }
    }

    private void tick() {
        synchronized (monitor) {
            if (!isValid()) {
                return;
            }
            scheduleTick();
            if (isRenewing) {
                return;
            }
            isRenewing = true;
        }
        long sentNanos = session.nowNanos();
        claim.renew().whenComplete((holder, failure) -> {
            synchronized (monitor) {
                isRenewing = false;
                if (failure != null) {
                    lastFailure = "; the last attempt failed with " + Completions.unwrap(failure);
                } else if (!holder.claim().equals(claim.id) || holder.token() != token) {
                    lose("the cluster no longer lists this holder");
                } else if (isValid()) {
                    confirmedNanos = sentNanos;
                    lastFailure = "";
                }
            }
        });
    }

    /** Closing the locks releases thousands at once, and is no cause for a warning. */
    private void onWithdrawn() {
        if (end()) {
            Thread.startVirtualThread(() -> lost.complete("its Locks instance was closed"));
        }
    }

    /**
     * Reports that the lock is lost. No release is sent to the cluster, so that the next caller gets the lock only
     * after the rest of the session timeout. The application needs that time to stop its work.
     */
    private void lose(String reason) {
        if (end()) {
            LockSession.daemon("paxos-locks-lost", () -> {
                        LOG.warn("lost lock '{}' with token {}: {}", claim.name, token, reason);
                        lost.complete(reason);
                    })
                    .start();
        }
    }

    /** {@return whether this call ended the lock} */
    private boolean end() {
        synchronized (monitor) {
            boolean wasHeld = !hasEnded;
            hasEnded = true;
            if (timer != null) {
                timer.cancel(false);
            }
            return wasHeld;
        }
    }
}
