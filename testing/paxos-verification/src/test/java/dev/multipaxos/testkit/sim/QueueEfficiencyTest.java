package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;

import dev.multipaxos.wire.peer.ControlMessage.Fitness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The leader's queue under the loads that {@link OverloadEfficiencyTest} does not cover. {@link EfficiencyTrial}
 * describes how to select seeds and parameters.
 */
class QueueEfficiencyTest {

    private static final int COMMAND_BYTES = 100;

    /** Starts a cluster with a costly {@code apply}, and returns its capacity in commands per second. */
    private static double start(EfficiencyTrial trial, ResourceCluster cluster) {
        cluster.roundTrip(trial.draw("rttMillis", 0, 10) * MILLI + 200);
        cluster.start(trial.draw("groups", 1, 1));
        long cost = trial.draw("applyMicros", 8_000, 12_000);
        cluster.applyCost(cost);
        return (double) SECOND / cost;
    }

    @Test
    @Tag("extended")
    void ordered_commands_are_served_near_the_capacity() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.isOrdered = true;
            double capacity = start(trial, cluster);
            checkOverload(trial, cluster, trial.draw("proposer", 1, 3), capacity, COMMAND_BYTES, 6);
        });
    }

    @Test
    void a_later_deadline_does_not_keep_the_expired_commands_of_its_frame_queued() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start();
            long cost = trial.draw("applyMicros", 30_000, 40_000);
            cluster.applyCost(cost);
            int follower = cluster.others(cluster.leader()).get(0);
            for (int i = 0; i < 20; i++) { // The leader learns the cost.
                cluster.propose(follower, 0, COMMAND_BYTES);
                cluster.awaitCalls();
            }

            for (int i = 0; i < 90; i++) {
                cluster.propose(follower, 0, COMMAND_BYTES, Duration.ofSeconds(1));
            }
            Calls.Call patient = cluster.propose(follower, 0, COMMAND_BYTES);
            cluster.awaitCalls();

            // Only the work that is in the log at the deadline cannot be refused. It takes at most two target times.
            Calls inVain = cluster.calls().where(call -> call.position != 0 && !call.isSuccess());
            trial.atMost("ms of work after the deadline", (double) (inVain.count() * cost) / MILLI, 2 * 160);
            trial.atLeast("successes of the last command", patient.isSuccess() ? 1 : 0, 1);
        });
    }

    /**
     * The full link makes the leader look distant, so it holds back its proposals to measure the distance ({@code
     * LinkDrain}). With a remote client that takes up to a second. The pauses come after about 9, 19 and 39 s, so the
     * measurement must span those intervals, and not only the first pause.
     */
    @Test
    @Tag("extended")
    void a_full_link_to_the_leader_is_served_at_its_capacity_and_leaves_no_backlog() {
        EfficiencyTrial.run((trial, cluster) -> {
            int bytesPerSecond = trial.draw("megabits", 5, 10) * 125_000;
            cluster.roundTrip(trial.draw("rttMillis", 20, 80) * MILLI);
            cluster.limitLinks(bytesPerSecond, 50 * MILLI);
            cluster.start(trial.draw("groups", 1, 1));
            checkOverload(trial, cluster, cluster.others(cluster.leader()).get(0), bytesPerSecond / 4_000.0, 4_000, 30);
        });
    }

    private static void checkOverload(
            EfficiencyTrial trial, ResourceCluster cluster, int member, double capacity, int bytes, int seconds) {
        cluster.deadline = Duration.ofSeconds(trial.draw("deadlineSeconds", 3, 3));
        OpenLoopClient client = new OpenLoopClient(cluster, () -> member, bytes, trial.draw("times", 2, 10) * capacity);
        cluster.pass(trial.draw("seconds", 8 + seconds, 8 + seconds) * SECOND);
        long ended = cluster.now();
        client.rate(capacity / 2);
        // A leader may drain its links once in 10 s. The time to recover then counts from the end of that pause.
        long[] resumed = {ended};
        cluster.network().filter = (from, to, frame) -> {
            if (SteppedHosts.decoded(frame) instanceof Fitness report
                    && report.purpose().drains()) {
                resumed[0] = cluster.now();
            }
            return true;
        };
        cluster.pass(4 * SECOND);
        long recovering = resumed[0];
        cluster.pass(recovering - ended);

        Calls during = cluster.calls().endedIn(ended - seconds * SECOND, ended);
        Calls failed = during.where(call -> !call.isSuccess());
        trial.atLeast("share of the capacity", during.successes().count() / capacity / seconds, 0.9);
        trial.atLeast("share of Overloaded among failures", failed.share(Calls.Call::isOverloaded), 0.99);
        trial.atMost("p90 of failures in ms", failed.millis(0.9), 1_000);
        Calls after = cluster.calls().sentIn(ended + 2 * SECOND, ended + 3 * SECOND);
        trial.atLeast("share of successes 2 s later", after.share(Calls.Call::isSuccess), 1);
        Calls recovered = cluster.calls().sentIn(recovering + 2 * SECOND, recovering + 3 * SECOND);
        trial.atMost("p50 in ms 2 s later", recovered.millis(0.5), 250);
    }

    @Test
    void callers_that_wait_for_their_results_are_never_refused() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            cluster.deadline = Duration.ofSeconds(4);
            int member = trial.draw("proposer", 1, 3);
            int outstanding = (int) (capacity * 4 * trial.draw("fillPercent", 60, 80) / 100);
            List<Calls.Call> open = new ArrayList<>();

            for (long until = cluster.now() + 12 * SECOND; cluster.now() < until; cluster.pass(10 * MILLI)) {
                open.removeIf(call -> call.endedAt >= 0);
                while (open.size() < outstanding) {
                    open.add(cluster.propose(member, 0, COMMAND_BYTES));
                }
            }
            cluster.awaitCalls();

            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    @Tag("extended")
    void a_renewal_does_not_wait_for_the_backlog_of_another_session() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            int busy = trial.draw("busy", 1, 3);
            OpenLoopClient surge = new OpenLoopClient(cluster, () -> busy, COMMAND_BYTES, 4 * capacity);
            cluster.pass(3 * SECOND / 2);
            surge.rate(0);

            OpenLoopClient renewals =
                    new OpenLoopClient(cluster, () -> cluster.others(busy).get(0), COMMAND_BYTES, 1);
            cluster.pass(3 * SECOND);
            renewals.rate(0);
            cluster.awaitCalls();

            trial.atMost("slowest renewal in ms", renewals.calls().millis(0.99), 400);
            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }
}
