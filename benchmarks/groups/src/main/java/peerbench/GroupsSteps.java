package peerbench;

import static peerbench.GroupsCluster.now;
import static peerbench.GroupsPlan.OUTSTANDING;
import static peerbench.Results.put;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.LongToDoubleFunction;
import java.util.function.Predicate;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Runs the benchmark steps on one cluster. Each step adds its measurements to a result row. */
final class GroupsSteps {
    private static final double MIB = 1 << 20;
    private static final int NEWCOMER = Groups.Place.FOUNDERS + 1;
    private static final double SETTLE_SECONDS = 0.5;
    private static final double CALM_DOWN_SECONDS = 5;

    private final GroupsSystem system;
    private final GroupsPlan plan;
    private final GroupsCluster cluster;
    private final List<Integer> all;
    private final Ledger ledger;

    private int dead;

    GroupsSteps(GroupsSystem system, GroupsPlan plan, GroupsCluster cluster) {
        this.system = system;
        this.plan = plan;
        this.cluster = cluster;
        all = IntStream.range(0, system.groups()).boxed().toList();
        ledger = new Ledger(system.groups());
    }

    void take(String step, Map<String, String> row) throws Exception {
        allow(0);
        switch (step) {
            case "create" -> create(row);
            case "rest" -> rest(row);
            case "all" -> load(system.groups(), row);
            case "one" -> load(1, row);
            case "restart" -> restart(row);
            case "kill" -> kill(row);
            case "replace" -> replace(row);
            default -> throw new IllegalArgumentException(step);
        }
        allow(0);
        tally(row);
    }

    /**
     * Collects, from each process, the outcomes of the requests that have completed since this method was last called.
     * If a process exits before this call, its outcomes are lost.
     */
    private void tally(Map<String, String> row) throws Exception {
        List<Map<String, String>> tallies = cluster.askAll("tally");
        tallies.forEach(
                tally -> ledger.add(Numbers.longs(tally.get("acknowledged")), Numbers.longs(tally.get("doubtful"))));
        put(
                row,
                "failed",
                Double.parseDouble(row.getOrDefault("failed", "0"))
                        + values(tallies, "failed").sum());
    }

    private void allow(double plannedSeconds) {
        cluster.allow(plannedSeconds + plan.number("patience"));
    }

    private void create(Map<String, String> row) throws Exception {
        cluster.start(1, 2, 3);
        Stopwatch watch = new Stopwatch();
        cluster.askAll("create");
        untilChosen(all);
        watch.stop(row);
    }

    private void rest(Map<String, String> row) throws Exception {
        allow(plan.number("measure"));
        calmDown(row);
        put(row, "heapmib", mean(values(cluster.askAll("heap"), "bytes")) / MIB);
        sleep(1);
        Stopwatch watch = new Stopwatch();
        Predicate<Kernel.Task> isCounted =
                thread -> !thread.isJitCompiler() && !thread.name().equals(GroupsWorker.WATCHDOG);
        Map<Path, Long> before = threadNanos(isCounted);
        sleep(plan.number("measure"));
        double seconds = watch.stop(row);
        double nanos = threadNanos(isCounted).entrySet().stream()
                .mapToLong(thread -> thread.getValue() - before.getOrDefault(thread.getKey(), 0L))
                .sum();
        put(row, "idlepercent", before.isEmpty() ? Double.NaN : 100 * nanos / 1e9 / seconds / Groups.Place.FOUNDERS);
        put(row, "threads", perProcess(Kernel::threadCount));
        put(row, "rssmib", perProcess(Kernel::residentMiB));
    }

    /** Returns the CPU time of each counted thread. A process's own counter of 10 ms is too coarse when it is idle. */
    private Map<Path, Long> threadNanos(Predicate<Kernel.Task> isCounted) {
        Map<Path, Long> nanos = new HashMap<>();
        for (long pid : cluster.pids()) {
            Kernel.threads(pid).stream()
                    .filter(isCounted)
                    .forEach(thread -> nanos.put(thread.directory(), thread.readCpuNanos()));
        }
        nanos.values().removeIf(time -> time < 0);
        return nanos;
    }

