package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.spi.Transport.Receiver;
import dev.multipaxos.spi.Transport.Verdict;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * A fake node that records all events. Its handshake message is just its id, and it accepts any peer that also sends an
 * id (0 means a client). Tests wait on the node's monitor, which is notified after every event.
 */
public final class FakeNode implements Receiver, AutoCloseable {

    private static final long WAIT_NANOS_MAX = 20_000_000_000L;

    /** A recorded callback from the transport. */
    record Event(String what, long source, Bytes frame) {}

    final int id;
    public final NettyTransport transport;
    final List<Event> events = new ArrayList<>();
    public volatile Predicate<Integer> admits = node -> true;
    public volatile String refusal = "not welcome";
    public volatile Predicate<Bytes> failsOn = frame -> false;
    volatile boolean keepFrames = true;
    volatile Bytes hello;
    public int port;
    public long frames;
    long bursts;

    FakeNode(int id, NettyOptions options) {
        this(id, NettyTransport.tcp(options));
    }

    FakeNode(int id, NettyTransport transport) {
        this.id = id;
        this.transport = transport;
        this.hello = Bytes.utf8(Integer.toString(id));
    }

    public static FakeNode started(int id, NettyTransport transport) throws IOException {
        FakeNode node = new FakeNode(id, transport);
        node.port = transport.start("127.0.0.1:0", 4 << 20, node);
        return node;
    }

    public static FakeNode started(int id, NettyOptions options, int frameBytesMax) throws IOException {
        FakeNode node = new FakeNode(id, options);
        node.port = node.transport.start("127.0.0.1:0", frameBytesMax, node);
        return node;
    }

    public static FakeNode started(int id) throws IOException {
        return started(id, NettyOptions.defaults(), 4 << 20);
    }

    /** Starts a node on the given port. */
    static FakeNode startedOn(int id, int port) throws IOException {
        FakeNode node = new FakeNode(id, NettyOptions.defaults());
        node.port = node.transport.start("127.0.0.1:" + port, 4 << 20, node);
        return node;
    }

    public void connectTo(FakeNode other) {
        transport.connect(other.id, other.address());
        await("a connection to " + other.id, () -> happened("connected", other.id));
    }

    public String address() {
        return "127.0.0.1:" + port;
    }

    public boolean send(int node, String text) {
        boolean queued = transport.send(node, Bytes.utf8(text), Bytes.EMPTY);
        transport.flush();
        return queued;
    }

    public synchronized void await(String what, BooleanSupplier condition) {
        long deadline = System.nanoTime() + WAIT_NANOS_MAX;
        while (!condition.getAsBoolean()) {
            long left = deadline - System.nanoTime();
            assertThat(left)
                    .as("timed out waiting for %s; events so far: %s", what, events)
                    .isPositive();
            try {
                wait(Math.min(left / 1_000_000 + 1, 20)); // Poll, because the condition may depend on more than events.
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }

    /** {@return whether any node has logged a line that contains the text} */
    public boolean log(String text) {
        return LeakChecked.LOG.stream().anyMatch(e -> e.getFormattedMessage().contains(text));
    }

    public synchronized boolean happened(String what, long source) {
        return count(what, source) > 0;
    }

    public synchronized long count(String what, long source) {
        return events.stream()
                .filter(e -> e.what.equals(what) && e.source == source)
                .count();
    }

    public synchronized List<String> texts(String what, long source) {
        return events.stream()
                .filter(e -> e.what.equals(what) && e.source == source)
                .map(e -> e.frame.toUtf8())
                .toList();
    }

    public synchronized List<Long> clients() {
        return events.stream()
                .filter(e -> e.what.equals("client"))
                .map(Event::source)
                .distinct()
                .toList();
    }

    private synchronized void event(String what, long source, Bytes frame) {
        events.add(new Event(what, source, frame));
        notifyAll();
    }

    private synchronized void frame(String what, long source, Bytes frame) {
        frames++;
        if (keepFrames) {
            event(what, source, frame);
        }
        if (failsOn.test(frame)) {
            throw new IllegalStateException("this node fails on purpose");
        }
    }

    @Override
    public Bytes hello(int node) {
        return hello;
    }

    @Override
    public Verdict onHello(int dialled, String remote, Bytes hello) {
        int node = Integer.parseInt(hello.toUtf8());
        event(dialled == 0 ? "inboundHello" : "outboundHello", node, hello);
        if (!admits.test(node)) {
            return Verdict.refused(refusal);
        }
        return node == 0 ? Verdict.client() : Verdict.peer(node);
    }

    @Override
    public void onPeer(int node, Bytes frame) {
        frame("peer", node, frame);
    }

    @Override
    public void onBulk(int node, Bytes frame) {
        frame("bulk", node, frame);
    }

    @Override
    public void onClient(long connection, Bytes frame) {
        frame("client", connection, frame);
    }

    @Override
    public void onClient(long connection, Caller caller, Bytes frame) {
        event("called", connection, Bytes.utf8(caller.name()));
        onClient(connection, frame);
    }

    @Override
    public synchronized void onBurstEnd() {
        bursts++;
        notifyAll();
    }

    @Override
    public void onClientClosed(long connection) {
        event("clientClosed", connection, Bytes.EMPTY);
    }

    @Override
    public void onPeerConnected(int node) {
        event("connected", node, Bytes.EMPTY);
    }

    @Override
    public void onPeerDisconnected(int node) {
        event("disconnected", node, Bytes.EMPTY);
    }

    public void stop() {
        transport.close();
    }

    @Override
    public void close() {
        transport.close();
    }
}
