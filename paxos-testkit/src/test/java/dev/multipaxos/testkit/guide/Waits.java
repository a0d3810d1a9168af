package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** What the tests of the guide wait for. */
final class Waits {
    private static final Duration LONG = Duration.ofSeconds(30);

    private Waits() {}

    /** Waits until a founder may vote. Commands are executed before all may, and none may leave before that. */
    static void awaitFounded(PaxosNode<?, ?> founder) {
        await(() -> founder.status().membership().awaitedFounders().isEmpty());
    }

    static void await(BooleanSupplier condition) {
        long begunNanos = System.nanoTime();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - begunNanos).as("waited too long").isLessThan(LONG.toNanos());
            LockSupport.parkNanos(1_000_000);
        }
    }
}