    private void calmDown(Map<String, String> row) throws Exception {
        double until = now() + CALM_DOWN_SECONDS;
        double awake;
        do {
            sleep(0.5);
            awake = mean(values(cluster.askAll("awake"), "awake"));
        } while (awake > 0 && now() < until);
        put(row, "awake", system.isJRaft() ? Double.NaN : awake);
    }

    /** Puts load on the first {@code groups} groups. */
    private void load(int groups, Map<String, String> row) throws Exception {
        double began = now();
        Warmth.await(plan.number(Warmth.LIMIT), () -> period(groups, plan.number("warmup")));
        put(row, "warmupseconds", now() - began);
        put(row, "c2seconds", Warmth.compilerSeconds(LongStream.of(cluster.pids()), "C2"));
        row.putAll(Warmth.await(plan.number(Warmth.LIMIT), () -> period(groups, plan.number("measure"))));
    }

    /** Each process writes to the groups that it leads. Leaders change under load, so every period asks for them. */
    private Map<String, String> period(int groups, double seconds) throws Exception {
        Map<String, String> row = new LinkedHashMap<>();
        allow(seconds);
        List<List<Integer>> led = begin(groups);
        sleep(SETTLE_SECONDS);
        measure(seconds, row);
        List<List<Integer>> ledNow = led(groups);
        cluster.askAll("stop");
        long stayed = IntStream.range(0, led.size())
                .mapToLong(rank -> led.get(rank).stream()
                        .filter(new HashSet<>(ledNow.get(rank))::contains)
                        .count())
                .sum();
        row.put("led", Numbers.join(led.stream().map(List::size)));
        put(row, "newleaders", (double) (groups - stayed));
        return row;
    }

    private List<List<Integer>> begin(int groups) throws Exception {
        List<List<Integer>> led = untilLed(groups);
        long before = 0;
        for (int rank = 0; rank < led.size(); rank++) {
            List<Integer> own = led.get(rank);
            long share = (before + own.size()) * OUTSTANDING / groups - before * OUTSTANDING / groups;
            before += own.size();
            if (!own.isEmpty()) {
                cluster.ask(cluster.ids().get(rank), "load " + Math.max(1, share) + " " + Numbers.join(own.stream()));
            }
        }
        return led;
    }

    private void measure(double seconds, Map<String, String> row) throws Exception {
        double slotsBefore = mean(values(cluster.askAll("stretch"), "slots"));
        Stopwatch watch = new Stopwatch();
        double written = perProcess(Kernel::writtenBytes);
        double compiled = compilerSeconds();
        sleep(seconds);
        List<Map<String, String>> stretches = cluster.askAll("stretch");
        double perSecond = values(stretches, "ops").sum();
        double commands = perSecond * watch.stop(row);
        put(row, "ops", perSecond);
        put(row, "cpuus", watch.cpuSeconds() * 1e6 / commands);
        double slots = system.isJRaft() ? Double.NaN : mean(values(stretches, "slots")) - slotsBefore;
        put(row, "commandsperslot", commands / slots);
        put(row, "cpuusslot", watch.cpuSeconds() * 1e6 / slots);
        put(row, Warmth.JIT_PERCENT, 100 * (compilerSeconds() - compiled) / watch.cpuSeconds());
        put(row, "p99ms", values(stretches, "p99us").max().orElseThrow() / 1e3);
        put(row, "writtenbytes", (perProcess(Kernel::writtenBytes) - written) / commands);
        put(row, "directorymib", cluster.largestDirectoryBytes() / MIB);
    }

    private double compilerSeconds() {
        return Warmth.compilerSeconds(LongStream.of(cluster.pids()));
    }

    private void restart(Map<String, String> row) throws Exception {
        double closing = now();
        cluster.askAll("close");
        put(row, "closeseconds", now() - closing);
        put(row, "directorymib", cluster.largestDirectoryBytes() / MIB);
        cluster.end();

        allow(0);
        Stopwatch watch = new Stopwatch();
        cluster.start(1, 2, 3);
        cluster.askAll("reopen");
        untilChosen(all);
        watch.stop(row);
    }

