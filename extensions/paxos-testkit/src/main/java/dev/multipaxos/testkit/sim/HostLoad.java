package dev.multipaxos.testkit.sim;

import dev.multipaxos.GroupType;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Makes random calls on simulated hosts, and creates the groups that are missing. In each second a different subset of
 * the groups receives calls, so that the other groups can become quiescent. With many groups, the calls also come in
 * bursts that make all those groups busy at once.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The results are checked when they arrive.
final class HostLoad {

    private static final int ROUND_MICROS = 10_000;
    private static final int ROUNDS_PER_SECOND = 100;
    private static final int ROUNDS_PER_BURST = 25;
    private static final int BURST_GROUPS_MAX = 256;

    private static final Duration DEADLINE = Duration.ofSeconds(1);

    private final SimulatedHosts<?> world;
    private final HostSwarm swarm;
    private final List<String> names;
    private final long callsMax;
    private final SplittableRandom random;
    private List<String> busy = List.of();
    private long rounds;
    private long attemptedCalls;

    HostLoad(SimulatedHosts<?> world, HostSwarm swarm, List<String> names, long callsMax) {
        this.world = world;
        this.swarm = swarm;
        this.names = names;
        this.callsMax = callsMax;
        this.random = world.random.split();
    }

    List<String> names() {
        return names;
    }

    /** Counts an attempted call, and returns whether it is within the run's limit. */
    boolean mayCall() {
        return attemptedCalls++ < callsMax;
    }

    /** {@return the number of attempted calls} */
    long attemptedCalls() {
        return attemptedCalls;
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    void createAll() {
        names.stream().map(name -> create(any(world.up()), name)).toList().forEach(world::awaitSuccess);
    }

    private CompletableFuture<Integer> create(SimulatedHost at, String name) {
        int replicas = random.nextInt(4) > 0 ? Math.min(HostSwarm.REPLICAS, swarm.hosts()) : swarm.replicas(random);
        GroupType<?, ?, ?> type = world.typeFor(at, name, random);
        return world.placed.has(name)
                ? world.placed.create(at, type, name, replicas, random)
                : at.calls().create(type, name, replicas);
    }

    /** Makes calls until the injection of faults ends. */
    void plan() {
        world.at(world.now() + ROUND_MICROS, Event.Kind.CLIENT, null, 0, 0, () -> {
            if (!world.faultsStopped()) {
                plan();
                round();
                world.all().forEach(SimulatedHost::wakeLoop);
            }
        });
    }

    private void round() {
        world.placed.check();
        if (rounds++ % ROUNDS_PER_SECOND == 0) {
            boolean all = names.size() >= HostSwarm.MANY_GROUPS && (rounds == 1 || random.nextBoolean());
            busy = names.stream().filter(name -> all || random.nextBoolean()).toList();
        }
        for (int calls = random.nextInt(2 + busy.size() / 50); calls > 0 && !busy.isEmpty(); calls--) {
            call(any(world.all()), any(busy));
        }
        if (busy.size() >= HostSwarm.MANY_GROUPS && random.nextInt(ROUNDS_PER_BURST) == 0) {
            burst();
        }
    }

    /**
     * Sends one to three calls to each of up to 256 busy groups. Each call goes to a random replica, so most calls
     * reach a follower.
     */
    private void burst() {
        int first = random.nextInt(busy.size());
        int called = 0;
        for (int i = 0; i < Math.min(busy.size(), BURST_GROUPS_MAX); i++) {
            String name = busy.get((first + i) % busy.size());
            List<? extends SimulatedHost> own = world.all().stream()
                    .filter(host -> host.running(name) != null)
                    .toList();
            for (int calls = own.isEmpty() ? 0 : 1 + random.nextInt(3); calls > 0; calls--) {
                call(any(own), name);
            }
            called += own.isEmpty() ? 0 : 1;
        }
        if (called >= HostSwarm.MANY_GROUPS) {
            world.observer().hit(Situation.MANY_GROUPS_BUSY);
        }
    }

    private void call(SimulatedHost at, String name) {
        if (!at.isUp() || at.pausedUntil() > world.now() || !mayCall()) {
            return;
        }
        if (at.runtime().catalog().group(name) == null) {
            create(at, name);
        } else if (random.nextInt(4) == 0) {
            world.read(at.id, name, DEADLINE);
        } else {
            world.propose(at.id, name, DEADLINE);
        }
    }
}
