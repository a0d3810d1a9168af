package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/**
 * Runs numbered operations on several threads, before, during and after a failover. No operation is retried.
 *
 * <p>A majority of members is always available, so no outcome may be unknown. The only acceptable failure is a conflict
 * (SQLSTATE 40001) of an operation that was in progress when the leader was deposed.
 */
final class Workload {
    private static final int THREADS = 4;
    private static final int OPERATIONS_PER_PHASE = 40;

    /** The numbers of the operations that returned, and of those that reported a conflict. */
    record Outcome(Set<Integer> acknowledged, Set<Integer> conflicts) {}

    private final IntConsumer operation;
    private final AtomicInteger started = new AtomicInteger();
    private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
    private final Map<Integer, Throwable> failures = new ConcurrentHashMap<>();
    private volatile boolean stopped;

    private Workload(IntConsumer operation) {
        this.operation = operation;
    }

    static Outcome runWithFailover(Deployment deployment, IntConsumer operation) throws InterruptedException {
        deployment.awaitHealthy();
        return new Workload(operation).run(deployment);
    }

    private Outcome run(Deployment deployment) throws InterruptedException {
        List<Thread> threads =
                Stream.generate(() -> new Thread(this::work)).limit(THREADS).toList();
        threads.forEach(Thread::start);
        int lastBeforeFailover;
        try {
            awaitMoreOperations();
            assertThat(failures).as("failures without a failover").isEmpty();
            deployment.deposeLeader();
            lastBeforeFailover = started.get();
            awaitMoreOperations();
        } finally {
            stopped = true;
            for (Thread thread : threads) {
                thread.join();
            }
        }
        failures.forEach((number, failure) -> {
            if (number > lastBeforeFailover || !sqlState(failure).equals("40001")) {
                throw new AssertionError(
                        "operation " + number + " failed; the failover came at operation " + lastBeforeFailover,
                        failure);
            }
        });
        assertThat(failures).as("conflicts").hasSizeLessThanOrEqualTo(THREADS);
        return new Outcome(Set.copyOf(acknowledged), Set.copyOf(failures.keySet()));
    }

    private void awaitMoreOperations() {
        int target = started.get() + OPERATIONS_PER_PHASE;
        await().atMost(Duration.ofMinutes(1)).until(() -> started.get() >= target);
    }

    private void work() {
        while (!stopped) {
            int number = started.incrementAndGet();
            try {
                operation.accept(number);
                acknowledged.add(number);
            } catch (RuntimeException | AssertionError e) {
                failures.put(number, e);
            }
        }
    }

    /** {@return the SQLSTATE of the first {@link SQLException} among the causes, or an empty string} */
    static String sqlState(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SQLException e) {
                return String.valueOf(e.getSQLState());
            }
        }
        return "";
    }
}
