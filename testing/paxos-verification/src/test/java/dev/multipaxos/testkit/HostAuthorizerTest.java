package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.Hosts.COUNTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.GroupInfo;
import dev.multipaxos.operator.GroupListing;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ReadTerms;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests per-group permissions on a real host, which has the groups "open" and "secret". */
class HostAuthorizerTest {

    private final String address;
    private final PaxosHost host;
    private final Transport transport = NettyTransport.tcp();
    private final Operator operator;
    private volatile boolean permitsHostActions = true;
    private volatile BiPredicate<Authorizer.Action, String> rule = (action, group) -> group.equals("open");

    HostAuthorizerTest() throws IOException {
        Authorizer authorizer = new Authorizer() {
            @Override
            public boolean permits(String client, Action action) {
                return permitsHostActions;
            }

            @Override
            public boolean permits(String client, Action action, String group) {
                return rule.test(action, group);
            }
        };
        this.address = Ports.freeAddresses(1).get(0);
        this.host = PaxosHost.builder()
                .storage(new MemoryStorage())
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .member(1, Membership.of("1=" + address))
                .transport(NettyTransport.tcp().withAuthorizer(authorizer))
                .types(COUNTER)
                .start();
        this.operator = Operator.start(transport);
        for (String name : List.of("open", "secret")) {
            host.create(COUNTER, name).thenCompose(group -> group.propose(5L)).join();
        }
    }

    @AfterEach
    void close() {
        operator.close();
        host.close();
    }

