package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.spi.Transport.Verdict;
import dev.multipaxos.transport.netty.ManualLoop;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.MemoryNetwork;
import dev.multipaxos.transport.netty.io.MemorySocket;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.io.WriteQueue;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which connection carries a frame to a member, and when a connection is replaced. */
class PeerConnectionsTest implements Transport.Receiver {

    private static final int PEER = 2;
    private static final int SHORT = 100;
    private static final int LONG = 100_000;
    private static final Bytes PROGRESS = Bytes.wrap(new byte[] {Frame.LONG_HELLO, 1});

    private final MemoryNetwork network = new MemoryNetwork();
    private final ManualLoop loop = network.loop;
    private final Map<Byte, MemorySocket> sockets = new HashMap<>(); // The newest connection of each kind.
    private final List<String> arrived = new ArrayList<>();
    private Bytes announcement = PROGRESS;
    private boolean admitsLongFrames = true;
    private int handshakes;
    private int losses;
    private int silences;
    private long incarnation = 1;
    private final List<String> changes = new ArrayList<>(); // of the peer's reachability

    private final Peer peer = new Peer(
            new PeerLink.Shared(NettyOptions.defaults(), network.loops, new Resolver("unused"), this, null),
            PEER,
            MemoryNetwork.address(PEER),
            1 << 20,
            () -> {});

    @AfterEach
    void close() {
        peer.close();
        network.resetAll();
        network.close();
    }

    private void connect() {
        network.listeners.put(PEER, socket -> frame -> {
            if (frame.kind() == Frame.DATA) {
                arrived.add((socket.equals(sockets.get(Frame.HELLO)) ? "ordinary " : "long ")
                        + frame.body().length());
            } else if (frame.kind() == Frame.LONG_HELLO && !admitsLongFrames) {
                socket.reset();
            } else {
                handshakes++;
                sockets.put(frame.kind(), socket);
                socket.deliver(Frame.HELLO, helloOfPeer(), Bytes.EMPTY);
                socket.deliver(Frame.PONG, announcement, Bytes.EMPTY);
            }
        });
        peer.start();
        loop.runFor(ofSeconds(1));
    }

    private Bytes helloOfPeer() {
        return HelloCodec.encode(new Hello.Member(
                1,
                77,
                1,
                PEER,
                1,
                5,
                1,
                0,
                Bytes.EMPTY,
                incarnation,
                FeatureLevels.NONE,
                "",
                0,
                Contact.Kind.STATE,
                0,
                ""));
    }

    private void send(int... lengths) {
        List<WriteQueue> queues = new ArrayList<>();
        for (int length : lengths) {
            WriteQueue queue = peer.writeQueue(length);
            assertThat(queue.offer(Bytes.EMPTY, Bytes.wrap(new byte[length]))).isEqualTo(WriteQueue.Offer.QUEUED);
            queues.add(queue);
        }
        queues.forEach(WriteQueue::flush);
    }

    /** Opens the connection for frames of this length, makes it silent, and sends a frame into it. */
    private MemorySocket silence(int length) {
        connect();
        send(length);
        loop.runFor(ofSeconds(1));
        MemorySocket socket = requireNonNull(sockets.get(length == LONG ? Frame.LONG_HELLO : Frame.HELLO));
        socket.stall();
        send(length);
        return socket;
    }

    @Test
    void long_frames_wait_for_their_own_connection_even_after_it_was_idle() {
        connect();
        for (int round = 0; round < 2; round++) {
            arrived.clear();
            send(SHORT, LONG, LONG + 1);
            loop.runFor(ofSeconds(30));

            assertThat(arrived).containsExactly("ordinary 100", "long 100000", "long 100001");
            assertThat(network.sockets).hasSize(1);
        }
        assertThat(losses).isZero();
    }

    @Test
    void long_frames_use_the_ordinary_connection_if_their_own_cannot_be_opened() {
        admitsLongFrames = false;
        connect();

        send(LONG);
        loop.runUntil(() -> losses == 1, ofSeconds(1));
        send(LONG);
        loop.runFor(ofSeconds(1));

        assertThat(arrived).containsExactly("ordinary 100000");
    }

