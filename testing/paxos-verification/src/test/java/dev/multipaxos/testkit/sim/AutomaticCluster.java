package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Timing;
import dev.multipaxos.testkit.sim.AutomaticProcess.Config;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Runs {@link AutomaticProcess}es in simulated time, under load. Every ready process increments one counter, and each
 * result must exceed all earlier results, which fails if there is a second cluster.
 */
final class AutomaticCluster {
    enum Kind {
        NODES,
        HOSTS
    }

    private static final Duration TICK = Timing.defaults().tick();
    private static final long LOAD_INTERVAL_NANOS = 500_000_000;

    private record Call(AutomaticProcess at, CompletableFuture<?> result, long above, boolean mustSucceed) {}

    final SplittableRandom random;
    final List<String> list;
    final AddressNetwork network;

    /** The timing of the processes that start from now on. */
    Timing timing = Timing.defaults();

    private final Kind kind;
    private final List<AutomaticProcess> running = new ArrayList<>();
    private final List<Call> calls = new ArrayList<>();
    private final List<String> history = new ArrayList<>();
    private List<AutomaticProcess> healthy = List.of();
    private boolean isLoaded;
    private long highest;

    AutomaticCluster(Kind kind, int machines, Duration latency, long seed) {
        this.kind = kind;
        this.random = new SplittableRandom(seed);
        this.network = new AddressNetwork(latency);
        this.list = IntStream.range(0, machines).mapToObj(i -> "m" + i + ":1").toList();
    }

    /** {@return the configuration of a listed machine with an empty disk} */
    Config machine(int index, boolean hasZone) {
        return new Config(list.get(index), list, hasZone ? "zone-" + index : "", new SimulatedDisk("disk"), true);
    }

    /** Starts all listed machines, waits for the cluster, and starts the load. */
    List<AutomaticProcess> bootstrap(boolean hasZones) {
        List<AutomaticProcess> all = new ArrayList<>();
        for (int i = 0; i < list.size(); i++) {
            all.add(start(machine(i, hasZones)));
        }
        startLoad(all, hasZones);
        return all;
    }

    /** Waits for the new cluster of these processes, and starts the load. */
    void startLoad(List<AutomaticProcess> all, boolean hasZones) {
        awaitWhole(all);
        if (kind == Kind.HOSTS) {
            await(all.get(0).host().calls().create(AutomaticProcess.COUNTERS, AutomaticProcess.GROUP, 0));
        } else if (hasZones) { // A bootstrap does not count zones of one member each.
            await(all.get(0)
                    .changes()
                    .withZones(true)
                    .change(Set.of(), Set.of())
                    .future());
            awaitWhole(all);
        }
        isLoaded = true;
    }

    AutomaticProcess start(Config config) {
        return start(config, false);
    }

    AutomaticProcess start(Config config, boolean forgetsRefusal) {
        return start(config, config.address(), forgetsRefusal);
    }

    /** Starts a process with an empty disk on a machine that does not have the configured address. */
    AutomaticProcess startAt(String machine, Config config) {
        return start(config, machine, false);
    }

    private AutomaticProcess start(Config config, String bind, boolean forgetsRefusal) {
        note("start " + config.address() + " in '" + config.zone() + "' with " + config.list()
                + (config.disk().list().isEmpty() ? ", empty" : ""));
        AutomaticProcess process =
                new AutomaticProcess(config, bind, kind == Kind.HOSTS, forgetsRefusal, timing, network, random.split());
        running.add(process);
        return process;
    }

    AutomaticProcess restart(AutomaticProcess process, Config config) {
        process.kill();
        return start(config);
    }

    /** Requires that every later call at these processes succeeds. */
    void mustServe(List<AutomaticProcess> processes) {
        healthy = List.copyOf(processes);
    }

    /** Ends the load and the checks of its results. */
    void stopLoad() {
        isLoaded = false;
        calls.clear();
    }

    void dropSnapshots(boolean drops) {
        network.dropsBulk = drops;
    }

    void note(String event) {
        history.add(network.nanoTime() / 1_000_000 + " ms: " + event);
    }

    void pass(Duration time) {
        long until = network.nanoTime() + time.toNanos();
        while (network.nanoTime() < until) {
            tick();
        }
    }

    /** {@return whether the condition became true within the time} */
    boolean within(Duration time, BooleanSupplier condition) {
        long until = network.nanoTime() + time.toNanos();
        while (!condition.getAsBoolean()) {
            if (network.nanoTime() >= until) {
                return false;
            }
            pass(TICK.multipliedBy(5));
        }
        return true;
    }

    void await(String what, Duration time, BooleanSupplier condition) {
        check(within(time, condition), "timed out waiting until " + what);
    }

    <T> T await(CompletableFuture<T> call) {
        await("a call ends", Duration.ofMinutes(1), call::isDone);
        return call.join();
    }

    void awaitWhole(List<AutomaticProcess> all) {
        await("the cluster is whole", Duration.ofMinutes(1), () -> isWhole(all));
    }

    /** {@return whether exactly these processes are the members, and all of them are ready} */
    static boolean isWhole(List<? extends DiscoveredProcess<?, ?>> all) {
        if (!all.stream().allMatch(DiscoveredProcess::isReady)) {
            return false;
        }
        List<Integer> ids = all.stream().map(DiscoveredProcess::id).sorted().toList();
        return all.stream()
                .allMatch(process -> process.members().equals(ids)
                        && process.status().membership().isSettled()
                        && process.status().peers().connected().size() >= ids.size() - 1);
    }

    void check(boolean holds, String otherwise) {
        assertThat(holds).withFailMessage(() -> otherwise + "\n" + this).isTrue();
    }

    private void tick() {
        network.pass(TICK);
        running.removeIf(process -> !process.isRunning());
        do {
            running.forEach(AutomaticProcess::step);
        } while (network.deliver());
        calls.removeIf(this::isOver);
        if (isLoaded && network.nanoTime() % LOAD_INTERVAL_NANOS == 0) {
            for (AutomaticProcess process : running) {
                boolean mustSucceed = healthy.contains(process);
                if (mustSucceed || process.isReady()) {
                    calls.add(new Call(process, process.increment(), highest, mustSucceed));
                    calls.add(new Call(process, process.read(), 0, mustSucceed));
                }
            }
        }
    }

    private boolean isOver(Call call) {
        if (!call.result().isDone()) {
            return !call.at().isRunning();
        }
        Object result = call.result()
                .handle((value, failure) -> failure == null ? value : failure)
                .join();
        if (result instanceof Throwable && call.mustSucceed() && healthy.contains(call.at())) {
            check(false, call.at().config.address() + " does not serve: " + result);
        } else if (result instanceof Long count) {
            check(count > call.above(), "a second cluster: the counter is " + count + " after " + call.above());
            highest = Math.max(highest, count);
        }
        return true;
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(String.join("\n", history));
        text.append("\nat ").append(network.nanoTime() / 1_000_000).append(" ms:");
        running.forEach(process -> text.append("\n  ").append(process));
        return text.toString();
    }
}
