package dev.multipaxos.testkit;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport.Answer;
import dev.multipaxos.spi.Transport.Verdict;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A one-shot request from one node of a {@link LocalNetwork} to another. The requesting node connects as a client.
 * Owned by the requester's thread.
 */
final class LocalRequest {
    private static final long LIMIT_SECONDS = 5;

    private final LocalNetwork network;
    private final int from;
    private final int to;
    private final String address;
    private final Bytes hello;
    private final Bytes request;
    private final Answer callback;
    private final long startNanos = System.nanoTime();

    private @Nullable LocalTransport target; // null until connected
    private long connection;
    private boolean finished;
    private volatile @Nullable Bytes frame; // the first response frame; written by the target's thread
    private volatile boolean closedByTarget; // written by the target's thread

    /**
     * Creates a request without sending it.
     *
     * @throws IllegalArgumentException if the address is not a valid node address
     */
    LocalRequest(LocalNetwork network, int from, String address, Bytes hello, Bytes request, Answer callback) {
        this.network = network;
        this.from = from;
        this.to = LocalNetwork.nodeAt(address);
        this.address = address;
        this.hello = hello;
        this.request = request;
        this.callback = callback;
    }

    /** Advances the request if possible. Returns whether it has finished and the callback was notified. */
    boolean poll() {
        LocalTransport connectedTo = target;
        if (connectedTo == null) {
            connect();
            return finished;
        }
        // Check this first, so that a frame sent before the close is not missed.
        boolean gone = closedByTarget || network.find(to) != connectedTo;
        Bytes arrived = frame;
        if (arrived != null) {
            finished = true;
            connectedTo.clientLeft(connection);
            callback.answered(arrived);
        } else if (gone) {
            fail("the connection was closed before a response arrived");
        } else if (System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(LIMIT_SECONDS)) {
            connectedTo.clientLeft(connection);
            fail("no response within " + LIMIT_SECONDS + " s");
        }
        return finished;
    }

    private void connect() {
        LocalTransport found = network.find(to);
        if (found == null || network.isCut(from, to)) {
            fail("unreachable: no node is listening at this address");
            return;
        }
        Verdict verdict = found.checkClient("local-" + from, hello);
        if (verdict == null) {
            fail("the connection was closed before a response arrived");
        } else if (verdict.refusal() != null) {
            fail("connection rejected: " + verdict.refusal());
        } else {
            target = found;
            connection = found.admitClient(this::onFrame, () -> closedByTarget = true);
            found.fromClient(connection, request);
        }
    }

    private void onFrame(Bytes arrived) {
        if (frame == null && !network.isCut(from, to)) {
            frame = arrived;
        }
    }

    /** Fails the request. */
    void fail(String why) {
        finished = true;
        callback.failed(address + ": " + why);
    }
}
