package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.GrownSimulation.assertWhole;
import static dev.multipaxos.testkit.sim.GrownSimulation.grow;
import static dev.multipaxos.testkit.sim.GrownSimulation.lagOfLogTime;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.multipaxos.Timing;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.runtime.state.clock.LogClock;
import dev.multipaxos.testkit.sim.AutomaticCluster.Kind;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Executes the remedies for clocks that are behind and for timeouts that are too short, on a grown cluster. */
@Tag("slow")
@Isolated
class TimeRemediesTest {

    @ParameterizedTest
    @EnumSource
    void clocks_that_are_behind_are_corrected(Kind kind) {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        for (boolean restarts : List.of(false, true)) {
            try (Warnings warnings = new Warnings(LogClock.class.getName(), Level.WARN)) {
                cluster.network.wallClockOffset = Duration.ofDays(-30);
                if (restarts) {
                    restartAll(cluster, all);
                }
                assertThat(lagOfLogTime(cluster, all.get(0))).isLessThan(Duration.ofDays(-29));
                assertThat(warnings.lines())
                        .anySatisfy(line -> assertThat(line)
                                .contains("but log time is already", "If the clock is wrong, correct it"));
                long count = cluster.await(all.get(0).increment());

                cluster.network.wallClockOffset = Duration.ZERO;
                assertWhole(cluster, all, count);
                assertThat(lagOfLogTime(cluster, all.get(0)).abs()).isLessThan(Duration.ofSeconds(5));
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void longer_election_timeouts_end_the_failovers_on_a_network_that_stalls(Kind kind) {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        long count = cluster.await(all.get(0).increment());
        Duration brief = Duration.ofMillis(190);
        Duration longer = Duration.ofMillis(800);

        assertThat(failsOver(cluster, all, Timing.lan(), brief)).isTrue();
        assertThat(failsOver(cluster, all, Timing.defaults(), brief)).isFalse();
        assertThat(failsOver(cluster, all, Timing.defaults(), longer)).isTrue();
        assertThat(failsOver(cluster, all, Timing.defaults().withElectionTimeout(Duration.ofSeconds(1)), longer))
                .isFalse();
        assertWhole(cluster, all, count);
    }

    /** Restarts the members with a timing, and returns whether repeated stalls of the network cause an election. */
    private static boolean failsOver(
            AutomaticCluster cluster, List<AutomaticProcess> all, Timing timing, Duration stall) {
        cluster.timing = timing;
        restartAll(cluster, all);
        cluster.pass(Duration.ofSeconds(5));
        cluster.await(all.get(0).read());
        Ballot before = all.get(0).status().ballot();
        for (int i = 0; i < 20; i++) {
            cluster.network.stall(stall);
            cluster.await(all.get(0).read());
            cluster.pass(Duration.ofMillis(310));
        }
        return !all.get(0).status().ballot().equals(before);
    }

    private static void restartAll(AutomaticCluster cluster, List<AutomaticProcess> all) {
        all.forEach(AutomaticProcess::kill);
        all.replaceAll(process -> cluster.start(process.config));
        cluster.awaitWhole(all);
    }
}
