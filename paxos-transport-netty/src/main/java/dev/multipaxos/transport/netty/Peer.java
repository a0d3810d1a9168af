package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/**
 * The connections on which this node sends to another one: the ordinary one, which is always there, and those beside it
 * for what is long and for bulk, so that a heartbeat or a vote never stands behind a megabyte.
 */
final class Peer implements PeerLink.Use {

    /** Beyond these, or one frame, whoever sends bulk waits: what waits here is memory. */
    private static final int BULK_BYTES_MAX = 1 << 20;

    private final int node;
    private final PeerLink.Shared shared;
    private final PeerLink ordinary;
    private final SideLink longFrames;
    private final SideLink bulk;
    private volatile boolean takesLongFrames; // apart, that is; a node of an earlier version does not
    private volatile boolean wanted = true; // whether it is to be connected
    private volatile HostPort address;
    private volatile boolean connected;
    private boolean apart; // whether long frames go on their own connection now; the sending thread's

    /**
     * Makes the connections; none is dialled yet.
     *
     * @param shared what they share with those to other nodes
     * @param node the node
     * @param address where the node is
     * @param frameBytesMax the largest frame, which always finds room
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

    /** Dials, unless that was done and is still going on. Any thread. */
    void start() {
        wanted = true;
        ordinary.start();
    }

    /** Sends and dials no more, until it is started again. Any thread. */
    void end() {
        wanted = false;
        ordinary.end();
        longFrames.end();
        bulk.end();
    }

    /** Drops what was sent and not flushed. */
    void discard() {
        ordinary.writeQueue().discard();
        longFrames.writeQueue().discard();
    }

    /** {@return the peer's address while it is connected, otherwise null; any thread} */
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

    /** Sends and dials no more, for ever. Any thread. */
    void close() {
        ordinary.close();
        longFrames.close();
        bulk.close();
    }

    /**
     * Says on which connection a frame goes. Long ones begin to go apart only between two flushes, so that those of a
     * turn keep their order.
     *
     * @param bytes its length
     * @return where it is to wait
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
