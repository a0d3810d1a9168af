package dev.multipaxos.examples.kv.demo;

import dev.multipaxos.PaxosException;
import dev.multipaxos.examples.kv.KvAnswer;
import dev.multipaxos.examples.kv.KvCodec;
import dev.multipaxos.examples.kv.KvCommand;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs several clients that propose the writes of a {@link Workload}. Each client has its own thread and keeps many
 * writes outstanding. A write that definitely had no effect is retried. A write that may have been applied is recorded
 * as unknown and is not retried.
 */
public final class Load implements AutoCloseable {
    private static final long PAUSE_NANOS = 1_000_000;

    private final Workload workload;
    private final Ledger ledger;
    private final Meter meter;
    private final List<PaxosClient<KvCommand, KvAnswer>> clients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final ConcurrentLinkedQueue<Integer> again = new ConcurrentLinkedQueue<>();
    private final AtomicInteger next = new AtomicInteger();
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile boolean stopped;

    /**
     * Starts the clients.
     *
     * @param servers the addresses of the servers
     * @param workload the writes to propose
     * @param ledger records the outcome of each write
     * @param meter records the latencies
     * @param count the number of clients
     * @param outstanding the maximum number of outstanding writes per client
     * @param deadline the timeout of one write
     */
    public Load(
            List<String> servers,
            Workload workload,
            Ledger ledger,
            Meter meter,
            int count,
            int outstanding,
            Duration deadline) {
        this.workload = workload;
        this.ledger = ledger;
        this.meter = meter;
        for (int i = 1; i <= count; i++) {
            PaxosClient<KvCommand, KvAnswer> client = PaxosClient.builder(KvCodec.commands(), KvCodec.answers())
                    .servers(servers.toArray(String[]::new))
                    .deadline(deadline)
                    .start();
            clients.add(client);
            Thread thread = new Thread(() -> run(client, new Semaphore(outstanding)), "kv-load-" + i);
            thread.setDaemon(true);
            threads.add(thread);
        }
        threads.forEach(Thread::start);
    }

    /** {@return whether all writes have completed, or the load was stopped and no write is outstanding} */
    public boolean isDone() {
        Throwable cause = failure.get();
        if (cause != null) {
            throw new IllegalStateException("the load has failed: " + cause.getMessage(), cause);
        }
        return threads.stream().noneMatch(Thread::isAlive);
    }

    /** {@return the number of writes that have been started; these are always the first writes of the workload} */
    public int begun() {
        return Math.min(next.get(), workload.size());
    }

    /** Stops proposing new writes. Outstanding writes continue until they complete or time out. */
    public void stop() {
        stopped = true;
    }

    private void run(PaxosClient<KvCommand, KvAnswer> client, Semaphore permits) {
        int all = permits.availablePermits();
        try {
            while (failure.get() == null) {
                Integer index = nextIndex();
                if (index == null) {
                    if (stopped || (open.get() == 0 && again.isEmpty())) {
                        break;
                    }
                    LockSupport.parkNanos(PAUSE_NANOS); // Another client's write may still be queued for a retry.
                    continue;
                }
                permits.acquire();
                propose(client, index, permits);
            }
            permits.acquire(all);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
        }
    }

    private @Nullable Integer nextIndex() {
        if (stopped) {
            return null;
        }
        // Count the write as outstanding before dequeuing it. Otherwise another client could see no remaining work and
        // exit early.
        open.incrementAndGet();
        Integer index = again.poll();
        if (index == null && next.get() < workload.size()) {
            int fresh = next.getAndIncrement();
            index = fresh < workload.size() ? fresh : null;
        }
        if (index == null) {
            open.decrementAndGet();
        }
        return index;
    }

    private void propose(PaxosClient<KvCommand, KvAnswer> client, int index, Semaphore permits) {
        long begun = System.nanoTime();
        var proposed = client.propose(workload.write(index));
        boolean refusedAtOnce = proposed.isCompletedExceptionally();
        var unused = proposed.whenComplete((answer, thrown) -> {
            try {
                note(index, answer, thrown, System.nanoTime() - begun);
            } catch (RuntimeException | Error e) {
                failure.compareAndSet(null, e);
            } finally {
                open.decrementAndGet();
                permits.release();
            }
        });
        if (refusedAtOnce) {
            LockSupport.parkNanos(PAUSE_NANOS); // A queue is full, so let it drain.
        }
    }

    private void note(int index, @Nullable KvAnswer answer, @Nullable Throwable thrown, long nanos) {
        if (thrown == null) {
            if (!(answer instanceof KvAnswer.Written)) {
                throw new IllegalStateException("unexpected response to write " + index + ": " + answer);
            }
            meter.acknowledged(nanos);
            ledger.note(index, Ledger.WriteOutcome.ACKNOWLEDGED);
            return;
        }
        Throwable cause =
                thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
        if (!(cause instanceof PaxosException known)) {
            throw new IllegalStateException("write " + index + " failed with an undocumented exception", cause);
        }
        if (known.mayHaveBeenApplied()) {
            ledger.note(index, Ledger.WriteOutcome.UNKNOWN);
        } else {
            again.add(index);
        }
    }

    /** Stops the load, waits briefly for outstanding writes, and closes the clients. */
    @Override
    public void close() {
        stop();
        try {
            for (Thread thread : threads) {
                thread.join(TimeUnit.SECONDS.toMillis(1));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        clients.forEach(PaxosClient::close);
    }
}
