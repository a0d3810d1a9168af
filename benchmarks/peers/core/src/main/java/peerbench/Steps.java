package peerbench;

import static peerbench.Results.put;

import java.util.HashMap;
import java.util.Map;

/**
 * The {@code load} measurement: it runs each workload ({@link Step}) on the same cluster and records the throughput,
 * latency and resource usage.
 */
final class Steps extends Measurement {
    /** The clusters that keep running between rounds if {@code --together} is set. */
    private final Map<Variant, Cluster> running = new HashMap<>();

    Steps(Settings settings, Results results) {
        super(settings, results);
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        if (!settings.text("together", "false").equals("true")) {
            try (Cluster cluster = settings.cluster(variant)) {
                cluster.start(60);
                steps(cluster, warmUpSeconds(cluster), round);
            }
            return;
        }
        Cluster cluster = running.get(variant);
        if (cluster == null) {
            cluster = settings.cluster(variant);
            running.put(variant, cluster);
            cluster.start(60);
            warmUp(cluster);
        }
        if (variant.localLoad()) {
            cluster.connect(60); // The leader may have changed.
        }
        steps(cluster, settings.number("settle", 3), round);
    }

    /**
     * Warms up every step, because each step may run code that the other steps do not. Only the first step gets the
     * full warm-up time.
     */
    private void warmUp(Cluster cluster) throws Exception {
        double warm = warmUpSeconds(cluster);
        for (String step : steps()) {
            cluster.loader.ask("load " + step + " 0 " + warm + " -", warm + 60);
            warm = Math.min(warm, Math.max(4, warmUpSeconds(cluster) / 4));
        }
    }

    @Override
    void finish() throws Exception {
        for (Cluster cluster : running.values()) {
            cluster.close();
        }
    }

    private String[] steps() {
        return settings.text("steps", "w512,w64,w1,r64").split(",");
    }

    private void steps(Cluster cluster, double firstWarm, int round) throws Exception {
        double warm = firstWarm;
        for (String step : steps()) {
            step(cluster, step, warm, round);
            warm = settings.number("settle", 3);
        }
    }

    private void step(Cluster cluster, String step, double warm, int round) throws Exception {
        double measure = settings.number("measure", 15);
        Sample[] s = new Sample[2];
        cluster.loader.onNote = note -> s[note.startsWith("#start") ? 0 : 1] =
                Sample.take(cluster, Double.parseDouble(note.substring(note.indexOf(' '))));
        Map<String, String> row = row(cluster, step, round);
        try {
            row.putAll(cluster.loader.ask(
                    "load " + step + " " + warm + " " + measure + " " + Histograms.file(settings.results, row),
                    warm + measure + 60));
        } catch (Exception e) {
            if (Step.parse(step).kind() != Step.Kind.READS) {
                throw e;
            }
            // Not every system supports reads.
            System.out.println("FAILED " + cluster.variant.text() + " " + step + ": " + e.getMessage());
            return;
        }
        double ops = Double.parseDouble(row.get("n"));
        double seconds = (s[1].nanos - s[0].nanos) / 1e9;
        double cpu = s[1].cpu - s[0].cpu;
        double clientCpu = s[1].clientCpu - s[0].clientCpu;
        put(row, "cpu", cpu / seconds);
        put(row, "clientcpu", clientCpu / seconds);
        put(row, "cpuusop", cpu * 1e6 / ops);
        put(row, "allocbop", (s[1].allocated - s[0].allocated) / ops);
        put(row, "flushps", (s[1].disk.flushes() - s[0].disk.flushes()) / seconds);
        put(row, "mbps", (s[1].disk.writtenBytes() - s[0].disk.writtenBytes()) / 1e6 / seconds);
        put(row, "rssmb", cluster.replicaRss());
        put(row, "othercpu", Math.max(0, (s[1].machineCpu - s[0].machineCpu - cpu - clientCpu) / seconds));
        s[1].threads.putSince(s[0].threads, ops, row);
        row.put("term", Long.toString(cluster.term()));
        record(row);
    }

    private record Sample(
            long nanos,
            double cpu,
            double clientCpu,
            double machineCpu,
            double allocated,
            Kernel.Disk disk,
            ThreadTimes threads) {
        /**
         * Takes a sample. The load generator is too busy to be queried, so it prints its allocated bytes at the start
         * and end of the measurement. The caller passes that number as {@code loaderAllocated}. The number is counted
         * only if the load generator's process also runs a replica.
         */
        static Sample take(Cluster c, double loaderAllocated) {
            double allocated = c.replicas.stream()
                    .mapToDouble(replica -> replica == c.loader ? loaderAllocated : replica.allocatedBytes())
                    .sum();
            return new Sample(
                    System.nanoTime(),
                    c.replicaCpu(),
                    c.replicas.contains(c.loader) ? 0 : c.loader.cpuSeconds(),
                    Kernel.machineCpuSeconds() - c.relayCpu(),
                    allocated,
                    Kernel.disk(),
                    new ThreadTimes(c.replicas));
        }
    }
}
