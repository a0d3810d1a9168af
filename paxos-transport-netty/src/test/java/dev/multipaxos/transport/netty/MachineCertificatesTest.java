package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.tls.Authority;
import dev.multipaxos.transport.netty.tls.Certificates;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class MachineCertificatesTest extends LeakChecked {

    private static final String MEMBERS = "meta-*.svc";

    private final Authority authority = new Authority("our authority");

    @TempDir
    private Path directory;

    private Tls issue(int id, String name) throws IOException {
        return authority
                .sign(name)
                .files(directory.resolve("node-" + id), authority)
                .withCheckEvery(Duration.ofMillis(50));
    }

    private FakeNode started(int id, String name, String... members) throws IOException {
        return FakeNode.started(
                id,
                NettyTransport.tls(
                                issue(id, name).withMembers(members).withClients("app.svc"),
                                NettyOptions.defaults().withHandshakeDeadline(Duration.ofMinutes(1)))
                        .withAuthorizer((client, action) -> true));
    }

    private static CompletableFuture<String> ask(FakeNode from, FakeNode to) {
        CompletableFuture<String> outcome = new CompletableFuture<>();
        from.transport.ask(to.address(), Bytes.utf8("0"), Bytes.utf8("request"), new Transport.Answer() {
            @Override
            public void answered(Bytes frame) {
                outcome.complete(frame.toUtf8());
            }

            @Override
            public void failed(String why) {
                outcome.complete(why);
            }
        });
        return outcome;
    }

    private static void assertCaller(FakeNode from, FakeNode to, String name) {
        int before = to.clients().size();
        CompletableFuture<String> outcome = ask(from, to);
        to.await("the request", () -> to.clients().size() > before || outcome.isDone());
        assertThat(to.clients()).as("%s", outcome.getNow("")).hasSize(before + 1);
        assertThat(to.texts("called", to.clients().get(before))).containsExactly(name);
    }

    @Test
    void nodes_whose_certificates_have_no_node_id_authenticate_each_other() throws IOException {
        try (FakeNode member = started(0, "DNS:meta-0.svc", MEMBERS)) {
            assertThat(member.transport.certifiedNode()).isZero();
            assertCaller(member, member, "node/meta-0.svc");
        }
    }

    @Test
    void a_client_cannot_act_as_a_member_and_other_names_cannot_connect() throws IOException {
        String why = "a certificate for app.svc matches none of the member patterns [meta-*.svc]";
        try (FakeNode member = started(1, "DNS:meta-0.svc", MEMBERS);
                FakeNode client = started(2, "DNS:app.svc", MEMBERS);
                FakeNode other = started(3, "DNS:other.svc", MEMBERS)) {
            assertCaller(client, member, "app.svc");
            assertThat(ask(member, client).join()).contains(why);
            assertThat(ask(other, member).join()).contains("other.svc matches neither");
            client.transport.connect(1, member.address());
            client.await("the refusal", () -> client.log("it refused the connection: " + why));
            assertThat(client.happened("connected", 1)).isFalse();
        }
    }

    @Test
    @Tag("extended")
    void a_member_migrates_to_a_machine_certificate_by_reloading() throws IOException {
        try (FakeNode one = started(1, "multipaxos://orders/node/1", MEMBERS, "multipaxos://orders");
                FakeNode two = started(2, "multipaxos://orders/node/2", MEMBERS, "multipaxos://orders")) {
            issue(1, "DNS:meta-0.svc");
            one.await(
                    "the reload",
                    () -> one.transport
                            .certificateStatus()
                            .certificates()
                            .toString()
                            .contains("meta-0.svc"));
            assertCaller(one, two, "node/meta-0.svc");
            assertCaller(two, one, "node/2");
            one.connectTo(two);
            two.connectTo(one);
        }
    }

    @Test
    void a_renewal_that_would_disconnect_the_member_is_not_used() throws IOException {
        Tls tls = issue(1, "DNS:meta-0.svc").withMembers(MEMBERS).withClients("app.svc");
        try (Certificates certificates = Certificates.load(tls.settings(), "test");
                FakeNode waiter = new FakeNode(1, NettyOptions.defaults())) {
            X509Certificate first = certificates.own();
            certificates.begin(() -> 1);
            issue(1, "DNS:app.svc");
            waiter.await("the problem", () -> waiter.log("app.svc matches none of the member patterns"));
            issue(1, "multipaxos://orders/node/1");
            waiter.await("the problem", () -> waiter.log("add multipaxos://CLUSTER to Tls.withMembers"));
            assertThat(certificates.own()).isEqualTo(first);
            issue(1, "DNS:meta-0.svc");
            waiter.await("the reload", () -> !certificates.own().equals(first));
        }
    }

    @Test
    void startup_fails_without_member_patterns_or_with_two_cluster_names() {
        assertThatThrownBy(() -> started(1, "DNS:meta-0.svc")).hasMessageContaining("Tls.withMembers");
        assertThatThrownBy(() -> started(1, "multipaxos://orders/node/1", "multipaxos://stock"))
                .hasMessageContaining("use the same cluster name");
    }
}
