package peerbench;

import static peerbench.Results.put;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The {@code failover} measurement. It kills the leader's process under a light load and measures the time until writes
 * are acknowledged again. It also records how long the new cluster took for its first write.
 */
final class Failover extends Measurement {
    Failover(Settings settings, Results results) {
        super(settings, results);
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        try (Cluster cluster = settings.cluster(variant)) {
            double freshMillis = cluster.startUntilFirstWrite(60);
            cluster.loader.ask("load w16 0 3", 60);
            Proc leader = cluster.leader(10);
            if (variant.localLoad()) { // The load must outlive the leader.
                int follower = (cluster.replicas.indexOf(leader) + 1) % cluster.replicas.size();
                cluster.awaitServing(follower, 0, 60);
                cluster.loader = cluster.replicas.get(follower);
            }
            double seconds = settings.number("window", 20);
            cluster.loader.tell("probe " + seconds);
            Thread.sleep(3000);
            long killed = System.nanoTime();
            leader.kill();
            Map<String, String> row = row(cluster, "failover", round);
            Map<String, String> answer = cluster.loader.answer(seconds + 60, "probe");
            row.putAll(answer);
            if (Long.parseLong(answer.get("last")) - killed < TimeUnit.MILLISECONDS.toNanos(50)) {
                throw new IOException("no write succeeded after the kill: raise --window");
            }
            put(row, "ms", (Long.parseLong(answer.get("to")) - killed) / 1e6);
            put(row, "freshms", freshMillis);
            record(row);
        }
    }
}
