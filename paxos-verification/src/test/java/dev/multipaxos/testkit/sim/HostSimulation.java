package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** One run of simulated hosts. The run injects faults, ends them, and then checks that all groups recover. */
final class HostSimulation {

    private static final int SECONDS = 8;
    private static final int HEALED_ELECTIONS = 4;

    /**
     * The time within which a group must choose a command while one host is unavailable, measured in election timeouts.
     * The limit allows for two delays: the election timeout may have grown eightfold, and a node that fetches a
     * snapshot waits ten seconds if the sender does not respond.
     */
    private static final int ONE_OUT_ELECTIONS = 60;

    private final SteppedHosts world;

    HostSimulation(SteppedHosts world) {
        this.world = world;
    }

    /** {@return the invariant checker after a run with the given seed} */
    static HostInvariantChecker run(long seed) {
        SteppedHosts world = new SteppedHosts(seed);
        SplittableRandom random = world.random;
        world.segmentBytes = 32 << 10 << random.nextInt(2);
        world.retention = world.retention
                .withSnapshotEveryBytes(8 << 10 << random.nextInt(5))
                .withKeepBytes(random.nextBoolean() ? 0 : world.segmentBytes);
        List<HostChaos.Kind> all = List.of(HostChaos.Kind.values());
        List<HostChaos.Kind> kinds = new ArrayList<>();
        for (int left = random.nextInt(2, 14); left > 0; left--) {
            kinds.add(all.get(random.nextInt(all.size())));
        }
        world.bootstrap(random.nextInt(3, 6));
        HostChaos chaos = new HostChaos(world, kinds, random.nextInt(1, 7));
        chaos.createAll();
        chaos.runFor(SECONDS);
        HostSimulation simulation = new HostSimulation(world);
        simulation.heal();
        if (random.nextInt(3) == 0) {
            simulation.checkMajoritiesChoose(chaos.lossyHost());
            simulation.heal();
        }
        simulation.checkAllChoose(random.nextBoolean());
        simulation.settle();
        simulation.checkAllQuiescent();
        simulation.checkAllServe();
        simulation.checkJournalsAreShort();
        return world.witness;
    }

    /** Ends all faults, starts the hosts that are down, and restarts the hosts on which a group has stopped. */
    void heal() {
        world.note("all faults are healed");
        world.network.heal();
        for (SteppedHost host : world.all()) {
            host.heal();
            if (host.isUp()
                    && (host.hasLackedDiskSpace()
                            || host.runtime().groups().stream().anyMatch(HostSimulation::isBroken))) {
                host.kill();
            }
            host.start();
        }
    }

    private static boolean isBroken(HostedGroup<?, ?, ?> group) {
        HostedGroup.Open<?, ?, ?> open = group.running();
        return open == null ? group.failure() != null : open.machine() instanceof Ledger ledger && ledger.throwsNext;
    }

    private List<GroupEntry> groups() {
        return world.catalog().groups().stream()
                .filter(group -> !group.ending())
                .toList();
    }

    /**
     * Checks that every group chooses a command in time.
     *
     * @param proposesImmediately if false, a command is proposed only after the group has elected a leader by itself
     */
    void checkAllChoose(boolean proposesImmediately) {
        checkChoose("every group chooses a command", group -> true, proposesImmediately, HEALED_ELECTIONS);
    }

    /**
     * Makes one host unavailable in a random way, and checks that the groups that still have a majority continue to
     * choose commands.
     */
    private void checkMajoritiesChoose(SteppedHost out) {
        int way = out.isUp() ? world.random.nextInt(6) : 0;
        world.note(out + " becomes unavailable (variant " + way + ")");
        switch (way) {
            case 0 -> out.kill();
            case 1 -> out.losePower();
            case 2 -> world.all().forEach(other -> world.network.cut(other.id, out.id));
            case 3 -> world.all().forEach(other -> world.network.cut(out.id, other.id));
            case 4 -> world.network.cut(out.id, out.id % world.all().size() + 1);
            default -> out.disk.fill(3 * world.segmentBytes);
        }
        checkChoose(
                "every group with a majority chooses a command",
                group -> group.founders().size() >= 3 && !group.isMoving(),
                world.random.nextBoolean(),
                ONE_OUT_ELECTIONS);
    }

    private void checkChoose(String what, Predicate<GroupEntry> must, boolean proposesImmediately, int elections) {
        Set<Integer> waiting = new TreeSet<>();
        groups().forEach(group -> waiting.add(group.id()));
        Map<List<Integer>, CompletableFuture<?>> calls = new HashMap<>(); // The key is (group, host).
        world.await(what, world.elections(elections), () -> {
            Catalog catalog = world.catalog();
            for (int id : List.copyOf(waiting)) {
                GroupEntry group = catalog.group(id);
                if (group == null || group.ending() || !must.test(group)) {
                    waiting.remove(id);
                    continue;
                }
                int leader = world.leader(group.name());
                for (Placement one : group.placements()) {
                    if (world.host(one.host()).isUp() && (proposesImmediately || one.host() == leader)) {
                        calls.compute(
                                List.of(id, one.host()),
                                (key, call) -> call != null && !call.isDone()
                                        ? call
                                        : world.propose(one.host(), group.name())
                                                .thenRun(() -> waiting.remove(id)));
                    }
                }
            }
            return waiting.isEmpty();
        });
    }

