package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.spi.Transport.Receiver;
import dev.multipaxos.spi.Transport.Verdict;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.HandshakeIdentity;
import dev.multipaxos.transport.netty.io.RawSocket;
import dev.multipaxos.transport.netty.tls.Authority;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the rules for relayed connections on real sockets. */
@Timeout(60)
class RelayTest {
    private static final Authorizer RESTRICTS = (client, action) -> false;

    private final Authority authority = new Authority("our authority");
    private final List<Member> members = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void close() {
        members.forEach(member -> member.transport.close());
    }

    private Member plain(int id) throws IOException {
        return new Member(id, NettyTransport.tcp());
    }

    private Tls files(int id) throws IOException {
        return authority.sign("multipaxos://orders/node/" + id).files(directory.resolve("node" + id), authority);
    }

    private Member secured(int id) throws IOException {
        return new Member(id, NettyTransport.tls(files(id)).withAuthorizer(RESTRICTS));
    }

    private static void introduce(Member one, Member other) {
        one.transport.connect(other.id, other.address());
        other.transport.connect(one.id, one.address());
    }

    private static RawSocket connect(Member to) throws IOException {
        return new RawSocket(new Socket(InetAddress.getLoopbackAddress(), to.port));
    }

    private RawSocket connectAs(String identity, Member to) throws Exception {
        Authority.Signed own = authority.sign("multipaxos://orders/" + identity);
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("own", own.key(), new char[0], new Certificate[] {own.certificate()});
        store.setCertificateEntry("authority", authority.certificate);
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, new char[0]);
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return new RawSocket(context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), to.port));
    }

    /** Asks for a member, and returns the first frame of the response. */
    private static Frame askFor(int member, RawSocket client) throws IOException {
        client.send(RawSocket.frame(Frame.HELLO, HelloCodec.encode(new Hello.Client(1, 0, 1).forMember(member))));
        return client.readFrame();
    }

    /** Asks for another member, and returns the frame that follows the relay's announcement. */
    private static Frame relayTo(int member, RawSocket client) throws IOException {
        assertThat(askFor(member, client).kind()).isEqualTo(Frame.RELAY);
        return client.readFrame();
    }

    private static String call(RawSocket client, String request) throws IOException {
        client.send(RawSocket.frame(Frame.DATA, request));
        return client.readFrame().body().toUtf8();
    }

    private static Frame vouchFor(String name, RawSocket client) throws IOException {
        client.send(RawSocket.frame(Frame.RELAY, "\0" + name));
        return client.readFrame();
    }

    private static void assertRefusal(Frame frame, String text) {
        assertThat(frame.kind()).isEqualTo(Frame.REFUSED);
        assertThat(frame.body().toUtf8()).contains(text);
    }

    @Test
    void the_requested_member_sees_the_original_client_and_its_frames_in_order() throws Exception {
        Member relay = secured(1);
        introduce(relay, secured(2));
        try (RawSocket client = connectAs("client/billing", relay)) {
            assertThat(HandshakeIdentity.node(relayTo(2, client).body())).isEqualTo(2);

            for (int i = 0; i < 100; i++) {
                client.send(RawSocket.frame(Frame.DATA, "request " + i));
            }

            for (int i = 0; i < 100; i++) {
                assertThat(client.readFrame().body().toUtf8()).isEqualTo("2 serves billing: request " + i);
            }
        }
    }

    @Test
    void a_relayed_client_has_the_default_permissions_of_its_token() throws Exception {
        Tls secret = Tls.secret("s".repeat(32)).withOperators("listed");
        Member relay = new Member(1, NettyTransport.tls(secret));
        Member member = new Member(2, NettyTransport.tls(secret));
        introduce(relay, member);

        assertThat(relayed(Tls.token(secret.clientToken("billing")), relay, member))
                .isEqualTo(Caller.client("billing"));
        assertThat(relayed(Tls.token(secret.operatorToken("billing")), relay, member))
                .isEqualTo(Caller.operator("billing"));
        assertThat(relayed(Tls.token(secret.clientToken("listed")), relay, member))
                .isEqualTo(Caller.operator("listed"));
        assertThat(relayed(secret, relay, member)).isEqualTo(Caller.operator("node/member"));
    }

    private Caller relayed(Tls tls, Member relay, Member member) throws Exception {
        Bytes hello = HelloCodec.encode(new Hello.Client(1, 0, 1).forMember(member.id));
        CompletableFuture<String> failure = new CompletableFuture<>();
        new Member(9, NettyTransport.tls(tls))
                .transport.ask(relay.address(), hello, Bytes.utf8("who"), new Transport.Answer() {
                    @Override
                    public void answered(Bytes frame) {
                        failure.complete("");
                    }

                    @Override
                    public void failed(String why) {
                        failure.complete(why);
                    }
                });
        assertThat(failure.join()).isEmpty();
        return member.callers.take();
    }

    @Test
    void a_client_that_asks_for_no_member_or_for_the_one_it_has_reached_gets_no_new_frame_kind() throws Exception {
        Member one = plain(1);
        for (int member = 0; member <= 1; member++) {
            try (RawSocket client = connect(one)) {
                assertThat(askFor(member, client).kind()).isEqualTo(Frame.HELLO);
                assertThat(call(client, "request")).isEqualTo("1 serves : request");
            }
        }
    }

    @Test
    void only_the_certificate_of_a_current_member_can_vouch() throws Exception {
        Member two = secured(2);
        introduce(secured(1), two);
        two.transport.connect(3, secured(3).address());
        two.transport.disconnect(3);
        for (String identity : List.of("client/billing", "node/3", "node/9")) {
            try (RawSocket client = connectAs(identity, two)) {
                askFor(0, client);
                assertRefusal(vouchFor("admin", client), "without the certificate of a current member");
            }
        }
    }

    @Test
    void a_relayed_client_cannot_vouch_on_the_connection_of_its_relay() throws Exception {
        Member relay = secured(1);
        introduce(relay, secured(2));
        try (RawSocket client = connectAs("client/billing", relay)) {
            relayTo(2, client);
            assertRefusal(vouchFor("admin", client), "does not directly follow");
        }
    }

    @Test
    void a_plaintext_client_gains_neither_a_name_nor_access_to_a_member_that_requires_tls() throws Exception {
        Member relay = new Member(1, NettyTransport.tls(files(1).withPlainToo(true)));
        introduce(relay, secured(2));
        try (RawSocket relayed = connect(relay);
                RawSocket direct = connect(relay)) {
            assertRefusal(relayTo(2, relayed), "this port requires TLS");
            askFor(0, direct);
            assertRefusal(vouchFor("admin", direct), "without the certificate of a current member");
        }
    }

    @Test
    void a_client_cannot_escape_an_authorizer_to_a_member_that_has_none() throws Exception {
        Member relay = new Member(1, NettyTransport.tcp().withAuthorizer(RESTRICTS));
        introduce(relay, plain(2));
        try (RawSocket client = connect(relay)) {
            relayTo(2, client);
            assertRefusal(client.readFrame(), "configure the same authorizer on all members");
        }
    }

    @Test
    void a_connection_is_not_relayed_twice_even_if_the_addresses_form_a_cycle() throws Exception {
        Member one = plain(1);
        Member two = plain(2);
        one.transport.connect(3, two.address());
        two.transport.connect(3, one.address());
        try (RawSocket client = connect(one)) {
            assertRefusal(relayTo(3, client), "another process responds at that address");
        }
    }

    @Test
    void a_relay_connects_only_to_current_members_that_prove_their_id() throws Exception {
        Member relay = secured(1);
        Member two = secured(2);
        introduce(relay, two);
        relay.transport.disconnect(2);
        relay.transport.connect(3, two.address());
        try (RawSocket first = connectAs("client/billing", relay);
                RawSocket second = connectAs("client/billing", relay)) {
            assertRefusal(relayTo(2, first), "knows no member 2");
            assertRefusal(relayTo(3, second), "does not identify node 3");
        }
    }

    @Test
    void the_client_learns_of_the_shutdown_of_its_member_and_then_that_the_member_is_unreachable() throws Exception {
        Member relay = plain(1);
        Member two = plain(2);
        introduce(relay, two);
        try (RawSocket before = connect(relay);
                RawSocket after = connect(relay)) {
            relayTo(2, before);

            two.transport.close();

            assertRefusal(before.readFrame(), RefusalTexts.SHUTTING_DOWN);
            assertThat(before.isClosed()).isTrue();
            assertRefusal(relayTo(2, after), RefusalTexts.UNREACHABLE);
        }
    }

    @Test
    void a_relayed_connection_counts_as_a_client_until_it_closes() throws Exception {
        Member relay = new Member(1, NettyTransport.tcp(NettyOptions.defaults().withClientConnectionsMax(1)));
        introduce(relay, plain(2));
        try (RawSocket first = connect(relay);
                RawSocket second = connect(relay)) {
            relayTo(2, first);
            assertRefusal(relayTo(2, second), "clientConnectionsMax");
        }
        for (byte kind = Frame.REFUSED; kind != Frame.HELLO; ) {
            try (RawSocket next = connect(relay)) {
                kind = relayTo(2, next).kind();
            }
        }
    }

    @Test
    void a_client_that_does_not_read_fills_the_queue_of_its_member_instead_of_the_memory_of_the_relay()
            throws Exception {
        Member relay = plain(1);
        Member two = plain(2);
        introduce(relay, two);
        try (RawSocket client = connect(relay)) {
            relayTo(2, client);
            byte[] request = RawSocket.frame(Frame.DATA, "x".repeat(500_000));
            int sent = 0;
            try {
                for (; sent < 400; sent++) {
                    client.send(request);
                    if (two.hasDroppedClient) {
                        break;
                    }
                }
            } catch (IOException e) {
                assertThat(two.hasDroppedClient).isTrue();
            }
            assertThat(sent).isLessThan(400);
        }
    }

    /** A member that responds to each frame with its id, the caller's name and the frame. */
    private final class Member implements Receiver {
        final int id;
        final NettyTransport transport;
        final int port;
        final FeatureLevels levels = FeatureLevels.STANDARD;
        volatile boolean hasDroppedClient;
        final BlockingQueue<Caller> callers = new LinkedBlockingQueue<>();

        Member(int id, NettyTransport transport) throws IOException {
            this.id = id;
            this.transport = transport;
            this.port = transport.start("127.0.0.1:" + StablePorts.next(), 1 << 20, this);
            members.add(this);
        }

        String address() {
            return "127.0.0.1:" + port;
        }

        @Override
        public Bytes hello(int node) {
            return HelloCodec.encode(new Hello.Member(
                    1, 77, 1, id, node, 5, 1, 0, Bytes.EMPTY, 1, levels, "", 0, Contact.Kind.UNKNOWN, 0, ""));
        }

        @Override
        public Verdict onHello(int dialled, String remote, Bytes hello) {
            return Verdict.peer(HandshakeIdentity.node(hello));
        }

        @Override
        public void onClient(long connection, Caller caller, Bytes frame) {
            callers.add(caller);
            if (!transport.sendToClient(connection, Bytes.utf8(id + " serves " + caller.name() + ": "), frame)) {
                hasDroppedClient = true;
            }
            transport.flush();
        }

        @Override
        public void onClient(long connection, Bytes frame) {
            throw new IllegalStateException();
        }

        @Override
        public void onPeer(int node, Bytes frame) {}

        @Override
        public void onBulk(int node, Bytes frame) {}

        @Override
        public void onBurstEnd() {}

        @Override
        public void onClientClosed(long connection) {}

        @Override
        public void onPeerConnected(int node) {}

        @Override
        public void onPeerDisconnected(int node) {}
    }
}
