package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Measures each system once per round and prints the medians. Exits with status 1 if a step failed on a host, and with
 * status 2 if the arguments are invalid. A step that fails on JRaft does not affect the exit status.
 */
public final class GroupsRunner {
    private GroupsRunner() {}

    public static void main(String[] words) throws Exception {
        List<String> rest = Stream.of(words).skip(1).toList();
        Results results = new Results();
        boolean passed = true;
        try {
            switch (words.length == 0 ? "" : words[0]) {
                case "run" -> passed = run(GroupsPlan.parse(rest), results);
                case "table" -> results.read(rest.isEmpty() ? List.of("target/results.txt") : rest);
                default -> throw new IllegalArgumentException("run.sh takes build, run or table; see README.md");
            }
        } catch (IllegalArgumentException | NoSuchFileException e) {
            System.err.println(e.getMessage() + (e instanceof NoSuchFileException ? " does not exist" : ""));
            System.exit(2);
        }
        GroupsTable.print(results.rows, System.out);
        System.exit(passed ? 0 : 1);
    }

    private static boolean run(GroupsPlan plan, Results results) throws Exception {
        Files.createDirectories(Path.of(plan.text("results")).toAbsolutePath().getParent());
        boolean passed = true;
        for (int round = 1; round <= plan.number("rounds"); round++) {
            for (GroupsSystem system : plan.systems()) {
                Path folder = Path.of("target", "data", system.kind() + "-" + system.groups() + "-" + round);
                GroupsCluster cluster = new GroupsCluster(system, plan, folder.toAbsolutePath());
                boolean finished;
                try (cluster) {
                    finished = measure(system, plan, cluster, round, results);
                }
                if (finished || system.isJRaft()) {
                    cluster.deleteData();
                } else {
                    passed = false;
                    System.out.println("FAILED " + system.text() + ": logs and data are in " + folder);
                }
            }
        }
        return passed;
    }

    private static boolean measure(
            GroupsSystem system, GroupsPlan plan, GroupsCluster cluster, int round, Results results) throws Exception {
        GroupsSteps steps = new GroupsSteps(system, plan, cluster);
        List<String> names = Stream.concat(Stream.of("create"), plan.steps().stream())
                .filter(step -> !system.isJRaft() || !step.equals("replace"))
                .toList();
        for (String step : names) {
            Map<String, String> row = new LinkedHashMap<>();
            row.put("variant", system.text());
            row.put("round", Integer.toString(round));
            row.put("step", step);
            try {
                steps.take(step, row);
            } catch (IOException | IllegalStateException e) {
                row.put(GroupsTable.GAVE_UP, e.getMessage().replaceAll("\\s", "_"));
            }
            results.record(row, Path.of(plan.text("results")));
            if (row.containsKey(GroupsTable.GAVE_UP)) {
                return false;
            }
        }
        cluster.end();
        return true;
    }
}
