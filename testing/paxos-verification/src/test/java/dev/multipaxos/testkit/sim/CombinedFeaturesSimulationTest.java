package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Limits;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.testkit.sim.JobCluster.Work;
import dev.multipaxos.testkit.sim.JobProcess.Machine;
import dev.multipaxos.wire.locks.LockRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs leader work, the change feed, locks, ordered commands and {@code admit} together, through the ordinary
 * operations of a cluster. Each seed performs every {@link Operation} once, in a random order. Four consecutive seeds
 * cover nodes and hosts, each with snapshots and with a store. {@code -Dcombined.seeds} sets the number of seeds, and
 * {@code -Dcombined.first} sets the first seed.
 */
@Tag("scaled")
class CombinedFeaturesSimulationTest {
    private static final long FIRST = Long.getLong("combined.first", 1);
    private static final int SEEDS = Integer.getInteger("combined.seeds", Boolean.getBoolean("test.quick") ? 2 : 8);

    private enum Operation {
        TRANSFER,
        CRASH_OF_ONE,
        CRASH_OF_ALL,
        ROLLING_RESTART,
        LEADER_CUT_OFF,
        REPLACEMENT_OF_ALL,
        MOVE,
        OVERLOAD,
        LARGE_RESPONSES,
        NIGHTLY_RUN
    }

