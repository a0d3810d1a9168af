package dev.multipaxos.drills.ledger;

import dev.multipaxos.drills.ledger.Tally.Step;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** Measures the consecutive phases of a run for its summary. Used by one thread. */
final class PhaseTable {
    private static final String ROW = "%-22s %8s %10s %17s %14s";

    private final Supplier<Tally> tally;
    private final List<String> rows = new ArrayList<>();
    private long startNanos = System.nanoTime();
    private long earlierTransfers;

    PhaseTable(Supplier<Tally> tally) {
        this.tally = tally;
    }

    /**
     * Ends the current phase and starts the next. {@code longestBatchMillis} is 0 if the phase had no batches of
     * documents.
     */
    void end(String phase, long longestBatchMillis) {
        long nowNanos = System.nanoTime();
        Tally now = tally.get();
        long transfers = now.count(Step.ACKNOWLEDGED);
        rows.add(String.format(
                Locale.ROOT,
                ROW,
                phase,
                String.format(Locale.ROOT, "%.1f", (nowNanos - startNanos) / 1e9),
                cell(transfers - earlierTransfers, ""),
                cell(now.takeLongestMillis(), " ms"),
                cell(longestBatchMillis, " ms")));
        startNanos = nowNanos;
        earlierTransfers = transfers;
    }

    private static String cell(long number, String unit) {
        return number == 0 ? "-" : String.format(Locale.ROOT, "%,d%s", number, unit);
    }

    void print(PrintWriter out) {
        out.println(
                String.format(Locale.ROOT, ROW, "phase", "seconds", "transfers", "longest transfer", "longest batch"));
        rows.forEach(out::println);
    }
}
