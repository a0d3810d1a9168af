package peerbench;

import static peerbench.LinkLoad.number;
import static peerbench.LinkLoad.secondsSince;
import static peerbench.Results.put;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** The scenarios of the {@link Links} measurement on one cluster. The benchmark's README describes each of them. */
final class LinkScenarios {
    static final int SMALL_BYTES = 128;
    private static final int TINY_BYTES = 16;
    private static final int BULK_BYTES = 4_096;
    private static final int REGIONS_RTT_MILLIS = 80;
    private static final int FORWARDING_RTT_MILLIS = 30;
    private static final int FAULT_RTT_MILLIS = 10;
    private static final long APPLY_NANOS = 1_000_000;
    private static final double LIMIT_SECONDS = 6;

    private final Cluster cluster;
    private final Network network;
    private final double megabits;
    private final double shareSeconds;
    private LinkLoad load;
    private boolean isWarmingUp = true;

    @FunctionalInterface
    private interface Fault {
        void inject(int leader) throws Exception;
    }

    LinkScenarios(Cluster cluster, double megabits, double shareSeconds) {
        this.cluster = cluster;
        this.network = cluster.network;
        this.megabits = megabits;
        this.shareSeconds = shareSeconds;
    }

    private static String kind(String name) {
        return name.replaceAll("\\d", "");
    }

    /** Returns the number at the end of a scenario's name. */
    private static int parameter(String name) {
        return Integer.parseInt(name.replaceAll("\\D", ""));
    }

    private static int rttMillis(String name) {
        return switch (kind(name)) {
            case "share", "latency", "burst" -> parameter(name);
            case "catchup", "large" -> REGIONS_RTT_MILLIS;
            case "follower", "balancer" -> FORWARDING_RTT_MILLIS;
            default -> FAULT_RTT_MILLIS;
        };
    }

    boolean applies(String name) {
        return switch (kind(name)) {
            case "hungapply", "hungdisk", "slow", "overload" -> !cluster.isExternal();
            case "follower", "balancer" -> cluster.peer.forwardsWrites();
            default -> true;
        };
    }

    /** Starts the cluster on the links of its first scenario, and warms it up. */
    void start(String first, double periodSeconds, double limitSeconds) throws Exception {
        network.shape(rttMillis(first), megabits);
        cluster.start(90);
        load = new LinkLoad(cluster.loader);
        fillLinks(rttMillis(first));
        Warmth.await(limitSeconds, () -> {
            double cpu = cluster.replicaCpu() + cluster.loader.cpuSeconds();
            double jit = Warmth.compilerSeconds(cluster.pids());
            Map<String, String> period = load.after(periodSeconds);
            cpu = cluster.replicaCpu() + cluster.loader.cpuSeconds() - cpu;
            put(period, Warmth.JIT_PERCENT, 100 * (Warmth.compilerSeconds(cluster.pids()) - jit) / cpu);
            return period;
        });
    }

    /** Runs a scenario, adds its figures to the row, and removes its faults. */
    void run(String name, Map<String, String> row) throws Exception {
        int rttMillis = rttMillis(name);
        if (!kind(name).equals("share")) {
            load.end();
        }
        network.shape(rttMillis, megabits);
        long term = cluster.term();
        long connects = connects();
        switch (kind(name)) {
            case "share" -> share(rttMillis, row);
            case "latency" -> latency(rttMillis, row);
            case "burst" -> burst(rttMillis, row);
            case "catchup" -> catchUp(row);
            case "large" -> largeCommands(row);
            case "follower" -> throughFollower(row);
            case "balancer" -> throughBalancer(row);
            case "overload" -> overload(parameter(name), row);
            case "slow" -> slowLeader(row);
            case "far" -> degradation(this::moveAway, row);
            case "hungapply" -> pause(leader -> cost(leader, ApplyCost.BLOCKED), SMALL_BYTES, row);
            case "hungdisk" -> pause(leader -> Files.createFile(cluster.hungDisk(leader)), SMALL_BYTES, row);
            case "hungconnection" -> pause(this::silenceConnections, 32 << 10, row);
            case "hunglinks" -> pause(network::isolate, SMALL_BYTES, row);
            default -> throw new IllegalArgumentException(name);
        }
        isWarmingUp = false;
        network.heal();
        for (int id = 0; id < Env.REPLICAS; id++) {
            Files.deleteIfExists(cluster.hungDisk(id));
        }
        costOfAll(0);
        row.put("elections", Long.toString(cluster.term() - term));
        row.put("connects", Long.toString(connects() - connects));
    }

