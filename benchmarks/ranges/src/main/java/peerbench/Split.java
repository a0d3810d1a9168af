package peerbench;

import static peerbench.Results.put;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.Table;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Fills a dedicated key range with 30 MB and then splits the range in the middle. During the split, clients swap the
 * values of random keys in that range.
 */
final class Split {
    private static final int KEYS = 30_000;
    private static final int VALUE_BYTES = 1_000;
    private static final int KEYS_AT_ONCE = 250;
    private static final int CLIENTS = 8;
    private static final long PERIOD_NANOS = 40_000_000;

    /**
     * How long to keep measuring after the split has finished, to include the requests that the split has delayed or
     * misrouted.
     */
    private static final long AFTERMATH_NANOS = 500_000_000;

    private record Call(long beginNanos, long endNanos, boolean hasFailed) {}

    private final Ranges client;
    private final Table<Long, String> pages;
    private volatile boolean isOver;

    Split(Ranges client) {
        this.client = client;
        // The keys of this table sort after the keys of all other tables.
        this.pages = client.table("pages", Codec.int64(), Codec.utf8());
    }

    Map<String, String> measure(Visit visit) throws Exception {
        fill();
        List<RangeStatus> ranges = client.status();
        List<Future<List<Call>>> clients = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
        long steady;
        long begin;
        long end;
        try {
            for (int i = 0; i < CLIENTS; i++) {
                long first = System.nanoTime() + i * PERIOD_NANOS / CLIENTS;
                clients.add(threads.submit(() -> call(first)));
            }
            TimeUnit.MILLISECONDS.sleep((long) (Maps.settleSeconds(visit) * 1e3));
            steady = System.nanoTime();
            TimeUnit.MILLISECONDS.sleep((long) (2 * visit.plan.seconds() * 1e3));
            begin = System.nanoTime();
            client.split(pages, KEYS / 2L);
            end = System.nanoTime() + AFTERMATH_NANOS;
            TimeUnit.NANOSECONDS.sleep(AFTERMATH_NANOS);
        } finally {
            isOver = true;
            threads.shutdown();
        }
        List<Call> calls = new ArrayList<>();
        for (Future<List<Call>> one : clients) {
            calls.addAll(one.get());
        }
        check(ranges.size() + 1);

        LongSummaryStatistics during = nanosOfEnded(calls, begin, Long.MAX_VALUE);
        long beforeNanos = Math.min(end - begin, begin - steady);
        LongSummaryStatistics before = nanosOfEnded(calls, begin - beforeNanos, begin);
        Map<String, String> row = visit.row("+split", CLIENTS);
        put(row, "rangemb", ranges.get(ranges.size() - 1).bytes() / 1e6);
        put(row, "splitms", (end - AFTERMATH_NANOS - begin) / 1e6);
        put(row, "duringms", (end - begin) / 1e6);
        put(row, "beforems", beforeNanos / 1e6);
        row.put("failed", Long.toString(calls.stream().filter(Call::hasFailed).count()));
        row.put("callsduring", Long.toString(during.getCount()));
        row.put("callsbefore", Long.toString(before.getCount()));
        put(row, "longestduringms", longestMillis(during));
        put(row, "longestbeforems", longestMillis(before));
        return row;
    }

    private void fill() {
        client.split(pages, 0L);
        for (long first = 0; first < KEYS; first += KEYS_AT_ONCE) {
            long from = first;
            client.transact(tx -> {
                for (long key = from; key < from + KEYS_AT_ONCE; key++) {
                    tx.put(pages, key, (key + " ".repeat(VALUE_BYTES)).substring(0, VALUE_BYTES));
                }
                return true;
            });
        }
    }

    private List<Call> call(long firstNanos) throws InterruptedException {
        List<Call> calls = new ArrayList<>();
        for (long due = firstNanos; !isOver; due = Math.max(due + PERIOD_NANOS, System.nanoTime())) {
            TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
            long begin = System.nanoTime();
            boolean hasFailed = false;
            try {
                swap();
            } catch (PaxosException | RangesException e) {
                hasFailed = true;
                System.out.println("a request failed while the split was being measured: " + e);
            }
            calls.add(new Call(begin, System.nanoTime(), hasFailed));
        }
        return calls;
    }

    private void swap() {
        long one = ThreadLocalRandom.current().nextLong(KEYS);
        long other = ThreadLocalRandom.current().nextLong(KEYS);
        client.transact(tx -> {
            String value = tx.get(pages, one).orElseThrow();
            tx.put(pages, one, tx.get(pages, other).orElseThrow());
            tx.put(pages, other, value);
            return true;
        });
    }

    /**
     * Checks that the number of ranges is as expected, and that each value is still present exactly once after the
     * swaps.
     */
    private void check(int rangesDue) throws IOException {
        long values = client.view(view ->
                view.scan(pages).map(page -> page.value().strip()).distinct().count());
        int ranges = client.status().size();
        if (values != KEYS || ranges != rangesDue) {
            throw new IOException("after the split there are " + values + " values in " + ranges + " ranges, not "
                    + KEYS + " in " + rangesDue);
        }
    }

    private static LongSummaryStatistics nanosOfEnded(List<Call> calls, long fromNanos, long toNanos) {
        return calls.stream()
                .filter(call -> call.endNanos() >= fromNanos && call.endNanos() < toNanos)
                .mapToLong(call -> call.endNanos() - call.beginNanos())
                .summaryStatistics();
    }

    private static double longestMillis(LongSummaryStatistics nanos) {
        return nanos.getCount() == 0 ? Double.NaN : nanos.getMax() / 1e6;
    }
}
