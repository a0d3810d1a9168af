package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.runtime.host.HostedGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the simulator reports an exit to the peers, and that a stop without an injected fault fails the run. */
class ExitedProcessesTest {

    private static final String GROUP = "ledger";

    private final SteppedHosts world = new SteppedHosts(1);

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"nodes=3", "nodes=3,groups=1"})
    void peers_learn_that_a_killed_process_has_exited(String cluster) {
        SimulationConfig config = SimulationConfig.parse(cluster).withForced(Set.of(Fault.KILL));
        List<String> steps = new ArrayList<>();
        LongStream.iterate(-1, seed -> seed - 1)
                .filter(Swarm::reportsExits)
                .limit(3)
                .forEach(seed -> new Simulation(seed, config)
                        .traced(step -> steps.add(Trace.line(step)))
                        .run(3_000));

        assertThat(steps.stream().filter(step -> step.contains("has exited"))).isNotEmpty();
    }

    @Test
    void a_reported_exit_replaces_the_leader_before_the_election_timeout() {
        world.network.reportsExits = true;
        world.bootstrap(3);
        int leader = world.host(1).runtime().catalogNode().replica().leader();

        world.host(leader).kill();

        world.await(
                "the catalog has another leader",
                world.elections(1).dividedBy(2),
                () -> world.up().stream()
                        .anyMatch(host -> host.runtime().catalogNode().replica().isLeader()));
    }

    @Test
    void a_host_that_stops_by_itself_fails_the_run() {
        world.bootstrap(3);

        world.host(1).guarded(() -> {
            throw new IllegalStateException("a planted failure");
        });

        assertThatThrownBy(() -> world.pass(Duration.ofSeconds(1)))
                .hasMessageContaining("unexpected stop: host 1 stops")
                .hasMessageContaining("a planted failure");
    }

    @Test
    void a_replica_that_stops_by_itself_fails_the_run() {
        replica().failed(new IllegalStateException("a planted failure"));

        assertThatThrownBy(() -> world.pass(Duration.ofSeconds(1)))
                .hasMessageContaining("unexpected stop: group \"ledger\" stops on host 1")
                .hasMessageContaining("a planted failure");
    }

    @Test
    void a_replica_that_wrongly_takes_itself_for_removed_fails_the_run() {
        replica().failed(new StorageRefused(StorageRefused.Reason.REMOVED, "a planted failure"));

        assertThatThrownBy(() -> world.pass(Duration.ofSeconds(1)))
                .hasMessageContaining("unexpected stop: group \"ledger\" stops on host 1 as if");
    }

    private HostedGroup<?, ?, ?> replica() {
        world.bootstrap(3);
        world.create(Ledger.Kind.SMALL, GROUP);
        world.await(world.propose(1, GROUP));
        return requireNonNull(world.host(1).calls().find(world.host(1).typeOf(GROUP), GROUP));
    }
}
