package dev.multipaxos.testkit.contract;

import static dev.multipaxos.testkit.contract.ContractNode.CONNECTED;
import static dev.multipaxos.testkit.contract.ContractNode.DECLINED;
import static dev.multipaxos.testkit.contract.ContractNode.HANDSHAKE_RECEIVED;
import static dev.multipaxos.testkit.contract.ContractNode.HANDSHAKE_RESPONSE;
import static dev.multipaxos.testkit.contract.ContractNode.HELLO;
import static dev.multipaxos.testkit.contract.ContractNode.PEER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The tests of startup and of the handshake that {@link TransportContract} inherits. */
abstract class TransportHandshakeContract extends TransportClientContract {

    // ---- setup

    final void connect(ContractNode from, ContractNode to) {
        from.transport.connect(to.id, address(to.port()));
    }

    static boolean send(ContractNode from, ContractNode to, Bytes frame) {
        int cut = frame.length() / 3;
        boolean queued = from.transport.send(to.id, frame.slice(0, cut), frame.slice(cut, frame.length() - cut));
        from.transport.flush();
        return queued;
    }

    /** Sends a frame repeatedly until it has arrived. */
    static void deliver(String rule, ContractNode from, ContractNode to, Bytes frame) {
        to.awaitResending(
                rule,
                () -> send(from, to, frame),
                () -> to.frames(PEER, from.id).contains(frame));
    }

    /** Connects every node to every other node. */
    final void connectAll(ContractNode... nodes) {
        for (ContractNode from : nodes) {
            for (ContractNode to : nodes) {
                if (from != to) {
                    connect(from, to);
                }
            }
        }
        for (ContractNode from : nodes) {
            for (ContractNode to : nodes) {
                if (from != to) {
                    from.await("connect: establishes a connection to the node", () -> from.has(CONNECTED, to.id));
                }
            }
        }
    }

    /**
     * Returns the received frames as a set. The tests resend a frame that is slow to arrive, so a frame may have
     * arrived more than once.
     */
    static Set<Bytes> receivedFrames(ContractNode from, ContractNode to) {
        return new HashSet<>(to.frames(PEER, from.id));
    }

