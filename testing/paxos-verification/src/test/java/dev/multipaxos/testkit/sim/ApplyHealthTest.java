package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.runtime.base.monitoring.HealthLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** Tests that health tells a slow state machine from a hung one, and needs no help from the apply thread. */
@Isolated("reads the log")
class ApplyHealthTest {
    private static final int BYTES = 20;
    private static final Duration SAMPLE_AGE_MAX = Duration.ofMillis(500);

    /** Proposes many commands at once, so that they share a few slots. */
    private static void proposeBurst(ResourceCluster cluster, int commands) {
        for (int i = 0; i < commands; i++) {
            cluster.propose(cluster.leader(), 0, BYTES);
        }
    }

    private static String problems(ResourceCluster cluster, int member) {
        return cluster.node(member).health().problems().toString();
    }

    private static boolean reportsHang(ResourceCluster cluster, int member) {
        return cluster.node(member).health().has(Reason.STATE_MACHINE_HANGS)
                || cluster.node(member).health().has(Reason.GROUPS_HANGING);
    }

    @Test
    @Tag("slow")
    void a_state_machine_that_works_through_a_long_slot_does_not_hang_until_it_stops() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start();
            int slow = cluster.others(cluster.leader()).get(0);
            cluster.node(slow).applyMicros = 60 * MILLI;
            proposeBurst(cluster, 400);

            assertThat(cluster.passUntil(8 * SECOND, () -> reportsHang(cluster, slow)))
                    .isFalse();

