package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.fixtures.Cluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a member that was closed replays every command that it had applied. No other member can tell it which
 * slots are chosen, so its own journal must.
 */
@Timeout(120)
class ReplayAfterCloseTest {
    private static final int COMMANDS = 20;

    @Test
    void a_follower_replays_all_that_it_had_applied() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int id = cluster.follower(cluster.awaitLeader());
            for (int i = 0; i < COMMANDS; i++) {
                cluster.node(id).propose(1L).join();
            }
            cluster.node(id).read(Consistency.LINEARIZABLE, () -> 0).join();
            cluster.network.cut(id, id % 3 + 1);
            cluster.network.cut(id, (id + 1) % 3 + 1);
            cluster.node(id).close();

            cluster.start(id);

            assertThat(cluster.counter(id).sum).isEqualTo(COMMANDS);
        }
    }

    @Test
    void the_only_member_has_replayed_all_commands_when_its_start_returns() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            for (int round = 1; round <= 3; round++) {
                cluster.node(1).propose(1L).join();
                cluster.node(1).close();

                cluster.start(1);

                assertThat(cluster.counter(1).sum).isEqualTo(round);
            }
        }
    }

    @Test
    void a_host_replays_all_that_its_groups_had_applied(@TempDir Path directory) {
        int groups = 6; // The host leads some of them, and follows in the others.
        try (Hosts hosts = new Hosts(directory)) {
            hosts.start(1, 2, 3);
            Hosts.all(groups, group -> hosts.get(1).create(Hosts.COUNTER, "g" + group));
            for (int i = 0; i < COMMANDS; i++) {
                Hosts.all(groups, group -> hosts.counter(1, "g" + group).propose(1L));
            }
            Hosts.all(groups, group -> hosts.counter(1, "g" + group).read(Consistency.LINEARIZABLE, state -> 0));
            hosts.stop(1, 2, 3);

            hosts.start(1);

            assertThat(Hosts.all(
                            groups, group -> hosts.counter(1, "g" + group).read(Consistency.LOCAL, state -> state.sum)))
                    .containsOnly((long) COMMANDS);
        }
    }
}
