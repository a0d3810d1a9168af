package peerbench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The parsed command line: the banks to measure, the numbers of clients and the durations. */
record BankPlan(
        List<Variant> banks, List<Integer> clients, double warmUpSeconds, double seconds, int rounds, Path results) {

    private static final Map<String, String> DEFAULTS =
            Map.of("clients", "64,1", "warmup", "20", "measure", "10", "rounds", "3", "results", "target/results.txt");
    private static final int MOST_CLIENTS = 90; // PostgreSQL accepts 97 connections, and MariaDB 151.

    /**
     * Parses the arguments before any process starts. If an argument is invalid, throws an {@link
     * IllegalArgumentException} whose message identifies the argument.
     */
    static BankPlan parse(Comparison comparison, String... words) {
        Map<String, String> settings = new HashMap<>(DEFAULTS);
        List<Variant> banks = new ArrayList<>();
        for (String word : words) {
            if (word.startsWith("--")) {
                String[] setting = word.substring(2).split("=", 2);
                if (setting.length < 2 || settings.replace(setting[0], setting[1].strip()) == null) {
                    throw new IllegalArgumentException(
                            word + " is not a valid setting. The settings and their defaults are: " + new TreeMap<>(DEFAULTS));
                }
            } else {
                Variant bank = Variant.parse(word);
                comparison.bank(bank, Path.of(""));
                banks.add(bank);
            }
        }
        if (banks.isEmpty()) {
            throw new IllegalArgumentException("specify at least one system: " + comparison.names());
        }
        List<Integer> clients = new ArrayList<>();
        for (String number : settings.get("clients").split(",")) {
            clients.add(count("clients", number.strip(), MOST_CLIENTS));
        }
        return new BankPlan(
                banks,
                clients,
                seconds("warmup", settings.get("warmup")),
                seconds("measure", settings.get("measure")),
                count("rounds", settings.get("rounds"), 999),
                Path.of(settings.get("results")));
    }

    private static int count(String setting, String text, int most) {
        int count = text.matches("\\d{1,3}") ? Integer.parseInt(text) : 0;
        if (count < 1 || count > most) {
            throw new IllegalArgumentException("--" + setting + " takes 1 to " + most + ", not '" + text + "'");
        }
        return count;
    }

    private static double seconds(String setting, String text) {
        if (!text.matches("\\d{1,4}(\\.\\d+)?")) {
            throw new IllegalArgumentException(
                    "--" + setting + " takes seconds, such as 0.5 or 15, not '" + text + "'");
        }
        return Double.parseDouble(text);
    }

    int mostClients() {
        return clients.stream().mapToInt(Integer::intValue).max().orElseThrow();
    }
}
