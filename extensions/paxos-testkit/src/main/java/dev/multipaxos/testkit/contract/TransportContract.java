package dev.multipaxos.testkit.contract;

import static dev.multipaxos.testkit.contract.ContractNode.BULK;
import static dev.multipaxos.testkit.contract.ContractNode.CLIENT;
import static dev.multipaxos.testkit.contract.ContractNode.CLIENT_CLOSED;
import static dev.multipaxos.testkit.contract.ContractNode.CONNECTED;
import static dev.multipaxos.testkit.contract.ContractNode.DISCONNECTED;
import static dev.multipaxos.testkit.contract.ContractNode.HANDSHAKE_RECEIVED;
import static dev.multipaxos.testkit.contract.ContractNode.HELLO;
import static dev.multipaxos.testkit.contract.ContractNode.PEER;
import static dev.multipaxos.testkit.contract.ContractNode.RESPONSE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the guarantees of {@link Transport} with several nodes in one process. The superclass {@link
 * TransportClientContract} contains the client tests and the methods that you can override. To verify your own
 * transport, extend {@code TransportContract}:
 *
 * <pre>{@code
 * class MyTransportTest extends TransportContract {
 *     @Override
 *     protected Transport newTransport(int node) {
 *         return new MyTransport();
 *     }
 * }
 * }</pre>
 *
 * <p>A transport may lose frames, so the tests resend a frame until it arrives. If your transport reconnects with a
 * long backoff, configure it for these tests so that it reconnects within a second or two. Each failure message begins
 * with the rule that the transport violated.
 */
@Timeout(120)
public abstract class TransportContract extends TransportHandshakeContract {

    /** Creates the test suite. */
    protected TransportContract() {}

    // ---- frames

