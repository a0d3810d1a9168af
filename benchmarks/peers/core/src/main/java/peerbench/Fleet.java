package peerbench;

import static peerbench.LinkLoad.number;
import static peerbench.LinkLoad.secondsSince;
import static peerbench.Results.put;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The {@code fleet} measurement. It measures what many clients cost the replicas, before and during a failover, and
 * how many idle connections a leader admits. Each step gets a new cluster. {@link FleetLoad} runs the clients.
 */
final class Fleet extends Measurement {
    static final String CLIENTS = "fleet";
    static final String IDLE = "idle";

    private static final double ANSWER_SECONDS = 120;
    private static final double SETTLE_SECONDS = 3;

    private interface Part {
        void measure(Cluster cluster, Map<String, String> row) throws Exception;
    }

    private final List<Integer> sizes;

    Fleet(Settings settings, Results results) {
        super(settings, results);
        if (!settings.has("clients")) {
            sizes = List.of(30, 300, 2_000);
        } else {
            sizes = settings.text("clients").equals("0") ? List.of() : settings.counts("clients", 100_000);
        }
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        for (int size : sizes) {
            run(variant, round, CLIENTS, size, (cluster, row) -> measureClients(cluster, size, row));
        }
        int idle = (int) settings.number("idle", 10_000);
        if (idle > 0) {
            run(variant, round, IDLE, idle, (cluster, row) -> measureIdle(cluster, idle, row));
        }
    }

    /** Records a row even if the step fails, with the figures that were measured until then. */
    private void run(Variant variant, int round, String step, int size, Part part) throws Exception {
        long began = System.nanoTime();
        try (Cluster cluster = settings.cluster(variant.with("fleet=true"))) {
            Map<String, String> row = row(cluster, step, round);
            row.put("clients", Integer.toString(size));
            try {
                cluster.start(ANSWER_SECONDS);
                double seconds = step.equals(IDLE) ? 1 : warmUpSeconds();
                cluster.loader.ask("load w16 0 " + seconds, seconds + ANSWER_SECONDS);
                part.measure(cluster, row);
            } catch (IOException e) {
                row.put("aborted", String.valueOf(e.getMessage()).replaceAll("\\s", "_"));
            }
            put(row, "tookseconds", secondsSince(began));
            record(row);
        }
    }

    private void measureClients(Cluster cluster, int size, Map<String, String> row) throws Exception {
        long term = cluster.term();
        double bytes = liveBytes(cluster);
        row.putAll(ask(cluster, "connect " + size));
        put(row, "memorykib", (liveBytes(cluster) - bytes) / 1024 / number(row, "served"));

        double intervalSeconds = Math.max(1, size / settings.number("rate", 1_000));
        put(row, "intervalseconds", intervalSeconds);
        ask(cluster, "begin " + (long) (intervalSeconds * 1e9));
        sleep(SETTLE_SECONDS);
        double machine = Kernel.machineCpuSeconds();
        double own = cluster.replicaCpu() + cluster.loader.cpuSeconds();
        double load = cluster.loader.cpuSeconds();
        Map<Path, Long> cpu = cpuNanos(cluster);
        long began = System.nanoTime();
        sleep(settings.number("measure", 6));
        double cpuMillis = cpuMillisSince(cpu, cluster);
        double seconds = secondsSince(began);
        put(row, "clientcpu", (cluster.loader.cpuSeconds() - load) / seconds);
        own = cluster.replicaCpu() + cluster.loader.cpuSeconds() - own;
        put(row, "othercpu", Math.max(0, Kernel.machineCpuSeconds() - machine - own) / seconds);
        row.putAll(ask(cluster, "served"));
        put(row, "cpums", cpuMillis / seconds / number(row, "served"));
        row.put("electionsbefore", Long.toString(cluster.term() - term));
        measureFailover(cluster, size, row);
    }

    private void measureFailover(Cluster cluster, int size, Map<String, String> row) throws Exception {
        Proc leader = cluster.leader(30);
        long term = cluster.term();
        double accepted = Kernel.tcpCounter("PassiveOpens");
        double refused = Kernel.tcpCounter("AttemptFails");
        double load = cluster.loader.cpuSeconds();
        Map<Path, Long> cpu = cpuNanos(cluster);
        long killedNanos = System.nanoTime();
        leader.kill();
        double window = settings.number("window", 15);
        cluster.loader.ask("fleet await " + killedNanos + " " + window, window + ANSWER_SECONDS);
        put(row, "failovercpums", cpuMillisSince(cpu, cluster) / size);
        put(row, "failoverclientcpums", (cluster.loader.cpuSeconds() - load) * 1e3 / size);
        sleep(SETTLE_SECONDS); // Late connections and further elections also belong to the failover.
        put(row, "accepted", (Kernel.tcpCounter("PassiveOpens") - accepted) / size);
        put(row, "refused", (Kernel.tcpCounter("AttemptFails") - refused) / size);
        row.putAll(ask(cluster, "end " + killedNanos));
        row.put("elections", Long.toString(cluster.term() - term));
    }

    private static void measureIdle(Cluster cluster, int count, Map<String, String> row) throws Exception {
        int leader = cluster.replicas.indexOf(cluster.leader(30));
        long bytes = cluster.liveBytes(leader);
        row.putAll(ask(cluster, "idle " + leader + " " + count));
        double grownKib = (cluster.liveBytes(leader) - bytes) / 1024.0;
        double open = number(ask(cluster, "open"), "open");
        if (open < count && open == number(row, "tried")) {
            throw new IOException("the time for opening connections ended before the leader refused one");
        }
        put(row, "memorykib", grownKib / open);
        row.putAll(ask(cluster, "connect 1"));
        row.putAll(ask(cluster, "open"));
    }

    private static Map<String, String> ask(Cluster cluster, String command) throws Exception {
        return cluster.loader.ask("fleet " + command, ANSWER_SECONDS);
    }

    private static void sleep(double seconds) throws InterruptedException {
        Thread.sleep((long) (seconds * 1e3));
    }

    private static double liveBytes(Cluster cluster) throws Exception {
        double bytes = 0;
        for (int id = 0; id < cluster.replicas.size(); id++) {
            bytes += (double) cluster.liveBytes(id);
        }
        return bytes;
    }

    /** Returns the CPU time of each thread of the running replicas, except for the JIT compilers. */
    private static Map<Path, Long> cpuNanos(Cluster cluster) {
        Map<Path, Long> nanos = new HashMap<>();
        for (Proc replica : cluster.replicas) {
            for (Kernel.Task thread : Kernel.threads(replica.process.pid())) {
                if (!thread.isJitCompiler()) {
                    nanos.put(thread.directory(), thread.readCpuNanos());
                }
            }
        }
        return nanos;
    }

    private static double cpuMillisSince(Map<Path, Long> before, Cluster cluster) {
        return cpuNanos(cluster).entrySet().stream()
                .mapToDouble(now -> Math.max(0, now.getValue() - before.getOrDefault(now.getKey(), 0L)) / 1e6)
                .sum();
    }
}
