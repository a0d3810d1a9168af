package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.FreezePlan.Kind.CANNOT_SEND;
import static dev.multipaxos.testkit.sim.FreezePlan.Kind.CRASH;
import static dev.multipaxos.testkit.sim.FreezePlan.Kind.DELETED_FILE;
import static dev.multipaxos.testkit.sim.FreezePlan.Kind.DELETED_STORE;
import static dev.multipaxos.testkit.sim.FreezePlan.Kind.FULL_DISK;
import static dev.multipaxos.testkit.sim.FreezePlan.Kind.HUNG_DISK;
import static dev.multipaxos.testkit.sim.FreezePlan.Kind.HUNG_STATE_MACHINE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message;
import dev.multipaxos.testkit.sim.FreezePlan.Strike;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the frozen phase with chosen faults and with random ones. {@link Assurances} has the assertions. */
@Tag("slow")
class AssurancesTest {
    private static final long FIRST_SEED = 7_000_001;
    private static final long EVENTS = 1_500;
    private static final String NODES = "nodes=3,faults=none";
    private static final String HOSTS = NODES + ",groups=2";
    private static final String MAJORITIES = "phase1=2, phase2=2";

    private static FreezePlan idle(Strike... strikes) {
        return new FreezePlan(List.of(strikes), false, false);
    }

    private static FreezePlan busy(Strike... strikes) {
        return new FreezePlan(List.of(strikes), true, false);
    }

    /** {@return the first run of nodes that has the given quorums, and whose disks can hang} */
    private static Simulation nodes(String config, String quorums, Workload<?, ?> workload, LongPredicate isWanted) {
        return LongStream.iterate(FIRST_SEED, seed -> seed + 1)
                .filter(isWanted)
                .mapToObj(seed -> new Simulation(seed, SimulationConfig.parse(config), workload))
                .filter(run -> Stream.of(quorums, "forcesOnLoop=false", "heartbeatTicks=4")
                        .allMatch(run.describe()::contains))
                .findFirst()
                .orElseThrow();
    }

    /** Runs a plan on nodes and on hosts. */
    private static Coverage run(FreezePlan plan, Workload<?, ?> workload) {
        Coverage coverage = new Coverage();
        Stream.of(
                        nodes(NODES, MAJORITIES, workload, seed -> true),
                        new Simulation(FIRST_SEED, SimulationConfig.parse(HOSTS), workload))
                .forEach(run -> coverage.add(run.freezing(plan).run(EVENTS).coverage()));
        return coverage;
    }

    private static Coverage run(FreezePlan plan) {
        return run(plan, new Registers());
    }

    @Test
    void a_member_that_cannot_send_is_not_ready() {
        run(idle(CANNOT_SEND.at(2)));
        run(busy(CANNOT_SEND.at(3)));
    }

    @Test
    void no_member_is_ready_if_too_few_can_vote() {
        run(idle(FULL_DISK.at(1), FULL_DISK.at(2)));
        for (int healthy = 1; healthy <= 3; healthy++) {
            run(idle(HUNG_DISK.at(healthy % 3 + 1), CRASH.at((healthy + 1) % 3 + 1)));
        }
        run(busy(HUNG_STATE_MACHINE.at(1), HUNG_STATE_MACHINE.at(2)));
    }

    @Test
    void an_idle_member_whose_query_hangs_is_not_ready() {
        run(idle(HUNG_STATE_MACHINE.at(1)));
    }

    @Test
    void a_leader_that_was_elected_by_fewer_members_than_a_command_needs_is_not_ready() {
        nodes(NODES, "phase1=1, phase2=3", new Registers(), seed -> true)
                .freezing(idle(CRASH.at(3)))
                .run(EVENTS);
    }

    @Test
    void a_member_whose_store_was_deleted_is_not_safe_to_stop() {
        run(idle(DELETED_STORE.at(1), DELETED_STORE.at(2), DELETED_STORE.at(3)), Counters.stored());
    }

    @Test
    void a_member_whose_disk_hangs_may_be_stopped_although_it_cannot_check_its_files() {
        run(idle(HUNG_DISK.at(1), DELETED_FILE.at(1), DELETED_FILE.at(1)));
        run(busy(HUNG_DISK.at(1), DELETED_FILE.at(1), DELETED_FILE.at(1)));
    }

