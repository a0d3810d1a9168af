package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * With default settings, commands keep succeeding through faults of the network and pauses. {@link EfficiencyTrial}
 * describes how to select seeds and parameters.
 */
class FaultEfficiencyTest {

    private static final int FAULT_SECONDS = 10;

    /** This many of a member's copies of a command fit into the default deadline. */
    private static final int FORWARDS_PER_DEADLINE = 5;

    /** Proposes commands at a follower, and passes the leader to {@code fault} at the start of each second. */
    private static void check(EfficiencyTrial trial, ResourceCluster cluster, int pauseMillisMax, IntConsumer fault) {
        cluster.roundTrip(MILLI * trial.draw("isDistant", 0, 1) * trial.draw("rttMillis", 2, 30) + 200);
        cluster.start();
        int leader = cluster.leader();
        int follower = cluster.others(leader).get(0);
        long begun = cluster.now();
        OpenLoopClient client = new OpenLoopClient(cluster, () -> follower, trial.draw("commandBytes", 10, 2_000), 50);

        for (int second = 0; second < FAULT_SECONDS; second++) {
            fault.accept(leader);
            cluster.pass(SECOND);
        }
        long ended = cluster.now();
        client.rate(0);
        cluster.awaitCalls();

        trial.atMost("pause in ms", cluster.calls().longestPauseMillis(begun, ended), pauseMillisMax);
        trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
    }

    @Test
    @Tag("extended")
    void commands_succeed_through_pauses_of_300_ms() {
        EfficiencyTrial.run((trial, cluster) -> check(trial, cluster, 1_500, leader -> {
            cluster.node(1 + cluster.random.nextInt(3)).pauseUntil(cluster.now() + 300 * MILLI);
        }));
    }

    /**
     * A remote client backs off from a second on, so only four copies of a command fit into the default deadline, and
     * all of them may be lost. Its calls are certain to succeed only if they can send one more copy after the losses.
     * A member's calls keep the default deadline, and the network spares the last copy that fits into it.
     */
    @Test
    @Tag("extended")
    void commands_succeed_although_frames_are_lost_silently() {
        EfficiencyTrial.run((trial, cluster) -> {
            double loss = trial.draw("lossPercent", 1, 20) / 100.0;
            if (cluster.hasRemoteCallers) {
                long micros = FAULT_SECONDS * SECOND + ResourceClient.RESEND_MICROS_MAX + SECOND;
                cluster.deadline = Duration.ofMillis(micros / MILLI);
            } else {
                spareLastForwards(cluster, loss);
            }
            check(trial, cluster, 3_000, leader -> {
                cluster.network().enable(Fault.LOSS, loss, false);
                if (cluster.hasRemoteCallers) {
                    cluster.after(SECOND - 1, () -> cluster.network().disable(Fault.LOSS));
                }
            });
        });
    }

    private static void spareLastForwards(ResourceCluster cluster, double loss) {
        Map<List<Long>, Integer> copies = new HashMap<>();
        cluster.network().filter = (from, to, frame) -> {
            for (List<Long> command : forwardedIn(frame)) {
                if (copies.merge(command, 1, Integer::sum) == FORWARDS_PER_DEADLINE) {
                    cluster.network().disable(Fault.LOSS);
                    cluster.after(1, () -> cluster.network().enable(Fault.LOSS, loss, false));
                }
            }
            return true;
        };
    }

    /** Returns the session and the number of each command that a frame forwards. */
    private static List<List<Long>> forwardedIn(Bytes frame) {
        List<List<Long>> found = new ArrayList<>();
        try {
            if (SteppedHosts.decoded(frame) instanceof ControlMessage.Forward forward) {
                for (CommandReader commands = new CommandReader(forward.commands()); commands.next(); ) {
                    found.add(List.of(commands.session(), commands.sequence()));
                }
            }
        } catch (WireException e) {
            throw new AssertionError(e);
        }
        return found;
    }

