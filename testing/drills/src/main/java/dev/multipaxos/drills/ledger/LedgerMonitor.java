package dev.multipaxos.drills.ledger;

import dev.multipaxos.PaxosException;
import dev.multipaxos.drills.ledger.Tally.Step;
import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.RangesException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs three periodic tasks. The first sums the accounts in a view (a consistent snapshot of all ranges), the second
 * polls the status of the ranges, and the third prints a line of progress. Each task has its own thread, so that the
 * output continues while a range has no leader. Thread-safe.
 */
final class LedgerMonitor implements AutoCloseable {
    private static final long PAUSE_MILLIS = 400;

    private final Ranges client;
    private final Books books;
    private final Processes processes;
    private final PrintWriter out;
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(3);
    private final AtomicLong views = new AtomicLong();
    private final AtomicReference<Books.@Nullable Total> unprinted = new AtomicReference<>();
    private volatile long startNanos;
    private volatile List<RangeStatus> ranges = List.of();
    private volatile @Nullable RuntimeException failure;
    private long printedTransfers; // Owned by the printing thread.

    LedgerMonitor(Ranges client, Books books, Processes processes, PrintWriter out) {
        this.client = client;
        this.books = books;
        this.processes = processes;
        this.out = out;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // check() reports the tasks' failures.
    void start() {
        startNanos = System.nanoTime();
        threads.scheduleWithFixedDelay(() -> attempt(this::addUp), 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        threads.scheduleWithFixedDelay(() -> attempt(this::pollRanges), 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        int seconds = processes.setup().isOnDisk() ? 5 : 1;
        threads.scheduleAtFixedRate(() -> attempt(this::print), seconds, seconds, TimeUnit.SECONDS);
    }

    private void attempt(Runnable step) {
        try {
            step.run();
        } catch (PaxosException | RangesException e) {
            if (!threads.isShutdown()) {
                out.println("       no response, retrying: " + e.getMessage());
            }
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    private void addUp() {
        Books.Total total = books.total();
        unprinted.set(total);
        if (!total.addsUp()) {
            throw new LedgerFailure("a view read the total " + total);
        }
        views.incrementAndGet();
    }

    private void pollRanges() {
        ranges = client.status();
    }

    private void print() {
        long transfers = processes.tally().count(Step.ACKNOWLEDGED);
        Books.Total total = unprinted.getAndSet(null);
        out.printf(
                Locale.ROOT,
                "%3d s  %,5d transfers  total %9s  %s%n",
                seconds(),
                transfers - printedTransfers,
                total == null ? "(waits)" : total,
                processes.setup().isOnDisk() ? sizes(ranges) : leaders(ranges));
        printedTransfers = transfers;
    }

    private static String sizes(List<RangeStatus> all) {
        return String.format(
                Locale.ROOT,
                "%s in %d ranges, %d splitting, the largest has %s",
                Sizes.format(all.stream().mapToLong(RangeStatus::bytes).sum()),
                all.size(),
                all.stream().filter(RangeStatus::transferring).count(),
                Sizes.format(all.stream().mapToLong(RangeStatus::bytes).max().orElse(0)));
    }

    private static String leaders(List<RangeStatus> all) {
        if (all.isEmpty()) {
            return "";
        }
        RangeStatus hot = Books.hotRange(all);
        return all.stream()
                .map(range -> {
                    String leader = (range.leader() == 0 ? "?" : range.leader()) + (range.transferring() ? "*" : "");
                    return range.equals(hot) ? "[" + leader + "]" : leader;
                })
                .collect(Collectors.joining(" ", String.format(Locale.ROOT, "%2d ranges, led by ", all.size()), ""));
    }

    long seconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
    }

    /** {@return the number of views that had the correct total} */
    long views() {
        return views.get();
    }

    /** {@return the most recently polled ranges, or an empty list before the first poll} */
    List<RangeStatus> ranges() {
        return ranges;
    }

    /** Throws if a view had a wrong total or a task failed unexpectedly. */
    void check() {
        RuntimeException known = failure;
        if (known != null) {
            throw known;
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
        try {
            threads.awaitTermination(1, TimeUnit.MINUTES);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