    private ClientMessage ask(ClientMessage request) throws WireException {
        Bytes hello = HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, 0, BootstrapConfig.CATALOG));
        CompletableFuture<Bytes> response = new CompletableFuture<>();
        transport.ask(address, hello, ClientCodec.frame(request), new Transport.Answer() {
            @Override
            public void answered(Bytes frame) {
                response.complete(frame);
            }

            @Override
            public void failed(String why) {
                response.completeExceptionally(new IOException(why));
            }
        });
        return ClientCodec.decode(response.join());
    }

    /** Also checks that an authorizer written as a lambda gives the same answer for every group. */
    @Test
    void the_documented_authorizer_separates_tenants() {
        Authorizer tenants = new Authorizer() {
            @Override
            public boolean permits(String client, Action action) {
                return client.equals("admin");
            }

            @Override
            public boolean permits(String client, Action action, String group) {
                return client.equals("admin") || (action != Action.CHANGE_MEMBERS && group.startsWith(client + "/"));
            }
        };
        Authorizer readers = (client, action) -> action == Authorizer.Action.READ;

        assertThat(tenants.permits("acme", Authorizer.Action.READ, "acme/orders"))
                .isTrue();
        assertThat(tenants.permits("acme", Authorizer.Action.READ, "acme2/orders"))
                .isFalse();
        assertThat(readers.permits("acme", Authorizer.Action.READ, "any")).isTrue();
        assertThat(readers.permits("acme", Authorizer.Action.PROPOSE, "any")).isFalse();
    }

    @Test
    void commands_and_queries_are_authorized_for_their_group() {
        rule = (action, group) -> group.equals("open") || action == Authorizer.Action.READ;
        try (HostClient client =
                HostClient.builder().servers(address).deadline(Cluster.LONG).start()) {
            var open = client.group("open", Codec.int64(), Codec.int64());
            var secret = client.group("secret", Codec.int64(), Codec.int64());

            assertThat(Hosts.all(100, i -> open.propose(1L))).isSorted().endsWith(105L);
            assertThat(secret.read(Consistency.LINEARIZABLE, 0L).join()).isEqualTo(5);
            assertThatThrownBy(() -> secret.propose(1L).join())
                    .hasCauseInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContaining("may not propose");

            rule = (action, group) -> group.equals("open");
            assertThatThrownBy(() -> secret.read(Consistency.LOCAL, 0L).join())
                    .hasMessageContaining("may not read")
                    .cause()
                    .matches(ErrorCode.DENIED::isAttachedTo);
            assertThatThrownBy(() -> client.group("absent", Codec.int64(), Codec.int64())
                            .propose(1L)
                            .join())
                    .hasCauseInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContaining("denied by the authorizer");
        }
    }

    @Test
    void an_operator_reports_the_denials_of_a_host_as_denials() {
        List<String> hosts = List.of(address);
        OutputStream nowhere = OutputStream.nullOutputStream();
        AuthorizerTest.assertDenied(() -> operator.group("secret").survey(hosts, id -> true));

        permitsHostActions = false;
        AuthorizerTest.assertDenied(() -> operator.backUp(hosts, nowhere, BackupOptions.defaults()));
        AuthorizerTest.assertDenied(() -> operator.hostStatus(address).join());
        AuthorizerTest.assertDenied(() -> operator.listGroups(address).join());
        AuthorizerTest.assertDenied(() -> operator.listGroups(hosts));
        AuthorizerTest.assertDenied(() -> operator.drain(address, Duration.ZERO).join());
    }

    /** A client that is denied access must not be able to tell whether a group of that name exists. */
    @Test
    void a_client_without_permission_cannot_tell_whether_a_group_exists() throws IOException {
        assertThat(ask(new ClientMessage.Locate(7, "secret")))
                .isEqualTo(ask(new ClientMessage.Locate(7, "absent")))
                .isInstanceOfSatisfying(
                        ClientMessage.Located.class,
                        located -> assertThat(located.denial()).contains("denied"));
        assertThat(catchThrowable(() -> operator.group("secret").listMembers(List.of(address))))
                .hasMessageContaining("denied")
                .matches(ErrorCode.DENIED::isAttachedTo)
                .matches(ErrorCode.NO_RESPONSE::isAttachedTo)
                .hasMessage(catchThrowable(() -> operator.group("absent").listMembers(List.of(address)))
                        .getMessage());
        assertThat(catchThrowable(() -> operator.group("secret").status(address).join()))
                .hasMessage(catchThrowable(
                                () -> operator.group("absent").status(address).join())
                        .getMessage());

        GroupListing listing = operator.listGroups(List.of(address));
        assertThat(listing.groups()).extracting(GroupInfo::name).containsExactly("open");
        assertThat(listing.complete()).isFalse();

        int open = listing.groups().get(0).id();
        Bytes query = ClientCodec.frame(new ClientMessage.Query(7, ReadTerms.Guarantee.LOCAL, Bytes.EMPTY));
        Bytes unknown = ClientCodec.frame(new ClientMessage.NotLeader(7, 0, Map.of()));
        for (int id = open + 1; id < open + 10; id++) {
            assertThat(ask(new ClientMessage.Routed(id, query))).isEqualTo(new ClientMessage.Routed(id, unknown));
        }
    }

    @Test
    void the_status_and_the_catalog_do_not_reveal_a_forbidden_group() throws WireException {
        host.group(COUNTER, "secret").propose(-1L).handle((sum, failure) -> 0).join();
        Cluster.await(() -> !host.status().affected().isEmpty());
        AdminRequest log =
                new AdminRequest(AdminRequest.builder(Task.LOG).setSlot(1).setMaxBytes(1 << 20));

        assertThat(StatusText.write(operator.hostStatus(address).join())).doesNotContain("secret", "decremented");
        assertThat(((AdminResponse) ask(log)).status()).isEqualTo(Status.REFUSED);
        assertThat(((AdminResponse) ask(new AdminRequest(Task.SNAPSHOT_PART, 0, 1))).status())
                .isEqualTo(Status.REFUSED);

        rule = (action, group) -> true;
        assertThat(StatusText.write(operator.hostStatus(address).join())).contains("secret");
        assertThat(((AdminResponse) ask(log)).status()).isEqualTo(Status.OK);
    }

    @Test
    void each_operator_request_needs_its_permission() throws IOException {
        var placement = operator.placement(List.of(address), moves -> {});
        assertThatThrownBy(placement::spread).hasMessageContaining("CHANGE_MEMBERS for every group");
        assertThatThrownBy(() -> placement.retire(1)).hasMessageContaining("CHANGE_MEMBERS for every group");
        assertThatThrownBy(() -> placement.move("secret", 1, 1)).hasMessageContaining("may not change the members");
        assertThatThrownBy(() -> operator.drain(address, Duration.ofMinutes(1)).join())
                .hasMessageContaining("OPERATE for every group");

        permitsHostActions = false;
        assertThat(operator.group("open").snapshot(address).join()).isPositive();
        assertThatThrownBy(() -> operator.status(address).join()).hasMessageContaining("may not operate");
        assertThatThrownBy(() -> operator.listGroups(address).join()).hasMessageContaining("may not operate");
        assertThat(((AdminResponse) ask(new AdminRequest(Task.SNAPSHOT, 0, 1))).status())
                .isEqualTo(Status.REFUSED);

        rule = (action, group) -> action != Authorizer.Action.OPERATE;
        assertThat(operator.group("open").listMembers(List.of(address)).members())
                .hasSize(1);
        assertThatThrownBy(() -> operator.group("open").status(address).join()).hasMessageContaining("may not operate");
    }
}
