package peerbench;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.HdrHistogram.Histogram;

/**
 * A thread that, ten times per second, opens a view (a consistent read of the map) and sums all account balances. Read
 * the auditor's statistics only after closing the auditor.
 */
final class Auditor implements AutoCloseable {
    private static final long PERIOD_NANOS = 100_000_000;

    final Histogram nanos = new Histogram(3);
    private final FutureTask<Double> seconds;
    private double viewsPerSecond;
    private volatile boolean isOver;

    Auditor(RangesBank bank) {
        seconds = new FutureTask<>(() -> audit(bank));
        new Thread(seconds, "auditor").start();
    }

    private double audit(RangesBank bank) throws InterruptedException {
        long first = System.nanoTime();
        while (!isOver) {
            long begin = System.nanoTime();
            long total = LongStream.of(bank.view()).sum();
            nanos.recordValue(System.nanoTime() - begin);
            if (total != Visit.ACCOUNTS * Visit.BALANCE) {
                throw new IllegalStateException("a view has a total of " + total);
            }
            TimeUnit.NANOSECONDS.sleep(first + nanos.getTotalCount() * PERIOD_NANOS - System.nanoTime());
        }
        return (System.nanoTime() - first) / 1e9;
    }

    double viewsPerSecond() {
        return viewsPerSecond;
    }

    /** Stops the thread. Throws if a view failed or had a wrong total. */
    @Override
    public void close() throws InterruptedException, ExecutionException {
        isOver = true;
        double passed = seconds.get();
        viewsPerSecond = nanos.getTotalCount() / passed;
    }
}