    private void kill(Map<String, String> row) throws Exception {
        if (!system.isJRaft()) {
            // An earlier step may have restarted the members, so wait until each has replayed its log. Otherwise the
            // replay would count as election time.
            cluster.askAll("touch " + Numbers.join(all.stream()));
            tally(row);
        }
        calmDown(row);
        List<List<Integer>> led = untilLed(system.groups());
        List<Integer> orphans = Collections.max(led, Comparator.comparingInt(List::size));
        dead = cluster.ids().get(led.indexOf(orphans));
        Stopwatch watch = new Stopwatch();
        cluster.kill(dead);
        untilChosen(orphans);
        watch.stop(row);
        put(row, "groups", orphans.size());
        // The groups in which the killed process was only a follower must also make progress.
        untilChosen(all);
    }

    private void replace(Map<String, String> row) throws Exception {
        int survivor = cluster.ids().get(0);
        double joining = now();
        cluster.start(NEWCOMER);
        while (!Boolean.parseBoolean(cluster.ask(survivor, "knows " + NEWCOMER).get("knows"))) {
            sleep(0.05);
        }
        put(row, "joinseconds", now() - joining);
        allow(system.groups() / 100.0);
        Stopwatch watch = new Stopwatch();
        row.put("groups", cluster.ask(survivor, "retire " + dead).get("moved"));
        watch.stop(row);
        allow(0);
        ledger.check(Numbers.longs(cluster.ask(NEWCOMER, "counts").get("counts")));
        put(row, "doubtful", (double) ledger.doubtful());
    }

    /**
     * Writes until each group has chosen a command. Multipaxos members forward commands to their leader. With JRaft,
     * only the leader accepts a command, so every process is asked to write to every group.
     */
    private void untilChosen(List<Integer> groups) throws Exception {
        Set<Integer> left = new TreeSet<>(groups);
        int processes = cluster.ids().size();
        while (true) {
            IntFunction<String> lines = rank -> "touch "
                    + Numbers.join(left.stream().filter(group -> system.isJRaft() || group % processes == rank));
            for (Map<String, String> answer : cluster.askEach(lines)) {
                Numbers.ints(answer.get("groups")).forEach(left::remove);
            }
            if (left.isEmpty()) {
                return;
            }
            sleep(0.01);
        }
    }

    /** Returns the groups that each process leads. Only the first {@code groups} groups are considered. */
    private List<List<Integer>> led(int groups) throws Exception {
        Set<Integer> taken = new HashSet<>();
        return cluster.askAll("led").stream()
                .map(answer -> Numbers.ints(answer.get("groups")).stream()
                        .filter(group -> group < groups && taken.add(group))
                        .toList())
                .toList();
    }

    private List<List<Integer>> untilLed(int groups) throws Exception {
        while (true) {
            List<List<Integer>> led = led(groups);
            if (led.stream().mapToInt(List::size).sum() == groups) {
                return led;
            }
            sleep(0.05);
        }
    }

    private double perProcess(LongToDoubleFunction figure) {
        return mean(Arrays.stream(cluster.pids()).mapToDouble(figure));
    }

    private static DoubleStream values(List<Map<String, String>> answers, String key) {
        return answers.stream().mapToDouble(answer -> Double.parseDouble(answer.get(key)));
    }

    private static double mean(DoubleStream values) {
        return values.average().orElseThrow();
    }

    private static void sleep(double seconds) throws InterruptedException {
        TimeUnit.MICROSECONDS.sleep((long) (seconds * 1e6));
    }

    /**
     * Measures the length of an interval, and how much CPU time the cluster and the rest of the machine use in that
     * interval.
     */
    private final class Stopwatch {
        private final double own = cluster.cpuSeconds();
        private final double machine = Kernel.machineCpuSeconds();
        private final double began = now();

        double cpuSeconds() {
            return cluster.cpuSeconds() - own;
        }

        double stop(Map<String, String> row) {
            double seconds = now() - began;
            put(row, "seconds", seconds);
            put(row, "othercpu", Math.max(0, Kernel.machineCpuSeconds() - machine - cpuSeconds()) / seconds);
            return seconds;
        }
    }
}
