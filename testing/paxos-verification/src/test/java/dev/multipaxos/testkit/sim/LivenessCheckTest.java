package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.runtime.state.session.SessionRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the callers which check a healed cluster do not themselves keep it from serving them. */
@Tag("slow")
class LivenessCheckTest {
    private static final int EVENTS = 5_000;
    private static final int HOSTS = 4;
    private static final int KEEP_ALIVE_BYTES = 100;

    /** The liveness check considers further calls at this interval. */
    private static final int RETRY_ELECTIONS = 20;

    private static final Pattern ELECTION_TICKS = Pattern.compile("electionTicks=(\\d+)");
    private static final Pattern NODE = Pattern.compile("node (\\d+)");
    private static final Pattern ENDED = Pattern.compile("call (\\d+) ended");

    @Test
    void only_a_frame_from_before_the_restart_of_its_sender_gives_groups_more_time() {
        SteppedHosts world = new SteppedHosts(1);
        HostRecovery checks = new HostRecovery(world);
        world.bootstrap(3);
        world.createMany(1);
        long began = world.now();

        restartAfterCommand(world, world.leader("g0"));
        checks.checkAllChoose(true);
        assertThat(checks.delayOfStaleFrames(began)).isZero();

        int leader = world.leader("g0");
        world.network.delay(leader % 3 + 1, world.now() + 500_000, message -> true);
        restartAfterCommand(world, leader);
        assertThat(checks.delayOfStaleFrames(began)).isGreaterThan(world.elections(4));
        assertThat(checks.delayOfStaleFrames(world.now())).isZero();
    }

    @Test
    void only_a_large_snapshot_is_accepted_after_a_second_and_gives_its_group_that_time() {
        SteppedHosts world = new SteppedHosts(1);
        HostRecovery checks = new HostRecovery(world);
        world.bootstrap(3);
        int small = world.create(Ledger.Kind.SMALL, "small");
        int large = world.create(Ledger.Kind.LARGE, "large");
        world.write(3, "small", 1); // An empty member would not wait.
        world.write(3, "large", 1);
        world.host(3).kill();
        world.write(1, "small", 6);
        world.write(1, "large", 6);
        long began = world.now();

        world.host(3).start();
        world.await(world.propose(3, "small"));
        assertThat(world.now() - began).isLessThan(1_000_000);
        world.await(world.propose(3, "large"));
        assertThat(world.now() - began).isBetween(1_000_000L, 2_000_000L);

        assertThat(checks.delayOfLargeSnapshots(Set.of(small), began)).isZero();
        assertThat(checks.delayOfLargeSnapshots(Set.of(small, large), began))
                .isBetween(Duration.ofSeconds(1), Duration.ofSeconds(2));
        assertThat(checks.delayOfLargeSnapshots(Set.of(large), world.now())).isZero();
    }

    private static void restartAfterCommand(SteppedHosts world, int host) {
        world.await(world.propose(host, "g0"));
        world.pass(world.timing.tick());
        world.host(host).kill();
        world.host(host).start();
        world.pass(Duration.ofSeconds(1));
    }

    /** Each further command would outdate the snapshot that a lagging node is fetching. */
    @Test
    void a_node_that_waits_for_a_slow_transfer_is_not_called_again_until_it_has_caught_up() {
        List<String> outcomes = LongStream.range(1, 500)
                .mapToObj(seed -> new Simulation(seed, SimulationConfig.parse("faults=-NEW_MEMBERS")))
                .filter(run -> run.describe().contains("theme=" + ScenarioProfile.TRANSFERS))
                .map(LivenessCheckTest::outcomesIfSlow)
                .filter(some -> some.stream().anyMatch(outcome -> outcome.contains("deadline")))
                .findFirst()
                .orElseThrow();

        Map<Long, Long> expiredByNode = outcomes.stream()
                .filter(outcome -> outcome.contains("deadline"))
                .collect(Collectors.groupingBy(outcome -> numberIn(outcome, NODE), Collectors.counting()));
        assertThat(expiredByNode.values())
                .as("only the first command and read")
                .isNotEmpty()
                .allMatch(calls -> calls <= 2);
    }

