package peerbench;

import static java.util.Map.entry;
import static peerbench.Options.require;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The parsed command line: the banks (databases under test) to measure, the numbers of clients and the durations. */
record BankPlan(
        List<Variant> banks,
        List<Integer> clients,
        List<Workload> workloads,
        boolean together,
        double warmUpSeconds,
        double warmLimitSeconds,
        double settleSeconds,
        double seconds,
        int rounds,
        Path results) {

    /** One measurement of a bank. Each round of the benchmark repeats all steps. */
    record Step(int clients, Workload workload) {}

    private static final Map<String, String> DEFAULTS = Map.ofEntries(
            entry("clients", "64,1"),
            entry("workloads", "spread"),
            entry("together", "false"),
            entry("warmup", "5"),
            entry(Warmth.LIMIT, Integer.toString(Warmth.LIMIT_SECONDS)),
            entry("settle", "0.3"),
            entry("measure", "10"),
            entry("rounds", "3"),
            entry("results", "target/results.txt"));
    private static final Path DATA = Path.of("target", "data").toAbsolutePath();
    private static final int MOST_CLIENTS = 90; // PostgreSQL accepts 97 connections.

    /**
     * Parses the arguments before any process starts. If an argument is invalid, throws an {@link
     * IllegalArgumentException} whose message identifies the argument.
     */
    static BankPlan parse(Comparison comparison, String... words) {
        Options options = new Options(List.of(words), DEFAULTS);
        List<Variant> banks = options.systems.stream().map(Variant::parse).toList();
        banks.forEach(bank -> comparison.bank(bank, Path.of("")));
        require(!banks.isEmpty(), "specify at least one system: " + comparison.names());
        boolean together = options.flag("together");
        require(
                !together || Set.copyOf(banks).size() == banks.size(),
                "with --together, specify each system only once");
        return new BankPlan(
                banks,
                options.counts("clients", MOST_CLIENTS),
                Stream.of(options.text("workloads").split(",", -1))
                        .map(name -> Workload.parse(name.strip()))
                        .toList(),
                together,
                options.seconds("warmup"),
                options.seconds(Warmth.LIMIT),
                options.seconds("settle"),
                options.seconds("measure"),
                options.count("rounds", 999),
                Path.of(options.text("results")));
    }

    /** Returns the steps of a round, in order. One client contends with nobody, so it runs only the first workload. */
    List<Step> steps() {
        return clients.stream()
                .flatMap(count -> workloads.stream()
                        .limit(count == 1 ? 1 : workloads.size())
                        .map(workload -> new Step(count, workload)))
                .toList();
    }

    /**
     * Returns the directory for a bank's files. Each variant (a system with its options) has its own directory, because
     * variants may run at the same time.
     */
    Path folder(Variant variant) {
        return DATA.resolve(variant.text().replaceAll("[^A-Za-z0-9]", "-"));
    }

    int mostClients() {
        return clients.stream().mapToInt(Integer::intValue).max().orElseThrow();
    }
}
