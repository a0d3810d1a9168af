package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A process's endpoint in the {@link SimulatedNetwork}. The process gets a new endpoint at each start. Frames are
 * queued until the next flush.
 */
abstract class SimulatedTransport implements Transport {

    private final SimulatedNetwork network;
    private final SimulatedProcess node;
    private final int incarnation;
    /** A frame that awaits the next flush. The peer is 0 if the frame goes to a client. */
    private record Unflushed(int peer, Runnable sending) {}

    private final Set<Integer> wanted = new TreeSet<>(); // the peers to which the node wants a connection
    private final Set<Integer> connecting = new TreeSet<>();
    private final Set<Integer> links = new TreeSet<>(); // the peers that are connected
    private final Set<Integer> justLost = new TreeSet<>(); // the peers that were not dialled since their link closed
    private final Set<Integer> unreported = new TreeSet<>(); // the peers whose closed link the node has not heard of
    private final Map<Long, Consumer<Bytes>> clients = new HashMap<>(); // by connection
    private final List<Unflushed> unflushed = new ArrayList<>();
    private final Set<SimulatedRequest> requests = new LinkedHashSet<>(); // the pending requests
    private @Nullable Receiver receiver;
    private boolean closed;

    SimulatedTransport(SimulatedNetwork network, SimulatedProcess node) {
        this.network = network;
        this.node = node;
        this.incarnation = node.incarnationNumber();
    }

    SimulatedProcess node() {
        return node;
    }

    /** {@return whether the owning process is still running} */
    boolean isUp() {
        return !closed && node.incarnationNumber() == incarnation && node.isUp();
    }

    Receiver receiver() {
        Receiver started = receiver;
        if (started == null) {
            throw new IllegalStateException("not started");
        }
        return started;
    }

    @Override
    public boolean isInProcess() {
        return true;
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver target) {
        receiver = target;
        return node.id();
    }

    @Override
    public void connect(int peer, String address) {
        wanted.add(peer);
        network.connectLater(this, peer);
    }

    @Override
    public void disconnect(int peer) {
        wanted.remove(peer);
        unflushed.removeIf(frame -> frame.peer == peer);
        network.discardQueued(node.id(), peer);
        if (links.remove(peer)) {
            unreported.add(peer);
            network.notifyDisconnected(this, peer);
        }
    }

    /** Reports that {@link #disconnect} has closed a link, unless that is done. */
    void reportClosed(int peer) {
        if (unreported.remove(peer)) {
            receiver().onPeerDisconnected(peer);
        }
    }

    /** {@return whether the node wants a connection to the given peer} */
    boolean wants(int peer) {
        return wanted.contains(peer);
    }

    // ---- one-shot requests

    @Override
    public void ask(String address, Bytes hello, Bytes request, Answer callback) {
        SimulatedRequest pending = new SimulatedRequest(this, address, callback);
        requests.add(pending);
        network.sendRequest(pending, hello, request);
    }

    /** Marks a request as complete. Returns whether it was still pending. */
    boolean ends(SimulatedRequest request) {
        return isUp() && requests.remove(request);
    }

    // ---- links to peers

    /** Starts a connection attempt. Returns false if an attempt to connect to this peer is already in progress. */
    boolean beginConnecting(int peer) {
        return connecting.add(peer);
    }

    void endConnecting(int peer) {
        connecting.remove(peer);
    }

    /** {@return the number of connected peers} */
    int linkCount() {
        return links.size();
    }

    void linked(SimulatedProcess peer) {
        reportClosed(peer.id()); // A real transport reports the events of one peer in order.
        links.add(peer.id());
        network.discardQueued(node.id(), peer.id());
        receiver().onPeerConnected(peer.id());
    }

    /** Handles the loss of the remote end of a link. */
    void unlinked(int peer) {
        if (links.remove(peer)) {
            justLost.add(peer);
            network.discardQueued(node.id(), peer);
            receiver().onPeerDisconnected(peer);
        }
    }

    /** Records an attempt to connect, and returns whether it is the first since the link to the peer was lost. */
    boolean redials(int peer) {
        return justLost.remove(peer);
    }

    @Override
    public boolean send(int peer, Bytes head, Bytes body) {
        Bytes frame = frame(head, body);
        SimulatedNetwork.Parcel parcel = parcel(peer, frame);
        if (!links.contains(peer)) {
            return false;
        }
        if (network.filter.passes(node.id(), peer, frame)) {
            SimulatedLink.Lane lane = SimulatedLink.Lane.of(frame.length());
            if (!network.reserve(node.id(), peer, lane, frame.length())) {
                return false;
            }
            unflushed.add(new Unflushed(peer, () -> network.send(node.id(), peer, lane, parcel)));
        }
        return true;
    }

    /** Checks a frame that the process sends, and describes it for the network. */
    abstract SimulatedNetwork.Parcel parcel(int peer, Bytes frame);

    /** Does the same as {@link #parcel} for a frame of bulk data, which carries a part of a snapshot or of the log. */
    abstract SimulatedNetwork.Parcel bulkParcel(int peer, Bytes frame);

    @Override
    public boolean sendBulk(int peer, Bytes head, Bytes body) {
        if (!isUp()
                || !links.contains(peer)
                || !network.reserve(node.id(), peer, SimulatedLink.Lane.BULK, head.length() + body.length())) {
            return false;
        }
        network.send(node.id(), peer, SimulatedLink.Lane.BULK, bulkParcel(peer, frame(head, body)));
        return true;
    }

    /** {@return the concatenation of head and body, as the receiver gets it} */
    static Bytes frame(Bytes head, Bytes body) {
        byte[] frame = new byte[head.length() + body.length()];
        System.arraycopy(head.array(), head.offset(), frame, 0, head.length());
        System.arraycopy(body.array(), body.offset(), frame, head.length(), body.length());
        return Bytes.wrap(frame);
    }

    // ---- clients

    /** Registers a client. {@code frames} receives the frames sent to it. */
    void connectClient(long connection, Consumer<Bytes> frames) {
        clients.put(connection, frames);
    }

    /**
     * {@return whether the client is still connected} Frames that arrive after the client has disconnected are dropped.
     */
    boolean hasClient(long connection) {
        return clients.containsKey(connection);
    }

    /** Unregisters a client. */
    void disconnectClient(long connection) {
        if (clients.remove(connection) != null) {
            receiver().onClientClosed(connection);
        }
    }

    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        Consumer<Bytes> client = clients.get(connection);
        if (client == null) {
            return false;
        }
        Bytes frame = frame(head, body);
        unflushed.add(new Unflushed(0, () -> network.sendToClient(node.id(), frame, client)));
        return true;
    }

    @Override
    public void closeClient(long connection) {
        disconnectClient(connection);
    }

    @Override
    public void flush() {
        unflushed.forEach(frame -> frame.sending.run());
        unflushed.clear();
    }

    @Override
    public void close() {
        List.copyOf(requests).forEach(request -> request.fails("this node's transport was closed"));
        closed = true;
        links.clear();
        clients.clear();
        unflushed.clear();
    }
}