    /** Returns how many TCP connections the replicas have dialled so far. The kernel counts them per namespace. */
    private long connects() throws IOException {
        long connects = 0;
        for (Proc replica : cluster.replicas) {
            List<List<String>> table =
                    Files.readAllLines(Path.of("/proc/" + replica.process.pid() + "/net/snmp")).stream()
                            .filter(line -> line.startsWith("Tcp:"))
                            .map(line -> List.of(line.split(" ", -1)))
                            .toList();
            connects += Long.parseLong(table.get(1).get(table.get(0).indexOf("ActiveOpens")));
        }
        return connects;
    }

    /** Keeps twice as many bytes outstanding as the link carries in a round trip. */
    private void fillLinks(int rttMillis) throws Exception {
        load.begin("w" + (int) (2 * megabits * 125 * rttMillis / BULK_BYTES), BULK_BYTES);
    }

    private void share(int rttMillis, Map<String, String> row) throws Exception {
        if (!isWarmingUp) { // Otherwise the load continues. A new one would not count the old one's responses.
            fillLinks(rttMillis);
        }
        load.after(2);
        ThreadTimes threadsBefore = new ThreadTimes(cluster.replicas);
        double machineBefore = Kernel.machineCpuSeconds();
        double replicasBefore = cluster.replicaCpu();
        double clientBefore = cluster.loader.cpuSeconds();
        load.after(0); // The responses and the bytes must be counted from the same moment.
        long before = network.bytes();
        Map<String, String> result = load.after(shareSeconds);
        double sent = network.bytes() - before;
        row.putAll(result);
        put(row, "machinecpu", (Kernel.machineCpuSeconds() - machineBefore) / shareSeconds);
        put(row, "cpu", (cluster.replicaCpu() - replicasBefore) / shareSeconds);
        put(row, "clientcpu", (cluster.loader.cpuSeconds() - clientBefore) / shareSeconds);
        new ThreadTimes(cluster.replicas).putSince(threadsBefore, number(result, "n"), row);
        put(row, "share", number(result, "ops") * BULK_BYTES * 8 / (megabits * 1e6));
        put(row, "amplification", sent / (Env.REPLICAS - 1) / (number(result, "n") * BULK_BYTES));
    }

    private void latency(int rttMillis, Map<String, String> row) throws Exception {
        load.begin("o500", SMALL_BYTES);
        load.after(1);
        row.putAll(load.after(2));
        if (number(row, "n") > 0) {
            put(row, "roundtrips", number(row, "p50us") / 1e3 / rttMillis);
        }
    }

    private void burst(int rttMillis, Map<String, String> row) throws Exception {
        double[] seconds = new double[5];
        for (int i = 0; i < seconds.length; i++) {
            Thread.sleep(3_000);
            seconds[i] = load.fill(1_000, 1_000, TINY_BYTES);
        }
        Arrays.sort(seconds);
        put(row, "roundtrips", seconds[seconds.length / 2] * 1e3 / rttMillis);
    }

    private void catchUp(Map<String, String> row) throws Exception {
        int commands = 4_000;
        int leader = leader();
        int follower = next(leader);
        network.isolate(follower);
        load.fill(commands, 100, BULK_BYTES);
        long target = cluster.executed(leader);
        network.abortConnections(follower, leader);
        network.abortConnections(follower, next(follower));
        long before = network.bytesTo(follower);
        long began = System.nanoTime();
        network.heal();
        while (cluster.executed(follower) < target) {
            if (secondsSince(began) > 30) {
                throw new IOException("the follower has not caught up after 30 s");
            }
            Thread.sleep(100);
        }
        put(row, "seconds", secondsSince(began));
        Thread.sleep(500); // Duplicates may still be waiting in the sender's socket.
        put(row, "amplification", (double) (network.bytesTo(follower) - before) / commands / BULK_BYTES);
    }

    private void largeCommands(Map<String, String> row) throws Exception {
        load.connect("");
        network.shape(REGIONS_RTT_MILLIS, 20);
        load.begin("w2", 1_000_000);
        row.putAll(load.after(4));
        load.end();
    }

    private void throughFollower(Map<String, String> row) throws Exception {
        latencyThrough(next(leader()), row);
    }

