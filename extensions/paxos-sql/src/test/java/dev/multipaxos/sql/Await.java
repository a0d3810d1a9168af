package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;

/** Waits for a condition that another thread brings about. */
final class Await {
    private static final Duration LONG = Duration.ofSeconds(30);

    private Await() {}

    static void until(String description, Callable<Boolean> condition) throws Exception {
        until(description, LONG, condition);
    }

    static void until(String description, Duration limit, Callable<Boolean> condition) throws Exception {
        long begunNanos = System.nanoTime();
        while (!condition.call()) {
            assertThat(Duration.ofNanos(System.nanoTime() - begunNanos))
                    .as("time spent waiting until %s", description)
                    .isLessThan(limit);
            LockSupport.parkNanos(1_000_000);
        }
    }
}
