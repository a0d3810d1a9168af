package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.Timing;
import dev.multipaxos.transport.netty.ManualClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that a healthy majority serves a command and a linearizable read within three seconds of a lasting fault. The
 * members and clients have default settings and their real connections, and run in simulated time. {@code
 * -Dmajority.cases=REGEX} selects cases by the names that a failure prints.
 */
class HealthyMajorityTest {
    private static final Duration BOUND = ofSeconds(3);
    private static final Duration LOSS_BOUND = ofSeconds(15);
    private static final Duration TRAFFIC_INTERVAL = ofMillis(50);
    private static final Duration QUERY_TIME = ofMillis(20);
    private static final int BACKLOG = 500;
    private static final int SAMPLE_SIZE = 40;

    enum Caller {
        NODE,
        HOST,
        PAXOS_CLIENT,
        HOST_CLIENT
    }

    /** The caller's other calls. With {@code BACKLOG_OF_READS}, another client has seconds of reads pending. */
    enum Traffic {
        NONE,
        LOCAL_READS,
        LINEARIZABLE_READS,
        BACKLOG_OF_READS,
        WATCH
    }

    /** A member other than the victim. If it is behind, the cluster has five members, so that a majority is not. */
    enum Further {
        UP_TO_DATE,
        WITNESS,
        LACKS_LOG,
        HAS_NOT_APPLIED
    }

    enum Victim {
        LEADER,
        FOLLOWER
    }

    /** {@code hasTransaction} tells whether the victim has an open transaction, for which all writers must wait. */
    private record Case(
            Caller caller, Traffic traffic, Victim victim, Outage outage, Further further, boolean hasTransaction) {
        Case(Caller caller, Traffic traffic, Victim victim, Outage outage, Further further) {
            this(caller, traffic, victim, outage, further, false);
        }

        /** Only nodes run SQL. A leader's transactions end with its term, and a member that responds keeps its own. */
        boolean canHaveTransaction() {
            return (caller == Caller.NODE || caller == Caller.PAXOS_CLIENT)
                    && victim == Victim.FOLLOWER
                    && outage.silences();
        }

        Case withTransaction() {
            return new Case(caller, traffic, victim, outage, further, true);
        }

        boolean hasClient() {
            return caller == Caller.PAXOS_CLIENT || caller == Caller.HOST_CLIENT;
        }

        boolean hasLag() {
            return further == Further.LACKS_LOG || further == Further.HAS_NOT_APPLIED;
        }

        @Override
        public String toString() {
            return caller + "-" + traffic + "-" + victim + "-" + outage + "-" + further
                    + (hasTransaction ? "-TRANSACTION" : "");
        }
    }

    @Test
    void local_reads_do_not_keep_a_client_with_a_leader_that_has_lost_its_majority() {
        run(List.of(new Case(
                Caller.PAXOS_CLIENT, Traffic.LOCAL_READS, Victim.LEADER, Outage.CUT_FROM_MEMBERS, Further.UP_TO_DATE)));
    }

    @Test
    void a_host_client_that_is_cut_off_from_the_leader_reaches_it_through_another_host() {
        run(List.of(new Case(
                Caller.HOST_CLIENT, Traffic.NONE, Victim.LEADER, Outage.CUT_FROM_CLIENTS, Further.UP_TO_DATE)));
    }

    /** The client asks the members in turn while it has no connection to the leader. */
    @Test
    void a_read_does_not_stay_with_a_lagging_host_once_the_leader_is_reached() {
        run(List.of(
                new Case(Caller.HOST_CLIENT, Traffic.NONE, Victim.LEADER, Outage.CUT_FROM_CLIENTS, Further.LACKS_LOG)));
    }

    @ParameterizedTest
    @EnumSource
    void the_reads_of_another_client_do_not_delay_a_caller(Caller caller) {
        run(List.of(new Case(caller, Traffic.BACKLOG_OF_READS, Victim.FOLLOWER, Outage.PAUSED, Further.UP_TO_DATE)));
    }

