package dev.multipaxos.compatibility;

import dev.multipaxos.locks.FencedLock;
import dev.multipaxos.locks.LockHolder;
import dev.multipaxos.locks.Locks;
import java.util.Optional;

/**
 * Holds one lock for a whole test, and repeatedly releases and acquires a second one. Only the thread of its lane uses
 * a checker.
 */
final class LockChecker {

    static final String OWNER = "a client";

    private final Locks locks;
    private final FencedLock kept;
    private FencedLock cycled;

    LockChecker(Locks locks, String lane) {
        this.locks = locks;
        kept = tryAcquire(lane + "-kept").orElseThrow();
        cycled = tryAcquire(lane + "-cycled").orElseThrow();
    }

    /** Checks that the first lock is still held and exclusive, and that the second lock's fencing token increases. */
    void check() {
        Service.checkEqual(
                "the holder of " + kept.name(),
                locks.holder(kept.name()).join(),
                Optional.of(new LockHolder(OWNER, kept.token())));
        Service.checkEqual("a second acquisition of " + kept.name(), tryAcquire(kept.name()), Optional.empty());

        long previous = cycled.token();
        Service.checkEqual("the release of " + cycled.name(), cycled.release().join(), true);
        cycled = tryAcquire(cycled.name()).orElseThrow();
        if (cycled.token() <= previous) {
            throw new IllegalStateException("the fencing token " + cycled.token() + " followed " + previous);
        }
    }

    private Optional<FencedLock> tryAcquire(String name) {
        try {
            return locks.tryAcquire(name);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
