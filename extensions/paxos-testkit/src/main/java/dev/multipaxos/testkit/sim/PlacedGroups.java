package dev.multipaxos.testkit.sim;

import dev.multipaxos.GroupType;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** Names the hosts of some groups, as an application would, and checks that those groups go nowhere else. */
final class PlacedGroups {
    private final SimulatedHosts<?> world;
    private final Map<String, Set<List<Integer>>> told = new HashMap<>(); // the requested hosts, by group name

    PlacedGroups(SimulatedHosts<?> world) {
        this.world = world;
    }

    /** Selects the first of the names, and every second one after it. */
    void select(List<String> names) {
        for (int i = 0; i < names.size(); i += 2) {
            told.put(names.get(i), new HashSet<>());
        }
    }

    boolean has(String name) {
        return told.containsKey(name);
    }

    /** {@return each set of hosts that was requested for a group} */
    Set<List<Integer>> told(String name) {
        return told.getOrDefault(name, Set.of());
    }

    CompletableFuture<Integer> create(
            SimulatedHost at, GroupType<?, ?, ?> type, String name, int replicas, SplittableRandom random) {
        List<Integer> hosts = tell(name, choose(replicas, random));
        return at.calls().create(new CatalogCommand.CreatePlaced(type.name(), name, hosts, GroupEntry.Seed.NONE));
    }

    /** Moves a group to random hosts. Sometimes all running hosts make the same call. */
    void move(SimulatedHost at, String name, int replicas, SplittableRandom random) {
        List<Integer> hosts = tell(name, choose(replicas, random));
        for (SimulatedHost caller : random.nextInt(4) == 0 ? world.up() : List.of(at)) {
            if (caller.pausedUntil() <= world.now()) {
                CompletableFuture<?> unused = caller.calls()
                        .setHosts(name, hosts)
                        .thenRun(() -> world.observer().hit(Situation.GROUP_PLACED));
                caller.wakeLoop();
            }
        }
    }

    /** Gives the groups of a lost host to another one, because {@code retire} does not move them. */
    void replace(int lost, SimulatedHost heir) {
        for (GroupEntry group : List.copyOf(world.catalog().groups())) {
            if (group.isPlaced() && !group.ending() && group.hosts().contains(lost)) {
                List<Integer> hosts = group.hosts().stream()
                        .map(host -> host == lost ? heir.id : host)
                        .toList();
                world.awaitSuccess(heir.calls().setHosts(group.name(), tell(group.name(), hosts)));
            }
        }
    }

    /** A witness needs two other replicas beside it. */
    private List<Integer> choose(int replicas, SplittableRandom random) {
        List<Integer> hosts = new ArrayList<>(world.all().stream()
                .map(host -> host.id)
                .filter(id -> replicas >= HostSwarm.REPLICAS || !world.witnesses.contains(id))
                .toList());
        Collections.shuffle(hosts, new Random(random.nextLong()));
        return hosts.subList(0, Math.min(replicas, hosts.size()));
    }

    private List<Integer> tell(String name, List<Integer> hosts) {
        List<Integer> sorted = hosts.stream().sorted().toList();
        told.computeIfAbsent(name, _ -> new HashSet<>()).add(sorted);
        return sorted;
    }

    /** Checks that each selected group is placed, and on hosts that a call has named. */
    void check() {
        if (told.isEmpty() || world.up().isEmpty()) {
            return;
        }
        for (GroupEntry group : world.catalog().groups()) {
            Set<List<Integer>> allowed = told.get(group.name());
            world.witness.check(
                    group.ending()
                            || (allowed == null
                                    ? !group.isPlaced()
                                    : group.isPlaced() && allowed.contains(group.hosts())),
                    "placement: the catalog has %s, but the calls have named the hosts %s",
                    group,
                    told(group.name()));
        }
    }
}
