package peerbench;

import static peerbench.Results.put;

import java.util.Map;

/**
 * The {@code recovery} measurement. It fills the log, kills and restarts all replicas, and measures the time until the
 * first acknowledged write. It also counts the bytes that the replicas have read by then, beyond those that they read
 * to start an empty cluster.
 */
final class Recovery extends Measurement {
    Recovery(Settings settings, Results results) {
        super(settings, results);
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        try (Cluster cluster = settings.cluster(variant)) {
            double freshMillis = cluster.startUntilFirstWrite(60);
            double freshReadBytes = readBytes(cluster);
            long freshTerm = cluster.term();
            long count = (long) settings.number("count", 1e6);
            Map<String, String> fill = cluster.loader.ask("fill " + count + " 512", 900);
            cluster.killAll();
            long bytes = cluster.dataBytes();
            cluster.pause();
            double millis = cluster.startUntilFirstWrite(300);
            double readBytes = readBytes(cluster) - freshReadBytes;
            Map<String, String> row = row(cluster, "recovery", round);
            row.put("count", Long.toString(count));
            put(row, "ms", millis);
            put(row, "freshms", freshMillis);
            row.put("freshterm", Long.toString(freshTerm));
            put(row, "databytes", (double) bytes);
            put(row, "readbytes", readBytes);
            row.put("fillseconds", fill.get("seconds"));
            row.put("errors", fill.get("errors"));
            record(row);
        }
    }

    private static double readBytes(Cluster cluster) {
        return cluster.replicas.stream()
                .mapToDouble(replica -> Kernel.readBytes(replica.process.pid()))
                .sum();
    }
}
