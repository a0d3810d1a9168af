package peerbench;

import static peerbench.Results.put;

import java.util.Map;

/**
 * The {@code failover} measurement. It kills the leader's process under a light load and measures the time until writes
 * are acknowledged again.
 */
final class Failover extends Measurement {
    Failover(Settings settings, Results results) {
        super(settings, results);
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        try (Cluster cluster = settings.cluster(variant)) {
            cluster.start(60);
            cluster.loader.ask("load w16 3 3 -", 60);
            Proc leader = cluster.leader(10);
            double seconds = settings.number("window", 20);
            cluster.loader.tell("probe " + seconds);
            Thread.sleep(3000);
            long killed = System.nanoTime();
            leader.kill();
            Map<String, String> row = row(cluster, "failover", round);
            Map<String, String> answer = cluster.loader.answer(seconds + 60, "probe");
            row.putAll(answer);
            put(row, "ms", (Long.parseLong(answer.get("to")) - killed) / 1e6);
            record(row);
        }
    }
}
