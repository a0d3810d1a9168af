package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.host.HostCalls;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Randomly resizes groups, moves them, cancels moves and retires hosts, under load and with crashes. The requests
 * follow each other so closely that most of them amend a change in progress. {@code -Dhosts.seeds} sets the number of
 * seeds, and {@code -Dhosts.first} sets the first seed.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The invariant checkers verify the results.
@Tag("slow")
@Tag("search")
class HostPlacementSearchTest {

    private static final List<String> NAMES = List.of("a", "b");
    private static final int HOSTS_MAX = 7;

    @Test
    @Tag("extended")
    void all_changes_end_and_no_needed_replica_is_deleted() {
        long first = Long.getLong("hosts.first", 1);
        for (long seed = first; seed < first + Long.getLong("hosts.seeds", 10); seed++) {
            try {
                new Run(seed).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private static final class Run {
        private final SteppedHosts world;
        private final SplittableRandom random;
        private final NeededReplicas needed;

        Run(long seed) {
            world = new SteppedHosts(seed);
            random = world.random.split();
            needed = new NeededReplicas(world);
        }

        void run() {
            boolean hasZones = random.nextBoolean();
            for (int id = 1; id <= HOSTS_MAX; id++) {
                world.zones.put(id, hasZones ? "z" + random.nextInt(4) : "");
                if (id > 2 && random.nextInt(5) == 0) {
                    world.witnesses.add(id);
                }
            }
            world.retention = world.retention.withSnapshotEveryBytes(8 << 10 << random.nextInt(4));
            world.bootstrap(random.nextInt(2, 6));
            for (String name : NAMES) {
                Ledger.Kind kind = any(List.of(Ledger.Kind.values()));
                world.await(world.host(1).calls().create(world.host(1).type(kind), name, random.nextInt(3)));
            }
            int ticksBetweenRequests = 4 << random.nextInt(4);
            int ticksBetweenFaults = 20 << random.nextInt(3);
            for (int tick = 0; tick < 600; tick++) {
                if (!world.up().isEmpty()) {
                    step(ticksBetweenRequests, ticksBetweenFaults);
                }
                if (random.nextInt(10) == 0) {
                    any(world.all()).start();
                }
                world.pass(Duration.ofMillis(10));
            }
            checkRecovery();
        }

        private <T> T any(List<T> all) {
            return all.get(random.nextInt(all.size()));
        }

        private void step(int ticksBetweenRequests, int ticksBetweenFaults) {
            SteppedHost at = any(world.up());
            String name = any(NAMES);
            if (at.open(name) != null) {
                world.propose(at.id, name, Duration.ZERO, Duration.ofSeconds(1));
            }
            if (random.nextInt(ticksBetweenRequests) == 0) {
                request(at, name, any(world.all()).id);
            } else if (random.nextInt(ticksBetweenFaults) == 0) {
                fault(at);
            }
        }

        private void request(SteppedHost at, String name, int other) {
            HostCalls calls = at.calls();
            GroupEntry entry = at.runtime().catalog().group(name);
            int kind = random.nextInt(24);
            world.note("request " + kind + " at " + at + " for " + entry + ", other host " + other);
            if (kind < 7) {
                calls.setReplicas(name, random.nextInt(1, 6));
            } else if (kind < 13) {
                calls.cancelMove(name);
            } else if (kind < 20 && entry != null) {
                int from = any(entry.hosts());
                if (from == other) {
                    needed.allowRebuild(name, from);
                }
                calls.move(name, from, other);
            } else if (kind == 20
                    && world.all().stream()
                                    .filter(host -> !world.isRetired(host.id))
                                    .count()
                            > 3) {
                world.retire(at, other);
            } else if (kind == 21) {
                calls.spread();
            } else if (world.all().size() < HOSTS_MAX) {
                world.join();
            }
        }

        private void fault(SteppedHost host) {
            Duration time = Duration.ofMillis(random.nextInt(1_000));
            switch (random.nextInt(5)) {
                case 0 -> host.kill();
                case 1 -> host.losePower();
                case 2 -> host.stall("catalog", time);
                case 3 -> host.stall(any(host.threads()), time);
                default -> {
                    world.network.isolate(host.id);
                    world.later(time.toNanos(), () -> world.network.rejoin(host.id));
                }
            }
        }

        private void checkRecovery() {
            world.network.heal();
            world.all().forEach(SteppedHost::heal);
            world.all().forEach(SteppedHost::start);
            world.await("all changes end", SteppedHosts.TIMEOUT, this::isSettled);
            // The catalog (the metadata group) might now move poorly placed groups to better hosts.
            world.pass(world.elections(4));
            world.await("all repairs end", SteppedHosts.TIMEOUT, this::isSettled);
            long fullHosts = world.catalog().hosts().stream()
                    .filter(host -> !host.retired() && !host.isWitness())
                    .count();
            for (GroupEntry group : world.catalog().groups()) {
                assertThat(needed.register(group.name()).members().nodes())
                        .containsExactlyInAnyOrderElementsOf(group.placements().stream()
                                .map(GroupEntry.Placement::member)
                                .toList());
                assertThat((long) group.actual()).isBetween(Math.min(fullHosts, group.wanted()), (long) group.wanted());
                group.hosts().stream()
                        .filter(host -> !world.witnesses.contains(host))
                        .forEach(host -> world.await(world.propose(host, group.name())));
            }
            world.awaitQuiescence();
        }

        private boolean isSettled() {
            return world.catalog().moves() == 0
                    && world.up().stream().allMatch(host -> {
                        HostEntry entry = world.catalog().host(host.id);
                        return entry != null
                                && !entry.retired()
                                && host.runtime().status().pendingCalls() == 0;
                    });
        }
    }
}
