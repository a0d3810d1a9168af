package dev.multipaxos.ranges;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * Runs threads that transfer money between ten accounts and check the total. The threads run until this object is
 * closed.
 */
final class Transfers implements AutoCloseable {

    static final long TOTAL = 1_000;

    private final Ranges client;
    private final Table<String, Long> accounts;
    private final Table<String, Long> counts;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<CompletableFuture<Long>> acknowledged = new ArrayList<>();
    private final AtomicLong done = new AtomicLong();
    private volatile boolean isOver;

    Transfers(Servers servers) {
        client = servers.client;
        accounts = servers.numbers("accounts");
        counts = servers.numbers("counts");
        client.transact(tx -> {
            IntStream.range(0, 10).forEach(number -> tx.put(accounts, "a" + number, TOTAL / 10));
            return true;
        });
        for (int thread = 0; thread < 3; thread++) {
            int seed = thread;
            acknowledged.add(CompletableFuture.supplyAsync(() -> run(seed), threads));
        }
    }

    private long run(int seed) {
        SplittableRandom random = new SplittableRandom(seed);
        long count = 0;
        for (; !isOver; count++) {
            String from = "a" + random.nextInt(10);
            String to = "a" + random.nextInt(10);
            client.transact(tx -> {
                tx.put(accounts, from, tx.get(accounts, from).orElseThrow() - 1);
                tx.put(accounts, to, tx.get(accounts, to).orElseThrow() + 1);
                tx.put(counts, "c" + seed, tx.get(counts, "c" + seed).orElse(0L) + 1);
                return true;
            });
            assertThat(client.<Long>view(this::total)).isEqualTo(TOTAL);
            done.incrementAndGet();
        }
        return count;
    }

    private long total(View view) {
        return view.scan(accounts).mapToLong(Table.Entry::value).sum();
    }

    /** Waits until more transfers have committed, or a thread has failed. */
    void awaitMore() {
        long enough = done.get() + 10;
        Servers.await(
                "transfers", () -> done.get() >= enough || acknowledged.stream().anyMatch(Future::isDone));
    }

    /** Stops the threads, and asserts that no call failed and that each transfer was applied exactly once. */
    @Override
    public void close() {
        isOver = true;
        threads.shutdown();
        for (int thread = 0; thread < acknowledged.size(); thread++) {
            long count = acknowledged.get(thread).join();
            assertThat(counts.get("c" + thread).orElse(0L)).isEqualTo(count);
        }
        assertThat(client.<Long>transact(this::total)).isEqualTo(TOTAL);
    }
}
