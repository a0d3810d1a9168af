package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Helper methods that let the tests of the guide's examples wait for a condition. */
final class Waits {
    private static final Duration LONG = Duration.ofSeconds(30);

    private Waits() {}

    /**
     * Waits until the given initial member is allowed to vote. A new cluster can execute commands before all of its
     * members are allowed to vote, so a test must call this method before it stops a member.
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
