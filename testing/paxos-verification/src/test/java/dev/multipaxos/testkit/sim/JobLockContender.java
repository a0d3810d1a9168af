package dev.multipaxos.testkit.sim;

import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Acquires one lock again and again. The contender makes the requests that {@code Locks} makes, but needs no thread.
 * It usually releases the lock, but sometimes falls silent, so that its claim must expire.
 */
final class JobLockContender {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final String LOCK = "printer";

    private final LongSupplier nanos;
    private final SplittableRandom random;
    private UUID claim;
    private long token; // 0 until the claim has become the holder
    private long heldUntilNanos;

    JobLockContender(LongSupplier nanos, SplittableRandom random) {
        this.nanos = nanos;
        this.random = random;
        this.claim = newClaim();
    }

    private UUID newClaim() {
        return new UUID(random.nextLong(), random.nextLong());
    }

    /** {@return the fencing token while the contender may use the lock; otherwise 0} */
    long heldToken() {
        return nanos.getAsLong() < heldUntilNanos ? token : 0;
    }

    /** Joins the queue, renews the claim, or gives the lock up. */
    void step(JobProcess at) {
        if (token != 0 && (heldToken() == 0 || random.nextInt(8) == 0)) {
            if (random.nextInt(4) > 0) {
                send(at, LockRequest.of(Kind.RELEASE, LOCK, claim), reply -> {});
            }
            claim = newClaim();
            token = 0;
        }
        UUID renewed = claim;
        long untilNanos = nanos.getAsLong() + TIMEOUT.toNanos() * 3 / 4;
        send(at, new LockRequest(token == 0 ? Kind.JOIN : Kind.RENEW, LOCK, claim, TIMEOUT.toMillis(), ""), holder -> {
            if (!holder.claim().equals(renewed)) {
                expireIfSilent(at);
            } else if (renewed.equals(claim) && (token == 0 || token == holder.token())) {
                heldUntilNanos = token == 0 ? untilNanos : Math.max(heldUntilNanos, untilNanos);
                token = holder.token();
            }
        });
    }

    private void expireIfSilent(JobProcess at) {
        send(at, LockRequest.of(Kind.INSPECT, LOCK), holder -> {
            if (holder.number() > 0) {
                send(at, new LockRequest(Kind.EXPIRE, LOCK, holder.claim(), holder.number(), ""), reply -> {});
            }
        });
    }

    /** Sends a request. A failure is ignored, because the next step repeats the request. */
    private static void send(JobProcess at, LockRequest request, Consumer<LockReply> then) {
        if (at.replica() != null) {
            CompletableFuture<?> unused = at.lock(request).thenAccept(then);
        }
    }
}
