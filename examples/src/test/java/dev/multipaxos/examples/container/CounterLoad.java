package dev.multipaxos.examples.container;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.transport.netty.PaxosClient;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs a thread that keeps incrementing the replicated counter. That thread is the only writer, so the results must be
 * 1, 2, 3 and so on. A lost write repeats a number, and a write that is applied twice skips one.
 */
final class CounterLoad implements AutoCloseable {
    private static final long PAUSE_MILLIS = 100;

    private final AtomicLong acknowledged = new AtomicLong();
    private final FutureTask<Long> task;
    private volatile boolean isFinishing;

    CounterLoad(PaxosClient<Long, Long> client) {
        task = new FutureTask<>(() -> write(client));
        new Thread(task, "counter-load").start();
    }

    private long write(PaxosClient<Long, Long> client) throws InterruptedException, ExecutionException {
        while (!isFinishing) {
            assertThat(client.propose(1L).get()).as("the counter").isEqualTo(acknowledged.get() + 1);
            acknowledged.incrementAndGet();
            Thread.sleep(PAUSE_MILLIS);
        }
        return acknowledged.get();
    }

    /** Returns the number of acknowledged writes, or throws if a write has failed or had the wrong result. */
    long acknowledged() throws InterruptedException, ExecutionException {
        return task.isDone() ? task.get() : acknowledged.get();
    }

    /** Waits for the last write, and returns the number of acknowledged writes. */
    long finish() throws InterruptedException, ExecutionException {
        isFinishing = true;
        return task.get();
    }

    @Override
    public void close() {
        task.cancel(true);
    }
}
