package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.testkit.SnapshotSupport.ON_DEMAND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.StopSafety;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.DiskSpace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how a member polls its peers to check whether another member can be stopped safely. */
@Timeout(120)
class CheckStopSafetyTest {

    private final Cluster cluster = new Cluster(3);

    @AfterEach
    void close() {
        cluster.close();
    }

    private StopSafety check(int id) {
        return cluster.node(id).checkStopSafety(LONG).join();
    }

    @BeforeEach
    void startThree() {
        cluster.retention = ON_DEMAND;
        cluster.startAll();
        await(() -> check(1).isSafe());
    }

    @Test
    void no_other_member_is_safe_to_stop_until_the_stopped_member_is_back() {
        cluster.node(3).close();
        assertThat(check(1).isSafe()).isFalse();
        assertThat(check(2).unavailable()).containsEntry(3, "it does not respond");
        assertThatThrownBy(() -> check(3)).hasCauseInstanceOf(PaxosException.NodeStopped.class);

        cluster.start(3);
        await(() -> check(2).isSafe());
    }

    @Test
    void a_connected_member_with_a_full_disk_is_reported_as_unavailable() {
        cluster.disk(3).pretend(new DiskSpace(DiskSpace.Level.FULL, 5));
        await(() -> check(1).unavailable().getOrDefault(3, "").contains("disk"));
        assertThat(check(1).isSafeToStop(2)).isFalse();
    }

    @Test
    void the_check_uses_the_new_members_after_a_membership_change() {
        cluster.node(1).members().remove(3).future().join();
        await(() -> check(1).members().size() == 2);
        assertThat(check(1).isSafe()).isFalse();
    }
}