    static LongStream seeds() {
        return LongStream.range(FIRST, FIRST + SEEDS);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("slow")
    void the_work_runs_on_one_member_and_the_feed_equals_the_executed_commands(long seed) {
        new Run(seed).run();
    }

    @Test
    @Tag("slow")
    void a_seed_runs_the_same_way_each_time() {
        assertThat(new Run(FIRST).run()).isEqualTo(new Run(FIRST).run());
    }

    private static final class Run {
        private final long seed;
        private final boolean onHosts;
        private final JobCluster cluster;
        private final SplittableRandom random;

        Run(long seed) {
            this.seed = seed;
            this.onHosts = (seed & 1) == 0;
            this.cluster = new JobCluster(onHosts, (seed & 2) == 0, seed);
            this.random = cluster.random;
        }

        /** {@return a description of the run} */
        String run() {
            try {
                cluster.bootstrap();
                List<Operation> operations = new ArrayList<>(List.of(Operation.values()));
                Collections.shuffle(operations, new Random(random.nextLong()));
                for (Operation operation : operations) {
                    pause();
                    cluster.await(
                            "the group has a member", () -> !cluster.replicas().isEmpty());
                    cluster.note(operation.toString());
                    perform(operation);
                }
                cluster.note("the faults have ended");
                cluster.awaitReady();
                checkWork();
                checkLock();
                checkFeed();
                checkLoad();
                return cluster.toString();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(
                        e.getMessage() + "\nreplay: -Dcombined.first=" + seed + " -Dcombined.seeds=1; "
                                + (onHosts ? "hosts, " : "nodes, ") + cluster,
                        e);
            }
        }

        /** Waits for up to 2.5 s. Most pauses are short, so that an operation hits the recovery from the last one. */
        private void pause() {
            cluster.pass(Duration.ofMillis(random.nextInt(40 << random.nextInt(7))));
        }

        // ---- operations

        private void perform(Operation operation) {
            switch (operation) {
                case TRANSFER -> transfer();
                case CRASH_OF_ONE -> crash(List.of(leader()));
                case CRASH_OF_ALL -> crash(List.copyOf(cluster.processes));
                case ROLLING_RESTART -> List.copyOf(cluster.processes).forEach(process -> restart(process, false));
                case LEADER_CUT_OFF -> cutOff(leader());
                case REPLACEMENT_OF_ALL -> List.copyOf(cluster.processes).forEach(process -> restart(process, true));
                case MOVE -> move();
                case OVERLOAD -> overload();
                case LARGE_RESPONSES -> requestLargeResponses();
                case NIGHTLY_RUN -> runNightly();
            }
        }

        private JobProcess leader() {
            cluster.await("the work runs", () -> !cluster.working().isEmpty());
            return cluster.any(cluster.working()).at();
        }

        private void transfer() {
            for (int left = 3; left > 0; left--) {
                CompletableFuture<?> unused =
                        requireNonNull(leader().replica()).transferLeadership(0, JobProcess.DEADLINE);
                pause();
            }
        }

        private void crash(List<JobProcess> victims) {
            if (random.nextBoolean()) {
                flood(cluster.any(cluster.replicas()));
                cluster.pass(JobCluster.TICK.multipliedBy(random.nextInt(8)));
            }
            for (JobProcess victim : victims) {
                victim.kill();
                if (random.nextBoolean()) {
                    victim.config.disk().losePower(random);
                }
            }
            for (JobProcess victim : victims) {
                pause();
                cluster.start(victim, victim.machine);
            }
        }

        private void restart(JobProcess process, boolean isReplaced) {
            cluster.awaitReady();
            cluster.note((isReplaced ? "replace " : "restart ") + process.config.address());
            process.stop();
            pause();
            cluster.start(process, isReplaced ? new Machine(process.config.wiped()) : process.machine);
            cluster.awaitReady();
        }

        private void cutOff(JobProcess victim) {
            cluster.processes.forEach(other -> cluster.network.cut(victim.config.address(), other.config.address()));
            cluster.pass(Duration.ofMillis(random.nextInt(4_000)));
            cluster.network.healCuts();
        }

        /** Moves the leader's replica to the host that has none, and makes that host lead. */
        private void move() {
            if (!onHosts) {
                return;
            }
            cluster.awaitReady();
            cluster.await(
                    "the group has three replicas",
                    () -> cluster.replicas().size() == 3
                            && cluster.processes.stream()
                                    .allMatch(
                                            process -> process.host().catalog().moves() == 0));
            JobProcess from = leader();
            JobProcess to = cluster.processes.stream()
                    .filter(process -> process.replica() == null)
                    .findAny()
                    .orElseThrow();
            cluster.await("the move ends", to.host().calls().move(JobProcess.GROUP, from.id(), to.id()));
            cluster.await("the leader is set", to.host().calls().prefer(JobProcess.GROUP, to.id()));
            cluster.await(
                    "the work follows the group to " + to.config.address(),
                    () -> cluster.working().stream().anyMatch(work -> work.at() == to));
            cluster.await("the leader is unset", to.host().calls().prefer(JobProcess.GROUP, 0));
        }

        /** Brings a replica to its limit of pending calls. It must still serve locks. */
        private void overload() {
            cluster.awaitReady();
            JobProcess at = leaderOrAny();
            flood(at);
            cluster.await(
                    "an overloaded replica renews a lock",
                    at.lock(LockRequest.of(LockRequest.Kind.RENEW, "another", new UUID(1, 1))));
        }

        private JobProcess leaderOrAny() {
            return random.nextBoolean() ? leader() : cluster.any(cluster.replicas());
        }

        private void flood(JobProcess at) {
            for (int left = JobProcess.CALLS_MAX + 10; left > 0; left--) {
                CompletableFuture<?> unused = cluster.propose(at, cluster.anyKind());
            }
        }

        /** Requests, all at once, more bytes of responses than the members keep for all sessions together. */
        private void requestLargeResponses() {
            JobProcess at = cluster.any(cluster.replicas());
            long calls = Limits.SESSION_ANSWERS_BYTES_MAX / JobMachine.LARGE_RESPONSE_BYTES + 8;
            List<CompletableFuture<Bytes>> responses = Stream.generate(() -> cluster.propose(at, Job.Kind.LARGE))
                    .limit(calls)
                    .toList();
            cluster.await("the large responses arrive", () -> responses.stream().allMatch(CompletableFuture::isDone));
        }

        private void runNightly() {
            cluster.nightly.restart();
            cluster.runsNightly = true;
            pause();
            cluster.runsNightly = false;
        }

        // ---- the checks after the faults

        private void checkWork() {
            cluster.pass(Duration.ofSeconds(3));
            cluster.await("the work runs on one member", () -> cluster.working().size() == 1);
            Work work = cluster.working().get(0);
            assertThat(requireNonNull(work.at().replica()).isLeader()).isTrue();
            cluster.await("the work proposes a job", cluster.propose(work));
            for (Work earlier : List.copyOf(cluster.works())) {
                if (!earlier.equals(work) && earlier.at().isRunning()) {
                    assertThat(earlier.term().isActive()).isFalse();
                    assertThat(cluster.propose(earlier)).isCompletedExceptionally();
                    assertThat(earlier.term().changeFeed().end())
                            .as("a request to the feed of an ended term")
                            .isCompletedExceptionally();
                }
            }
        }

        private void checkLock() {
            long before = cluster.highestToken();
            cluster.await("the lock gets a new holder", () -> cluster.highestToken() > before);
        }

        private void checkFeed() {
            cluster.isLoaded = false;
            cluster.runsNightly = true;
            cluster.pass(JobProcess.DEADLINE);
            cluster.await(
                    "both consumers have received all executed jobs",
                    () -> cluster.nightly.consumed() == cluster.history.size()
                            && cluster.live.consumed() == cluster.history.size());
        }

        private void checkLoad() {
            JobHistory history = cluster.history;
            assertThat(history.overloads()).as("calls that met an overload").isPositive();
            assertThat(history.admitCalls()).as("calls of admit").isLessThan(3 * history.proposed());
        }
    }
}
