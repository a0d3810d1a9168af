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
 * slices of one round have the same random length, and a random order.
 */
final class Slices {
    /** Follows the name of the step in the row of a slice. */
    static final String SUFFIX = "-slice";

    private static final double SECONDS_MIN = 0.03;
    private static final double SECONDS_MAX = 0.08;

    private final Random random = new Random(1);
    private final Measurement measurement;

    /** The running clusters that support each step. */
    private final Map<String, List<Cluster>> supporting = new LinkedHashMap<>();

    Slices(Measurement measurement) {
        this.measurement = measurement;
    }

    void add(String step, Cluster cluster) {
        supporting.computeIfAbsent(step, first -> new ArrayList<>()).add(cluster);
    }

    void measure(int rounds) throws Exception {
        for (Map.Entry<String, List<Cluster>> step : supporting.entrySet()) {
            measure(step.getValue(), step.getKey(), rounds);
        }
    }

    private void measure(List<Cluster> clusters, String step, int rounds) throws Exception {
        List<Cluster> order = new ArrayList<>(clusters);
        for (int round = 1; round <= rounds; round++) {
            double seconds = random.nextDouble(SECONDS_MIN, SECONDS_MAX);
            Collections.shuffle(order, random);
            for (Cluster cluster : order) {
                Map<String, String> row = new LinkedHashMap<>();
                row.put("variant", cluster.variant.text());
                row.put("step", step + SUFFIX);
                row.put("round", Integer.toString(round));
                row.putAll(Warmth.await(measurement.warmLimitSeconds(), () -> slice(cluster, step, seconds)));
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