    @Test
    void a_member_whose_disk_hangs_is_not_safe_to_stop_if_its_store_was_deleted() {
        run(idle(HUNG_DISK.at(1), DELETED_STORE.at(1)), Counters.stored());
    }

    @Test
    void an_idle_witness_replaces_its_lost_files() {
        nodes(NODES + ",force=WITNESS", MAJORITIES, new Registers(), seed -> true)
                .freezing(idle(DELETED_FILE.at(3), DELETED_FILE.at(3), DELETED_FILE.at(3)))
                .run(EVENTS);
    }

    @Test
    void three_members_in_two_zones_are_not_called_healthy() {
        nodes(NODES + ",force=ZONES", MAJORITIES, new Registers(), Swarm::hasTwoZones)
                .freezing(idle())
                .run(EVENTS);
    }

    /** Two members have voted for a command. One is down, and the other has lost its vote. */
    @Test
    void no_member_is_ready_if_the_quorum_needs_a_lost_vote() throws IOException {
        DamagedCluster cluster = new DamagedCluster(new DamagedMember.Setup(
                false,
                DamagedMember.Layout.FULL,
                false,
                0,
                new AddressNetwork(Duration.ZERO),
                new SplittableRandom(1)));
        assertThat(cluster.heals()).isTrue();
        cluster.snapshot();
        DamagedMember down = cluster.members.get(0);
        DamagedMember damaged = cluster.members.get(1);
        DamagedMember intact = cluster.members.get(2);
        intact.stop(true);
        assertThat(cluster.write(down)).isTrue();
        damaged.directory.moveAway(".log");
        damaged.stop(true);
        down.stop(true);

        intact.start();
        damaged.start();
        cluster.pass(Duration.ofSeconds(20));

        assertThat(cluster.write(intact)).isFalse();
        for (int sample = 0; sample < 50; sample++) {
            cluster.pass(Duration.ofMillis(200));
            assertThat(intact.report()).contains("not ready");
        }
        down.start();
        cluster.check(cluster.heals(), "the last voter is back");
    }

    /**
     * A leader that is cut off votes in slots that no other member sees, and then loses those votes. Its successor has
     * no commands for these slots. Each member has that role once, so the test need not know who leads.
     */
    @ParameterizedTest
    @CsvSource({"false, 0", "false, 1", "false, 2", "true, 0", "true, 1", "true, 2"})
    void an_idle_cluster_tolerates_a_failure_once_a_member_that_lost_votes_in_unused_slots_is_ready(
            boolean isHost, int index) throws IOException {
        AddressNetwork network = new AddressNetwork(Duration.ZERO);
        DamagedCluster cluster = new DamagedCluster(
                new DamagedMember.Setup(isHost, DamagedMember.Layout.FULL, false, 0, network, new SplittableRandom(1)));
        assertThat(cluster.heals()).isTrue();
        cluster.snapshot();
        DamagedMember damaged = cluster.members.get(index);
        List<DamagedMember> others =
                cluster.members.stream().filter(member -> member != damaged).toList();
        others.forEach(other -> network.cut(damaged.address, other.address));
        for (int number = 1_001; number <= 1_004; number++) {
            CompletableFuture<?> unused = damaged.propose(number);
            cluster.pass(Duration.ofMillis(20));
        }
        damaged.directory.moveAway(".log");
        damaged.stop(true);
        network.healCuts();
        cluster.pass(Duration.ofSeconds(5));

        damaged.start();
        cluster.check(cluster.becomesWhole(), "the member does not recover");
        DamagedMember leader =
                others.stream().filter(DamagedMember::leads).findFirst().orElseThrow();
        leader.stop(true);

        cluster.check(cluster.write(damaged), "two ready members do not commit");
    }

    /**
     * Host 2 lacks one slot, as a member does that waits for a restore. No slot therefore waits for its state machine,
     * which hangs, and its log fills with votes.
     */
    @Test
    void no_member_is_ready_if_the_quorum_needs_a_member_that_hangs_and_lacks_a_slot() {
        SteppedHosts world = new SteppedHosts(1);
        world.bootstrap(3);
        world.create(Ledger.Kind.SMALL, "a");
        world.lead(1, "a");
        world.await(world.propose(2, "a"));
        world.awaitQuiescence();
        world.network.filter = (from, to, frame) -> to != 2 || !SteppedHosts.isOfGroup(frame);
        world.await(world.propose(1, "a"));
        world.network.filter = (from, to, frame) -> !(SteppedHosts.messageIn(frame) instanceof Message.CatchUpRequest);
        world.host(3).kill();
        world.host(2).workers().hangApply();
        BooleanSupplier isReady =
                () -> world.host(1).runtime().status().health().isReady();

        CompletableFuture<Long> last = world.propose(1, "a");
        for (int i = 0; i < 2 * world.limits.ring(); i++) {
            last = world.propose(1, "a", Duration.ofMinutes(1));
            world.pass(Duration.ofMillis(100));
        }

        world.await("host 1 is not ready", Duration.ofSeconds(20), () -> !isReady.getAsBoolean());
        assertThat(last).isNotDone();
    }

