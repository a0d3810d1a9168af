package peerbench;

import static peerbench.Results.put;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/** Measures the CPU time of running clusters that have one client and no load. */
final class Idle {
    static final String STEP = "idle";

    private Idle() {}

    /** Leaves the clusters idle for some time, and then measures their CPU time for the same time. */
    static void measure(Measurement measurement, Collection<Cluster> clusters, double seconds) throws Exception {
        for (Cluster cluster : clusters) {
            cluster.loader.ask("closepools", 60);
        }
        Thread.sleep((long) (seconds * 1e3));
        Map<Cluster, Double> before = new HashMap<>();
        clusters.forEach(cluster -> before.put(cluster, cluster.replicaCpu()));
        Thread.sleep((long) (seconds * 1e3));
        for (Cluster cluster : clusters) {
            Map<String, String> row = Measurement.row(cluster, STEP, 1);
            put(row, Cluster.CORE_PERCENT, cluster.corePercent(before.get(cluster), seconds));
            measurement.record(row);
        }
    }
}
