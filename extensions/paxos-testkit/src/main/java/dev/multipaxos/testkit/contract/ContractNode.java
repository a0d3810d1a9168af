package dev.multipaxos.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.spi.Transport.Receiver;
import dev.multipaxos.spi.Transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * A test node that records all events and contract violations. The node sends its id in the handshake, and admits any
 * peer whose handshake has an id too. The id 0 stands for a client. Tests wait on this object's monitor, which is
 * notified on every event.
 */
final class ContractNode implements Receiver {

    /** An event, with the id of the peer or client that it concerns. */
    record Event(String what, long who, Bytes frame) {}

    static final String CONNECTED = "connected";
    static final String DISCONNECTED = "disconnected";
    static final String PEER = "frame of peer";
    static final String BULK = "bulk frame of peer";
    static final String CLIENT = "frame of client";
    static final String CLIENT_CLOSED = "client closed";
    static final String HANDSHAKE_RECEIVED = "handshake from";
    static final String HANDSHAKE_RESPONSE = "handshake response from";
    static final String DECLINED = "rejected by";
    static final String BURST = "end of a burst";
    static final String HELLO = "handshake created for";
    static final String RESPONSE = "response to request";
    static final String REQUEST_FAILED = "failure of request";

    private static final Duration RESEND_AFTER = Duration.ofMillis(200);

    final int id;
    final Transport transport;
    private final Duration timeout;
    private final Thread caller = Thread.currentThread();
    private int port;

    // guarded by this
    private final List<Event> events = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private final Map<String, Thread> inside = new HashMap<>();
    private final Set<Long> admitted = new HashSet<>();
    private long requestCount;
    private boolean closed;

    private volatile IntPredicate admits = node -> true;
    private volatile boolean hasNewHandshake;
    private volatile Bytes declining = Bytes.EMPTY;
    private volatile CountDownLatch stall = new CountDownLatch(0);

    ContractNode(int id, Transport transport, Duration timeout) {
        this.id = id;
        this.transport = transport;
        this.timeout = timeout;
    }

    void start(String bind, int frameBytesMax) throws Exception {
        port = transport.start(bind, frameBytesMax, this);
    }

    int port() {
        return port;
    }

    static Bytes handshakeFrame(int id) {
        return Bytes.utf8("node " + id);
    }

    /** Changes this node's handshake, as a real node does whenever its state changes, and returns the new frame. */
    Bytes changeHandshake() {
        hasNewHandshake = true;
        return currentHandshake();
    }

    private Bytes currentHandshake() {
        return hasNewHandshake ? Bytes.utf8(handshakeFrame(id).toUtf8() + " with a new state") : handshakeFrame(id);
    }

    /** Sets the predicate that decides which nodes are admitted from now on. */
    void admit(IntPredicate nodes) {
        admits = nodes;
    }

    /** Sets the response that rejected nodes receive from now on. The response must satisfy {@link #isDeclining}. */
    void declineWith(Bytes response) {
        declining = response;
    }

    private static boolean isDeclining(Bytes hello) {
        return hello.toUtf8().startsWith("no: ");
    }

    /** Blocks the handler of the next frame until {@link #resume} is called. */
    void stall() {
        stall = new CountDownLatch(1);
    }

    void resume() {
        stall.countDown();
    }

    /** Waits for a condition. The timeout serves only to end a failing test. */
    void await(String rule, BooleanSupplier condition) {
        if (!becomesTrue(condition, timeout)) {
            fail(rule + ": timed out at node " + id + "; " + last());
        }
    }

    /** Waits until {@code onBurstEnd} has been called after the last frame of a kind, of which one has arrived. */
    void awaitBurstEnd(String callback, String kind) {
        await("onBurstEnd: is called after all available frames have been delivered to " + callback, () -> {
            List<Event> seen = events(event -> event.what.equals(kind) || event.what.equals(BURST));
            return seen.get(seen.size() - 1).what.equals(BURST);
        });
    }

    /** Resends until the condition holds, because frames may be lost. */
    void awaitResending(String rule, Runnable resend, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        do {
            resend.run();
            if (becomesTrue(condition, RESEND_AFTER)) {
                return;
            }
        } while (System.nanoTime() < deadline);
        fail(rule + ": timed out at node " + id + " despite resending; " + last());
    }