    @Test
    void a_frozen_member_does_not_keep_the_write_lock() {
        run(List.of(new Case(Caller.NODE, Traffic.NONE, Victim.FOLLOWER, Outage.PAUSED, Further.UP_TO_DATE, true)));
    }

    @Test
    @Tag("slow")
    void a_sample_of_the_callers_is_served_within_three_seconds() {
        List<Case> cases = matrix();
        Collections.shuffle(cases, new Random(1));
        run(cases.subList(0, Math.min(SAMPLE_SIZE, cases.size())));
    }

    @Test
    @Tag("extended")
    void every_caller_is_served_within_three_seconds() {
        run(matrix());
    }

    /** A {@code HostClient} may lose one retry interval to the lookup of the group, and only then suspects the host. */
    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void so_is_the_first_call_of_a_client(Outage outage) throws Exception {
        for (ManualClient.Kind kind : ManualClient.Kind.values()) {
            boolean hasHosts = kind == ManualClient.Kind.HOST_CLIENT;
            var setup = new MemoryCluster.Setup(3, 0, Timing.defaults());
            try (MemoryCluster<?> cluster = MemoryCluster.start(hasHosts, setup)) {
                MemoryCaller caller = MemoryCaller.through(kind, cluster);
                cluster.runFor(ofSeconds(2));

                strike(cluster, outage, cluster.leader());
                CompletableFuture<?> calls =
                        CompletableFuture.allOf(caller.propose("x"), caller.read(Consistency.LINEARIZABLE));

                Duration bound = hasHosts && outage == Outage.CUT_FROM_CLIENTS ? ofSeconds(4) : BOUND;
                cluster.await("the calls of " + kind, bound, calls::isDone);
                assertThat(calls).isCompleted();
            }
        }
    }

    private static List<Case> matrix() {
        List<Case> cases = new ArrayList<>();
        for (Caller caller : Caller.values()) {
            for (Traffic traffic : Traffic.values()) {
                for (Victim victim : Victim.values()) {
                    for (Outage outage : Outage.values()) {
                        for (Further further : Further.values()) {
                            cases.add(new Case(caller, traffic, victim, outage, further));
                        }
                    }
                }
            }
        }
        // A watch at a member uses no connection.
        cases.removeIf(
                one -> !one.hasClient() && (one.traffic == Traffic.WATCH || one.outage == Outage.CUT_FROM_CLIENTS));
        cases.addAll(cases.stream()
                .filter(Case::canHaveTransaction)
                .map(Case::withTransaction)
                .toList());
        Pattern selected = Pattern.compile(System.getProperty("majority.cases", ""));
        cases.removeIf(one -> !selected.matcher(one.toString()).find());
        return cases;
    }

    private static void run(List<Case> cases) {
        List<String> failures = new ArrayList<>();
        for (Case one : cases) {
            try {
                Duration took = timeToServe(one);
                if (took.compareTo(BOUND) > 0) {
                    failures.add(one + ": waited " + took.toMillis() + " ms");
                }
            } catch (Exception | AssertionError e) {
                failures.add(one + ": " + e);
            }
        }
        assertThat(cases).isNotEmpty();
        assertThat(failures).isEmpty();
    }

