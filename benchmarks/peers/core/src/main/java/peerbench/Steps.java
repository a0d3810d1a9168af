package peerbench;

import static peerbench.Results.put;

import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The {@code load} measurement: it runs each workload ({@link Step}) on the same cluster and records the throughput,
 * latency and resource usage.
 */
final class Steps extends Measurement {
    /** The clusters that keep running between rounds if {@code --together} is set. */
    private final Map<Variant, Cluster> running = new LinkedHashMap<>();

    private final Slices slices = new Slices(this);

    Steps(Settings settings, Results results) {
        super(settings, results);
        Options.require(
                settings.flag("together") || !(settings.has("slices") || settings.has("idle")),
                "--slices and --idle need --together");
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        if (!settings.flag("together")) {
            try (Cluster cluster = settings.cluster(variant)) {
                start(cluster, round);
                steps(cluster, round);
            }
            return;
        }
        if (round == 1) {
            Cluster cluster = settings.cluster(variant);
            try {
                start(cluster, round);
            } catch (Exception e) {
                cluster.close();
                throw e;
            }
            running.put(variant, cluster);
        }
        if (running.containsKey(variant)) {
            steps(running.get(variant), round);
        }
    }

    /**
     * Starts a cluster and warms up every step, because each may run code that the others do not. Records what the
     * replicas have spent from their start until the first step is warm.
     */
    private void start(Cluster cluster, int round) throws Exception {
        long began = System.nanoTime();
        cluster.start(60);
        for (String step : steps(cluster)) {
            Map<String, String> warm = warmRow(cluster, step, round, 0, warmUpSeconds());
            if (warm != null && step.equals(steps(cluster)[0])) {
                Map<String, String> row = row(cluster, "warmup", round);
                put(row, "ms", (System.nanoTime() - began) / 1e6);
                put(row, "cpuseconds", cluster.replicaCpu());
                put(row, "jitseconds", Warmth.compilerSeconds(cluster.replicaPids()));
                put(row, "c2seconds", Warmth.compilerSeconds(cluster.replicaPids(), "C2"));
                record(row);
            }
        }
    }

    @Override
    void finish() throws Exception {
        try {
            slices.measure((int) settings.number("slices", 0));
            if (settings.has("idle")) {
                Idle.measure(this, running.values(), settings.number("idle", 0));
            }
        } finally {
            for (Cluster cluster : running.values()) {
                cluster.close();
            }
        }
    }

    /** Returns the steps of the run, or those that a variant selects with an option such as {@code steps=w1+r64}. */
    private String[] steps(Cluster cluster) {
        return cluster.env
                .option("steps", settings.text("steps", "w512,w64,w1,r64"))
                .split("[,+]", 0);
    }

    /** Measures the steps in reverse order, so that a light load does not inherit the busy disk of a heavy one. */
    private void steps(Cluster cluster, int round) throws Exception {
        List<String> steps = Arrays.asList(steps(cluster));
        Collections.reverse(steps);
        for (String step : steps) {
            Map<String, String> row =
                    warmRow(cluster, step, round, settings.number("settle", 3), settings.number("measure", 15));
            if (row != null) {
                record(row);
                if (round == 1 && running.containsValue(cluster)) {
                    slices.add(step, cluster);
                }
            }
        }
    }

    /** Returns the first warm measurement of a step, or null if the system does not support the step. */
    private Map<String, String> warmRow(Cluster cluster, String step, int round, double settle, double measure)
            throws Exception {
        if (cluster.variant.localLoad()) {
            cluster.connect(60); // The leader may have changed.
        }
        Map<String, String> row = Warmth.await(warmLimitSeconds(), () -> step(cluster, step, round, settle, measure));
        if (row == null) {
            System.out.println(cluster.variant.text() + " does not support " + step);
        }
        return row;
    }

    private Map<String, String> step(Cluster cluster, String step, int round, double settle, double measure)
            throws Exception {
        Sample[] s = new Sample[2];
        cluster.loader.onNote = note -> s[note.startsWith("#start") ? 0 : 1] =
                Sample.take(cluster, Double.parseDouble(note.substring(note.indexOf(' '))));
        Map<String, String> row = row(cluster, step, round);
        row.putAll(cluster.loader.ask("load " + step + " " + settle + " " + measure, settle + measure + 60));
        if (row.containsKey(Load.UNSUPPORTED)) {
            return null;
        }
        double ops = Double.parseDouble(row.get("n"));
        if (ops == 0 && !(row.get("errors").equals("0") && row.get("drained").equals("true"))) {
            throw new IOException("no request of " + step + " has succeeded: see the log of " + cluster.variant.text());
        }
        double seconds = (s[1].nanos - s[0].nanos) / 1e9;
        double cpu = s[1].cpu - s[0].cpu;
        double clientCpu = s[1].clientCpu - s[0].clientCpu;
        put(row, "cpu", cpu / seconds);
        put(row, "clientcpu", clientCpu / seconds);
        put(row, Warmth.JIT_PERCENT, 100 * (s[1].jitCpu - s[0].jitCpu) / (cpu + clientCpu));
        put(row, "cpuusop", cpu * 1e6 / ops);
        put(row, "allocbop", (s[1].allocated - s[0].allocated) / ops);
        put(row, "flushps", (s[1].disk.flushes() - s[0].disk.flushes()) / seconds);
        put(row, "mbps", (s[1].disk.writtenBytes() - s[0].disk.writtenBytes()) / 1e6 / seconds);
        put(row, "rssmb", cluster.replicaRss());
        put(row, "othercpu", Math.max(0, (s[1].machineCpu - s[0].machineCpu - cpu - clientCpu) / seconds));
        s[1].threads.putSince(s[0].threads, ops, row);
        row.put("term", Long.toString(cluster.term()));
        return row;
    }

    private record Sample(
            long nanos,
            double cpu,
            double clientCpu,
            double jitCpu,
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
                    Warmth.compilerSeconds(c.pids()),
                    Kernel.machineCpuSeconds(),
                    allocated,
                    Kernel.disk(),
                    new ThreadTimes(c.replicas));
        }
    }
}