    @Test
    @Tag("extended")
    void commands_succeed_although_connections_are_reset() {
        EfficiencyTrial.run((trial, cluster) -> check(trial, cluster, 1_000, leader -> {
            cluster.network().closeConnectionsTo(1 + cluster.random.nextInt(3));
        }));
    }

    @Test
    void a_follower_that_keeps_voting_soon_fetches_the_slots_that_it_has_missed() {
        checkGap((leader, follower) -> (from, to, frame) -> from != leader || to != follower);
    }

    @Test
    void a_leader_that_keeps_proposing_soon_repeats_the_slots_whose_votes_were_lost() {
        checkGap((leader, follower) -> (from, to, frame) -> to != leader);
    }

    /** Loses some frames for 50 ms, while commands keep arriving at a follower. */
    private static void checkGap(BiFunction<Integer, Integer, SimulatedNetwork.Filter> loss) {
        EfficiencyTrial.runFromMembers((trial, cluster) -> {
            cluster.roundTrip(trial.draw("rttMillis", 1, 30) * MILLI);
            cluster.start();
            int leader = cluster.leader();
            int follower = cluster.others(leader).get(0);
            new OpenLoopClient(cluster, () -> follower, 100, 50);
            cluster.pass(trial.draw("healthyMillis", 1_000, 2_000) * MILLI);
            long begun = cluster.now();

            cluster.network().filter = loss.apply(leader, follower);
            cluster.propose(leader, 0, 100);
            cluster.pass(50 * MILLI);
            cluster.network().filter = SimulatedNetwork.Filter.ALL;
            cluster.pass(2 * SECOND);

            trial.atMost("pause in ms", cluster.calls().longestPauseMillis(begun, cluster.now()), 400);
        });
    }

    @Test
    @Tag("extended")
    void commands_succeed_when_the_leader_is_cut_off_in_one_direction() {
        EfficiencyTrial.run((trial, cluster) -> {
            boolean isDeaf = trial.draw("isDeaf", 0, 1) == 1;
            check(trial, cluster, 2_000, leader -> {
                for (int other : cluster.others(leader)) {
                    cluster.network().cut(isDeaf ? other : leader, isDeaf ? leader : other);
                }
            });
        });
    }

    @Test
    void hosts_elect_as_soon_as_a_leader_that_receives_nothing_has_stepped_down() {
        EfficiencyTrial.runFromHosts((trial, cluster) -> {
            cluster.roundTrip(trial.draw("rttMillis", 1, 30) * MILLI);
            cluster.start();
            int leader = cluster.leader();
            List<Integer> others = cluster.others(leader);
            new OpenLoopClient(cluster, () -> others.get(0), 100, 200);
            others.forEach(other -> cluster.network().cut(other, leader));
            cluster.await("the leader steps down", () -> !ResourceCluster.leads(cluster.node(leader), 0));
            long steppedDown = cluster.now();

            cluster.await("another member leads", () -> cluster.leader() != leader);

            trial.atMost("ms without a leader", (cluster.now() - steppedDown) / (double) MILLI, 250);
        });
    }

    @Test
    @Tag("extended")
    void commands_succeed_when_the_leader_reaches_only_one_follower() {
        EfficiencyTrial.run((trial, cluster) -> check(trial, cluster, 2_000, leader -> {
            int other = cluster.others(leader).get(1);
            cluster.network().cut(leader, other);
            cluster.network().cut(other, leader);
        }));
    }

    @Test
    void a_leader_that_loses_power_is_replaced_within_three_election_timeouts() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start();
            int leader = cluster.leader();
            int follower = cluster.others(leader).get(0);
            new OpenLoopClient(cluster, () -> follower, 100, 200);
            cluster.pass(trial.draw("healthyMillis", 1_000, 2_000) * MILLI);
            long begun = cluster.now();

            cluster.node(leader).stop();
            cluster.pass(2 * SECOND);

            trial.atMost("pause in ms", cluster.calls().longestPauseMillis(begun, cluster.now()), 750);
        });
    }
}
