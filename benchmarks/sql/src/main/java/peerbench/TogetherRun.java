package peerbench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Starts and warms up all banks (the databases under test) once, keeps them running, and measures one at a time. A step
 * is one workload with one client count. All banks run a step before any bank runs the next, so the banks' results for
 * a step are measured only seconds apart.
 */
final class TogetherRun {
    private record Running(Variant variant, Path folder, Bank bank) {}

    private interface Action {
        void run() throws Exception;
    }

    private final Comparison comparison;
    private final BankPlan plan;
    private final Results results;
    private final List<Running> running = new ArrayList<>();
    private final Map<Variant, Transfers> transfers = new HashMap<>();
    private boolean failed;

    TogetherRun(Comparison comparison, BankPlan plan, Results results) {
        this.comparison = comparison;
        this.plan = plan;
        this.results = results;
    }

    /** Runs all rounds, and returns whether every bank completed them. A bank that fails is not measured again. */
    boolean run() {
        plan.banks().forEach(this::start);
        for (int round = 1; round <= plan.rounds(); round++) {
            for (BankPlan.Step step : plan.steps()) {
                for (Running each : List.copyOf(running)) {
                    Visit visit = new Visit(each.variant, each.bank, transfers.get(each.variant), plan, round, results);
                    attempt(each, () -> visit.record(visit.step(step)));
                }
            }
            Collections.rotate(running, 1); // No bank is always the first to run a step.
        }
        for (Running each : List.copyOf(running)) {
            attempt(each, () -> {
                running.remove(each);
                each.bank.close();
                Cluster.delete(each.folder);
            });
        }
        return !failed;
    }

    private void start(Variant variant) {
        Path folder = plan.folder(variant);
        Bank bank = comparison.bank(variant, folder);
        Running started = new Running(variant, folder, bank);
        running.add(started);
        System.out.println("starting and warming up " + variant.text());
        attempt(started, () -> {
            Server.prepare(folder);
            transfers.put(variant, Transfers.open(bank, plan.mostClients()));
            Visit visit = new Visit(variant, bank, transfers.get(variant), plan, 0, results);
            for (BankPlan.Step step : plan.steps()) {
                visit.warmUp(step);
            }
        });
    }

    private void attempt(Running each, Action action) {
        try {
            action.run();
        } catch (Exception e) {
            failed = true;
            if (running.remove(each)) {
                try {
                    each.bank.close();
                } catch (Exception closing) {
                    e.addSuppressed(closing);
                }
            }
            BankRunner.report(each.variant, e);
        }
    }
}
