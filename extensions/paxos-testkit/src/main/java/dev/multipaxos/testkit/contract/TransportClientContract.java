package dev.multipaxos.testkit.contract;

import static dev.multipaxos.testkit.contract.ContractNode.CLIENT;
import static dev.multipaxos.testkit.contract.ContractNode.CLIENT_CLOSED;
import static dev.multipaxos.testkit.contract.ContractNode.HANDSHAKE_RECEIVED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.contract.ContractNode.Event;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Holds the overridable settings and the client tests that {@link TransportContract} inherits. To test a transport,
 * extend {@code TransportContract}, not this class.
 */
@Timeout(120)
public abstract class TransportClientContract {

    /**
     * The maximum number of bytes that a transport may queue for a peer or client that does not read. The tests treat a
     * longer queue as unbounded memory use.
     */
    static final long QUEUED_BYTES_MAX = 256L << 20;

    private final List<ContractNode> nodes = new ArrayList<>();
    private final List<TransportClient> clients = new ArrayList<>();

    TransportClientContract() {}

    // ---- for subclasses

    /**
     * Creates a transport.
     *
     * @param node the id of the node that will use it
     * @return an unstarted transport that can reach the other transports created in the same test
     * @throws Exception if it cannot be created
     */
    protected abstract Transport newTransport(int node) throws Exception;

    /**
     * Returns the address to listen on.
     *
     * @param port the port, or 0 for any free one
     * @return the address to pass to {@link Transport#start}
     */
    protected String bind(int port) {
        return "127.0.0.1:" + port;
    }

    /**
     * Returns the address at which a node can be reached.
     *
     * @param port the port returned by the node's {@link Transport#start}
     * @return the address to pass to {@link Transport#connect}
     */
    protected String address(int port) {
        return "127.0.0.1:" + port;
    }

    /**
     * Returns the size of the largest frame in these tests. The default is 1 MiB.
     *
     * @return the size in bytes, from 64 KiB to 16 MiB
     */
    protected int frameBytesMax() {
        return 1 << 20;
    }

    /**
     * Returns the timeout for expected events. The default is 20 s. Only a failing test waits that long. The
     * transport's handshake timeout must be shorter than four times this value.
     *
     * @return the timeout
     */
    protected Duration patience() {
        return Duration.ofSeconds(20);
    }

    /**
     * Returns whether a thread may keep running after the transport is closed. Override this method for a thread that
     * starts together with the transport but does not belong to it, such as a process-wide thread of a library.
     *
     * @param thread a thread that exists after {@link Transport#close} and did not exist before {@link Transport#start}
     * @return whether the thread may outlive the transport; false by default
     */
    protected boolean mayOutliveClose(Thread thread) {
        return false;
    }

    /**
     * Connects a client. Unless this method is overridden, the client tests are reported as aborted.
     *
     * @param port the port returned by the node's {@link Transport#start}
     * @param hello the first frame from the client
     * @param frames a callback that receives every frame from the node except the node's handshake frame. The callback
     *     may be called on any thread. While the callback blocks, the client stops reading.
     * @return the connection, which the node has not admitted yet. The client need not detect that the node has
     *     rejected it.
     * @throws Exception if the client cannot connect
     */
    protected TransportClient dialAsClient(int port, Bytes hello, Consumer<Bytes> frames) throws Exception {
        return Assumptions.abort("client tests are skipped because dialAsClient is not overridden");
    }

    /**
     * Returns whether the transport overrides {@link Transport#disconnect}. If this method returns false, the tests of
     * {@code disconnect} are reported as aborted.
     *
     * @return whether disconnecting is supported; false by default
     */
    protected boolean canDisconnect() {
        return false;
    }

    /**
     * Returns whether the transport overrides {@link Transport#ask}. If this method returns false, the tests of {@code
     * ask} are reported as aborted.
     *
     * @return whether one-shot requests are supported; false by default
     */
    protected boolean canAsk() {
        return false;
    }

    // ---- setup

    final ContractNode made(int id) throws Exception {
        ContractNode node = new ContractNode(id, newTransport(id), patience());
        nodes.add(node);
        return node;
    }

    final ContractNode started(int id) throws Exception {
        return started(id, 0, frameBytesMax());
    }

    final ContractNode started(int id, int port, int bytesMax) throws Exception {
        ContractNode node = made(id);
        node.start(bind(port), bytesMax);
        return node;
    }