            cluster.node(slow).applyMicros = ResourceProcess.FOREVER;
            assertThat(cluster.passUntil(7 * SECOND, () -> reportsHang(cluster, slow)))
                    .isTrue();
        });
    }

    @Test
    void a_slow_state_machine_is_steadily_named_as_slow_and_a_hung_one_as_stuck() {
        for (long millis : List.of(60L, 1_500L)) {
            EfficiencyTrial.runOnNodes((trial, cluster) -> {
                cluster.start();
                int leader = cluster.leader();
                int slow = cluster.others(leader).get(0);
                cluster.node(slow).applyMicros = millis * MILLI;
                proposeBurst(cluster, 400);
                cluster.pass(7 * SECOND);

                for (int i = 0; i < 50; i++) {
                    cluster.pass(100 * MILLI);
                    assertThat(problems(cluster, leader))
                            .contains("the state machine of member " + slow + " takes " + millis + " ms per command")
                            .doesNotContain("stuck");
                }

                cluster.node(slow).applyMicros = ResourceProcess.FOREVER;
                cluster.pass(5 * SECOND);
                assertThat(problems(cluster, leader))
                        .contains("the state machine of member " + slow + " has been stuck")
                        .doesNotContain("per command");
            });
        }
    }

    @Test
    void a_slow_snapshot_is_named_with_its_remedy_and_a_later_hang_is_not_taken_for_one() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start();
            int slow = cluster.leader();
            int other = cluster.others(slow).get(0);
            new OpenLoopClient(cluster, () -> other, BYTES, 10);
            cluster.pass(SECOND);
            cluster.node(slow).captureMicros = 4 * SECOND;
            try (Warnings warnings = new Warnings()) {
                CompletableFuture<Long> snapshot = cluster.node(slow).snapshot(0);
                cluster.node(slow).wakeLoop();
                cluster.pass(3 * SECOND);

                assertThat(warnings.lines())
                        .anyMatch(line ->
                                line.matches(".* transfers its leadership: .* to capture a snapshot\\. Make .*"))
                        .noneMatch(line -> line.contains("stuck"));
                if (cluster.node(slow) instanceof ResourceNode) {
                    assertThat(problems(cluster, other)).contains("to capture a snapshot");
                    cluster.await(snapshot);
                    cluster.node(slow).applyMicros = ResourceProcess.FOREVER;
                    cluster.pass(4 * SECOND);
                    assertThat(problems(cluster, other))
                            .contains("has been stuck")
                            .doesNotContain("snapshot");
                }
            }
        });
    }

    @Test
    void a_slow_state_machine_stays_named_during_a_short_pause_of_the_load() {
        EfficiencyTrial.runOnNodes((trial, cluster) -> {
            cluster.start();
            int leader = cluster.leader();
            cluster.node(cluster.others(leader).get(0)).applyMicros = 60 * MILLI;
            OpenLoopClient client = new OpenLoopClient(cluster, () -> leader, BYTES, 10);
            cluster.pass(6 * SECOND);
            BooleanSupplier isQuiet = () -> !cluster.node(leader).health().has(Reason.MEMBERS_SLOW);

            client.rate(0);
            assertThat(cluster.passUntil(2 * SECOND, isQuiet)).isFalse();
            new OpenLoopClient(cluster, () -> leader, BYTES, 10);
            assertThat(cluster.passUntil(4 * SECOND, isQuiet)).isFalse();
        });
    }

    @Test
    void a_leader_that_becomes_slow_is_replaced_before_its_long_slot_ends() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start();
            int slow = cluster.leader();
            cluster.node(slow).applyMicros = 60 * MILLI;
            proposeBurst(cluster, 400);

            assertThat(cluster.passUntil(10 * SECOND, () -> cluster.leader() != slow))
                    .isTrue();
        });
    }

    @Test
    void status_health_and_fitness_see_the_same_stall() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start();
            ResourceProcess leader = cluster.node(cluster.leader());
            cluster.nodes().forEach(each -> each.applyMicros = ResourceProcess.FOREVER); // No transfer would help.
            proposeBurst(cluster, 1);
            cluster.await("the stall lasts 5 s", () -> {
                boolean isLong = leader.executing(0).toSeconds() >= 5;
                assertThat(reportsHang(cluster, leader.id())).isEqualTo(isLong);
                return isLong;
            });

            for (int i = 0; i < 20; i++) {
                cluster.pass(130 * MILLI);
                Duration stall = leader.executing(0);
                assertThat(leader.group(0).status().log().executing()).isEqualTo(stall);
                assertThat(problems(cluster, leader.id())).contains(" " + stall.toSeconds() + " s");
                assertThat(fitnessStall(leader)).isBetween(stall.minus(SAMPLE_AGE_MAX), stall);
            }

            cluster.nodes().forEach(each -> each.applyMicros = 0);
            cluster.pass(2 * SECOND);
            assertThat(leader.executing(0)).isZero();
            assertThat(reportsHang(cluster, leader.id())).isFalse();
            assertThat(fitnessStall(leader)).isZero();
        });
    }

    private static Duration fitnessStall(ResourceProcess process) {
        return Duration.ofNanos(process.group(0).assembly().fitnessReports().stallNanos());
    }

    @Test
    void a_member_reports_and_logs_that_its_own_state_machine_hangs() {
        Thread simulation = Thread.currentThread();
        List<String> lines = new ArrayList<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (Thread.currentThread().equals(simulation)) { // Other tests share the logger.
                    lines.add(event.getFormattedMessage());
                }
            }
        };
        appender.start();
        Logger log = (Logger) LoggerFactory.getLogger(HealthLog.class);
        if (!log.isWarnEnabled()) { // The search for planted bugs turns logging off.
            log.setLevel(Level.WARN);
        }
        log.addAppender(appender);
        try {
            EfficiencyTrial.runOnNodes((trial, cluster) -> {
                cluster.start();
                cluster.pass(7 * SECOND); // The log has seen a healthy member.
                int hung = cluster.others(cluster.leader()).get(0);
                cluster.node(hung).applyMicros = ResourceProcess.FOREVER;
                proposeBurst(cluster, 1);

                cluster.pass(17 * SECOND);

                assertThat(reportsHang(cluster, hung)).isTrue();
                assertThat(lines)
                        .anyMatch(line -> line.startsWith("node " + hung + " is not ready")
                                && line.contains("has not finished any command"));
            });
        } finally {
            log.detachAppender(appender);
        }
    }
}
