package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.BackupResult;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs placed groups beside others through faults and moves, backs them up meanwhile, and restores the backup onto
 * hosts with other ids. {@code -Dhosts.seeds} sets the number of seeds, and {@code -Dhosts.first} sets the first seed.
 */
@Tag("slow")
@Tag("search")
class PlacedGroupsSearchTest {
    private static final List<String> NAMES = List.of("g0", "g1", "g2", "g3");
    private static final SimulationConfig CONFIG = SimulationConfig.parse("nodes=3..5,groups=4")
            .withForced(EnumSet.of(Fault.KILL, Fault.POWER_LOSS, Fault.MOVE_GROUP, Fault.RESIZE_GROUP));
    private static final int NEW_IDS_FROM = 11;

    @TempDir
    Path directory;

    private int backupsDuringFaults;

    @Test
    @Tag("extended")
    void placed_groups_keep_their_hosts_and_data_through_faults_moves_backups_and_restores()
            throws InterruptedException {
        long first = Long.getLong("hosts.first", 1);
        long seeds = Long.getLong("hosts.seeds", 10);
        for (long seed = first; seed < first + seeds; seed++) {
            try {
                new Run(seed).run();
            } catch (AssertionError | RuntimeException | IOException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        System.out.println(seeds + " seeds passed; " + backupsDuringFaults + " backups were taken during faults");
    }

    private final class Run {
        private final SteppedHosts world;
        private final HostSwarm swarm;
        private final Ledger.Kind kind;
        private final Path backup;
        private final Map<String, Map<Integer, Integer>> executedBefore = new HashMap<>(); // by name, then by id

        Run(long seed) {
            world = new SteppedHosts(seed);
            swarm = HostSwarm.draw(new SplittableRandom(~seed), CONFIG);
            kind = seed % 4 == 0 ? Ledger.Kind.LARGE : Ledger.Kind.SMALL;
            backup = directory.resolve(seed + ".backup");
            world.kinds = List.of(kind);
            world.follow(swarm);
            world.placed.select(NAMES);
            world.bootstrap(swarm.hosts());
            HostLoad load = new HostLoad(world, swarm, NAMES, Long.MAX_VALUE);
            load.createAll();
            load.plan();
            new HostChaos<>(world, swarm, CONFIG, load).plan();
        }

        void run() throws IOException, InterruptedException {
            world.pass(Duration.ofMillis(1_000 + world.random.nextInt(3_000)));
            CompletableFuture<BackupResult> taken = backUp();
            if (taken.isCompletedExceptionally()) { // Faults may prevent a backup, which must then say so.
                assertThat(taken.exceptionNow()).isInstanceOf(PaxosException.Unavailable.class);
            } else {
                backupsDuringFaults++;
            }
            HostRecovery recovery = new HostRecovery(world);
            recovery.heal();
            recovery.checkAllChoose(true);
            recovery.settle();
            recovery.checkAllQuiescent();
            recovery.checkAllServe();
            checkRestore((taken.isCompletedExceptionally() ? backUp() : taken).join());
        }

        private CompletableFuture<BackupResult> backUp() throws InterruptedException {
            executedBefore.clear();
            for (GroupChecker group : world.witness.groups()) {
                executedBefore
                        .computeIfAbsent(group.name, _ -> new HashMap<>())
                        .put(group.id, group.history().size());
            }
            List<String> addresses = world.all().stream()
                    .map(host -> SimulatedHosts.hostName(host.id) + ":1")
                    .toList();
            BackupOptions options = BackupOptions.defaults().withConsistentGroups(false);
            return SimulatedOperator.run(world, operator -> operator.backUp(addresses, backup, options));
        }

        private void checkRestore(BackupResult taken) throws IOException {
            List<Integer> newIds =
                    new ArrayList<>(IntStream.range(0, world.all().size())
                            .mapToObj(i -> NEW_IDS_FROM + i)
                            .toList());
            Collections.shuffle(newIds, new Random(world.seed));
            Map<Integer, Integer> mapping = new HashMap<>();
            RestoredHosts restored;
            try (Restoration restoration = Restoration.ofBackup(backup).allowDifferentMoments()) {
                restoration.oldMembership().members().forEach(old -> mapping.put(old.id(), newIds.get(old.id() - 1)));
                restored = new RestoredHosts(world, kind.name(), restoration.withHostMapping(mapping), newIds);
            }
            for (String name : taken.groups()) {
                int any = newIds.getFirst();
                List<Integer> hosts = restored.await(restored.host(any).calls().hostsOf(name));
                GroupEntry entry = requireNonNull(restored.host(any).catalog().group(name));
                assertThat(entry.isPlaced()).isEqualTo(world.placed.has(name));
                if (entry.isPlaced()) {
                    assertThat(world.placed.told(name))
                            .map(old -> old.stream()
                                    .map(id -> newIds.get(id - 1))
                                    .sorted()
                                    .toList())
                            .contains(hosts);
                    assertThat(restored.running(name)).isEqualTo(hosts);
                }
                RestoredHosts.Copy copy = restored.read(hosts.getFirst(), name);
                long count = copy.count;
                assertThat(world.witness.groups())
                        .as("%s is restored with %d commands, after %s", name, count, executedBefore)
                        .anyMatch(old -> old.name.equals(name) && isState(old, count, copy.hash));
                assertThat(restored.propose(hosts.getLast(), name)).isEqualTo(count + 1);
                if (entry.isPlaced()) {
                    checkMove(restored, name, newIds, count + 1);
                }
            }
        }

        /** {@return whether a group has had this state, and no later one when the backup began} */
        private boolean isState(GroupChecker old, long count, long hash) {
            return count >= executedBefore.getOrDefault(old.name, Map.of()).getOrDefault(old.id, 0)
                    && count <= old.history().size()
                    && hash
                            == (count == 0
                                    ? 0
                                    : old.history().get((int) count - 1).hash());
        }

        private void checkMove(RestoredHosts restored, String name, List<Integer> newIds, long count) {
            List<Integer> hosts = newIds.subList(0, 1 + world.random.nextInt(3)).stream()
                    .sorted()
                    .toList();
            restored.restart(newIds.get(world.random.nextInt(newIds.size())));
            restored.await(restored.host(newIds.getLast()).calls().setHosts(name, hosts));
            hosts.forEach(host -> assertThat(restored.read(host, name).count).isEqualTo(count));
        }
    }
}
