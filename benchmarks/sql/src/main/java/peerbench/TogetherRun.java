package peerbench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Starts and warms up all banks (the databases under test) once, keeps them running, and measures one at a time. A step
 * is one workload with one client count. All banks run a step before any bank runs the next, so the banks' results for
 * a step are measured only seconds apart.
 */
final class TogetherRun {
    /** The maximum warm-up time of a bank whose servers need no JIT compilation. */
    private static final double DRIVER_WARM_UP_SECONDS = 15;

    /** All steps share this fraction of the warm-up time equally. The first step also gets the remaining time. */
    private static final double SHARED_WARM_UP = 0.4;

    private record Running(Variant variant, Path folder, Bank bank, Transfers transfers) {}

    private interface Action {
        void run() throws Exception;
    }

    private final Comparison comparison;
    private final BankPlan plan;
    private final Results results;
    private final List<Running> running = new ArrayList<>();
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
                    Visit visit = new Visit(each.variant, each.bank, each.transfers, plan, round, results);
                    attempt(each, () -> visit.record(visit.step(step, plan.settleSeconds())));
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
        Running started = new Running(variant, folder, bank, new Transfers(bank, Visit.ACCOUNTS, Visit.BALANCE));
        running.add(started);
        System.out.println("starting and warming up " + variant.text());
        attempt(started, () -> {
            Server.prepare(folder);
            bank.open(Visit.ACCOUNTS, Visit.BALANCE, plan.mostClients());
            warmUp(bank, started.transfers);
        });
    }

    /** Runs every step briefly first, so that the JIT compiler has seen all code paths before it optimizes them. */
    private void warmUp(Bank bank, Transfers transfers) throws Exception {
        double seconds =
                bank.runsOnJvm() ? plan.warmUpSeconds() : Math.min(plan.warmUpSeconds(), DRIVER_WARM_UP_SECONDS);
        List<BankPlan.Step> steps = plan.steps();
        for (BankPlan.Step step : steps) {
            bank.beforeStep();
            transfers.run(step.workload(), step.clients(), seconds * SHARED_WARM_UP / steps.size(), 0);
        }
        bank.beforeStep();
        transfers.run(steps.get(0).workload(), steps.get(0).clients(), seconds * (1 - SHARED_WARM_UP), 0);
        transfers.check();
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
