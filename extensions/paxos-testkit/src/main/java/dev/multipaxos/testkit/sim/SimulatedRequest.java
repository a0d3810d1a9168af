package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport.Answer;

/**
 * A one-shot request from a node to an address: a single request and its response, on a connection of their own. If the
 * node stops, no outcome is delivered. If the other side closes the connection, the requester is not notified and
 * simply gets no response.
 */
final class SimulatedRequest {

    private final SimulatedTransport from;
    private final String address;
    private final Answer callback;

    SimulatedRequest(SimulatedTransport from, String address, Answer callback) {
        this.from = from;
        this.address = address;
        this.callback = callback;
    }

    /** {@return the requesting node} */
    SimulatedProcess requester() {
        return from.node();
    }

    /** {@return whether the request is addressed to this node} */
    boolean isFor(SimulatedProcess node) {
        return address.startsWith(node.hostName() + ":");
    }

    /** Delivers the response. Returns whether the request was still pending. */
    boolean complete(Bytes frame) {
        boolean open = from.ends(this);
        if (open) {
            callback.answered(frame);
            from.node().wakeLoop();
        }
        return open;
    }

    /** Fails the request unless it has already completed. */
    void fails(String why) {
        if (from.ends(this)) {
            callback.failed(address + ": " + why);
            from.node().wakeLoop();
        }
    }
}