    private synchronized boolean becomesTrue(BooleanSupplier condition, Duration limit) {
        long deadline = System.nanoTime() + limit.toNanos();
        while (!condition.getAsBoolean()) {
            long left = deadline - System.nanoTime();
            if (left <= 0) {
                return false;
            }
            try {
                wait(Math.min(left / 1_000_000 + 1, 20)); // the condition may depend on other nodes too
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
        return true;
    }

    private synchronized String last() {
        return "last events: " + events.subList(Math.max(0, events.size() - 10), events.size());
    }

    /** Sends a request to an address as a client (id 0), and returns the number under which its outcome is recorded. */
    long sendRequest(String address, Bytes request) {
        long number;
        synchronized (this) {
            number = ++requestCount;
        }
        transport.ask(address, handshakeFrame(0), request, new Transport.Answer() {
            @Override
            public void answered(Bytes frame) {
                outcome(RESPONSE, number, frame);
            }

            @Override
            public void failed(String why) {
                outcome(REQUEST_FAILED, number, Bytes.utf8(why));
            }
        });
        return number;
    }

    private void outcome(String what, long requestId, Bytes frame) {
        enter("request " + requestId);
        event(what, requestId, frame);
        leave("request " + requestId);
    }

    /** Waits until a request fails, and returns the reason. */
    String awaitFailure(String rule, long requestId) {
        await(rule, () -> has(REQUEST_FAILED, requestId));
        return frames(REQUEST_FAILED, requestId).get(0).toUtf8();
    }

    // ---- recorded events

    synchronized List<Event> events(Predicate<Event> which) {
        return events.stream().filter(which).toList();
    }

    synchronized List<Event> events(String what, long who) {
        return events(event -> event.what.equals(what) && event.who == who);
    }

    synchronized int count(String what, long who) {
        return events(what, who).size();
    }

    synchronized boolean has(String what, long who) {
        return count(what, who) > 0;
    }

    List<Bytes> frames(String what, long who) {
        return events(what, who).stream().map(Event::frame).toList();
    }

    /** {@return whether no callback is in progress} */
    synchronized boolean isIdle() {
        return inside.isEmpty();
    }

    synchronized void recordViolation(String rule) {
        violations.add(rule);
    }

    /** Fails if the transport has violated an invariant of the contract. */
    synchronized void assertNoViolations() {
        for (long requestId = 1; requestId <= requestCount; requestId++) {
            assertEquals(
                    1,
                    count(RESPONSE, requestId) + count(REQUEST_FAILED, requestId),
                    "ask: exactly one method of the Answer is called, once, before close returns");
        }
        assertEquals(List.of(), violations, "at node " + id);
    }

    // ---- callbacks from the transport

    private synchronized void enter(String connection) {
        if (closed) {
            violations.add("close: joins every thread of the transport, but a callback ran afterwards: " + connection);
        }
        if (Thread.currentThread() == caller) {
            violations.add("the receiver is called on the transport's own threads, but this callback ran on the"
                    + " caller's thread: " + connection);
        }
        if (inside.put(connection, Thread.currentThread()) != null) {
            violations.add("callbacks for one connection never overlap, but they did for " + connection);
        }
    }

    private synchronized void leave(String connection) {
        inside.remove(connection);
        notifyAll();
    }

    private synchronized void event(String what, long who, Bytes frame) {
        events.add(new Event(what, who, frame));
        notifyAll();
    }

    @Override
    public Bytes hello(int node) {
        event(HELLO, node, Bytes.EMPTY);
        return currentHandshake();
    }

    @Override
    public Verdict onHello(int expectedPeer, String remote, Bytes hello) {
        if (expectedPeer != 0 && isDeclining(hello)) {
            event(DECLINED, expectedPeer, hello);
            return Verdict.refused("node " + id + " was rejected");
        }
        String text = hello.toUtf8();
        if (!text.startsWith("node ")) {
            recordViolation("onHello: receives the other side's first frame, but received " + hello);
            return Verdict.refused("not a handshake");
        }
        if (remote.isEmpty()) {
            recordViolation("onHello: receives the remote address, but it was empty");
        }
        int node = Integer.parseInt(text.split(" ", -1)[1]);
        // The decision precedes the event, because a test that sees the event may change whom this node admits.
        boolean isAdmitted = admits.test(node);
        event(expectedPeer == 0 ? HANDSHAKE_RECEIVED : HANDSHAKE_RESPONSE, node, hello);
        if (expectedPeer != 0 && expectedPeer != node) {
            recordViolation(
                    "onHello: the transport connected to node " + expectedPeer + ", but node " + node + " responded");
        }
        if (!isAdmitted) {
            return Verdict.refused("node " + id + " rejects the connection").withAnswer(declining);
        }
        synchronized (this) {
            admitted.add((long) node);
        }
        return node == 0 ? Verdict.client() : Verdict.peer(node);
    }

    @Override
    public void onPeer(int node, Bytes frame) {
        frame(PEER, node, node, frame);
    }

    @Override
    public void onBulk(int node, Bytes frame) {
        frame(BULK, node, node, frame);
    }

    @Override
    public void onClient(long connection, Bytes frame) {
        if (connection == 0) {
            recordViolation("onClient: a connection id is never 0");
        }
        frame(CLIENT, connection, 0, frame);
    }

    private void frame(String what, long who, long admittedAs, Bytes frame) {
        enter(what + " " + who);
        synchronized (this) {
            if (!admitted.contains(admittedAs)) {
                violations.add("no frame is delivered before both sides are admitted, but a " + what + " " + who
                        + " was delivered");
            }
            if (what.equals(CLIENT) && has(CLIENT_CLOSED, who)) {
                violations.add("onClientClosed: the connection is closed and its id is never reused, but a frame"
                        + " arrived on it");
            }
        }
        event(what, who, frame);
        try {
            stall.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        leave(what + " " + who);
    }

    @Override
    public void onBurstEnd() {
        event(BURST, 0, Bytes.EMPTY);
    }

    @Override
    public void onClientClosed(long connection) {
        enter(CLIENT_CLOSED + " " + connection);
        event(CLIENT_CLOSED, connection, Bytes.EMPTY);
        leave(CLIENT_CLOSED + " " + connection);
    }

    @Override
    public void onPeerConnected(int node) {
        enter("link to " + node);
        if (count(CONNECTED, node) > count(DISCONNECTED, node)) {
            recordViolation("onPeerConnected: called for node " + node + ", which was already connected");
        }
        event(CONNECTED, node, Bytes.EMPTY);
        leave("link to " + node);
    }

    @Override
    public void onPeerDisconnected(int node) {
        enter("link to " + node);
        if (count(CONNECTED, node) <= count(DISCONNECTED, node)) {
            recordViolation("onPeerDisconnected: called for node " + node + ", which was not connected");
        }
        event(DISCONNECTED, node, Bytes.EMPTY);
        leave("link to " + node);
    }

    void close() {
        resume();
        transport.close();
        synchronized (this) {
            closed = true;
        }
    }
}
