package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.EnumSet;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates complete hosts. {@code -Dhosts.seeds} sets the number of seeds, and {@code -Dhosts.first} sets the first
 * seed.
 */
@Tag("slow")
@Tag("search")
class HostSimulationTest {

    private static final long FIRST = Long.getLong("hosts.first", 1);
    private static final long SEEDS = Long.getLong("hosts.seeds", 40);
    private static final long MILLIS = 8_000;
    private static final SimulationConfig FEW_GROUPS = SimulationConfig.parse("groups=1..6");

    private static Coverage run(SimulationConfig config, long seeds, long millis) {
        Coverage coverage = new Coverage();
        for (long seed = FIRST; seed < FIRST + seeds; seed++) {
            coverage.add(new Simulation(seed, config).run(millis).coverage());
        }
        return coverage;
    }

    @Test
    void a_few_groups_recover_from_the_faults_of_each_seed() {
        Coverage coverage = run(FEW_GROUPS, SEEDS, MILLIS);
        long placing = LongStream.iterate(-1, seed -> seed - 1)
                .filter(Swarm::placesGroups)
                .findFirst()
                .orElseThrow();
        coverage.add(new Simulation(placing, SimulationConfig.parse("nodes=5,groups=2,faults=none,force=MOVE_GROUP"))
                .run(MILLIS)
                .coverage());

        assertThat(coverage.missing())
                .as("coverage points that were never hit")
                .containsExactly(Situation.MANY_GROUPS_BUSY.name());
    }

    @Test
    @Tag("extended")
    void many_busy_groups_recover_from_the_faults_of_each_seed() {
        Coverage coverage = run(SimulationConfig.parse("groups=24..300"), Math.max(1, SEEDS / 10), 3_000);

        assertThat(coverage.count(Situation.MANY_GROUPS_BUSY)).isPositive();
    }

    @Test
    void a_seed_runs_the_same_way_each_time_and_also_when_it_is_traced() {
        assertThat(new Simulation(FIRST, FEW_GROUPS).traced().run(MILLIS))
                .isEqualTo(new Simulation(FIRST, FEW_GROUPS).run(MILLIS));
    }

    @Test
    void a_cluster_has_settled_only_when_a_new_host_has_its_replicas() {
        SteppedHosts hosts = new SteppedHosts(1);
        hosts.bootstrap(2);
        hosts.awaitSuccess(hosts.host(1).calls().create(hosts.fillerType(hosts.host(1)), "a", 0));
        SimulatedHost third = hosts.join();
        hosts.await(
                "a host joins",
                SimulatedHosts.TIMEOUT,
                () -> third.runtime().catalog().host(third.id) != null);

        new HostRecovery(hosts).settle();

        assertThat(requireNonNull(hosts.catalog().group("a")).hosts()).hasSize(3);
    }

    @Test
    @Tag("extended")
    void each_of_a_thousand_groups_chooses_a_command_within_four_election_timeouts_after_healing() {
        SimulationConfig config = SimulationConfig.parse("nodes=5,groups=1000")
                .withForced(EnumSet.copyOf(Stream.of(Fault.values())
                        .filter(fault -> !fault.needsNodes())
                        .toList()));
        SteppedHosts world = new SteppedHosts(FIRST);
        HostSwarm swarm = HostSwarm.draw(world.random, config);
        world.follow(swarm);
        world.segmentBytes = 512 << 10;
        world.bootstrap(swarm.hosts());
        HostLoad load = new HostLoad(
                world,
                swarm,
                IntStream.range(0, swarm.groups()).mapToObj(i -> "g" + i).toList(),
                Long.MAX_VALUE);
        load.createAll();
        load.plan();
        new HostChaos<>(world, swarm, config, load).plan();
        world.pass(Duration.ofSeconds(3));

        HostRecovery recovery = new HostRecovery(world);
        recovery.heal();
        recovery.checkAllChoose(false);
        recovery.settle();
        recovery.checkAllQuiescent();
    }
}
