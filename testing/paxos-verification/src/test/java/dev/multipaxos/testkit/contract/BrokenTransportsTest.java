package dev.multipaxos.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.LocalNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Checks that the contract (the test suite for transports) detects broken transports. Each broken transport has one
 * bug.
 */
@Isolated("the contract inspects all threads")
class BrokenTransportsTest {

    /** Releases the threads that the broken transports leak. */
    private static volatile CountDownLatch leaked = new CountDownLatch(1);

    /** Delegates all calls to the node. */
    private static class PassingReceiver implements Transport.Receiver {
        final Transport.Receiver node;

        PassingReceiver(Transport.Receiver node) {
            this.node = node;
        }

        @Override
        public Bytes hello(int dialled) {
            return node.hello(dialled);
        }

        @Override
        public Transport.Verdict onHello(int dialled, String remote, Bytes hello) {
            return node.onHello(dialled, remote, hello);
        }

        @Override
        public void onPeer(int from, Bytes frame) {
            node.onPeer(from, frame);
        }

        @Override
        public void onBulk(int from, Bytes frame) {
            node.onBulk(from, frame);
        }

        @Override
        public void onClient(long connection, Bytes frame) {
            node.onClient(connection, frame);
        }

        @Override
        public void onBurstEnd() {
            node.onBurstEnd();
        }

        @Override
        public void onClientClosed(long connection) {
            node.onClientClosed(connection);
        }

        @Override
        public void onPeerConnected(int peer) {
            node.onPeerConnected(peer);
        }

        @Override
        public void onPeerDisconnected(int peer) {
            node.onPeerDisconnected(peer);
        }
    }

    /** Runs the contract on an in-memory transport with a bug. */
    abstract static class Broken extends TransportContract {
        private final LocalNetwork network = new LocalNetwork(1);
        private final BiFunction<Integer, Transport, Transport> broken;

        Broken(BiFunction<Integer, Transport, Transport> broken) {
            this.broken = broken;
        }

        @Override
        protected Transport newTransport(int node) {
            return broken.apply(node, network.transport(node));
        }
    }

    static class NotBroken extends Broken {
        NotBroken() {
            super((id, under) -> new ForwardingTransport(under));
        }
    }

    static class SwapsTheReceivers extends Broken {
        SwapsTheReceivers() {
            super((id, under) -> new ForwardingTransport(under) {
                @Override
                public boolean send(int to, Bytes head, Bytes body) {
                    return super.send(id == 1 && to != 1 ? 5 - to : to, head, body);
                }
            });
        }
    }

    static class DeliversTwice extends Broken {
        DeliversTwice() {
            super((id, under) -> new ForwardingTransport(under) {
                @Override
                public boolean send(int to, Bytes head, Bytes body) {
                    super.send(to, head, body);
                    return super.send(to, head, body);
                }
            });
        }
    }

    static class ReversesEveryPair extends Broken {
        ReversesEveryPair() {
            super((id, under) -> new ForwardingTransport(under) {
                private final Map<Integer, Bytes> held = new ConcurrentHashMap<>();

                @Override
                public boolean send(int to, Bytes head, Bytes body) {
                    byte[] joined = Arrays.copyOf(head.toArray(), head.length() + body.length());
                    System.arraycopy(body.toArray(), 0, joined, head.length(), body.length());
                    Bytes before = held.remove(to);
                    if (before == null) {
                        held.put(to, Bytes.wrap(joined));
                        return true;
                    }
                    return super.send(to, Bytes.EMPTY, Bytes.wrap(joined)) && super.send(to, Bytes.EMPTY, before);
                }
            });
        }
    }

