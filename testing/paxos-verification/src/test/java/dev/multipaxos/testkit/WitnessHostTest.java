package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.transport.netty.HostClient;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests witnesses and zones through the public API of hosts, with real files and local sockets. A witness host votes
 * and keeps the logs. Unlike a <i>full</i> host, it runs no state machines.
 */
class WitnessHostTest {

    private Hosts hosts;

    @BeforeEach
    void allocatePorts(@TempDir Path directory) {
        hosts = new Hosts(directory);
    }

    @AfterEach
    void stopHosts() {
        hosts.close();
    }

    private PaxosHost.Builder inZones(int id, String... zones) {
        return hosts.builder(id).member(id, hosts.founders().withZones(zones));
    }

    /** Also checks that the witness can become a full host. */
    @Test
    @Tag("slow")
    void two_full_hosts_and_a_witness_survive_the_loss_of_a_full_host() {
        hosts.settings = builder -> builder.version(2);
        hosts.start(1, 2);
        try (PaxosHost witness = hosts.builder(3).witness().start();
                HostClient client =
                        HostClient.builder().servers(witness.address()).start()) {
            hosts.createCounters(4);
            // The witness can finish its bootstrap only while both other hosts are running. The bootstrap is finished
            // once the witness follows a leader.
            Cluster.await(() -> witness.status().catalogLeader() != 0
                    && hosts.get(2).status().catalogLeader() != 0);
            hosts.stop(1);

            for (long i = 0; i < 4; i++) {
                var counter = client.group("g" + i, Codec.int64(), Codec.int64());
                assertThat(counter.propose(10L).join()).isEqualTo(10 + i);
            }
            assertThat(witness.groups()).hasSize(4).allMatch(group -> group.leader() != 3 && group.replicas() == 3);
        }

        hosts.start(3);
        assertThat(hosts.sum(3, "g3")).isEqualTo(13);
        hosts.stop(2);
        assertThatThrownBy(() -> hosts.builder(2).witness().start())
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("host 2 has full replicas, and cannot become a witness");
    }

    @Test
    @Tag("slow")
    void zones_can_be_added_at_a_restart_and_groups_move_to_a_third_zone() {
        hosts.start(1, 2, 3);
        hosts.createCounters(2);
        hosts.stop(1, 2, 3);

        String[] zones = {"east=1,2", "west=3"};
        try (PaxosHost one = inZones(1, zones).types(Hosts.COUNTER).start();
                PaxosHost two = inZones(2, zones).types(Hosts.COUNTER).start();
                PaxosHost three = inZones(3, zones).types(Hosts.COUNTER).start()) {
            Cluster.await(
                    () -> one.status().placementProblems().toString().contains("zone \"east\" would stop 2 groups"));
            Member north = new Member(4, hosts.address(4), "north");

            try (PaxosHost four =
                    hosts.builder(4).join(north, two.address()).witness().start()) {
                Cluster.await(() -> three.groups().stream()
                        .allMatch(group -> !group.moving() && group.hosts().contains(4)));
                Cluster.await(
                        () -> !four.status().placementProblems().toString().contains("would stop"));
                assertThat(three.group(Hosts.COUNTER, "g1").propose(1L).join()).isEqualTo(2);
            }
        }
    }

    @Test
    void a_witness_cannot_bootstrap_a_cluster_alone() {
        assertThatThrownBy(() -> hosts.builder(1)
                        .member(1, Membership.of("1=" + hosts.address(1)))
                        .witness()
                        .start())
                .isInstanceOf(PaxosException.InvalidConfiguration.class)
                .hasMessageContaining("a witness cannot bootstrap a cluster alone");
    }
}