    /** {@return the outcomes of the calls that begin after the healing; none if all end within four intervals} */
    private static List<String> outcomesIfSlow(Simulation run) {
        Clients clients = ((NodeSimulation) run.cluster()).clients();
        long[] healedAt = {-1};
        Set<Long> earlier = new HashSet<>();
        List<Step> ends = new ArrayList<>();
        run.freezing(null).traced(step -> {
            if (step instanceof Step.World && step.line().contains("healed:")) {
                healedAt[0] = step.micros();
                clients.open().forEach(call -> earlier.add(call.id()));
            } else if (healedAt[0] >= 0
                    && step instanceof Step.AtNode
                    && ENDED.matcher(step.line()).find()) {
                ends.add(step);
            }
        });
        run.run(EVENTS);
        ends.removeIf(end -> earlier.contains(numberIn(end.line(), ENDED)));
        long slowAt = healedAt[0] + 4 * RETRY_ELECTIONS * numberIn(run.describe(), ELECTION_TICKS) * Swarm.TICK_MICROS;
        return ends.stream().anyMatch(end -> end.micros() > slowAt)
                ? ends.stream().map(Step::line).toList()
                : List.of();
    }

    private static long numberIn(String text, Pattern pattern) {
        return Long.parseLong(
                pattern.matcher(text).results().findFirst().orElseThrow().group(1));
    }

    /** A sender keeps four times the size of its snapshot as log, and a transfer may have to be repeated once. */
    @Test
    void no_run_has_keep_alives_that_outgrow_the_log_which_is_kept_during_a_transfer() {
        List<Swarm> runs = LongStream.range(0, 20_000)
                .mapToObj(seed -> Swarm.draw(new SplittableRandom(seed), SimulationConfig.DEFAULT, seed, 18))
                .toList();

        assertThat(runs.stream().filter(run -> outgrowsLog(run, run.theme().transferSpeedUp())))
                .isNotEmpty();
        assertThat(runs.stream().filter(run -> outgrowsLog(run, run.transferSpeedUp())))
                .isEmpty();
    }

    private static boolean outgrowsLog(Swarm run, int speedUp) {
        double keepAlivesPerSecond = run.nodes() * 3_000.0 / run.sessions().timeoutMillis();
        double secondsPerByte = (double) run.nodes() / (run.retention().transferBytesPerSecond() * speedUp);
        return keepAlivesPerSecond * KEEP_ALIVE_BYTES * secondsPerByte > 2;
    }

    /** The client meets such a host if a replica moves away between its command and its query. */
    @Test
    void a_client_leaves_a_host_that_refuses_its_query_for_lack_of_a_replica() {
        WorkloadHosts world = new WorkloadHosts(1, HOSTS);
        String name = world.define(List.of(new Registers()), 1).get(0);
        world.bootstrap(HOSTS);
        WorkloadHost first = world.host(1);
        int id = world.await(first.calls().create(first.type("type-0"), name, 1));
        world.await("the group has a leader", SimulatedHosts.TIMEOUT, () -> world.leader(name) != 0);
        world.stopFaults();
        WorkloadGroup group = world.group(id);
        RemoteClient client = slowClient(world, group);
        client.plan();
        world.await(
                "the command is applied",
                Duration.ofMinutes(1),
                () -> !group.checker.history().isEmpty());
        world.pass(Duration.ofMillis(100));

        client.disconnect();

        world.await("the query is served", Duration.ofMinutes(2), client::isServed);
        assertThat(world.observer().coverage().count(Situation.READ_REFUSED)).isPositive();
    }

    /** {@return a client that pauses for seconds between its calls, and does not renew its session meanwhile} */
    private static RemoteClient slowClient(WorkloadHosts world, WorkloadGroup group) {
        SessionRules sessions = SessionRules.STANDARD;
        SessionRules lasting = new SessionRules(
                Duration.ofHours(1).toMillis(), sessions.window(), sessions.sessionsMax(), sessions.resultBytesMax());
        RemoteClient.Pace pace = new RemoteClient.Pace(5_000_000, 500_000, lasting);
        return new RemoteClient(
                world, group.load, group.checker.id, pace, world.random.split(), RemoteClient.FIRST_ID) {
            @Override
            boolean mayCall() {
                return true;
            }

            @Override
            void recordCall(Load.Call call, boolean isRead) {
                group.recordCall(call, isRead);
            }

            @Override
            Consistency consistency(long call) {
                return Consistency.LINEARIZABLE;
            }
        };
    }
}
