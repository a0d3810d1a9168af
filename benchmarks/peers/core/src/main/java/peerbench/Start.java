package peerbench;

import static peerbench.Results.put;

import java.util.Map;

/**
 * The {@code start} measurement, which follows a service with few writes through a deployment. It measures the time
 * until a new cluster's first write, the latency of a light load right after that, and the restart of one follower.
 */
final class Start extends Measurement {
    private static final double LIMIT_SECONDS = 60;

    Start(Settings settings, Results results) {
        super(settings, results);
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        Options.require(!variant.oneProcess(), "--what=start needs a process for each replica");
        try (Cluster cluster = settings.cluster(variant)) {
            long began = System.nanoTime();
            cluster.startReplicas();
            cluster.awaitServing(0, 0, LIMIT_SECONDS);
            recordTime(cluster, "start", round, began);

            cluster.startLoader(LIMIT_SECONDS);
            double seconds = settings.number("measure", 60);
            if (seconds > 0) {
                lightLoad(cluster, round, seconds);
            }

            int leader = cluster.replicas.indexOf(cluster.leader(LIMIT_SECONDS));
            int follower = (leader + 1) % cluster.replicas.size();
            long executed = cluster.isExternal() ? 0 : cluster.executed(leader);
            cluster.replicas.get(follower).kill();
            cluster.pause();
            began = System.nanoTime();
            cluster.restart(follower);
            cluster.awaitServing(follower, executed, LIMIT_SECONDS);
            recordTime(cluster, "restart", round, began);
        }
    }

    private void lightLoad(Cluster cluster, int round, double seconds) throws Exception {
        String step = "o" + (int) settings.number("rate", 5);
        Map<String, String> row = row(cluster, step, round);
        double cpu = cluster.replicaCpu();
        row.putAll(cluster.loader.ask("load " + step + " 0 " + seconds, seconds + LIMIT_SECONDS));
        put(row, Cluster.CORE_PERCENT, cluster.corePercent(cpu, seconds));
        record(row);
    }

    private void recordTime(Cluster cluster, String step, int round, long beganNanos) throws Exception {
        double millis = (System.nanoTime() - beganNanos) / 1e6;
        Map<String, String> row = row(cluster, step, round);
        put(row, "ms", millis);
        record(row);
    }
}