    /** Connects a client and waits until the node has checked the client's handshake. */
    private TransportClient client(ContractNode node, Consumer<Bytes> frames) throws Exception {
        int before = node.count(HANDSHAKE_RECEIVED, 0);
        TransportClient client = dialAsClient(node.port(), ContractNode.handshakeFrame(0), frames);
        clients.add(client);
        node.await("onHello: is called with a client's first frame", () -> node.count(HANDSHAKE_RECEIVED, 0) > before);
        return client;
    }

    /** Returns the id of the connection on which the given frame arrived. */
    static long connectionOf(ContractNode node, Bytes frame) {
        node.await(
                "onClient: receives a frame from an admitted client",
                () -> !find(node, frame).isEmpty());
        return find(node, frame).get(0).who();
    }

    private static List<Event> find(ContractNode node, Bytes frame) {
        return node.events(event -> event.what().equals(CLIENT) && event.frame().equals(frame));
    }

    @AfterEach
    void close_all_clients_and_nodes() throws Exception {
        for (TransportClient client : clients) {
            client.close();
        }
        nodes.forEach(ContractNode::close);
        nodes.forEach(ContractNode::assertNoViolations);
    }

    // ---- clients

    @Test
    void a_client_sends_frames_and_receives_responses() throws Exception {
        ContractNode node = started(1);
        BlockingQueue<Bytes> responses = new LinkedBlockingQueue<>();
        TransportClient client = client(node, responses::add);
        List<Bytes> requests = IntStream.range(0, 50)
                .mapToObj(i -> StoredRecord.of(1, i, 1 + i * i).body())
                .toList();
        for (Bytes request : requests) {
            client.send(request);
        }
        long connection = connectionOf(node, requests.get(0));
        node.await("onClient: receives every frame from a client", () -> node.count(CLIENT, connection) == 50);
        assertEquals(requests, node.frames(CLIENT, connection), "onClient: frames arrive unchanged and in order");

        Bytes largest = StoredRecord.of(1, 99, frameBytesMax()).body();
        assertTrue(node.transport.sendToClient(connection, Bytes.utf8("head, "), Bytes.utf8("body")));
        assertTrue(node.transport.sendToClient(
                connection, largest.slice(0, 10), largest.slice(10, largest.length() - 10)));
        node.transport.flush();
        String rule = "sendToClient: the client receives the concatenation of head and body";
        assertEquals(Bytes.utf8("head, body"), responses.poll(patience().toMillis(), TimeUnit.MILLISECONDS), rule);
        assertEquals(largest, responses.poll(patience().toMillis(), TimeUnit.MILLISECONDS), rule);
    }

    @Test
    void the_end_of_a_burst_is_reported_after_a_clients_frames() throws Exception {
        ContractNode node = started(1);
        client(node, frame -> {}).send(Bytes.utf8("hello"));
        connectionOf(node, Bytes.utf8("hello"));
        node.awaitBurstEnd("onClient", CLIENT);
    }

