package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.Hosts.COUNTER;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.client.ClientMessage.Named;
import dev.multipaxos.wire.client.ClientMessage.Routed;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.proto.ClientProto;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how nodes and hosts treat requests that a later version has added. Each test uses one connection. */
@Timeout(120)
class UnsupportedRequestTest {
    /** A message of kind 40 with the id 7. */
    private static final Bytes UNKNOWN_MESSAGE = Bytes.wrap(new byte[] {5, (byte) 0xc2, 2, 2, 8, 7});

    private static final Bytes UNKNOWN_TASK = ClientCodec.frame(
            new AdminRequest(ClientProto.AdminRequest.newBuilder().setId(7).setTaskValue(99)));

    private final Transport transport = NettyTransport.tcp();
    private final Operator operator; // It starts and closes the transport.

    UnsupportedRequestTest() throws IOException {
        operator = Operator.start(transport);
    }

    @AfterEach
    void close() {
        operator.close();
    }

    @Test
    void a_node_responds_through_a_relay_and_closes_the_connection_only_for_a_malformed_request() throws Exception {
        try (Service<Long, Long> service = Service.steady(Counter::new, id -> Codec.int64(), Codec.int64())) {
            Link link = new Link(service.address(1), 2);

            link.assertUnsupported(UNKNOWN_TASK, "task 99");
            link.assertUnsupported(UNKNOWN_MESSAGE, "message 40");
            link.assertClosedBy(UNKNOWN_MESSAGE.slice(0, 5));
        }
    }

    @Test
    void a_host_responds_for_itself_its_catalog_and_its_groups() throws Exception {
        String address = Ports.freeAddresses(1).get(0);
        try (PaxosHost host = PaxosHost.builder()
                .storage(new MemoryStorage())
                .member(1, Membership.of("1=" + address))
                .transport(NettyTransport.tcp())
                .types(COUNTER)
                .start()) {
            host.create(COUNTER, "alice")
                    .thenCompose(group -> group.propose(1L))
                    .join();
            int alice = operator.listGroups(List.of(address)).groups().get(0).id();
            HostRequest hostTask = new HostRequest(
                    ClientProto.HostRequest.newBuilder().setId(7).setTaskValue(99), Bytes.EMPTY);
            Link link = new Link(address, 0);

            link.assertUnsupported(UNKNOWN_TASK, "task 99");
            link.assertUnsupported(UNKNOWN_MESSAGE, "message 40");
            link.assertUnsupported(ClientCodec.frame(hostTask), "host task 99");
            link.assertUnsupported(ClientCodec.frame(new Named("alice", 0, UNKNOWN_TASK)), "task 99");
            link.assertUnsupported(ClientCodec.frame(new Named("alice", 0, UNKNOWN_MESSAGE)), "message 40");
            link.assertUnsupported(ClientCodec.frame(new Routed(alice, UNKNOWN_MESSAGE)), "message 40");
            link.assertClosedBy(ClientCodec.frame(new Named("alice", 0, UNKNOWN_MESSAGE.slice(0, 5))));

            assertThatThrownBy(() ->
                            operator.group("alice").finishKeyRotation(address).join())
                    .hasMessageContaining("a group shares the storage of its host");
        }
    }

    private final class Link implements Transport.LinkListener {
        private final BlockingQueue<Object> events = new LinkedBlockingQueue<>(); // Frames, and the reason of a close.
        private final Transport.Link link;

        Link(String address, int member) {
            Hello hello = new Hello.Client(Hello.PROTOCOL_VERSION, 0, 1, true).forMember(member);
            link = requireNonNull(transport.openLink(address, HelloCodec.encode(hello), this));
        }

        @Override
        public void onFrame(Bytes frame) {
            events.add(frame);
        }

        @Override
        public void onClosed(String why) {
            events.add(why);
        }

        /** {@return the response, or the reason why the connection was closed} */
        private Object send(Bytes request) throws InterruptedException, WireException {
            link.send(request);
            while (true) {
                Object event = events.take();
                if (!(event instanceof Bytes frame)) {
                    return event;
                }
                ClientMessage message = ClientCodec.decode(frame);
                message = message instanceof Routed routed ? ClientCodec.decode(routed.frame()) : message;
                if (!(message instanceof ClientMessage.NotLeader)) { // The leader may change at any time.
                    return message;
                }
            }
        }

        void assertUnsupported(Bytes request, String what) throws InterruptedException, WireException {
            assertThat(send(request)).isInstanceOfSatisfying(AdminResponse.class, response -> {
                assertThat(response.id()).isEqualTo(7);
                assertThat(response.status()).isEqualTo(Status.REFUSED);
                assertThat(response.code()).isEqualTo(ErrorCode.UNSUPPORTED);
                assertThat(response.body().toUtf8()).contains("does not support " + what);
            });
        }

        void assertClosedBy(Bytes request) throws InterruptedException, WireException {
            assertThat(send(request)).asString().contains("it closed the connection");
        }
    }
}
