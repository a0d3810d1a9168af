package peerbench;

import static peerbench.Results.put;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Gives each step to running clusters in turn, in slices that are too short for the machine's speed to change much. The
 * slices of one round have the same random length, and a random order. Steps that differ only in their number of
 * clients share their rounds.
 */
final class Slices {
    /** Follows the name of the step in the row of a slice. */
    static final String SUFFIX = "-slice";

    private static final double SECONDS_MIN = 0.03;
    private static final double SECONDS_MAX = 0.08;

    private final Random random = new Random(1);
    private final Measurement measurement;

    private record Turn(Cluster cluster, String step) {}

    /** The turns of one round, for each load. */
    private final Map<Step, List<Turn>> turns = new LinkedHashMap<>();

    Slices(Measurement measurement) {
        this.measurement = measurement;
    }

    void add(String step, Cluster cluster) {
        turns.computeIfAbsent(Step.parse(step).withOneClient(), first -> new ArrayList<>())
                .add(new Turn(cluster, step));
    }

    void measure(int rounds) throws Exception {
        for (List<Turn> order : turns.values()) {
            measure(order, rounds);
        }
    }

    private void measure(List<Turn> order, int rounds) throws Exception {
        for (int round = 1; round <= rounds; round++) {
            double seconds = random.nextDouble(SECONDS_MIN, SECONDS_MAX);
            Collections.shuffle(order, random);
            for (Turn turn : order) {
                Map<String, String> row = new LinkedHashMap<>();
                row.put("variant", turn.cluster.variant.text());
                row.put("step", turn.step + SUFFIX);
                row.put("round", Integer.toString(round));
                row.putAll(Warmth.await(measurement.warmLimitSeconds(), () -> slice(turn.cluster, turn.step, seconds)));
                measurement.record(row);
            }
        }
    }

    /** Reads the CPU times while the cluster is idle, because reading them would disturb so short a measurement. */
    private static Map<String, String> slice(Cluster cluster, String step, double seconds) throws Exception {
        double replicas = -cluster.replicaCpu();
        double all = -cluster.cpu();
        double compilers = -Warmth.compilerSeconds(cluster.pids());
        Map<String, String> answer = cluster.loader.ask("slice " + step + " " + seconds, 60);
        replicas += cluster.replicaCpu();
        all += cluster.cpu();
        compilers += Warmth.compilerSeconds(cluster.pids());
        Map<String, String> row = new LinkedHashMap<>();
        for (String key : List.of("ops", "p50us", "errors")) {
            row.put(key, answer.get(key));
        }
        put(row, "cpuusop", replicas * 1e6 / Double.parseDouble(answer.get("submitted")));
        put(row, Warmth.JIT_PERCENT, 100 * compilers / Math.max(all, 1 / Kernel.TICKS_PER_SECOND));
        return row;
    }
}
