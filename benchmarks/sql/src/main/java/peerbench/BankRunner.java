package peerbench;

import java.nio.file.Path;
import java.util.Arrays;

/**
 * Measures each bank (database under test) once per round and prints a table of medians. With the arguments
 * {@code table FILE...}, prints the table again from saved results. Exits with status 1 if a measurement failed, and
 * with 2 if the arguments are invalid.
 */
public final class BankRunner {
    private BankRunner() {}

    public static void main(String[] words) throws Exception {
        run(new Banks(), words);
    }

    static void run(Comparison comparison, String[] words) throws Exception {
        Results results = new Results();
        if (words.length > 0 && words[0].equals("table")) {
            results.read(Arrays.asList(words).subList(1, words.length));
            comparison.print(results.rows, System.out);
            return;
        }
        BankPlan plan;
        try {
            plan = BankPlan.parse(comparison, words);
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.exit(2);
            return;
        }
        boolean succeeded = plan.together()
                ? new TogetherRun(comparison, plan, results).run()
                : runSeparately(comparison, plan, results);
        comparison.print(results.rows, System.out);
        System.exit(succeeded ? 0 : 1); // A client thread may still be waiting for a response.
    }

    /** Measures one bank at a time, with a fresh start in every round. Returns whether all measurements succeeded. */
    private static boolean runSeparately(Comparison comparison, BankPlan plan, Results results) {
        boolean succeeded = true;
        for (int round = 1; round <= plan.rounds(); round++) {
            for (Variant variant : plan.banks()) {
                try {
                    measure(comparison, variant, plan, round, results);
                } catch (Exception e) {
                    succeeded = false;
                    report(variant, e);
                }
            }
        }
        return succeeded;
    }

    static void report(Variant variant, Exception failure) {
        System.out.println("FAILED " + variant.text() + ": " + failure);
        failure.printStackTrace();
    }

    private static void measure(Comparison comparison, Variant variant, BankPlan plan, int round, Results results)
            throws Exception {
        Path folder = plan.folder(variant);
        Server.prepare(folder);
        try (Bank bank = comparison.bank(variant, folder)) {
            Transfers transfers = Transfers.open(bank, plan.mostClients());
            Visit visit = new Visit(variant, bank, transfers, plan, round, results);
            for (BankPlan.Step step : plan.steps()) {
                visit.warmUp(step);
                visit.record(visit.step(step));
            }
        }
        Cluster.delete(folder);
    }
}
