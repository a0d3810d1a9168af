package dev.multipaxos.testkit.sim;

import dev.multipaxos.wire.catalog.GroupEntry;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Generates random calls, catalog changes and faults for simulated hosts. The seed selects which kinds of faults and
 * catalog changes occur. At most one host loses data. In a run with data loss, all groups have at least three members,
 * so every group must be able to recover.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The invariant checker verifies the results.
final class HostChaos {

    /** The kinds of faults and catalog changes. */
    enum Kind {
        KILL,
        POWER_LOSS,
        POWER_LOSS_IN_OPERATION,
        POWER_LOSS_AFTER_RENAME,
        BLACKOUT,
        ROT,
        FULL_DISK,
        LOSS,
        LATENESS,
        ONE_WAY_CUT,
        CUT,
        ISOLATION,
        HANG_UP,
        STALL,
        THROW,
        REMOVE,
        MOVE,
        RENEW,
        PREFER,
        JOIN,
        SPREAD,
        RETIRE
    }

    private static final int HOSTS_MAX = 6;
    private static final Duration DEADLINE = Duration.ofSeconds(1);

    private final SteppedHosts world;
    private final SplittableRandom random;
    private final List<Kind> kinds;
    private final List<String> names;
    private final int lossyHost;
    private boolean isOver;

    HostChaos(SteppedHosts world, List<Kind> kinds, int groups) {
        this.world = world;
        this.random = world.random.split();
        this.kinds = kinds;
        this.names = IntStream.range(0, groups).mapToObj(i -> "g" + i).toList();
        this.lossyHost = any(world.all()).id;
        world.note("enabled kinds: " + kinds);
    }

    /** {@return the only host that may lose data} */
    SteppedHost lossyHost() {
        return world.host(lossyHost);
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    /** {@return a random duration of up to about three seconds, usually shorter than the election timeout} */
    private long randomDelayNanos() {
        return random.nextLong(50_000_000L << random.nextInt(7));
    }

    private void afterAWhile(Runnable action) {
        world.later(randomDelayNanos(), () -> {
            if (!isOver) {
                action.run();
            }
        });
    }

    /** Creates all groups. Only the first ten groups may have large snapshots. */
    void createAll() {
        names.stream().map(name -> create(any(world.up()), name)).toList().forEach(world::await);
    }

    private CompletableFuture<Integer> create(SteppedHost at, String name) {
        Ledger.Kind kind = any(List.of(Ledger.Kind.values()));
        int least = kinds.contains(Kind.ROT) ? 3 : 1;
        int replicas = random.nextInt(4) > 0
                ? 3
                : random.nextInt(least, Math.min(5, world.all().size()) + 1);
        return at.calls()
                .create(
                        at.type(kind == Ledger.Kind.LARGE && name.length() > 2 ? Ledger.Kind.SMALL : kind),
                        name,
                        replicas);
    }

    /**
     * Injects calls and faults for the given time. In each second a different random subset of the groups receives
     * calls, so that the other groups can become quiescent (stop sending messages).
     */
    void runFor(int seconds) {
        int ticksBetweenFaults = 5 << random.nextInt(4);
        for (int second = 0; second < seconds; second++) {
            List<String> busy =
                    names.stream().filter(name -> random.nextBoolean()).toList();
            for (int tick = 0; tick < 100; tick++) {
                for (int calls = random.nextInt(2 + busy.size() / 50); calls > 0 && !busy.isEmpty(); calls--) {
                    call(any(busy));
                }
                if (random.nextInt(ticksBetweenFaults) == 0 && !world.up().isEmpty()) {
                    strike(any(kinds), any(world.up()), any(world.all()).id, any(names));
                }
                if (random.nextInt(12) == 0) {
                    start(any(world.all()));
                }
                world.pass(Duration.ofMillis(10));
            }
        }
        isOver = true;
    }

    private void start(SteppedHost host) {
        if (!host.isUp() && kinds.contains(Kind.POWER_LOSS_IN_OPERATION) && random.nextInt(4) == 0) {
            host.losePowerIn(random.nextInt(60));
        }
        host.start();
    }

    private void call(String name) {
        SteppedHost at = any(world.all());
        if (!at.isUp()) {
            return;
        }
        if (at.runtime().catalog().group(name) == null) {
            create(at, name);
        } else if (random.nextInt(4) == 0) {
            world.read(at.id, name, DEADLINE);
        } else {
            world.propose(at.id, name, Duration.ofNanos(random.nextInt(8) == 0 ? randomDelayNanos() : 0), DEADLINE);
        }
    }

    private void strike(Kind kind, SteppedHost host, int other, String name) {
        world.note(kind + " at host " + host.id + " (other host " + other + ", group " + name + ")");
        HostNetwork network = world.network;
        switch (kind) {
            case KILL -> host.kill();
            case POWER_LOSS -> host.losePower();
            case POWER_LOSS_IN_OPERATION -> host.losePowerIn(random.nextInt(40));
            case POWER_LOSS_AFTER_RENAME -> host.losePowerAfterRename(random.nextInt(6));
            case BLACKOUT -> world.up().forEach(SteppedHost::losePower);
            case ROT -> rot(world.host(lossyHost));
            case FULL_DISK -> {
                host.disk.fill(random.nextInt(8 * world.segmentBytes));
                afterAWhile(host.disk::freeSpace);
            }
            case LOSS -> {
                network.loss = random.nextDouble(0.4);
                afterAWhile(() -> network.loss = 0);
            }
            case LATENESS -> {
                network.lateness = random.nextDouble();
                afterAWhile(() -> network.lateness = 0);
            }
            case ONE_WAY_CUT -> cut(host.id, other);
            case CUT -> {
                cut(host.id, other);
                cut(other, host.id);
            }
            case ISOLATION -> {
                network.isolate(host.id);
                afterAWhile(() -> network.rejoin(host.id));
            }
            case HANG_UP -> network.closeConnectionsTo(host.id);
            case STALL -> host.stall(any(host.threads()), Duration.ofNanos(randomDelayNanos()));
            case THROW -> Stream.ofNullable(host.open(name)).forEach(open -> open.machine().throwsNext = true);
            case REMOVE -> host.calls().remove(name, false).thenAccept(id -> world.witness.ended(name, id));
            case MOVE -> move(host, name);
            case RENEW -> {
                int on = kinds.contains(Kind.ROT) ? lossyHost : other;
                host.calls().move(name, on, on);
            }
            case PREFER -> host.calls().prefer(name, other);
            case JOIN -> {
                if (world.all().size() < HOSTS_MAX) {
                    world.join();
                }
            }
            case SPREAD -> host.calls().spread();
            case RETIRE -> {
                if (host.runtime().catalog().hosts().stream()
                                .filter(one -> !world.isRetired(one.id()))
                                .count()
                        > 3) {
                    world.retire(host, other);
                }
            }
        }
    }

    private void rot(SteppedHost host) {
        host.disk.rot(random);
        if (host.isUp() && random.nextBoolean()) {
            host.scrub();
        }
    }

    private void cut(int from, int to) {
        world.network.cut(from, to);
        afterAWhile(() -> world.network.uncut(from, to));
    }

    private void move(SteppedHost at, String name) {
        GroupEntry entry = at.runtime().catalog().group(name);
        if (entry == null || entry.ending()) {
            return;
        }
        List<SteppedHost> free =
                world.all().stream().filter(host -> entry.on(host.id) == null).toList();
        if (!free.isEmpty()) {
            at.calls().move(name, any(entry.hosts()), any(free).id);
        }
    }
}