    @Test
    void each_client_receives_its_own_responses_and_connection_ids_are_unique() throws Exception {
        ContractNode node = started(1);
        List<Long> names = new ArrayList<>();
        List<BlockingQueue<Bytes>> responses = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            BlockingQueue<Bytes> queue = new LinkedBlockingQueue<>();
            responses.add(queue);
            client(node, queue::add).send(Bytes.utf8("I am " + i));
            names.add(connectionOf(node, Bytes.utf8("I am " + i)));
        }
        assertEquals(5, names.stream().distinct().count(), "onClient: connection ids are unique: " + names);
        for (int i = 4; i >= 0; i--) {
            assertTrue(node.transport.sendToClient(names.get(i), Bytes.EMPTY, Bytes.utf8("you are " + i)));
        }
        node.transport.flush();
        for (int i = 0; i < 5; i++) {
            Bytes response = responses.get(i).poll(patience().toMillis(), TimeUnit.MILLISECONDS);
            assertEquals(Bytes.utf8("you are " + i), response, "sendToClient: queues a frame for this client");
        }
        assertTrue(
                responses.stream().allMatch(BlockingQueue::isEmpty),
                "sendToClient: sends the frame to no other client");
    }

    @Test
    void close_client_delivers_the_queued_frames_first() throws Exception {
        ContractNode node = started(1);
        BlockingQueue<Bytes> responses = new LinkedBlockingQueue<>();
        client(node, responses::add).send(Bytes.utf8("hello"));
        long connection = connectionOf(node, Bytes.utf8("hello"));
        for (int i = 0; i < 100; i++) {
            node.transport.sendToClient(connection, Bytes.EMPTY, Bytes.utf8("last word " + i));
        }
        node.transport.closeClient(connection);
        node.transport.flush();

        node.await("closeClient: closes a client's connection", () -> node.has(CLIENT_CLOSED, connection));
        for (int i = 0; i < 100; i++) {
            Bytes response = responses.poll(patience().toMillis(), TimeUnit.MILLISECONDS);
            assertEquals(Bytes.utf8("last word " + i), response, "closeClient: delivers the queued frames first");
        }
        node.transport.closeClient(connection);
        assertFalse(
                node.transport.sendToClient(connection, Bytes.EMPTY, Bytes.EMPTY),
                "sendToClient: returns false if the connection is closed");
        client(node, frame -> {}).send(Bytes.utf8("another"));
        assertNotEquals(
                connection, connectionOf(node, Bytes.utf8("another")), "onClient: a connection id is never reused");
        assertEquals(1, node.count(CLIENT_CLOSED, connection), "onClientClosed: is called once");
    }

    @Test
    void a_client_disconnect_is_reported() throws Exception {
        ContractNode node = started(1);
        TransportClient client = client(node, frame -> {});
        client.send(Bytes.utf8("hello"));
        long connection = connectionOf(node, Bytes.utf8("hello"));
        client.close();
        node.await(
                "onClientClosed: is called when a client closes its connection",
                () -> node.has(CLIENT_CLOSED, connection));
        assertFalse(
                node.transport.sendToClient(connection, Bytes.EMPTY, Bytes.EMPTY),
                "sendToClient: returns false if the connection is closed");
    }

    @Test
    void frames_from_a_rejected_client_are_not_delivered() throws Exception {
        ContractNode node = started(1);
        node.admit(who -> false);
        try (TransportClient refused = client(node, frame -> {})) {
            refused.send(Bytes.utf8("let me in"));
        } catch (IOException e) {
            // The client may notice that it was rejected.
        }
        node.admit(who -> true);
        client(node, frame -> {}).send(Bytes.utf8("and me?"));
        connectionOf(node, Bytes.utf8("and me?"));
        assertEquals(
                List.of(),
                find(node, Bytes.utf8("let me in")),
                "onHello: no other frame is delivered before both sides are admitted");
    }

    @Test
    void a_client_that_does_not_read_is_disconnected_without_blocking_the_sender() throws Exception {
        ContractNode node = started(1);
        CountDownLatch reads = new CountDownLatch(1);
        client(node, frame -> {
                    try {
                        reads.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                })
                .send(Bytes.utf8("hello"));
        long connection = connectionOf(node, Bytes.utf8("hello"));
        try {
            offerUntilRefused(
                    "sendToClient: closes the connection if its queue is full",
                    node,
                    body -> node.transport.sendToClient(connection, Bytes.EMPTY, body));
        } finally {
            reads.countDown();
        }
        node.await(
                "onClientClosed: is called for a client whose queue is full",
                () -> node.has(CLIENT_CLOSED, connection));
    }

    /** A send operation that returns whether the frame was queued. */
    interface Offer {
        boolean send(Bytes body);
    }

    /**
     * Sends from a separate thread to a receiver that does not read. No send may block, and the transport must
     * eventually refuse a frame.
     */
    final void offerUntilRefused(String rule, ContractNode from, Offer offer) throws InterruptedException {
        Bytes body = Bytes.wrap(new byte[64 * 1024]);
        long framesMax = QUEUED_BYTES_MAX / body.length();
        long[] sent = new long[1];
        Thread sender = new Thread(
                () -> {
                    while (sent[0] < framesMax && offer.send(body)) {
                        sent[0]++;
                        from.transport.flush();
                    }
                    from.transport.flush();
                },
                "contract-sender");
        sender.setDaemon(true);
        sender.start();
        sender.join(patience().toMillis());
        assertFalse(sender.isAlive(), "send, sendToClient and flush never block");
        assertTrue(sent[0] < framesMax, rule + ", but " + framesMax + " frames of 64 KiB were accepted");
    }
}
