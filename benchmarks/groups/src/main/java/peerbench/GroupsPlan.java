package peerbench;

import static peerbench.Options.require;

import java.util.List;
import java.util.Map;
import java.util.Set;

/** The parsed command line. */
record GroupsPlan(List<GroupsSystem> systems, List<String> steps, Options options) {
    static final int OUTSTANDING = 4_096;

    private static final List<String> STEPS = List.of("rest", "all", "one", "restart", "kill", "replace");
    private static final List<String> COMPARISON = List.of(
            "host:groups=1",
            "host:groups=100",
            "host:groups=1000",
            "host:groups=10000",
            "jraft:groups=1",
            "jraft:groups=100",
            "jraft:groups=1000");
    private static final Map<String, String> DEFAULTS = Map.of(
            "steps",
            String.join(",", STEPS),
            "warmup",
            "5",
            "measure",
            "4",
            "rounds",
            "3",
            "patience",
            "45",
            "memory",
            "4096",
            "jvm",
            "-Xms512m -Xmx2g",
            Warmth.LIMIT,
            Integer.toString(Warmth.LIMIT_SECONDS),
            "results",
            "target/results.txt");

    /**
     * Parses the arguments before any process starts. If an argument is invalid, throws an {@link
     * IllegalArgumentException} whose message identifies the argument.
     */
    static GroupsPlan parse(List<String> words) {
        Options options = new Options(words, DEFAULTS);
        List.of("warmup", "measure", "patience", Warmth.LIMIT).forEach(options::seconds);
        List.of("rounds", "memory").forEach(key -> options.count(key, 9_999_999));
        List<String> systems = options.systems.isEmpty() ? COMPARISON : options.systems;
        return new GroupsPlan(
                systems.stream().map(GroupsSystem::parse).toList(), steps(options.text("steps")), options);
    }

    private static List<String> steps(String text) {
        List<String> steps = List.of(text.split(","));
        require(
                STEPS.containsAll(steps) && Set.copyOf(steps).size() == steps.size(),
                "--steps takes a subset of " + STEPS + ", without duplicates");
        List<String> last =
                steps.stream().dropWhile(step -> !step.matches("kill|replace")).toList();
        require(
                String.join(",", last).matches("(kill(,replace)?)?"),
                "only replace can follow kill, and replace requires kill");
        return steps;
    }

    String text(String setting) {
        return options.text(setting);
    }

    double number(String setting) {
        return Double.parseDouble(text(setting));
    }
}