    final void assertNoNewThreads(Set<Thread> before, String rule) {
        List<String> left = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread) && thread.isAlive() && !mayOutliveClose(thread))
                .map(Thread::getName)
                .toList();
        assertEquals(List.of(), left, rule);
    }

    // ---- startup and handshake

    @Test
    void start_listens_but_does_not_connect() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        assertTrue(one.port() > 0 && two.port() > 0, "start: returns the listening port");
        connect(two, one);
        two.await("connect: establishes a connection to the node", () -> two.has(CONNECTED, 1));
        assertEquals(
                List.of(),
                one.events(event -> event.what().equals(HELLO) && event.who() != 0),
                "start: opens no outbound connection");
    }

    @Test
    void start_fails_if_the_address_is_in_use() throws Exception {
        ContractNode one = started(1);
        ContractNode second = made(1);
        IOException refusal = assertThrows(
                IOException.class,
                () -> second.start(bind(one.port()), frameBytesMax()),
                "start: throws if the address cannot be bound");
        assertTrue(
                String.valueOf(refusal.getMessage()).contains(String.valueOf(one.port())),
                "start: the message names the address: " + refusal);
    }

    @Test
    void a_failed_start_leaks_no_threads_and_does_not_disturb_a_running_transport() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        connectAll(one, two);
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("before"));
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        ContractNode duplicate = made(1);

        assertThrows(
                Exception.class,
                () -> one.transport.start(bind(one.port()), frameBytesMax(), duplicate),
                "start: throws if the transport was started before");
        assertThrows(
                IOException.class,
                () -> duplicate.start(bind(one.port()), frameBytesMax()),
                "start: throws if the address cannot be bound");

        assertNoNewThreads(before, "start: releases all its resources if it throws");
        String rule = "start: a failed start does not disturb the running transport";
        deliver(rule, one, two, Bytes.utf8("after"));
        deliver(rule, two, one, Bytes.utf8("to whom it was for"));
    }

    @Test
    void both_sides_send_and_check_a_handshake() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        assertFalse(
                send(one, two, Bytes.utf8("early")),
                "send: returns false if the frame is dropped, for example before connect");
        connect(one, two);
        one.await("onPeerConnected: is called when a node becomes reachable", () -> one.has(CONNECTED, 2));

        assertTrue(one.has(HELLO, 2), "hello: is called with the id of the target node");
        assertTrue(
                two.has(HANDSHAKE_RECEIVED, 1),
                "onHello: the accepting side checks the handshake of the connecting side");
        assertTrue(two.has(HELLO, 0), "hello: is called with 0 to respond to an inbound connection");
        assertTrue(one.has(HANDSHAKE_RESPONSE, 2), "onHello: the connecting side checks the response");
        String rule = "hello: the handshake arrives unchanged";
        assertEquals(
                ContractNode.handshakeFrame(1),
                two.frames(HANDSHAKE_RECEIVED, 1).get(0),
                rule);
        assertEquals(
                ContractNode.handshakeFrame(2),
                one.frames(HANDSHAKE_RESPONSE, 2).get(0),
                rule);
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("late"));
        assertEquals(
                Set.of(Bytes.utf8("late")), receivedFrames(one, two), "send: a dropped frame does not arrive later");
    }

    @Test
    void frames_from_a_rejected_node_are_not_delivered_until_it_is_admitted() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        two.admit(node -> false);
        connect(one, two);
        two.await("onHello: is called with the other side's handshake", () -> two.has(HANDSHAKE_RECEIVED, 1));
        String rule = "send: returns false if the peer rejects this node";
        assertFalse(send(one, two, Bytes.utf8("let me in")), rule);
        two.await(
                "connect: reconnects after a rejection",
                () -> two.count(HANDSHAKE_RECEIVED, 1) > 1 || one.has(CONNECTED, 2));
        assertFalse(send(one, two, Bytes.utf8("let me in")), rule);
        assertFalse(one.has(CONNECTED, 2), "onPeerConnected: is not called for a peer that rejects this node");

        two.admit(node -> true);
        one.await("connect: reconnects with backoff", () -> one.has(CONNECTED, 2));
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("thank you"));
        assertEquals(
                Set.of(Bytes.utf8("thank you")),
                receivedFrames(one, two),
                "onHello: no other frame is delivered before both sides are admitted");
    }

    @Test
    void the_connecting_side_receives_a_rejection_response_instead_of_a_handshake() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        Bytes response = Bytes.utf8("no: and these are the reasons");
        two.admit(node -> false);
        two.declineWith(response);
        connect(one, two);
        String rule = "Verdict.answer: is passed to the connecting side's onHello instead of a handshake";
        one.await(rule, () -> one.has(DECLINED, 2) || one.has(HANDSHAKE_RESPONSE, 2));
        assertFalse(one.has(HANDSHAKE_RESPONSE, 2), rule);
        assertEquals(response, one.frames(DECLINED, 2).get(0), rule);
        assertFalse(one.has(CONNECTED, 2), "onPeerConnected: is not called for a peer that rejects this node");

        two.admit(node -> true);
        one.await("connect: reconnects with backoff", () -> one.has(CONNECTED, 2));
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("after all"));
    }

    @Test
    void a_node_that_rejects_the_handshake_response_does_not_send() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        one.admit(node -> false);
        connect(one, two);
        one.await(
                "connect: reconnects after rejecting the handshake response",
                () -> one.count(HANDSHAKE_RESPONSE, 2) > 1);
        assertFalse(
                send(one, two, Bytes.utf8("you are not two")), "send: returns false if this node rejected the peer");
        assertFalse(one.has(CONNECTED, 2), "onPeerConnected: is not called for a peer that this node rejected");

        one.admit(node -> true);
        one.await("connect: reconnects with backoff", () -> one.has(CONNECTED, 2));
        deliver("onPeer: receives a frame from an admitted node", one, two, Bytes.utf8("now you are"));
        assertEquals(
                Set.of(Bytes.utf8("now you are")),
                receivedFrames(one, two),
                "onHello: no other frame is delivered before both sides are admitted");
    }

    @Test
    void each_connection_sends_a_fresh_handshake() throws Exception {
        ContractNode one = started(1);
        ContractNode two = started(2);
        one.admit(node -> false); // Both handshakes are then exchanged again and again.
        connect(one, two);
        one.await("onHello: the connecting side checks the response", () -> one.has(HANDSHAKE_RESPONSE, 2));

        awaitNewHandshake("outbound", one, two, HANDSHAKE_RECEIVED);
        awaitNewHandshake("inbound", two, one, HANDSHAKE_RESPONSE);
    }

    private static void awaitNewHandshake(String direction, ContractNode from, ContractNode to, String event) {
        String rule = "hello: is called for each " + direction + " connection, because its result changes";
        Bytes changed = from.changeHandshake();
        // Old handshakes may still be under way, but not this many. The limit only ends a failing test early.
        int limit = to.count(event, from.id) + 32;
        to.await(rule, () -> to.frames(event, from.id).contains(changed) || to.count(event, from.id) > limit);
        assertTrue(to.frames(event, from.id).contains(changed), rule);
    }

    @Test
    void a_handshake_without_a_response_times_out() throws Exception {
        String untested = "the handshake timeout is not tested, because the transport does not ";
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            assumeTrue(isInUse(silent.getLocalPort()), untested + "listen on a TCP port of the loopback address");
            ContractNode one = started(1);
            one.transport.connect(2, address(silent.getLocalPort()));
            silent.setSoTimeout(Math.toIntExact(patience().toMillis()));
            try (Socket accepted = silent.accept()) {
                Duration limit = patience().multipliedBy(4);
                assertTrue(
                        givesUp(one, accepted, limit),
                        "connect: enforces a handshake timeout, but the transport still waits for a silent node after "
                                + limit.toMillis() + " ms");
            } catch (SocketTimeoutException e) {
                abort(untested + "connect to the address that was passed to connect");
            }
        }
    }

    /** Returns whether a transport cannot start on a port. One that can does not use the machine's TCP ports. */
    private boolean isInUse(int port) throws Exception {
        try {
            started(2, port, frameBytesMax());
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    /**
     * Waits until the transport closes the connection. A transport on an RPC library may instead keep the connection
     * and repeat its handshake. A few handshakes do not show that, because it may open several connections at once.
     */
    private static boolean givesUp(ContractNode node, Socket connection, Duration limit) throws IOException {
        long startNanos = System.nanoTime();
        connection.setSoTimeout(20);
        while (node.count(HELLO, 2) <= 4) {
            try {
                connection.getInputStream().readAllBytes();
                return true;
            } catch (SocketTimeoutException stillOpen) {
                if (System.nanoTime() - startNanos > limit.toNanos()) {
                    return false;
                }
            } catch (IOException reset) {
                return true;
            }
        }
        return true;
    }
}