    @ParameterizedTest
    @ValueSource(ints = {SHORT, LONG})
    void a_silent_connection_is_replaced_within_about_a_second(int length) {
        MemorySocket silent = silence(length);
        int before = handshakes;

        loop.runUntil(() -> handshakes > before, ofMillis(1_100));

        assertThat(silent.isOpen()).isFalse();
        assertThat(silences).isOne();
    }

    @Test
    void the_peer_stays_connected_if_the_new_connection_works() {
        silence(SHORT);

        loop.runFor(ofSeconds(2));

        assertThat(changes).containsExactly("connected");
        assertThat(losses)
                .as("one report at the close, and one once frames can be sent again")
                .isEqualTo(2);
    }

    @Test
    void a_peer_that_has_restarted_meanwhile_is_disconnected_and_connected_again() {
        silence(SHORT);
        incarnation++;

        loop.runFor(ofSeconds(2));

        assertThat(changes).containsExactly("connected", "disconnected", "connected");
    }

    @Test
    void the_peer_is_disconnected_if_the_new_connection_is_refused() {
        silence(SHORT);
        network.listeners.clear();

        loop.runFor(ofSeconds(2));

        assertThat(changes).containsExactly("connected", "disconnected", "exited");
    }

    @Test
    void the_peer_is_disconnected_if_the_new_connection_times_out() {
        silence(SHORT);
        network.dropsPacketsOf = port -> true;

        loop.runFor(NettyOptions.defaults().handshakeDeadline().plusSeconds(2));

        assertThat(changes).containsExactly("connected", "disconnected");
    }

    @Test
    void a_peer_that_is_no_longer_wanted_during_the_replacement_is_disconnected() {
        MemorySocket silent = silence(SHORT);
        network.dropsPacketsOf = port -> true;
        loop.runUntil(() -> !silent.isOpen(), ofSeconds(2));

        peer.end();
        loop.runFor(ofMillis(100));

        assertThat(changes).containsExactly("connected", "disconnected");
    }

    @Test
    void a_slow_connection_stays_open_while_the_peer_reports_progress() {
        MemorySocket slow = silence(LONG);

        for (int i = 0; i < 100; i++) {
            loop.runFor(ofMillis(400));
            slow.deliver(Frame.PONG, PROGRESS, Bytes.EMPTY);
        }

        assertThat(slow.isOpen()).isTrue();
    }

    @Test
    void a_pause_of_the_local_process_counts_as_one_check() {
        MemorySocket waiting = silence(SHORT);
        loop.runFor(SilenceDetector.CHECK_INTERVAL);

        loop.pauseFor(ofSeconds(9));
        loop.runFor(ofMillis(100));

        assertThat(waiting.isOpen()).isTrue();
    }

    @Test
    void the_connection_to_a_version_that_reports_no_progress_stays_open() {
        announcement = Bytes.wrap(new byte[] {Frame.LONG_HELLO});
        MemorySocket waiting = silence(LONG);

        loop.runFor(ofSeconds(9));

        assertThat(waiting.isOpen()).isTrue();
    }

    @Override
    public void onFramesLost(int node, boolean wasSilent) {
        losses++;
        silences += wasSilent ? 1 : 0;
    }

    @Override
    public Bytes hello(int node) {
        return Bytes.utf8("node");
    }

    @Override
    public Verdict onHello(int dialled, String remote, Bytes hello) {
        return Verdict.peer(PEER);
    }

    @Override
    public void onPeerConnected(int node) {
        changes.add("connected");
    }

    @Override
    public void onPeerDisconnected(int node) {
        changes.add("disconnected");
    }

    @Override
    public void onPeerExited(int node) {
        changes.add("exited");
    }

    @Override
    public void onClientClosed(long connection) {}

    @Override
    public void onPeer(int node, Bytes frame) {}

    @Override
    public void onBulk(int node, Bytes frame) {}

    @Override
    public void onClient(long connection, Bytes frame) {}

    @Override
    public void onBurstEnd() {}
}
