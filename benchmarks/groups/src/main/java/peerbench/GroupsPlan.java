package peerbench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The parsed command line. */
record GroupsPlan(List<GroupsSystem> systems, List<String> steps, Map<String, String> settings) {
    static final int OUTSTANDING = 4_096;

    private static final List<String> STEPS = List.of("rest", "all", "one", "restart", "kill", "replace");
    private static final List<String> COMPARISON = List.of(
            "node",
            "host:groups=1",
            "host:groups=100",
            "host:groups=1000",
            "host:groups=10000",
            "jraft:groups=1",
            "jraft:groups=100",
            "jraft:groups=1000");
    private static final Map<String, String> DEFAULTS = Map.of(
            "steps", String.join(",", STEPS),
            "warmup", "12",
            "measure", "4",
            "rounds", "3",
            "patience", "45",
            "memory", "4096",
            "jvm", "-Xms512m -Xmx2g",
            "classes", "",
            "results", "target/results.txt");

    /**
     * Parses the arguments before any process starts. If an argument is invalid, throws an {@link
     * IllegalArgumentException} whose message identifies the argument.
     */
    static GroupsPlan parse(List<String> words) {
        Map<String, String> settings = new TreeMap<>(DEFAULTS);
        List<String> systems = new ArrayList<>();
        for (String word : words) {
            if (word.startsWith("--")) {
                String[] setting = word.substring(2).split("=", 2);
                require(
                        setting.length == 2 && DEFAULTS.containsKey(setting[0]),
                        word + " is not a valid setting. The settings and their defaults are: "
                                + new TreeMap<>(DEFAULTS));
                settings.put(setting[0], setting[1].strip());
            } else {
                systems.add(word);
            }
        }
        for (String key : List.of("warmup", "measure", "patience")) {
            require(settings.get(key).matches("\\d{1,4}(\\.\\d+)?"), "--" + key + " takes seconds, such as 0.5 or 15");
        }
        for (String key : List.of("rounds", "memory")) {
            require(settings.get(key).matches("[1-9]\\d{0,6}"), "--" + key + " takes a whole number above 0");
        }
        return new GroupsPlan(
                (systems.isEmpty() ? COMPARISON : systems)
                        .stream().map(GroupsSystem::parse).toList(),
                steps(settings.get("steps")),
                settings);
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

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    String text(String setting) {
        return settings.get(setting);
    }

    double number(String setting) {
        return Double.parseDouble(text(setting));
    }
}