    @Test
    void the_members_of_a_connected_quorum_are_ready_while_another_member_fails() {
        for (FreezePlan.Kind kind : List.of(CRASH, FULL_DISK, HUNG_DISK)) {
            assertReaches(HealthCheck.FALSE_UNREADY, idle(kind.at(3)));
        }
    }

    @Test
    void any_member_of_a_healed_cluster_is_safe_to_stop() {
        assertReaches(HealthCheck.FALSE_UNSAFE, idle());
    }

    @Test
    void the_stop_of_a_host_that_has_missed_the_removal_of_a_group_needs_no_copy_of_that_group() {
        SteppedHosts world = new SteppedHosts(1);
        world.bootstrap(3);
        world.create(Ledger.Kind.SMALL, "a");
        world.network.isolate(3);
        world.pass(Duration.ofSeconds(5));
        world.awaitSuccess(world.host(1).calls().remove("a", false));
        world.awaitSuccess(world.host(1).calls().create(world.fillerType(world.host(1)), "b", 3));
        FrozenHosts hosts = new FrozenHosts(world, HostSwarm.draw(world.random, SimulationConfig.parse(HOSTS)));
        assertThat(hosts.groupsOf(3)).contains("a");

        new Assurances(hosts, 1).checkFrozen(idle());

        assertThat(world.observer().coverage().count(HealthCheck.SAFE_TO_STOP)).isOne();
    }

    @Test
    void a_plan_that_keeps_a_quorum_omits_the_strikes_that_would_break_it() {
        assertReaches(HealthCheck.READY, new FreezePlan(List.of(CRASH.at(1), CRASH.at(2), CRASH.at(3)), false, true));
    }

    private static void assertReaches(HealthCheck check, FreezePlan plan) {
        assertThat(run(plan).count(check)).as("runs that reach %s", check).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nodes=3", "groups=1..3"})
    @Tag("extended")
    void the_assurances_hold_under_random_faults_and_most_frozen_phases_have_a_quorum(String settings) {
        SimulationConfig config = SimulationConfig.parse(settings);
        Coverage coverage = new Coverage();
        LongStream.iterate(FIRST_SEED, seed -> seed + 1)
                .mapToObj(seed -> new Simulation(seed, config))
                .filter(Simulation::freezes)
                .limit(40) // Any change of timing changes the runs, and few of them reach the rarest check.
                .takeWhile(run -> coverage.count(HealthCheck.FROZEN_PHASES) < 8
                        || Arrays.stream(HealthCheck.values()).anyMatch(check -> coverage.count(check) == 0))
                .forEach(run -> coverage.add(run.run(EVENTS).coverage()));

        String counts = coverage.describeHealthChecks();
        assertThat(HealthCheck.values()).as(counts).allMatch(check -> coverage.count(check) > 0);
        assertThat(2 * coverage.count(HealthCheck.READY))
                .as(counts)
                .isGreaterThan(coverage.count(HealthCheck.FROZEN_PHASES));
    }

    @Test
    void the_frozen_phase_leaves_the_earlier_events_unchanged() {
        assertThat(stepsUnderFaults(idle(CRASH.at(1)))).isNotEmpty().isEqualTo(stepsUnderFaults(null));
    }

    private static List<String> stepsUnderFaults(@Nullable FreezePlan plan) {
        List<String> steps = new ArrayList<>();
        Simulation simulation = new Simulation(FIRST_SEED, SimulationConfig.parse("groups=1")).freezing(plan);
        simulation.traced(step -> {
            if (!simulation.cluster().faultsStopped()) {
                steps.add(Trace.line(step));
            }
        });
        simulation.run(EVENTS);
        return steps;
    }
}
