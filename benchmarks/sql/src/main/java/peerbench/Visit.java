package peerbench;

import static peerbench.Results.put;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Represents one round of the benchmark on one running {@link Bank}. It measures each step (one workload and number of
 * clients) and builds a result row for the step.
 */
final class Visit {
    static final int ACCOUNTS = 1_000;
    static final long BALANCE = 100_000;

    private final Bank bank;
    private final BankPlan plan;
    private final Transfers transfers;
    private final Variant variant;
    private final int round;
    private final Results results;

    Visit(Variant variant, Bank bank, Transfers transfers, BankPlan plan, int round, Results results) {
        this.variant = variant;
        this.bank = bank;
        this.plan = plan;
        this.round = round;
        this.results = results;
        this.transfers = transfers;
    }

    /** Runs a step in periods of {@code --warmup} seconds, until one of them is warm. */
    void warmUp(BankPlan.Step step) throws Exception {
        long began = System.nanoTime();
        step("", step, 0, plan.warmUpSeconds());
        System.out.println(MarkdownTable.format(
                "warmed up %s%s with %d clients for %.0f s",
                variant.text(), step.workload().suffix, step.clients(), (System.nanoTime() - began) / 1e9));
    }

    /** Measures a step of the plan. */
    Map<String, String> step(BankPlan.Step step) throws Exception {
        return step(step.workload().suffix, step, plan.settleSeconds(), plan.seconds());
    }

    /**
     * Runs transfers and checks the balances until a measurement is warm, and returns its row. The suffix is appended
     * to the system's name in the row.
     */
    private Map<String, String> step(String suffix, BankPlan.Step step, double settleSeconds, double seconds)
            throws Exception {
        return Warmth.await(plan.warmLimitSeconds(), () -> {
            bank.beforeStep();
            Transfers.Answers answers = transfers.run(step.workload(), step.clients(), settleSeconds, seconds);
            transfers.check();
            return row(suffix, step.clients(), answers);
        });
    }

    private Map<String, String> row(String suffix, int clients, Transfers.Answers answers) throws Exception {
        Usage usage = answers.usage;
        double paid = answers.paid.getTotalCount();
        Map<String, String> row = row(suffix, clients);
        put(row, "transfersps", paid / answers.seconds);
        put(row, "p50us", answers.paid.getValueAtPercentile(50) / 1e3);
        put(row, "p99us", answers.paid.getValueAtPercentile(99) / 1e3);
        if (bank.countsConflicts()) {
            put(row, "conflicts", (double) answers.conflicts);
            put(row, "conflictsper1000", 1000 * answers.conflicts / paid);
        }
        put(row, "declined", (double) answers.declined);
        put(row, "cpuus", usage.ownCpuSeconds() * 1e6 / answers.transfers);
        put(row, Warmth.JIT_PERCENT, 100 * usage.jitCpuSeconds() / usage.ownCpuSeconds());
        put(row, "diskbytes", (double) usage.writtenBytes() / answers.transfers);
        put(row, "flushps", usage.flushes() / usage.seconds());
        put(row, "othercpu", (usage.machineCpuSeconds() - usage.ownCpuSeconds()) / usage.seconds());
        return row;
    }

    /** Returns a row that identifies the measurement but has no results yet. */
    private Map<String, String> row(String suffix, int clients) throws Exception {
        Map<String, String> row = new LinkedHashMap<>();
        row.put("variant", variant.text() + suffix);
        row.put("version", bank.version().replace(' ', '_'));
        row.put("clients", Integer.toString(clients));
        row.put("round", Integer.toString(round));
        return row;
    }

    void record(Map<String, String> row) throws IOException {
        results.record(row, plan.results());
    }
}
