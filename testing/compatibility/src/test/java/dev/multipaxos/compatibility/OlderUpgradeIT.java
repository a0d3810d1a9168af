package dev.multipaxos.compatibility;

import static dev.multipaxos.compatibility.MixedCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.Codec;
import dev.multipaxos.Member;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the tests of {@link UpgradeIT} with the versions before the previous release, and those that only they need. */
@Tag("extended")
class OlderUpgradeIT extends UpgradeIT {

    @Override
    List<String> versions() throws IOException {
        return Version.older();
    }

    List<String> versionsWithFixedMembers() throws IOException {
        return versions().stream().filter(name -> !Version.hasServices(name)).toList();
    }

    List<String> versionsWithSqlFormat1() throws IOException {
        return versionsWithServices().stream()
                .filter(name -> !Version.hasIntegrations(name))
                .toList();
    }

    /**
     * Runs with the earlier versions that have a fixed membership. These versions cannot read membership changes in the
     * log.
     */
    @ParameterizedTest
    @MethodSource("versionsWithFixedMembers")
    void a_member_of_an_earlier_version_participates_until_the_membership_changes(String version) throws IOException {
        List<String> addresses = Ports.freeAddresses(4);
        cluster.configure("1=%s,2=%s,3=%s".formatted(addresses.toArray()));
        cluster.start(1, today(version));
        cluster.start(2, today(version));
        cluster.start(3, earlier(version));
        cluster.startClient("now", 4, today(version));
        cluster.awaitMore();
        // Restart member 3 in case it is the leader, because a joining node cannot follow a leader that runs the
        // earlier version.
        cluster.kill(3);
        cluster.awaitMore();
        cluster.start(3, earlier(version));
        cluster.awaitCaughtUp(3);
        try (PaxosNode<String, String> added = PaxosNode.builder(new Lanes(), Codec.utf8(), Codec.utf8())
                .join(new Member(4, addresses.get(3)), addresses.get(0))
                .storage(FileStorage.at(cluster.directory(4)))
                .transport(NettyTransport.tcp())
                .start()) {
            MembershipChange change = added.members().add(4);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(change.progress().why())
                            .containsPattern("node 3[ ,]")
                            .contains("runs a version of the library that does not support membership changes"));
            cluster.awaitMore();
            cluster.kill(3);
            assertThat(change.future().join()).containsExactly(1, 2, 3, 4);
            cluster.awaitMore();

            cluster.start(3, earlier(version));
            await().atMost(TIMEOUT)
                    .until(() -> cluster.log(3).contains("start it with the library of the other members"));
            cluster.kill(3);
            cluster.start(3, today(version));
            cluster.awaitCaughtUp(3);
        }
    }

    /** The library has recorded its feature level in the directory, and the journal no longer has that command. */
    @ParameterizedTest
    @MethodSource("versionsWithSqlFormat1")
    void the_downgraded_first_host_of_a_grown_cluster_is_started_with_the_later_library(String version)
            throws IOException {
        try (GrownHostService hosts =
                new GrownHostService(id -> cluster.directory(id).resolve("HOST"))) {
            hosts.grow();
            hosts.stop(1);
            cluster.configureServices("HOST/1=" + hosts.address(1));
            cluster.start(1, earlier(version));
            assertThat(cluster.member(1).awaitExit()).isNotZero();
            assertThat(cluster.log(1)).contains("start it with the library of the other members, or a later one");

            hosts.join(1);
            hosts.stop(2);
            hosts.assertServes();
        }
    }

    /**
     * Throughout the test, clients of both versions write, and so do the members themselves. Member 1 is upgraded
     * first, and is then rolled back. It is upgraded again after the other members. After that last upgrade, the SQL
     * database writes its commands to the log in a newer format (format 2).
     */
    @ParameterizedTest
    @MethodSource("versionsWithSqlFormat1")
    void stores_install_snapshots_from_the_other_version_and_sql_switches_its_format(String version) throws Exception {
        cluster.bootstrap(3, earlier(version), STORES);
        cluster.startClient("then", 2, earlier(version));
        cluster.startClient("now", 1, today(version));
        cluster.awaitMore();
        for (int id = 1; id <= 3; id++) {
            cluster.awaitCaughtUp(id);
        }
        JdbcChecks jdbc = new JdbcChecks(cluster.addresses(ServiceKind.SQL));
        jdbc.assertWritesAreRefused();

        catchUpBySnapshot(1, STORES, today(version), earlier(version));
        catchUpBySnapshot(1, STORES, earlier(version), today(version));
        // The command "set up" runs the SQL migrations again. It must succeed although they are already applied.
        assertThat(cluster.member(2).ask("set up")).isEqualTo(ServiceMember.DONE);
        jdbc.assertWritesAreRefused();

        cluster.replace(1, today(version));
        jdbc.createTrigger();
        jdbc.writeWithoutPauseDuring(() -> {
            cluster.awaitMore();
            cluster.awaitOwnWrites();
        });

        cluster.awaitCaughtUp(1);
        cluster.stop(1);
        cluster.start(1, earlier(version));
        assertThat(cluster.member(1).awaitExit()).isNotZero();
        assertThat(cluster.log(1)).contains("level 14: start it with the library of the other members");
        cluster.start(1, today(version));
        assertThat(cluster.member(1).ask("set up")).isEqualTo(ServiceMember.DONE);
        cluster.awaitOwnWrites();
        cluster.stopClientsAndVerify();
        jdbc.assertTriggerCountedEachStep();
    }
}
