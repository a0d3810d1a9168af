package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.testkit.Hosts.COUNTER;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.GroupInfo;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link Operator} against hosts, with real threads, files and sockets. */
class HostOperatorTest {

    private final Hosts hosts;
    private final Operator operator;
    private final List<String> seed;

    HostOperatorTest(@TempDir Path directory) throws IOException {
        this.hosts = new Hosts(directory);
        this.operator = Operator.start(NettyTransport.tcp());
        this.seed = List.of(hosts.address(1));
    }

    @AfterEach
    void close() {
        operator.close();
        hosts.close();
    }

    private void awaitQuiescence() {
        await(() -> IntStream.of(1, 2, 3)
                .allMatch(id -> hosts.get(id).groups().stream()
                        .allMatch(group -> group.state() == GroupStatus.State.RESTING && group.leader() != 0)));
    }

    @Test
    @Tag("slow")
    void the_catalog_and_a_quiescent_group_serve_operator_requests() throws IOException {
        hosts.start(1, 2, 3);
        hosts.get(1)
                .create(COUNTER, "alice")
                .thenCompose(group -> group.propose(7L))
                .join();
        Operator alice = operator.group("alice");

        assertThat(operator.isHostCluster(seed)).isTrue();
        assertThat(operator.survey(seed, id -> true).responding()).hasSize(3);
        assertThat(operator.snapshot(hosts.address(2)).join()).isPositive();

        awaitQuiescence();
        ClusterSurvey survey = alice.survey(seed, id -> true);
        assertThat(survey.responding()).hasSize(3).allSatisfy(member -> {
            assertThat(member.address()).isEqualTo(hosts.address(member.id()));
            assertThat(requireNonNull(member.status()).health().problems()).isEmpty();
        });

        awaitQuiescence();
        assertThat(alice.snapshot(hosts.address(3)).join()).isPositive();
        awaitQuiescence();
        assertThat(alice.backUp(seed, new ByteArrayOutputStream(), BackupOptions.defaults())
                        .isStale())
                .isFalse();

        for (int id : List.of(1, 2, 3)) {
            LeadershipTransfer.complete(() -> {
                awaitQuiescence();
                int target = alice.listMembers(seed).leader() % 3 + 1;
                return alice.transferLeadership(hosts.address(id), target).join() == target;
            });
        }
    }

    @Test
    @Tag("slow")
    void a_group_is_found_through_a_host_without_a_replica_and_after_a_move() throws IOException {
        hosts.start(1, 2, 3);
        // A group is placed only on hosts that are reachable and in the catalog. await() waits until the hosts are
        // reachable, and spread() waits until they are in the catalog.
        await(() -> hosts.get(1).status().inTouch().size() == 2);
        hosts.get(1).spread().join();
        String name = "a \"b\" \u00e9";
        var group = hosts.get(1).create(COUNTER, name, 2).join();
        assertThat(operator.listGroups(seed).groups())
                .extracting(GroupInfo::hosts)
                .containsExactly(List.of(1, 2));
        group.move(1, 3).join();
        Operator view = operator.group(name);

        assertThat(view.survey(seed, id -> true).members())
                .extracting(member -> Operator.hostOf(member.id()) + "=" + member.address())
                .containsExactly("2=" + hosts.address(2), "3=" + hosts.address(3));
        LeadershipTransfer.complete(() -> view.transferLeadership(seed, 3) == 10_003);
        assertThatThrownBy(() -> view.status(hosts.address(1)).join())
                .hasMessageContaining("host 1 has no replica of the group");
        assertThatThrownBy(() -> operator.group("bo\nb").survey(seed, id -> true))
                .isInstanceOf(PaxosException.NotHere.class)
                .hasMessage("there is no group named \"bo\\u000ab\"");
    }

    @Test
    @Tag("slow")
    void many_groups_are_listed_in_pages_and_share_one_connection() throws IOException {
        List<String> names =
                IntStream.range(0, 300).mapToObj(i -> "%0255d".formatted(i)).toList();
        try (PaxosHost host = hosts.builder(1)
                .member(1, Membership.of("1=" + hosts.address(1)))
                .limits(Limits.defaults()
                        .withBatchBytes(16 << 10)
                        .withValueBytes(16 << 10)
                        .withFrameBytes(64 << 10))
                .transport(NettyTransport.tcp(NettyOptions.defaults().withClientConnectionsMax(8)))
                .types(COUNTER)
                .start()) {
            Hosts.all(names.size(), i -> host.create(COUNTER, names.get(i)).thenCompose(group -> group.propose(1L)));

            assertThat(operator.listGroups(hosts.address(1)).join().groups())
                    .extracting(GroupInfo::name)
                    .containsExactlyInAnyOrderElementsOf(names);
            assertThat(Hosts.all(names.size(), i -> operator.group(names.get(i)).snapshot(hosts.address(1))))
                    .allMatch(slot -> slot > 0);
        }
    }

    /** A link is a connection that stays open for several requests. Without links, each request connects anew. */
    @Test
    void requests_work_after_a_restart_and_with_a_transport_that_has_no_links() throws IOException {
        Transport netty = NettyTransport.tcp();
        Transport withoutLinks = (Transport) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Transport.class},
                (proxy, method, arguments) ->
                        method.getName().equals("openLink") ? null : method.invoke(netty, arguments));
        String address = hosts.address(1);
        try (Operator oneShot = Operator.start(withoutLinks)) {
            for (int run = 0; run < 2; run++) {
                try (PaxosHost host = hosts.builder(1)
                        .member(1, Membership.of("1=" + address))
                        .types(COUNTER)
                        .start()) {
                    host.create(COUNTER, "alice")
                            .thenCompose(group -> group.propose(1L))
                            .join();

                    assertThat(operator.group("alice")
                                    .status(address)
                                    .join()
                                    .log()
                                    .executedSlot())
                            .isPositive();
                    assertThat(Hosts.all(50, i -> oneShot.group("alice").status(address)))
                            .allMatch(status -> status.node() == 1);
                }
                assertThatThrownBy(() -> operator.group("alice").status(address).join())
                        .hasCauseInstanceOf(PaxosException.Unavailable.class);
            }
        }
    }
}