    /** Replaces any host that has lost its disk, and waits until all changes in the catalog are complete. */
    void settle() {
        for (SteppedHost host : List.copyOf(world.all())) {
            if (host.isGone() && host.disk.isDamaged()) {
                SteppedHost heir = world.join();
                world.await(
                        "a host joins",
                        SteppedHosts.TIMEOUT,
                        () -> heir.runtime().catalog().host(heir.id) != null);
                world.await(world.retire(heir, host.id));
            }
        }
        world.await(
                "all moves and removals end",
                SteppedHosts.TIMEOUT,
                () -> world.catalog().moves() == 0);
        awaitNoCalls();
        world.await(
                "all hosts have joined or left",
                SteppedHosts.TIMEOUT,
                () -> world.catalog().moves() == 0 && world.up().stream().allMatch(this::isSettled));
    }

    private boolean isSettled(SteppedHost host) {
        HostEntry entry = world.catalog().host(host.id);
        return entry != null
                && !entry.retired()
                && List.copyOf(host.runtime().catalog().groups()).equals(groups());
    }

    private void awaitNoCalls() {
        world.await(
                "all calls complete and release their request budget",
                SteppedHosts.TIMEOUT,
                () -> world.up().stream()
                        .allMatch(host -> host.runtime().status().pendingCalls() == 0));
    }

    /**
     * Checks that all members catch up, that all timers fire, and that all groups then stop sending messages. No calls
     * are made during this check.
     */
    void checkAllQuiescent() {
        world.await("all members have caught up, and all groups are quiescent and silent", SteppedHosts.TIMEOUT, () -> {
            long frames = world.witness.groupFrames();
            if (!world.allQuiescent() || !groups().stream().allMatch(this::isKnownToAll)) {
                return false;
            }
            world.pass(world.elections(4));
            return frames == world.witness.groupFrames();
        });
    }

    private boolean isKnownToAll(GroupEntry group) {
        int leader = world.leader(group.name());
        return leader != 0
                && group.hosts().stream()
                        .map(id -> world.host(id).open(group.name()))
                        .allMatch(open -> open != null
                                && Placement.hostOf(open.node().replica().leader()) == leader
                                && open.machine().count
                                        == world.witness.history(group.id()).size()
                                && open.machine().timerMillis == 0);
    }

    void checkAllServe() {
        List<CompletableFuture<Long>> calls = new ArrayList<>();
        for (GroupEntry group : groups()) {
            for (int host : group.hosts()) {
                calls.add(world.read(host, group.name(), world.timing.callDeadline()));
                calls.add(world.propose(host, group.name()));
            }
        }
        calls.forEach(world::await);
        awaitNoCalls();
    }

    /**
     * {@return whether a snapshot transfer prevents the deletion of old segments} For half a minute, the sender of a
     * snapshot keeps the log entries that follow that snapshot. Journal compaction copies these entries to new segments
     * only if the group is not the catalog and the disk has no corruption.
     */
    private static boolean keepsLogInPlace(SteppedHost host) {
        return host.runtime().catalogNode().assembly().transfers().lowestNeeded(0) != Long.MAX_VALUE
                || (host.disk.isDamaged()
                        && host.runtime().groups().stream()
                                .map(HostedGroup::running)
                                .anyMatch(open -> open != null
                                        && open.node().assembly().transfers().lowestNeeded(0) != Long.MAX_VALUE));
    }

    /**
     * Creates an additional group that keeps writing, and checks that all current journal segments are eventually
     * deleted.
     */
    private void checkJournalsAreShort() {
        List<SteppedHost> hosts = world.up();
        SteppedHost first = hosts.get(0);
        world.await(first.calls().create(first.type(Ledger.Kind.SMALL), "busy", hosts.size()));

        world.await(
                "no log is kept for a transfer",
                SteppedHosts.TIMEOUT,
                () -> hosts.stream().noneMatch(HostSimulation::keepsLogInPlace));
        Map<SteppedHost, List<String>> old = new LinkedHashMap<>();
        hosts.forEach(host -> old.put(host, host.segments()));
        for (long written = 0; !old.isEmpty(); written += world.segmentBytes) {
            assertThat(written)
                    .as("old segments are not deleted: %s %s", old, world)
                    .isLessThan(4 * world.retention.snapshotEveryBytes() + 12L * world.segmentBytes);
            world.write(first.id, "busy", 1);
            old.entrySet().removeIf(one -> one.getKey().segments().stream().noneMatch(one.getValue()::contains));
        }
    }
}
