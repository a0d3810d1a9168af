package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/**
 * The outbound connections to one peer: a permanent ordinary connection, and auxiliary ones for long frames and for
 * bulk data, so that a heartbeat or vote never queues after a megabyte of data.
 */
final class Peer implements PeerLink.Use {

    /** Bounds the memory of queued bulk data. Beyond this size, or one frame if larger, the sender must wait. */
    private static final int BULK_BYTES_MAX = 1 << 20;

    private final int node;
    private final PeerLink.Shared shared;
    private final PeerLink ordinary;
    private final SideLink longFrames;
    private final SideLink bulk;
    private volatile boolean takesLongFrames; // whether the peer accepts a separate connection for long frames
    private volatile boolean wanted = true; // whether the peer should be connected
    private volatile HostPort address;
    private volatile boolean connected;
    private boolean apart; // Whether long frames currently use their own connection. Owned by the sending thread.

    /**
     * Creates the links without connecting them.
     *
     * @param shared the resources shared with the links to other nodes
     * @param frameBytesMax the maximum frame size, which always fits into the queue
     */
    Peer(PeerLink.Shared shared, int node, HostPort address, int frameBytesMax) {
        this.node = node;
        this.shared = shared;
        this.address = address;
        long queuedBytesMax = shared.options().peerOutboundBytesMax();
        long bulkBytesMax = Math.max(BULK_BYTES_MAX, Frame.wireBytes(frameBytesMax));
        ordinary = new PeerLink(shared, node, address, queuedBytesMax, this);
        longFrames = new SideLink(shared, node, address, Frame.LONG_HELLO, queuedBytesMax, this::isWanted);
        bulk = new SideLink(shared, node, address, Frame.BULK_HELLO, bulkBytesMax, this::isWanted);
    }

    /** Starts connecting unless already started. May be called from any thread. */
    void start() {
        wanted = true;
        ordinary.start();
    }

    /** Stops sending and connecting until the next {@link #start}. May be called from any thread. */
    void end() {
        wanted = false;
        ordinary.end();
        longFrames.end();
        bulk.end();
    }

    /** Drops the frames that were queued but not flushed. */
    void discard() {
        ordinary.writeQueue().discard();
        longFrames.writeQueue().discard();
    }

    /** {@return the peer's address while it is connected, otherwise null} May be called from any thread. */
    @Nullable
    HostPort connectedAddress() {
        return connected ? address : null;
    }

    /** As {@link PeerLink#moveTo}. */
    void moveTo(HostPort address) {
        this.address = address;
        ordinary.moveTo(address);
        longFrames.moveTo(address);
        bulk.moveTo(address);
    }

    /** As {@link PeerLink#nudge}. */
    void nudge() {
        ordinary.nudge();
    }

    /** Stops sending and connecting permanently. May be called from any thread. */
    void close() {
        ordinary.close();
        longFrames.close();
        bulk.close();
    }

    /**
     * Selects the connection for a frame. Long frames switch to their own connection only between two flushes, so the
     * frames of one turn stay in order.
     *
     * @param bytes the frame's length
     * @return the write queue of that connection
     */
    WriteQueue writeQueue(int bytes) {
        if (bytes <= Frame.SHORT_BYTES_MAX) {
            return ordinary.writeQueue();
        }
        boolean may = apart || !ordinary.writeQueue().hasPending();
        apart = may && takesLongFrames && longFrames.use();
        return apart ? longFrames.writeQueue() : ordinary.writeQueue();
    }

    /** As {@link SideLink#send}. */
    boolean sendBulk(Bytes head, Bytes body) {
        return bulk.send(head, body);
    }

    @Override
    public byte hello() {
        return Frame.HELLO;
    }

    @Override
    public boolean isWanted() {
        return wanted;
    }

    @Override
    public void connected(Channel channel) {
        connected = true;
        shared.receiver().onPeerConnected(node);
    }

    @Override
    public void knows(byte kind) {
        takesLongFrames = kind >= Frame.LONG_HELLO;
    }

    @Override
    public void disconnected() {
        takesLongFrames = false;
        connected = false;
        shared.receiver().onPeerDisconnected(node);
    }
}