    @Test
    void frames_of_every_size_arrive_intact() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        connectAll(one, two);
        Set<Bytes> sent = new HashSet<>();
        int slot = 0;
        for (int bytes : new int[] {0, 1, 2, 3, 127, 128, 255, 256, 4_096, 65_535, 65_536, frameBytesMax()}) {
            StoredRecord payload = StoredRecord.of(1, ++slot, bytes);
            sent.add(payload.body());
            deliver(
                    "onPeer: receives the concatenation of head and body; " + bytes + " bytes",
                    one,
                    two,
                    payload.inLargerArray(0, bytes));
        }
        assertTrue(
                sent.containsAll(two.frames(PEER, 1)),
                "a frame arrives intact or not at all, and the receiver may retain it");
        assertEquals(List.of(), one.frames(PEER, 2), "send: delivers only to the target node");
    }

    @Test
    void frames_arrive_in_order_at_their_target_node() throws Exception {
        ContractNode[] nodes = {started(1), started(2), started(3)};
        connectAll(nodes);
        int[] next = {0};
        Runnable burst = () -> {
            for (int i = 0; i < 500; i++) {
                int number = ++next[0];
                for (ContractNode from : nodes) {
                    for (ContractNode to : nodes) {
                        if (from != to) {
                            from.transport.send(to.id, Bytes.EMPTY, numbered(from.id, to.id, number));
                        }
                    }
                }
            }
            for (ContractNode node : nodes) {
                node.transport.flush();
            }
        };
        burst.run();
        for (ContractNode to : nodes) {
            for (ContractNode from : nodes) {
                if (from != to) {
                    String rule = "flush: sends all queued frames, to every node";
                    to.awaitResending(rule, burst, () -> to.count(PEER, from.id) >= 500);
                    assertAscending(from, to);
                }
            }
        }
    }

    private static Bytes numbered(int from, int to, int number) {
        return Bytes.utf8(from + " to " + to + ": " + number);
    }

    private static void assertAscending(ContractNode from, ContractNode to) {
        int last = 0;
        boolean lasted = from.count(CONNECTED, to.id) == 1 && to.count(CONNECTED, from.id) == 1;
        Set<Integer> seen = new HashSet<>();
        for (Bytes frame : to.frames(PEER, from.id)) {
            String text = frame.toUtf8();
            String mark = from.id + " to " + to.id + ": ";
            assertTrue(
                    text.startsWith(mark),
                    "send: a frame is delivered to its target with the correct sender id, but node " + to.id
                            + " received from node " + from.id + " the frame '" + text + "'");
            int number = Integer.parseInt(text.substring(mark.length()));
            assertTrue(seen.add(number), "send: a frame arrives once, or not at all: '" + text + "' arrived twice");
            assertTrue(
                    !lasted || number > last,
                    "frames keep their order within one connection: '" + text + "' arrived after " + last);
            last = number;
        }
    }

    @Test
    void the_end_of_a_burst_is_reported_after_its_frames() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        connectAll(one, two);
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("frame"));
        two.awaitBurstEnd("onPeer", PEER);
    }

    @Test
    void a_frame_over_the_limit_is_not_sent() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        connectAll(one, two);
        boolean queued;
        try {
            queued = one.transport.send(2, Bytes.wrap(new byte[frameBytesMax()]), Bytes.wrap(new byte[1]));
            one.transport.flush();
        } catch (IllegalArgumentException e) {
            queued = false; // Throwing is allowed, and preferred.
        }
        assertFalse(queued, "start: frameBytesMax is the largest frame that is sent");
        deliver("send: works after an oversized frame was rejected", one, two, Bytes.utf8("next"));
        assertEquals(Set.of(Bytes.utf8("next")), receivedFrames(one, two), "start: frameBytesMax is the largest frame");
    }

    @Test
    void a_frame_over_the_receivers_limit_is_not_accepted() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2, 0, 1_024);
        connectAll(one, two);
        Bytes large = Bytes.wrap(new byte[2_000]);
        for (int i = 0; i < 3; i++) {
            send(one, two, large);
        }
        deliver("connect: reconnects after a lost connection", one, two, Bytes.utf8("next"));
        assertFalse(two.frames(PEER, 1).contains(large), "start: frameBytesMax is the largest frame that is accepted");
    }

    @Test
    void the_queue_for_a_stalled_node_is_bounded_and_does_not_block_other_nodes() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        ContractNode three = started(3);
        connectAll(one, two, three);
        two.stall();
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("wait"));
        try {
            offerUntilRefused(
                    "send: returns false if the queue is full", one, body -> one.transport.send(2, Bytes.EMPTY, body));
            deliver("send: reaches one node while another is stalled", one, three, Bytes.utf8("still here"));
        } finally {
            two.resume();
        }
        deliver("send: works again after the queue was full", one, two, Bytes.utf8("and on"));
    }

    // ---- bulk

    private static boolean sendBulk(ContractNode from, ContractNode to, Bytes frame) {
        int cut = frame.length() / 3;
        return from.transport.sendBulk(to.id, frame.slice(0, cut), frame.slice(cut, frame.length() - cut));
    }

    /** Sends a bulk frame repeatedly until it has arrived. */
    private static void deliverBulk(String rule, ContractNode from, ContractNode to, Bytes frame) {
        to.awaitResending(
                rule,
                () -> sendBulk(from, to, frame),
                () -> to.frames(BULK, from.id).contains(frame));
    }

    @Test
    void bulk_frames_of_every_size_arrive_intact() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        connectAll(one, two);
        Set<Bytes> sent = new HashSet<>();
        int slot = 0;
        for (int bytes : new int[] {0, 1, 2, 255, 4_096, 65_536, frameBytesMax()}) {
            StoredRecord payload = StoredRecord.of(1, ++slot, bytes);
            sent.add(payload.body());
            deliverBulk(
                    "onBulk: receives the concatenation of head and body; " + bytes + " bytes",
                    one,
                    two,
                    payload.inLargerArray(0, bytes));
        }
        assertTrue(
                sent.containsAll(two.frames(BULK, 1)),
                "a frame arrives intact or not at all, and the receiver may retain it");
        assertEquals(List.of(), two.frames(PEER, 1), "sendBulk: delivers to onBulk and never to onPeer");
        assertEquals(List.of(), one.frames(BULK, 2), "sendBulk: delivers only to the target node");
    }

    @Test
    void the_end_of_a_burst_is_reported_after_its_bulk_frames() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        connectAll(one, two);
        deliverBulk("onBulk: receives a frame from an admitted node", one, two, Bytes.utf8("frame"));
        two.awaitBurstEnd("onBulk", BULK);
    }

    @Test
    void bulk_frames_arrive_in_order_without_duplicates() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        connectAll(one, two);
        deliverBulk("sendBulk: needs no flush", one, two, Bytes.utf8("0"));
        int[] next = {0};
        two.awaitResending(
                "sendBulk: accepts frames again once the queue has drained",
                () -> {
                    while (next[0] < 500 && one.transport.sendBulk(2, Bytes.EMPTY, Bytes.utf8("" + (next[0] + 1)))) {
                        next[0]++;
                    }
                },
                () -> two.frames(BULK, 1).contains(Bytes.utf8("500")));
        int last = 0;
        for (Bytes frame : two.frames(BULK, 1)) {
            int number = Integer.parseInt(frame.toUtf8());
            assertTrue(
                    number == 0 || number > last,
                    "bulk frames keep their order, but " + number + " arrived after " + last);
            last = number;
        }
        String rule = "sendBulk: opening or closing a bulk connection is not reported to the receiver";
        assertEquals(1, one.count(CONNECTED, 2), rule);
        assertEquals(0, one.count(DISCONNECTED, 2), rule);
        assertEquals(0, two.count(DISCONNECTED, 1), rule);
    }

    @Test
    void a_full_bulk_queue_does_not_block_other_frames() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        connectAll(one, two);
        // This frame is larger than the 64 KiB bulk frames below, so it would not fit into a queue that those frames
        // have filled.
        Bytes passes = Bytes.wrap(new byte[80 * 1024]);
        two.stall();
        deliverBulk("onBulk: receives a frame from an admitted node", one, two, Bytes.utf8("first"));
        try {
            offerUntilRefused(
                    "sendBulk: returns false if the bulk queue is full",
                    one,
                    body -> one.transport.sendBulk(2, Bytes.EMPTY, body));
            assertTrue(send(one, two, passes), "send: does not wait for bulk frames or share their queue limit");
        } finally {
            two.resume();
        }
        two.await(
                "send: a frame arrives despite queued bulk frames",
                () -> two.frames(PEER, 1).contains(passes));
        deliverBulk("sendBulk: works again after the queue was full", one, two, Bytes.utf8("and on"));
    }

    @Test
    void bulk_frames_are_sent_only_to_connected_nodes() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        assertFalse(sendBulk(one, two, Bytes.utf8("early")), "sendBulk: returns false if the node is not connected");
        connectAll(one, two);
        deliverBulk("onBulk: receives a frame from an admitted node", one, two, Bytes.utf8("first life"));
        two.close();
        one.await("onPeerDisconnected: is called when a node becomes unreachable", () -> one.has(DISCONNECTED, 2));
        one.await(
                "sendBulk: returns false if the node is not connected",
                () -> !sendBulk(one, two, Bytes.utf8("to nobody")));

        ContractNode again = started(2, two.port(), frameBytesMax());
        deliverBulk("sendBulk: reaches a restarted node", one, again, Bytes.utf8("second life"));
        one.close();
        boolean taken;
        try {
            taken = sendBulk(one, again, Bytes.utf8("after"));
        } catch (IllegalStateException e) {
            taken = false;
        }
        assertFalse(taken, "close: closes every connection, so later frames are rejected");
    }

    // ---- nodes that restart

    @Test
    void the_transport_reconnects_to_a_restarted_node() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        ContractNode three = started(3);
        connectAll(one, two, three);
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("first life"));
        two.close();
        one.await("onPeerDisconnected: is called when a node becomes unreachable", () -> one.has(DISCONNECTED, 2));
        assertFalse(send(one, two, Bytes.utf8("to nobody")), "send: returns false if the node is not connected");
        deliver("send: reaches one node while another is down", one, three, Bytes.utf8("two is away"));

        ContractNode again = started(2, two.port(), frameBytesMax());
        one.await("connect: reconnects after a lost connection", () -> one.count(CONNECTED, 2) >= 2);
        deliver("send: reaches a restarted node", one, again, Bytes.utf8("second life"));
        assertEquals(
                Set.of(Bytes.utf8("second life")),
                receivedFrames(one, again),
                "send: a frame that was dropped, or received before the restart, does not arrive later");
    }

    // ---- nodes that are disconnected

    private void assumeCanDisconnect() {
        assumeTrue(canDisconnect(), "canDisconnect is not overridden");
    }

    @Test
    void disconnect_stops_reconnecting_but_allows_inbound_frames() throws Exception {
        assumeCanDisconnect();
        ContractNode one = started(1);
        ContractNode two = started(2);
        connect(one, two);
        connect(two, one);
        two.await("connect: establishes a connection to the node", () -> two.has(CONNECTED, 1));
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("before"));

        one.transport.disconnect(2);
        one.await("disconnect: onPeerDisconnected follows if the node was connected", () -> one.has(DISCONNECTED, 2));
        assertFalse(send(one, two, Bytes.utf8("after")), "disconnect: the node is not connected any more");
        deliver("disconnect: keeps the inbound connection from that node", two, one, Bytes.utf8("still here"));

        int handshakes = one.count(HELLO, 2);
        two.close();
        ContractNode again = started(2, two.port(), frameBytesMax());
        connect(again, one);
        deliver("disconnect: the other side may connect again", again, one, Bytes.utf8("here again"));
        assertEquals(handshakes, one.count(HELLO, 2), "disconnect: the transport does not reconnect to the node");
    }

    @Test
    void connect_after_disconnect_starts_a_new_connection() throws Exception {
        assumeCanDisconnect();
        ContractNode one = started(1);
        ContractNode two = started(2);
        for (int time = 1; time <= 5; time++) {
            int times = time;
            connect(one, two);
            one.await("connect: starts a new connection after a disconnect", () -> one.count(CONNECTED, 2) == times);
            deliver("send: reaches a node after disconnect and connect", one, two, Bytes.utf8("hello " + time));
            // The callbacks of the next connection may overlap with this one's, which the node would report.
            two.await("onPeer: returns", two::isIdle);
            one.transport.send(2, Bytes.EMPTY, Bytes.utf8("queued " + time));
            one.transport.disconnect(2);
            one.transport.flush();
        }
        one.await("disconnect: onPeerDisconnected follows each time", () -> one.count(DISCONNECTED, 2) == 5);
        connect(one, two);
        deliver("send: reaches a node after disconnect and connect", one, two, Bytes.utf8("the end"));
        assertTrue(
                two.frames(PEER, 1).stream().noneMatch(frame -> frame.toUtf8().startsWith("queued")),
                "disconnect: drops the frames queued for the node");
    }

    @Test
    void disconnect_accepts_an_unreachable_or_unknown_node() throws Exception {
        assumeCanDisconnect();
        ContractNode one = started(1);
        ContractNode two = started(2);
        ContractNode three = started(3);
        two.close();
        connect(one, two);
        one.transport.disconnect(2);
        one.transport.disconnect(3);
        connect(one, three);
        deliver("send: reaches one node after another was disconnected", one, three, Bytes.utf8("hello"));
        assertFalse(
                one.has(DISCONNECTED, 2), "disconnect: onPeerDisconnected is called only if the node was connected");
    }

    // ---- one-shot requests

    private void assumeCanAsk() {
        assumeTrue(canAsk(), "canAsk is not overridden");
    }

    @Test
    void a_request_to_an_unknown_node_receives_a_response() throws Exception {
        assumeCanAsk();
        ContractNode one = started(1);
        ContractNode two = started(2);
        for (int bytes : new int[] {0, 1, 1_000, frameBytesMax()}) {
            Bytes text = StoredRecord.of(1, bytes, bytes).body();
            long request = one.sendRequest(address(two.port()), text);
            long connection = connectionOf(two, text);
            int cut = bytes / 3;
            two.transport.sendToClient(connection, text.slice(0, cut), text.slice(cut, bytes - cut));
            two.transport.sendToClient(connection, Bytes.EMPTY, Bytes.utf8("and another thing"));
            two.transport.flush();
            one.await("ask: delivers the first response frame", () -> one.has(RESPONSE, request));
            assertEquals(text, one.frames(RESPONSE, request).get(0), "ask: delivers the response unchanged");
            two.await("ask: closes the connection", () -> two.has(CLIENT_CLOSED, connection));
        }
        assertEquals(
                ContractNode.handshakeFrame(0),
                two.frames(HANDSHAKE_RECEIVED, 0).get(0),
                "ask: sends the given handshake");
        assertFalse(one.has(CONNECTED, 2), "ask: does not establish a peer connection");
    }

    @Test
    void the_end_of_a_burst_is_reported_after_a_request() throws Exception {
        assumeCanAsk();
        ContractNode one = started(1);
        ContractNode two = started(2);
        one.sendRequest(address(two.port()), Bytes.utf8("request"));
        connectionOf(two, Bytes.utf8("request"));
        two.awaitBurstEnd("onClient", CLIENT);
    }

    @Test
    void a_rejection_is_reported_to_the_requester() throws Exception {
        assumeCanAsk();
        ContractNode one = started(1);
        ContractNode two = started(2);
        two.admit(node -> false);
        String why = one.awaitFailure(
                "Answer.failed: is called if the other side rejects the handshake",
                one.sendRequest(address(two.port()), Bytes.utf8("who is there?")));
        assertTrue(
                why.contains("node 2 rejects the connection"),
                "Answer.failed: includes the reason for the rejection: " + why);
        assertTrue(why.contains(address(two.port())), "Answer.failed: includes the address: " + why);
        assertFalse(
                two.events(event -> event.what().equals(CLIENT)).iterator().hasNext(),
                "ask: the request is not delivered unless the handshake is accepted");
    }

    @Test
    void a_request_fails_if_no_node_is_listening() throws Exception {
        assumeCanAsk();
        ContractNode one = started(1);
        ContractNode two = started(2);
        two.close();
        one.awaitFailure(
                "Answer.failed: is called if no node is listening",
                one.sendRequest(address(two.port()), Bytes.utf8("is anybody there?")));
    }

    @Test
    void a_request_fails_if_the_other_side_closes_the_connection() throws Exception {
        assumeCanAsk();
        ContractNode one = started(1);
        ContractNode two = started(2);
        long first = one.sendRequest(address(two.port()), Bytes.utf8("first"));
        two.transport.closeClient(connectionOf(two, Bytes.utf8("first")));
        one.awaitFailure("Answer.failed: is called if the connection is closed without a response", first);
        long second = one.sendRequest(address(two.port()), Bytes.utf8("second"));
        connectionOf(two, Bytes.utf8("second"));
        two.close();
        one.awaitFailure("Answer.failed: is called if the other side stops without responding", second);
    }

    @Test
    void pending_requests_fail_when_the_transport_is_closed() throws Exception {
        assumeCanAsk();
        ContractNode one = started(1);
        ContractNode two = started(2);
        one.sendRequest(address(two.port()), Bytes.utf8("never answered"));
        connectionOf(two, Bytes.utf8("never answered"));
        one.sendRequest(address(two.port()), Bytes.utf8("hardly asked"));
        one.close();
        one.assertNoViolations();
    }

    // ---- closing

    @Test
    void a_closed_transport_sends_no_frames() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        connectAll(one, two);
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("before"));
        one.close();
        boolean queued;
        try {
            queued = send(one, two, Bytes.utf8("after"));
        } catch (IllegalStateException e) {
            queued = false;
        }
        assertFalse(queued, "close: closes every connection, so later frames are dropped");
        two.await("close: closes every connection", () -> two.has(DISCONNECTED, 1));
        one.close();
        assertFalse(two.frames(PEER, 1).contains(Bytes.utf8("after")), "close: no frame is sent afterwards");
    }

    @Test
    void a_closed_transport_leaves_no_thread_and_no_port() throws Exception {
        made(9).close();
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        ContractNode one = started(1);
        ContractNode two = started(2);
        connectAll(one, two);
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("one"));
        deliver("onPeer: receives a frame from an admitted node", two, one, Bytes.utf8("two"));
        one.close();
        two.close();

        assertNoNewThreads(before, "close: joins every thread of the transport");
        ContractNode again = started(1, one.port(), frameBytesMax());
        assertEquals(one.port(), again.port(), "close: the address can be bound again");
    }
}
