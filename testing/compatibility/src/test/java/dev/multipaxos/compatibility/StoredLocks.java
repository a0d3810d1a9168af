package dev.multipaxos.compatibility;

import dev.multipaxos.locks.FencedLock;
import dev.multipaxos.locks.Locks;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The locks of an {@link Application}: two that the recording holds for ever, and one that each round takes. */
final class StoredLocks implements AutoCloseable {

    private final Locks locks;

    StoredLocks(Locks.Builder builder) {
        locks = builder.owner("the recorder")
                .sessionTimeout(Duration.ofMinutes(10))
                .startupDelay(Duration.ZERO)
                .start();
    }

    void hold(int number) {
        Service.checkEqual("the acquisition", tryAcquire("held" + number).isPresent(), true);
    }

    /** Acquires and releases a lock, and checks that its token exceeds those of the locks that are held. */
    void cycle() {
        FencedLock lock = tryAcquire("cycled").orElseThrow();
        for (String held : List.of("held1", "held2")) {
            locks.holder(held)
                    .join()
                    .ifPresent(holder -> Service.checkEqual("a rising token", lock.token() > holder.token(), true));
        }
        Service.checkEqual("the release", lock.release().join(), true);
    }

    List<String> state() {
        return Stream.of("held1", "held2", "cycled")
                .map(name -> "lock " + name + ": "
                        + locks.holder(name)
                                .join()
                                .map(holder -> holder.owner() + " with token " + holder.token())
                                .orElse("free"))
                .toList();
    }

    private Optional<FencedLock> tryAcquire(String name) {
        try {
            return locks.tryAcquire(name);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        locks.close();
    }
}
