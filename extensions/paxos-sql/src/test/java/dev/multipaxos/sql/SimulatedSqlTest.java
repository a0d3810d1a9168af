package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Fault;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;

/**
 * Simulates clusters whose members are killed, lose power or lose their databases. All members must reach the same rows
 * and results.
 */
@Tag("slow")
class SimulatedSqlTest {

    @ClusterTest(seeds = 2, events = 2_000)
    void members_of_format_1_agree_under_random_faults(ClusterSimulation cluster) throws SQLException {
        cluster.run(new CertifiedWorkload("INTEGER"));
    }

    @ClusterTest(seeds = 2, events = 2_000)
    void members_of_format_1_agree_despite_power_loss_and_wiped_disks(ClusterSimulation cluster) throws SQLException {
        cluster.faults(
                Fault.KILL, Fault.POWER_LOSS, Fault.POWER_LOSS_OF_ALL, Fault.POWER_LOSS_AT_START, Fault.WIPED_DISK);
        cluster.run(new CertifiedWorkload("INTEGER"));
    }

    @ClusterTest(seeds = 2, events = 4_000)
    void members_agree_across_the_upgrade_under_random_faults(ClusterSimulation cluster) throws SQLException {
        cluster.run(new UpgradeWorkload());
    }

    @ClusterTest(seeds = 2, events = 4_000)
    @Tag("extended")
    void members_agree_across_the_upgrade_despite_power_loss_and_wiped_disks(ClusterSimulation cluster)
            throws SQLException {
        cluster.faults(
                Fault.KILL, Fault.POWER_LOSS, Fault.POWER_LOSS_OF_ALL, Fault.POWER_LOSS_AT_START, Fault.WIPED_DISK);
        cluster.run(new UpgradeWorkload());
    }

    @ClusterTest(first = 5, seeds = 1, events = 3_000)
    void a_run_without_faults_reaches_every_outcome_of_format_2(ClusterSimulation cluster) throws SQLException {
        UpgradeWorkload workload = new UpgradeWorkload();
        cluster.nodes(3, 3).faults().run(workload);
        assertThat(workload.outcomes()).containsExactly(UpgradeWorkload.Outcome.values());
    }
}
