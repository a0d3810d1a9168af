package peerbench;

import static peerbench.Results.put;

import java.io.IOException;
import java.util.Map;

/**
 * The {@code cold} measurement. It records the CPU time that all replicas use until the first write is acknowledged,
 * and compares the throughput of the new processes with their throughput after warm-up. It then kills the leader and
 * measures the next leader's throughput. The load starts after the first write, and never pauses.
 */
final class ColdStart extends Measurement {
    private static final String LOAD = "begin w512";
    private static final double FIRST_SECONDS = 10;
    private static final double EARLY_SECONDS = 17;

    ColdStart(Settings settings, Results results) {
        super(settings, results);
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        if (round == 1) {
            AotCache.train(settings, variant);
        }
        try (Cluster cluster = settings.cluster(variant)) {
            long started = System.nanoTime();
            cluster.start(60);
            long acknowledged =
                    Long.parseLong(cluster.loader.ask("firstack 60", 70).get("nanotime"));
            double firstCpuSeconds = cluster.replicaCpu();
            if (acknowledged == 0) {
                throw new IOException("no write was acknowledged in 60 s");
            }
            cluster.loader.ask(LOAD, 10);
            double first = answered(cluster, started, FIRST_SECONDS, "n") / FIRST_SECONDS;
            answered(cluster, started, 13, "n");
            double early = answered(cluster, started, EARLY_SECONDS, "ops");
            double warmUp = Math.max(EARLY_SECONDS, settings.number("warmup", 40));
            answered(cluster, started, warmUp, "n");
            double warm = answered(cluster, started, warmUp + settings.number("measure", 8), "ops");
            Map<String, String> row = row(cluster, "cold", round);
            row.put("term", Long.toString(cluster.term()));
            put(row, "firstcpu", firstCpuSeconds);
            put(row, "firstms", (acknowledged - started) / 1e6);
            put(row, "first", first);
            put(row, "early", early);
            put(row, "warm", warm);
            put(row, "ratio", early / warm);
            put(row, "takeover", variant.oneProcess() ? Double.NaN : nextLeader(cluster) / warm);
            record(row);
        }
    }

    /**
     * Waits until {@code seconds} have passed after the time {@code since}. If {@code key} is {@code n}, returns the
     * number of responses since the previous call. If {@code key} is {@code ops}, returns the rate of those responses.
     */
    private static double answered(Cluster cluster, long since, double seconds, String key) throws Exception {
        long left = since + (long) (seconds * 1e9) - System.nanoTime();
        Thread.sleep(Math.max(0, left / 1_000_000));
        return Double.parseDouble(cluster.loader.ask("stretch", 10).get(key));
    }

    /**
     * Kills the leader. Returns the next leader's commands per second, measured from 2 to 5 seconds after its first
     * response, or NaN if no leader responds.
     */
    private double nextLeader(Cluster cluster) throws Exception {
        double window = settings.number("window", 20);
        cluster.leader(10).kill();
        boolean silent = cluster.variant.localLoad();
        if (silent) { // The load generator ran in the killed process.
            try {
                cluster.connect(window);
            } catch (IOException e) {
                return Double.NaN;
            }
            cluster.loader.ask(LOAD, 10);
        }
        long killed = System.nanoTime();
        while (System.nanoTime() - killed < window * 1e9) {
            long now = System.nanoTime();
            boolean answers = answered(cluster, now, 0.01, "n") > 0;
            if (answers && silent) {
                answered(cluster, now, 2, "n");
                return answered(cluster, now, 5, "ops");
            }
            silent |= !answers; // Responses that arrive before the first pause are still from the old leader.
        }
        return Double.NaN;
    }
}
