package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.group.GroupRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Adds a component that no loop knows to a member, and checks that it gets the time that it asks for. */
class TimedComponentTest {

    private static final long INTERVAL_NANOS = 130_000_000;
    private static final int RUNS = 8;

    /** Asks for a series of deadlines, and counts the runs of a task that follows the group's activity. */
    private static final class Metronome {
        private final List<Long> delays = new ArrayList<>();
        private int activeRuns;

        Metronome(GroupRuntime<?, ?> member) {
            Deadlines deadlines = member.assembly().deadlines();
            member.assembly().mailbox().add(loop -> {
                deadlines.whileActive(nowNanos -> activeRuns++);
                ask(deadlines);
            });
        }

        private void ask(Deadlines deadlines) {
            long dueNanos = deadlines.nowNanos() + INTERVAL_NANOS;
            deadlines.at(dueNanos, nowNanos -> {
                delays.add(nowNanos - dueNanos);
                if (!isDone()) {
                    ask(deadlines);
                }
            });
        }

        boolean isDone() {
            return delays.size() >= RUNS && activeRuns > 0;
        }

        void assertPunctual(Duration lateness) {
            assertThat(delays)
                    .hasSizeGreaterThanOrEqualTo(RUNS)
                    .allMatch(nanos -> nanos >= 0 && nanos <= lateness.toNanos());
            assertThat(activeRuns).isPositive();
        }
    }

    private final SteppedHosts world = new SteppedHosts(1);

    private List<String> createGroups(int count) {
        world.bootstrap(3);
        return world.createMany(count);
    }

    private void assertRunsOnAllHosts(String group) {
        List<Metronome> all = world.up().stream()
                .map(host -> new Metronome(requireNonNull(host.open(group)).node()))
                .toList();
        world.await(
                "the tasks have run", Duration.ofSeconds(5), () -> all.stream().allMatch(Metronome::isDone));
        all.forEach(one -> one.assertPunctual(world.timing.heartbeat().multipliedBy(2)));
    }

    @Test
    void it_runs_on_an_idle_leader_and_on_idle_followers() throws Exception {
        Duration tick = Duration.ofMillis(10);
        SteppedCluster cluster = new SteppedCluster(id -> new SteppedCluster.Sum(), tick);
        cluster.pass(Duration.ofSeconds(1));
        for (int id = 1; id <= SteppedCluster.SIZE; id++) {
            Metronome metronome = new Metronome(cluster.member(id).node.group());
            cluster.pass(Duration.ofSeconds(2));
            metronome.assertPunctual(tick);
        }
    }

    @Test
    void it_runs_in_a_quiescent_group_which_sends_no_message_for_it() {
        String name = createGroups(1).get(0);
        world.network.filter = (from, to, frame) -> {
            assertThat(SteppedHosts.isOfGroup(frame)).isFalse();
            return true;
        };
        assertRunsOnAllHosts(name);
    }

    @Test
    void it_runs_in_a_lightly_loaded_group() {
        proposeSteadily(createGroups(1).get(0));
        assertRunsOnAllHosts("g0");
    }

    private void proposeSteadily(String name) {
        CompletableFuture<?> unused =
                world.propose(1, name).thenRun(() -> world.later(200_000_000, () -> proposeSteadily(name)));
    }

    @Test
    void it_runs_in_a_group_of_a_crowded_host() {
        List<String> names = createGroups(20);
        BusyGroups load = new BusyGroups(world, 1, names);
        load.awaitProgress(names, 6, world.elections(8));
        assertRunsOnAllHosts("g0");
        load.finish();
    }
}