    private void throughBalancer(Map<String, String> row) throws Exception {
        int leader = leader();
        String members =
                Network.host(next(leader)) + "," + Network.host(next(next(leader))) + "," + Network.host(leader);
        String port = Integer.toString(cluster.env.port(0, 0));
        Proc balancer = network.start(Network.BALANCER, Relay.class, "0.0.0.0", members, port);
        try {
            latencyThrough(Network.BALANCER, row);
        } finally {
            balancer.kill();
        }
    }

    /** Measures a new client that knows one node and cannot reach any other node. */
    private void latencyThrough(int node, Map<String, String> row) throws Exception {
        for (int id = 0; id < Env.REPLICAS; id++) {
            if (id != node) {
                network.cut(Network.CLIENT, id);
            }
        }
        load.connect("via=" + Network.host(node));
        load.begin("o500", SMALL_BYTES);
        put(row, "seconds", load.secondsUntilServed(0.5, LIMIT_SECONDS));
        put(row, "limit", LIMIT_SECONDS);
        row.putAll(load.after(1.5));
        if (number(row, "n") > 0) {
            put(row, "roundtrips", number(row, "p50us") / 1e3 / FORWARDING_RTT_MILLIS);
        }
        network.heal();
        load.connect("");
    }

    private void overload(int factor, Map<String, String> row) throws Exception {
        long capacity = 1_000_000_000 / APPLY_NANOS;
        load.connect("clients=10");
        costOfAll(APPLY_NANOS);
        load.begin("f" + factor * capacity, SMALL_BYTES);
        // Without admission control, a command that completes after this time has waited for 10 s, the longest timeout.
        load.after(10.0 * factor / (factor - 1));
        row.putAll(load.after(3));
        put(row, "goodput", number(row, "ops") / capacity);
        load.begin("f" + capacity / 2, SMALL_BYTES);
        put(row, "seconds", load.secondsUntilServed(1, LIMIT_SECONDS));
        put(row, "limit", LIMIT_SECONDS);
        costOfAll(0);
        load.connect("");
    }

    private void slowLeader(Map<String, String> row) throws Exception {
        costOfAll(APPLY_NANOS);
        degradation(leader -> cost(leader, 10 * APPLY_NANOS), row);
    }

    private void moveAway(int replica) throws Exception {
        network.shape(replica, Network.CLIENT, 200, 0);
        network.shape(replica, next(replica), 200, megabits);
        network.shape(replica, next(next(replica)), 200, megabits);
    }

    /** Compares the throughput and the latency 15 s after a fault with those before the fault. */
    private void degradation(Fault fault, Map<String, String> row) throws Exception {
        int leader = connectForFault();
        load.begin("w32", SMALL_BYTES);
        load.after(1);
        Map<String, String> healthy = load.after(2);
        fault.inject(leader);
        load.after(15);
        row.putAll(load.after(2));
        put(row, "throughputratio", number(row, "ops") / number(healthy, "ops"));
        if (number(row, "n") > 0) {
            put(row, "latencyratio", number(row, "p50us") / number(healthy, "p50us"));
        }
    }

    private void silenceConnections(int leader) throws Exception {
        network.set(leader, next(leader), Network.State.SILENT);
        network.set(leader, next(next(leader)), Network.State.SILENT);
    }

    private void pause(Fault fault, int payload, Map<String, String> row) throws Exception {
        int leader = connectForFault();
        load.begin("o50", payload);
        if (load.secondsUntilServed(0.5, 20) >= 20) {
            throw new IOException("the cluster has not recovered from the previous scenario after 20 s");
        }
        fault.inject(leader);
        put(row, "seconds", load.secondsUntilServed(2, LIMIT_SECONDS));
        put(row, "limit", LIMIT_SECONDS);
        load.abandon();
    }

    /**
     * Connects a new client and returns the leader. The client of etcd stays with a member that stops responding, so it
     * is connected to a follower, which is its best case.
     */
    private int connectForFault() throws Exception {
        load.connect("");
        load.fill(1, 1, SMALL_BYTES);
        int leader = leader();
        if (cluster.isExternal()) {
            load.connect("via=" + Network.host(next(leader)));
        }
        return leader;
    }

    private int leader() throws Exception {
        return cluster.replicas.indexOf(cluster.leader(20));
    }

    private static int next(int replica) {
        return (replica + 1) % Env.REPLICAS;
    }

    private void cost(int replica, long nanos) throws Exception {
        cluster.replicas.get(replica).ask("cost " + nanos, 10);
    }

    private void costOfAll(long nanos) throws Exception {
        for (int id = 0; id < Env.REPLICAS && !cluster.isExternal(); id++) {
            cost(id, nanos);
        }
    }
}
