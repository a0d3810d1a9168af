package dev.multipaxos.examples.locks;

import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A distributed lock with one holder at a time. Waiters acquire it in arrival order. The lock becomes free when the
 * holder releases it, or when the holder's client is closed or has been silent for a minute.
 *
 * <p>A holder whose process was suspended may not know yet that it has lost the lock. The protected resource must
 * therefore remember the highest fencing {@link #token} that it has seen, and reject requests that carry a lower token.
 *
 * <p>This class is neither reentrant nor thread-safe, so each thread needs its own instance.
 *
 * @deprecated Use {@code Locks.acquire} of {@code paxos-locks}.
 */
@Deprecated
public final class InterProcessMutex {
    private final PaxosClient<Request, Reply> client;
    private final String name;
    private @Nullable Place place; // Null while the lock is not held.

    /**
     * Creates a handle for a lock.
     *
     * @param client a client of a cluster that runs {@link LockService}; the client may be shared
     * @param name the lock's name
     */
    public InterProcessMutex(PaxosClient<Request, Reply> client, String name) {
        this.client = client;
        this.name = "lock/" + name;
    }

    /**
     * Waits to acquire the lock.
     *
     * @param patience the maximum time to wait
     * @return whether the lock was acquired
     * @throws IllegalStateException if this instance already holds the lock
     * @throws InterruptedException if the thread is interrupted, in which case the lock is not held
     * @throws java.util.concurrent.CompletionException if the client rejects the request or is closed
     */
    public boolean acquire(Duration patience) throws InterruptedException {
        if (place != null) {
            throw new IllegalStateException(name + " is held by this object already: release it first");
        }
        WaitDeadline left = new WaitDeadline(patience);
        do {
            Place next = new Place(client, name);
            try {
                if (left.await(next.turn(), false)) {
                    place = next;
                    return true;
                }
            } finally {
                if (place == null) {
                    next.close();
                }
            }
        } while (!left.isOver()); // Retry if the session ended during the wait.
        return false;
    }

    /** {@return whether this instance holds the lock, as confirmed by the cluster within the last 10 s} */
    public boolean isHeld() {
        return place != null && place.isFirst();
    }

    /**
     * Returns the fencing token.
     *
     * @return a number that is higher than the token of every earlier holder, or 0 if {@link #isHeld} is false
     * @throws IllegalStateException if the lock was not acquired
     */
    public long token() {
        return held().token();
    }

    /**
     * Releases the lock without blocking.
     *
     * @return a future that completes with true if the lock was still held. It completes with false if the client's
     *     session had already ended. In that case, another client may have held the lock in the meantime
     * @throws IllegalStateException if the lock was not acquired
     */
    public CompletableFuture<Boolean> release() {
        Place held = held();
        place = null;
        return held.leave();
    }

    private Place held() {
        if (place == null) {
            throw new IllegalStateException(name + " is not held: acquire it first");
        }
        return place;
    }
}
