package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for conditions in the tests of the guide. */
final class Waits {
    private static final Duration LONG = Duration.ofSeconds(30);

    private Waits() {}

    /**
     * Waits until an initial member may vote. Commands can be executed before all members may vote, so a test must call
     * this before it stops a member.
     */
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