    /** {@return the time from the fault until both calls have succeeded, but at most a multiple of the bound} */
    private static Duration timeToServe(Case one) throws Exception {
        boolean hasHosts = one.caller == Caller.HOST || one.caller == Caller.HOST_CLIENT;
        MemoryCluster.Setup setup = new MemoryCluster.Setup(
                one.hasLag() ? 5 : 3, one.further == Further.WITNESS ? 3 : 0, Timing.defaults());
        try (MemoryCluster<?> cluster = MemoryCluster.start(hasHosts, setup)) {
            cluster.runFor(ofSeconds(1));
            if (one.hasLag()) {
                Lag.valueOf(one.further.name())
                        .cause(cluster, cluster.followers().get(3));
            }
            MemoryServer leader = cluster.leader();
            MemoryServer follower = cluster.followers().get(0);
            MemoryCaller caller = switch (one.caller) {
                case NODE, HOST -> MemoryCaller.at(one.victim == Victim.LEADER ? follower : leader);
                case PAXOS_CLIENT -> MemoryCaller.through(ManualClient.Kind.PAXOS_CLIENT, cluster);
                case HOST_CLIENT -> MemoryCaller.through(ManualClient.Kind.HOST_CLIENT, cluster);
            };
            cluster.await("the first command", ofSeconds(10), caller.propose("x")::isDone);
            if (one.traffic == Traffic.WATCH) {
                caller.watch();
            } else if (one.traffic == Traffic.BACKLOG_OF_READS) {
                addBacklogOfReads(cluster, hasHosts);
            }
            BooleanSupplier isLocked =
                    one.hasTransaction ? OpenTransaction.of(follower, cluster)::blocksWriters : () -> false;
            passInterval(cluster, caller, one.traffic);

            strike(cluster, one.outage, one.victim == Victim.LEADER ? leader : follower);
            CompletableFuture<?> calls =
                    CompletableFuture.allOf(caller.propose("x"), caller.read(Consistency.LINEARIZABLE));

            Duration took = Duration.ZERO;
            while ((!calls.isDone() || isLocked.getAsBoolean()) && took.compareTo(BOUND.multipliedBy(4)) < 0) {
                passInterval(cluster, caller, one.traffic);
                took = took.plus(TRAFFIC_INTERVAL);
            }
            assertThat(calls).isNotCompletedExceptionally();
            return took;
        }
    }

    /** Packet loss shows only by chance, so the bound applies once the victim no longer leads. */
    private static void strike(MemoryCluster<?> cluster, Outage outage, MemoryServer victim) throws Exception {
        MemoryServer other =
                victim.id == cluster.leader().id ? cluster.followers().getFirst() : cluster.leader();
        outage.strike(cluster, victim);
        if (outage == Outage.LOSES_PACKETS) {
            long endNanos = victim.nanoTime() + LOSS_BOUND.toNanos();
            while (other.replica().leader() == victim.id || other.replica().leader() == 0) {
                assertThat(victim.nanoTime())
                        .as("the time until the leader is replaced")
                        .isLessThan(endNanos);
                CompletableFuture<?> unused = MemoryCaller.at(other).propose("x");
                cluster.runFor(TRAFFIC_INTERVAL);
            }
        }
    }

    /** The other client sends its reads again to whichever member leads. */
    private static void addBacklogOfReads(MemoryCluster<?> cluster, boolean hasHosts) throws Exception {
        for (MemoryServer member : cluster.members) {
            member.applyNanos = Math.max(member.applyNanos, QUERY_TIME.toNanos());
        }
        MemoryCaller job = MemoryCaller.through(
                hasHosts ? ManualClient.Kind.HOST_CLIENT : ManualClient.Kind.PAXOS_CLIENT, cluster);
        List<CompletableFuture<?>> reads = new ArrayList<>();
        while (reads.size() < BACKLOG) {
            reads.add(job.read(Consistency.LINEARIZABLE));
        }
        cluster.await("the first of the reads", ofSeconds(10), reads.getFirst()::isDone);
    }

    private static void passInterval(MemoryCluster<?> cluster, MemoryCaller caller, Traffic traffic) throws Exception {
        if (traffic == Traffic.LOCAL_READS || traffic == Traffic.LINEARIZABLE_READS) {
            CompletableFuture<?> unused =
                    caller.read(traffic == Traffic.LOCAL_READS ? Consistency.LOCAL : Consistency.LINEARIZABLE);
        }
        cluster.runFor(TRAFFIC_INTERVAL);
    }
}
