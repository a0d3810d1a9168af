package dev.multipaxos.testkit.sim;

import dev.multipaxos.wire.catalog.GroupEntry;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Injects faults into hosts, and makes random changes to the catalog. At most one host loses data. In a run with data
 * loss, all groups have at least three members, so every group must be able to recover.
 *
 * @param <H> the kind of host
 */
@SuppressWarnings("FutureReturnValueIgnored") // A change may fail, and the checks do not depend on its outcome.
final class HostChaos<H extends SimulatedHost> extends Chaos<H> {

    /** The faults that are properties of a host or its hardware. All other faults are injected at a point in time. */
    private static final List<Fault> PROPERTIES = List.of(
            Fault.DRIFT,
            Fault.SHORT_WRITE,
            Fault.REORDERED_NAMES,
            Fault.SLOW_DISK,
            Fault.SLOW_STATE_MACHINE,
            Fault.WITNESS,
            Fault.ZONES);

    private static final List<Fault> SCHEDULED_FAULTS = Arrays.stream(Fault.values())
            .filter(fault -> !PROPERTIES.contains(fault))
            .toList();

    private final SimulatedHosts<H> world;
    private final HostSwarm swarm;
    private final SimulatedNetwork network;
    private final List<String> names;
    private String name = ""; // the group that the current fault targets

    /** Begins to inject faults. They target the groups to which {@code load} sends calls. */
    HostChaos(SimulatedHosts<H> world, HostSwarm swarm, SimulationConfig config, HostLoad load) {
        super(world, swarm, SCHEDULED_FAULTS, config, world.random.split());
        this.world = world;
        this.swarm = swarm;
        this.network = world.network;
        this.names = load.names();
        world.beginFaults();
        limitLinks(world.timing.heartbeat().toNanos() / 1_000);
        // The faults in PROPERTIES are present throughout the run, so count them as injected now. A slow disk or state
        // machine is counted only when it delays a step.
        PROPERTIES.stream()
                .filter(fault -> fault != Fault.SLOW_DISK && fault != Fault.SLOW_STATE_MACHINE)
                .filter(swarm::has)
                .forEach(world.observer()::struck);
    }

    @Override
    long duration() {
        return SimulatedHosts.randomMicros(random());
    }

    @Override
    boolean isLeader(H host) {
        return world.leader(name) == host.id;
    }

    @Override
    int initialMemberCount() {
        return swarm.hosts();
    }

    private <T> T any(List<T> all) {
        return all.get(random().nextInt(all.size()));
    }

    @Override
    void inject(Fault fault, H host) {
        name = any(names);
        switch (fault) {
            case LOSS, DUPLICATION, REORDERING, FLIPPED_BYTES -> {
                network.enable(fault, random().nextDouble(fault == Fault.REORDERING ? 1 : 0.4), false);
                world.after(duration(), () -> network.disable(fault));
            }
            case PARTITION -> partition(host);
            case ROT, LOST_WRITE, MISDIRECTED_WRITE -> damage(fault, world.host(swarm.lossyHost()));
            case CLOSED_CONNECTIONS -> network.closeConnectionsTo(host.id);
            case STALLED_THREAD,
                    STOPPED_GROUP,
                    REMOVE_GROUP,
                    MOVE_GROUP,
                    RESIZE_GROUP,
                    HAND_OVER,
                    NEW_MEMBERS,
                    RETIRE_HOST -> {
                List<H> running = world.up().stream()
                        .filter(one -> one.pausedUntil() <= world.now())
                        .toList();
                if (!running.isEmpty()) {
                    injectAt(fault, any(running), host.id);
                }
            }
            default -> super.inject(fault, host);
        }
    }

    /** Injects a fault that needs a running host. */
    private void injectAt(Fault fault, H at, int other) {
        at.note(Step.Kind.NOTE, () -> fault + " of group " + name + " and host " + other);
        switch (fault) {
            case STALLED_THREAD -> at.stall(any(at.threads()), Duration.ofNanos(duration() * 1_000));
            case STOPPED_GROUP ->
                Stream.ofNullable(GroupMachine.of(at.running(name))).forEach(machine -> machine.throwsNext = true);
            case REMOVE_GROUP -> at.calls().remove(name, false).thenAccept(world.witness::removed);
            case MOVE_GROUP -> {
                move(at, other);
                mayCancel(at);
            }
            case RESIZE_GROUP -> {
                resize(at);
                mayCancel(at);
            }
            case HAND_OVER -> at.calls().prefer(name, other);
            case NEW_MEMBERS -> grow(at);
            case RETIRE_HOST -> retire(at, other);
            default -> throw new IllegalStateException(fault + " needs no running host");
        }
        at.wakeLoop();
    }

    /** Splits the hosts into two sides, isolates one host, or cuts one link in both directions. */
    private void partition(H host) {
        int other = any(world.all()).id;
        switch (random().nextInt(3)) {
            case 0 -> super.inject(Fault.PARTITION, host);
            case 1 -> network.isolate(host.id);
            default -> {
                network.cut(host.id, other);
                network.cut(other, host.id);
            }
        }
    }

    private void damage(Fault fault, H host) {
        if (!swarm.losesData()) {
            return;
        } else if (fault != Fault.ROT) {
            host.disk.loseNextWrite(random().split(), fault == Fault.MISDIRECTED_WRITE);
            return;
        }
        rot(host);
        if (host.isUp() && random().nextBoolean()) {
            host.scrub();
        }
    }

    private void move(H at, int other) {
        GroupEntry entry = at.runtime().catalog().group(name);
        if (entry == null || entry.ending()) {
            return;
        }
        List<H> free =
                world.all().stream().filter(host -> entry.on(host.id) == null).toList();
        if (free.isEmpty() || random().nextInt(3) == 0) {
            int rebuilt = swarm.losesData() ? swarm.lossyHost() : other;
            at.calls().move(name, rebuilt, rebuilt);
        } else if (world.placed.has(name)) {
            world.placed.move(at, name, entry.hosts().size(), random());
        } else {
            at.calls().move(name, any(entry.hosts()), any(free).id);
        }
    }

    private void resize(H at) {
        GroupEntry entry = at.runtime().catalog().group(name);
        int replicas = swarm.replicas(random());
        if (world.placed.has(name)) {
            world.placed.move(at, name, replicas, random());
        } else if (entry != null && entry.wanted() != replicas) {
            at.calls()
                    .setReplicas(name, replicas)
                    .thenRun(() -> world.observer().hit(Situation.GROUP_RESIZED));
        }
    }

    /** Sometimes cancels the move that has just been requested, at any stage of that move. */
    private void mayCancel(H at) {
        String moving = name;
        if (random().nextInt(3) == 0) {
            world.at(world.now() + duration() / 4, Event.Kind.FAULT, at, at.incarnationNumber(), 0, () -> {
                if (!world.faultsStopped()) {
                    at.calls().cancelMove(moving).thenAccept(this::onCancelled);
                    at.wakeLoop();
                }
            });
        }
    }

    private void onCancelled(boolean wasMoving) {
        if (wasMoving) {
            world.observer().hit(Situation.MOVE_CANCELLED);
        }
    }

    private void grow(H at) {
        if (world.all().size() < swarm.hostsMax() && random().nextBoolean()) {
            world.join();
        } else {
            at.calls().spread();
        }
    }

    private void retire(H at, int other) {
        long staying = at.runtime().catalog().hosts().stream()
                .filter(one -> !world.isRetired(one.id()))
                .count();
        if (staying > HostSwarm.REPLICAS) {
            world.retire(at, other);
        }
    }
}
