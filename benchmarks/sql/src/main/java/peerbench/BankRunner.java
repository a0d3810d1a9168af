package peerbench;

import java.nio.file.Path;
import java.util.Arrays;

/**
 * Measures banks in turn, round by round, and prints a table of medians; {@code table FILE...} prints it again. It ends
 * with status 1 if a measurement failed, and with 2 if it does not understand what to do.
 */
public final class BankRunner {
    private static final Path DATA = Path.of("target", "data").toAbsolutePath();

    private BankRunner() {}

    public static void main(String[] words) throws Exception {
        run(new Banks(), words);
    }

    static void run(Comparison comparison, String[] words) throws Exception {
        Results results = new Results();
        if (words.length > 0 && words[0].equals("table")) {
            for (String file : Arrays.asList(words).subList(1, words.length)) {
                results.read(Path.of(file));
            }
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
        boolean failed = false;
        for (int round = 1; round <= plan.rounds(); round++) {
            for (Variant variant : plan.banks()) {
                try {
                    measure(comparison, variant, plan, round, results);
                } catch (Exception e) {
                    failed = true;
                    System.out.println("FAILED " + variant.text() + ": " + e);
                }
            }
        }
        comparison.print(results.rows, System.out);
        System.exit(failed ? 1 : 0); // a client that was never answered still waits
    }

    private static void measure(Comparison comparison, Variant variant, BankPlan plan, int round, Results results)
            throws Exception {
        Path folder = DATA.resolve(variant.peer());
        Server.prepare(folder);
        try (Bank bank = comparison.bank(variant, folder)) {
            bank.open(Visit.ACCOUNTS, Visit.BALANCE, plan.mostClients());
            comparison.measure(new Visit(variant, bank, plan, round, results));
        }
        Cluster.delete(folder);
    }
}
