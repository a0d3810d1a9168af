package peerbench;

import static peerbench.Results.put;

import java.io.IOException;
import java.util.Map;

/**
 * The {@code catchup} measurement. It kills a follower under a fixed-rate load. While the load continues, the follower
 * is restarted on its existing data directory. The results show how long the follower takes to catch up with the leader
 * and how the clients are affected.
 */
final class CatchUp extends Measurement {
    /** A follower counts as caught up if it lags by at most one heartbeat interval, since it cannot get any closer. */
    private static final double HEARTBEAT_SECONDS = 0.05;

    CatchUp(Settings settings, Results results) {
        super(settings, results);
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        try (Cluster cluster = settings.cluster(variant)) {
            cluster.start(60);
            Proc leader = cluster.leader(10);
            if (variant.oneProcess() || !leader.isWorker() || executed(leader) < 0) {
                System.out.println("LEFT OUT " + variant.text()
                        + ": needs a follower that can be killed and that reports its executed commands");
                return;
            }
            int rate = (int) settings.number("rate", 25_000);
            double away = settings.number("away", 10);
            cluster.loader.ask("begin o" + rate, 10);
            stretch(cluster, settings.number("warmup", 10));
            Map<String, String> before = stretch(cluster, settings.number("measure", 10));
            Proc follower = cluster.replicas.stream()
                    .filter(p -> p != leader)
                    .findFirst()
                    .orElseThrow();
            follower.kill();
            Map<String, String> meanwhile = stretch(cluster, away);
            long started = System.nanoTime();
            awaitEqual(leader, cluster.startAgain(follower), (long) (rate * HEARTBEAT_SECONDS));
            double millis = (System.nanoTime() - started) / 1e6;
            Map<String, String> after = stretch(cluster, 0);
            Map<String, String> row = row(cluster, "catchup", round);
            row.put("rate", Integer.toString(rate));
            put(row, "away", away);
            put(row, "ms", millis);
            row.put("p99usbefore", before.get("p99us"));
            row.put("p99usaway", meanwhile.get("p99us"));
            row.put("p99uscatchup", after.get("p99us"));
            row.put("errors", after.get("errors"));
            record(row);
        }
    }

    /** Waits for the given number of seconds, then returns the statistics of the responses since the previous call. */
    private static Map<String, String> stretch(Cluster cluster, double seconds) throws Exception {
        Thread.sleep((long) (seconds * 1e3));
        return cluster.loader.ask("stretch", 10);
    }

    private void awaitEqual(Proc leader, Proc follower, long commands) throws Exception {
        double limit = settings.number("window", 120);
        long started = System.nanoTime();
        long behind = Long.MAX_VALUE;
        while (behind > commands) {
            if (System.nanoTime() - started > limit * 1e9) {
                throw new IOException("the follower is " + behind + " commands behind after " + limit + " s");
            }
            Thread.sleep(10);
            long has = executed(follower);
            behind = executed(leader) - has;
        }
    }

    private static long executed(Proc replica) throws Exception {
        return Long.parseLong(replica.ask("executed", 60).get("executed"));
    }
}