    static class LeaksAThread extends Broken {
        LeaksAThread() {
            super((id, under) -> new ForwardingTransport(under) {
                @Override
                public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
                    CountDownLatch end = leaked;
                    Thread thread = new Thread(
                            () -> {
                                try {
                                    end.await();
                                } catch (InterruptedException e) {
                                    throw new AssertionError(e);
                                }
                            },
                            "leaked");
                    thread.setDaemon(true);
                    thread.start();
                    return super.start(bind, frameBytesMax, receiver);
                }
            });
        }
    }

    static class IgnoresRefusals extends Broken {
        IgnoresRefusals() {
            super((id, under) -> new ForwardingTransport(under) {
                @Override
                public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
                    return super.start(bind, frameBytesMax, new PassingReceiver(receiver) {
                        @Override
                        public Verdict onHello(int dialled, String remote, Bytes hello) {
                            Verdict verdict = super.onHello(dialled, remote, hello);
                            return verdict.refusal() == null ? verdict : Verdict.peer(3 - id);
                        }
                    });
                }
            });
        }
    }

    static class SendsHandshakeOnRefusal extends Broken {
        SendsHandshakeOnRefusal() {
            super((id, under) -> new ForwardingTransport(under) {
                @Override
                public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
                    return super.start(bind, frameBytesMax, new PassingReceiver(receiver) {
                        @Override
                        public Verdict onHello(int dialled, String remote, Bytes hello) {
                            Verdict verdict = super.onHello(dialled, remote, hello);
                            return verdict.answer().length() == 0 ? verdict : verdict.withAnswer(hello(0));
                        }
                    });
                }
            });
        }
    }

    static class ReusesItsBuffer extends Broken {
        ReusesItsBuffer() {
            super((id, under) -> new ForwardingTransport(under) {
                private final byte[] buffer = new byte[1 << 20];

                @Override
                public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
                    return super.start(bind, frameBytesMax, new PassingReceiver(receiver) {
                        @Override
                        public void onPeer(int from, Bytes frame) {
                            System.arraycopy(frame.toArray(), 0, buffer, 0, frame.length());
                            super.onPeer(from, Bytes.wrap(buffer, 0, frame.length()));
                        }
                    });
                }
            });
        }
    }

    static class BlocksWhenTheQueueIsFull extends Broken {
        BlocksWhenTheQueueIsFull() {
            super((id, under) -> new ForwardingTransport(under) {
                @Override
                public boolean send(int to, Bytes head, Bytes body) {
                    CountDownLatch end = leaked;
                    while (!super.send(to, head, body)) {
                        if (body.length() < 64 * 1024 || end.getCount() == 0) {
                            return false; // only large frames block, and only until the test ends
                        }
                        Thread.onSpinWait();
                    }
                    return true;
                }
            });
        }

        @Override
        protected Duration patience() {
            return Duration.ofSeconds(5); // the contract waits this long for the blocked sender
        }
    }

    static class SendsBulkWithTheRest extends Broken {
        SendsBulkWithTheRest() {
            super((id, under) -> new ForwardingTransport(under) {
                @Override
                public boolean sendBulk(int to, Bytes head, Bytes body) {
                    boolean queued = super.send(to, head, body);
                    super.flush();
                    return queued;
                }

                @Override
                public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
                    return super.start(bind, frameBytesMax, new PassingReceiver(receiver) {
                        @Override
                        public void onPeer(int from, Bytes frame) {
                            boolean bulk = frame.length() == 64 * 1024 || frame.equals(Bytes.utf8("first"));
                            if (bulk) {
                                super.onBulk(from, frame);
                            } else {
                                super.onPeer(from, frame);
                            }
                        }
                    });
                }
            });
        }
    }

    static class IgnoresDisconnect extends Broken {
        IgnoresDisconnect() {
            super((id, under) -> new ForwardingTransport(under) {
                @Override
                public void disconnect(int node) {}
            });
        }

        @Override
        protected boolean canDisconnect() {
            return true;
        }

        @Override
        protected Duration patience() {
            return Duration.ofSeconds(5); // the contract waits this long for a new connection
        }
    }

    static class AnswersTwice extends Broken {
        AnswersTwice() {
            super((id, under) -> new ForwardingTransport(under) {
                @Override
                public void ask(String address, Bytes hello, Bytes question, Answer answer) {
                    under.ask(address, hello, question, new Answer() {
                        @Override
                        public void answered(Bytes frame) {
                            answer.answered(frame);
                            answer.failed("the connection was closed");
                        }

                        @Override
                        public void failed(String why) {
                            answer.failed(why);
                        }
                    });
                }
            });
        }

        @Override
        protected boolean canAsk() {
            return true;
        }
    }

    /** Creates the hello for certain connections only once. */
    abstract static class CachesTheHello extends Broken {
        CachesTheHello(IntPredicate isCached) {
            super((id, under) -> new ForwardingTransport(under) {
                private final Map<Integer, Bytes> cache = new ConcurrentHashMap<>();

                @Override
                public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
                    return super.start(bind, frameBytesMax, new PassingReceiver(receiver) {
                        @Override
                        public Bytes hello(int dialled) {
                            return isCached.test(dialled)
                                    ? cache.computeIfAbsent(dialled, node::hello)
                                    : node.hello(dialled);
                        }
                    });
                }
            });
        }
    }

    static class CachesTheOutboundHello extends CachesTheHello {
        CachesTheOutboundHello() {
            super(dialled -> dialled != 0);
        }
    }

    static class CachesTheInboundHello extends CachesTheHello {
        CachesTheInboundHello() {
            super(dialled -> dialled == 0);
        }
    }

    /** Has only what the test of the timeout uses: it binds its port, and keeps each outbound connection open. */
    static class HasNoHandshakeTimeout extends Broken {
        HasNoHandshakeTimeout() {
            super((id, under) -> new ForwardingTransport(under) {
                private final List<Socket> sockets = new ArrayList<>();

                @Override
                public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
                    new ServerSocket(port(bind), 1, InetAddress.getLoopbackAddress()).close();
                    return super.start(bind, frameBytesMax, receiver);
                }

                @Override
                public void connect(int node, String address) {
                    try {
                        sockets.add(new Socket(InetAddress.getLoopbackAddress(), port(address)));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }

                @Override
                public void close() {
                    super.close();
                    try {
                        for (Socket socket : sockets) {
                            socket.close();
                        }
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            });
        }

        private static int port(String address) {
            return Integer.parseInt(address.substring(address.indexOf(':') + 1));
        }

        @Override
        protected Duration patience() {
            return Duration.ofMillis(50); // connect has opened the connection before the contract waits for it
        }
    }

    /** Reports the end of a burst only after ordinary frames of a peer. */
    static class EndsOnlyBurstsOfPeers extends Broken {
        EndsOnlyBurstsOfPeers() {
            super((id, under) -> new ForwardingTransport(under) {
                @Override
                public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
                    return super.start(bind, frameBytesMax, new PassingReceiver(receiver) {
                        @Override
                        public void onPeer(int from, Bytes frame) {
                            node.onPeer(from, frame);
                            node.onBurstEnd();
                        }

                        @Override
                        public void onBurstEnd() {}
                    });
                }
            });
        }

        @Override
        protected boolean canAsk() {
            return true;
        }

        @Override
        protected Duration patience() {
            return Duration.ofSeconds(4); // the contract waits this long for the end of the burst
        }
    }

    @AfterEach
    void release_the_leaked_threads() {
        leaked.countDown();
        leaked = new CountDownLatch(1);
    }

    private static final String ORDER = "frames_arrive_in_order_at_their_target_node";
    private static final String TIMEOUT = "a_handshake_without_a_response_times_out";

    @Test
    void the_unmodified_transport_passes_the_contract() {
        assertThat(Contract.failuresOf(NotBroken.class)).isEmpty();
    }

    @Test
    void a_transport_that_swaps_the_receivers_is_caught() {
        assertThat(Contract.failureOf(SwapsTheReceivers.class, ORDER))
                .startsWith("send: a frame is delivered to its target");
    }

    @Test
    void a_transport_that_delivers_twice_is_caught() {
        assertThat(Contract.failureOf(DeliversTwice.class, ORDER))
                .startsWith("send: a frame arrives once, or not at all");
    }

    @Test
    void a_transport_that_reorders_frames_is_caught() {
        assertThat(Contract.failureOf(ReversesEveryPair.class, ORDER))
                .startsWith("frames keep their order within one connection");
    }

    @Test
    void a_transport_that_leaks_a_thread_is_caught() {
        assertThat(Contract.failureOf(LeaksAThread.class, "a_closed_transport_leaves_no_thread_and_no_port"))
                .isEqualTo("close: joins every thread of the transport");
    }

    @Test
    void a_transport_that_admits_a_refused_peer_is_caught() {
        assertThat(Contract.failureOf(
                        IgnoresRefusals.class, "frames_from_a_rejected_node_are_not_delivered_until_it_is_admitted"))
                .startsWith("send: returns false if the peer rejects this node");
    }

    @Test
    void a_transport_that_sends_a_handshake_instead_of_the_refusal_is_caught() {
        assertThat(Contract.failureOf(
                        SendsHandshakeOnRefusal.class,
                        "the_connecting_side_receives_a_rejection_response_instead_of_a_handshake"))
                .startsWith("Verdict.answer: is passed to the connecting side's onHello");
    }

    @Test
    void a_transport_that_reuses_the_buffer_of_a_frame_is_caught() {
        assertThat(Contract.failureOf(ReusesItsBuffer.class, "frames_of_every_size_arrive_intact"))
                .startsWith("a frame arrives intact or not at all, and the receiver may retain it");
    }

    @Test
    @Tag("slow")
    void a_transport_that_blocks_when_a_queue_is_full_is_caught() {
        assertThat(Contract.failureOf(
                        BlocksWhenTheQueueIsFull.class,
                        "the_queue_for_a_stalled_node_is_bounded_and_does_not_block_other_nodes"))
                .isEqualTo("send, sendToClient and flush never block");
    }

    @Test
    @Tag("slow")
    void a_transport_that_ignores_a_disconnect_is_caught() {
        assertThat(Contract.failureOf(IgnoresDisconnect.class, "connect_after_disconnect_starts_a_new_connection"))
                .startsWith("connect: starts a new connection after a disconnect");
    }

    @Test
    void a_transport_that_caches_the_hello_is_caught() {
        String test = "each_connection_sends_a_fresh_handshake";
        assertThat(Contract.failureOf(CachesTheOutboundHello.class, test))
                .startsWith("hello: is called for each outbound connection");
        assertThat(Contract.failureOf(CachesTheInboundHello.class, test))
                .startsWith("hello: is called for each inbound connection");
    }

    @Test
    void a_transport_without_a_handshake_timeout_is_caught() {
        assertThat(Contract.failureOf(HasNoHandshakeTimeout.class, TIMEOUT))
                .startsWith("connect: enforces a handshake timeout");
    }

    @Test
    void the_report_says_that_the_handshake_timeout_is_not_tested_for_a_transport_without_tcp() {
        assertThat(Contract.abortOf(NotBroken.class, TIMEOUT).orElseThrow())
                .contains("the handshake timeout is not tested");
    }

    @Test
    @Tag("slow")
    void a_transport_that_does_not_end_the_burst_of_a_client_is_caught() {
        assertThat(Contract.failureOf(EndsOnlyBurstsOfPeers.class, "the_end_of_a_burst_is_reported_after_a_request"))
                .startsWith("onBurstEnd: is called after all available frames have been delivered to onClient");
    }

    @Test
    @Tag("extended")
    void a_transport_that_does_not_end_a_burst_of_bulk_frames_is_caught() {
        assertThat(Contract.failureOf(
                        EndsOnlyBurstsOfPeers.class, "the_end_of_a_burst_is_reported_after_its_bulk_frames"))
                .startsWith("onBurstEnd: is called after all available frames have been delivered to onBulk");
    }

    @Test
    void a_transport_that_completes_a_request_twice_is_caught() {
        assertThat(Contract.failureOf(AnswersTwice.class, "a_request_to_an_unknown_node_receives_a_response"))
                .contains("ask: exactly one method of the Answer is called");
    }

    @Test
    void a_transport_whose_bulk_frames_share_the_queue_of_other_frames_is_caught() {
        assertThat(Contract.failureOf(SendsBulkWithTheRest.class, "a_full_bulk_queue_does_not_block_other_frames"))
                .startsWith("send: does not wait for bulk");
    }
}
