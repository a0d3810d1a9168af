package dev.multipaxos.ranges;

import static dev.multipaxos.ranges.Servers.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A range server with mutual TLS and an authorizer. */
@Tag("slow")
class AuthorizedRangesTest {

    private static final Authorizer OF_THE_GUIDE = (client, action) -> switch (action) {
        case PROPOSE -> client.equals("billing");
        case READ -> true;
        case CHANGE_MEMBERS, OPERATE -> false;
    };
    private static final GroupType<Counter, Long, Long> COUNTERS =
            GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());

    @TempDir
    Path directory;

    private final List<String> addresses = Ports.freeAddresses(2);
    private final String address = addresses.get(0);
    private volatile Authorizer rule = OF_THE_GUIDE;
    private CertificateAuthority authority;
    private Tls member;

    @BeforeEach
    void issueCertificates() throws IOException {
        assumeTrue(CertificateAuthority.isAvailable());
        authority = new CertificateAuthority(directory);
        member = authority.issue("node", "multipaxos://orders/node/1");
    }

    private Tls certificate(String client) throws IOException {
        return authority.issue(client, "multipaxos://orders/client/" + client);
    }

    private PaxosHost.Builder host() {
        return host(1, Membership.of("1=" + address), member);
    }

    private PaxosHost.Builder host(int id, Membership membership, Tls tls) {
        return PaxosHost.builder()
                .member(id, membership)
                .storage(FileStorage.at(directory.resolve("host-" + id)).withSegmentBytes(4 << 20))
                .transport(NettyTransport.tls(tls).withAuthorizer((client, action) -> rule.permits(client, action)));
    }

    private Ranges connect(String client) throws IOException {
        return Ranges.builder()
                .servers(address)
                .tls(certificate(client))
                .deadline(Servers.LONG)
                .start();
    }

    private static Table<String, String> invoices(Ranges ranges) {
        return ranges.table("invoices", Codec.utf8(), Codec.utf8());
    }

    /** Writes a little more than fits into a range of 16 KiB. */
    private static void overfill(Ranges ranges) {
        for (int i = 0; i < 9; i++) {
            invoices(ranges).put("invoice-" + i, "x".repeat(2_000));
        }
    }

    private static List<String> failedWork(RangeServer server) {
        return server.host().status().health().problems().stream()
                .filter(problem -> problem.reason() == NodeHealth.Reason.WORK_FAILED)
                .map(NodeHealth.Problem::toString)
                .toList();
    }

    @Test
    void a_range_splits_although_the_authorizer_permits_the_members_nothing() throws IOException {
        rule = (client, action) -> client.equals("billing");
        try (RangeServer server =
                        RangeServer.on(host()).tls(member).splitBytes(16 << 10).start();
                Ranges billing = connect("billing")) {
            overfill(billing);

            await("the range has split", () -> billing.status().size() > 1);
            assertThat(failedWork(server)).isEmpty();
        }
    }

    @Test
    void the_own_client_of_a_server_uses_the_secret_of_a_wrapped_transport() {
        Tls secret = Tls.secret("s".repeat(32));
        PaxosHost.Builder host = host().transport(new ForwardingTransport(NettyTransport.tls(secret)));
        try (RangeServer server = RangeServer.on(host).splitBytes(16 << 10).start();
                Ranges billing = Ranges.builder()
                        .servers(address)
                        .tls(Tls.token(secret.clientToken("billing")))
                        .deadline(Servers.LONG)
                        .start()) {
            overfill(billing);

            await("the range has split", () -> billing.status().size() > 1);
            assertThat(failedWork(server)).isEmpty();
            billing.backup(directory.resolve("backup")); // It asks for the status, which a client may see.
        }
    }

    @Test
    void the_certificate_of_a_member_still_needs_permission_for_other_groups() {
        try (RangeServer server =
                        RangeServer.on(host().types(COUNTERS)).tls(member).start();
                HostClient client =
                        HostClient.builder().servers(address).tls(member).start()) {
            server.host().create(COUNTERS, "orders").join();

            assertThatThrownBy(() -> client.group("orders", Codec.int64(), Codec.int64())
                            .propose(1L)
                            .join())
                    .hasMessageContaining("client node/1 may not propose");
        }
    }

    @Test
    void the_certificate_of_a_removed_host_needs_permission_for_ranges() throws IOException {
        Tls second = authority.issue("second", "multipaxos://orders/node/2");
        Membership both = Membership.of("1=" + address, "2=" + addresses.get(1));
        try (RangeServer server = RangeServer.on(host(1, both, member))
                        .tls(member)
                        .replicas(1)
                        .start();
                RangeServer other = RangeServer.on(host(2, both, second))
                        .tls(second)
                        .replicas(1)
                        .start();
                Ranges billing = connect("billing")) {
            invoices(billing).put("a", "0");
            server.host().retire(other.host().assignedId().join()).join();
            await("host 2 is removed", () -> server.host().status().hosts().equals(List.of(1)));

            try (Ranges removed = Ranges.builder().servers(address).tls(second).start()) {
                assertThatThrownBy(() -> invoices(removed).put("a", "1"))
                        .hasMessageContaining("client node/2 may not propose");
            }
        }
    }

    @Test
    void a_client_that_may_only_read_uses_views_and_transactions_but_cannot_write() throws IOException {
        try (RangeServer server = RangeServer.on(host()).tls(member).start();
                Ranges billing = connect("billing");
                Ranges viewer = connect("viewer")) {
            billing.split(invoices(billing), "m");
            invoices(billing).put("a", "1");
            invoices(billing).put("z", "2");
            Table<String, String> table = invoices(viewer);

            List<String> viewed =
                    viewer.view(view -> view.scan(table).map(Table.Entry::value).toList());
            List<String> read =
                    viewer.transact(tx -> tx.scan(table).map(Table.Entry::value).toList());

            assertThat(viewed).containsExactly("1", "2").isEqualTo(read);
            assertThatThrownBy(() -> table.put("a", "3"))
                    .isInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContaining("client viewer may not propose");
            assertThat(failedWork(server)).isEmpty();
        }
    }

    @Test
    void health_reports_upkeep_that_keeps_failing_until_it_succeeds() throws IOException {
        try (RangeServer server = RangeServer.on(host())
                        .tls(certificate("upkeep"))
                        .splitBytes(16 << 10)
                        .start();
                Ranges billing = connect("billing")) {
            overfill(billing);

            await("health names the range", () -> failedWork(server).toString().contains("range 1"));
            assertThat(failedWork(server)).allMatch(text -> text.contains("client upkeep may not propose"));
            assertThat(server.host().status().health().isReady()).isTrue();

            rule = (client, action) -> true;
            await("the range has split", () -> billing.status().size() > 1);
            await("the warning is gone", () -> failedWork(server).isEmpty());
        }
    }

    @Test
    void health_reports_a_range_for_whose_split_the_hosts_have_no_room() throws IOException {
        try (RangeServer server = RangeServer.on(host().groupsMax(2))
                        .tls(member)
                        .splitBytes(16 << 10)
                        .start();
                Ranges billing = connect("billing")) {
            overfill(billing);

            await("health has a warning", () -> !failedWork(server).isEmpty());
            assertThat(failedWork(server).get(0)).contains("range 1", "cannot split", "groupsMax");
        }
    }
}
