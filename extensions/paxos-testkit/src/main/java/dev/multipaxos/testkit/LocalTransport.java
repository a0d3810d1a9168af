package dev.multipaxos.testkit;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.Threads;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One node's transport on a {@link LocalNetwork}. Its thread connects to peers and delivers incoming frames. */
final class LocalTransport implements Transport {
    private static final Logger LOG = LoggerFactory.getLogger(LocalTransport.class);
    private static final long RECONNECT_MILLIS = 5;
    private static final int QUEUE_BYTES_MAX = 16 << 20;
    private static final int BULK_BYTES_MAX = 1 << 20;
    private static final int FRAME_OVERHEAD_BYTES = 64;

    /**
     * A client's callbacks, which are called when a frame arrives and when the connection closes. They run on the
     * thread of the node to which the client is connected.
     */
    private record Client(Consumer<Bytes> frames, Runnable closed) {}

    /** A frame that has been sent but not flushed. */
    private record Queued(LocalTransport target, long bytes, Runnable delivery) implements Runnable {
        @Override
        public void run() {
            drop();
            delivery.run();
        }

        void drop() {
            target.queuedBytes.addAndGet(-bytes);
        }
    }

    private final LocalNetwork network;
    private final int node;
    private final Thread thread;
    private @Nullable Receiver receiver;
    private volatile int frameBytesMax;

    private final Map<Integer, LocalTransport> links = new ConcurrentHashMap<>(); // the send targets, by peer id
    // The connected peers, as reported to the receiver. Only this transport's thread uses the map.
    private final Map<Integer, LocalTransport> connected = new HashMap<>();
    // The network registers each transport under a number. This map holds that number for each peer id. Number and id
    // can differ if the peer was started with the builder's cluster(…) method, which takes no node id.
    private final Map<Integer, Integer> numbers = new ConcurrentHashMap<>();
    private volatile int id;
    private final Map<Long, Client> clients = new ConcurrentHashMap<>();
    private final Map<LocalTransport, List<Queued>> unflushed = new HashMap<>(); // owned by the sending thread
    // Bytes queued for this node and its clients, flushed or not.
    private final AtomicLong queuedBytes = new AtomicLong();
    private final AtomicLong bulkBytes = new AtomicLong(); // bulk bytes queued for this node

    private final Object lock = new Object();
    private final TreeSet<Integer> wanted = new TreeSet<>(); // guarded by lock
    private final TreeSet<Integer> unwanted = new TreeSet<>(); // guarded by lock; to be disconnected
    private final ArrayDeque<Runnable> arrived = new ArrayDeque<>(); // guarded by lock
    private final List<LocalRequest> requests = new ArrayList<>(); // guarded by lock; pending requests
    private final ArrayDeque<Runnable> bulk = new ArrayDeque<>(); // guarded by lock
    private volatile boolean closed; // written under lock

    LocalTransport(LocalNetwork network, int node) {
        this.network = network;
        this.node = node;
        this.id = node;
        this.thread = new Thread(this::run, "local-" + node);
    }

    int node() {
        return node;
    }

    @Override
    public boolean isInProcess() {
        return true;
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver target) throws IOException {
        if (network.find(node) != null) {
            throw new IOException("node " + node + " is already running in this network");
        }
        receiver = target;
        this.frameBytesMax = frameBytesMax;
        network.up(this);
        thread.start();
        return node;
    }

    private Receiver receiver() {
        return Objects.requireNonNull(receiver, "not started");
    }

    @Override
    public void connect(int peer, String address) {
        numbers.put(peer, address.matches("local:[0-9]{1,9}") ? LocalNetwork.nodeAt(address) : peer);
        synchronized (lock) {
            wanted.add(peer);
            lock.notifyAll();
        }
    }

    @Override
    public void disconnect(int peer) {
        synchronized (lock) {
            if (wanted.remove(peer)) {
                unwanted.add(peer);
                links.remove(peer);
                lock.notifyAll();
            }
        }
    }

    /** {@inheritDoc} The request succeeds or fails within 5 s. */
    @Override
    public void ask(String address, Bytes hello, Bytes request, Answer callback) {
        LocalRequest pending = new LocalRequest(network, node, address, hello, joined(request, Bytes.EMPTY), callback);
        synchronized (lock) {
            if (closed || receiver == null) {
                throw new IllegalStateException("the transport of node " + node + " is not running");
            }
            requests.add(pending);
            lock.notifyAll();
        }
    }

    @Override
    public boolean send(int peer, Bytes head, Bytes body) {
        LocalTransport target = links.get(peer);
        if (target == null) {
            return false;
        }
        Bytes frame = joined(head, body);
        if (target.isFull(frame)) {
            return false;
        }
        if (!network.isLost(node, target.node) && frame.length() <= target.frameBytesMax) {
            queue(target, frame, () -> target.receiver().onPeer(id, frame));
        }
        return true;
    }

    @Override
    public boolean sendBulk(int peer, Bytes head, Bytes body) {
        LocalTransport target = links.get(peer);
        if (target == null || closed) {
            return false;
        }
        Bytes frame = joined(head, body);
        long bytes = bytes(frame);
        long before = target.bulkBytes.getAndAdd(bytes);
        if (before > 0 && before + bytes > BULK_BYTES_MAX) { // one frame always fits
            target.bulkBytes.addAndGet(-bytes);
            return false;
        }
        boolean arrives = !network.isLost(node, target.node) && frame.length() <= target.frameBytesMax;
        target.deliverBulk(() -> {
            target.bulkBytes.addAndGet(-bytes);
            if (arrives) {
                target.receiver().onBulk(id, frame);
            }
        });
        return true;
    }

    private void deliverBulk(Runnable delivery) {
        synchronized (lock) {
            if (!closed) {
                bulk.add(delivery);
                lock.notifyAll();
            }
        }
    }

    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        Client client = clients.get(connection);
        if (client == null) {
            return false;
        }
        Bytes frame = joined(head, body);
        if (isFull(frame)) {
            closeClient(connection);
            return false;
        }
        queue(this, frame, () -> client.frames().accept(frame));
        return true;
    }

    /** Returns whether the frame would overflow the queue. An empty queue accepts a frame of any size. */
    private boolean isFull(Bytes frame) {
        long queued = queuedBytes.get();
        return queued > 0 && queued + bytes(frame) > QUEUE_BYTES_MAX;
    }

    private void queue(LocalTransport target, Bytes frame, Runnable delivery) {
        target.queuedBytes.addAndGet(bytes(frame));
        unflushed.computeIfAbsent(target, none -> new ArrayList<>()).add(new Queued(target, bytes(frame), delivery));
    }

    private static long bytes(Bytes frame) {
        return (long) frame.length() + FRAME_OVERHEAD_BYTES;
    }

    @Override
    public void closeClient(long connection) {
        Client client = clients.remove(connection);
        if (client != null) {
            List<Queued> queuedEarlier = unflushed.remove(this);
            deliver(queuedEarlier == null ? List.of() : queuedEarlier);
            deliver(List.of(client.closed(), () -> receiver().onClientClosed(connection)));
        }
    }

    /** Handles a client closing its connection. May be called from any thread. */
    void clientLeft(long connection) {
        if (clients.remove(connection) != null) {
            deliver(List.of(() -> receiver().onClientClosed(connection)));
        }
    }

    @Override
    public void flush() {
        unflushed.forEach((target, frames) -> {
            if (!closed && (target == this || links.containsValue(target))) {
                target.deliver(frames);
            } else {
                frames.forEach(Queued::drop);
            }
        });
        unflushed.clear();
    }

    private void deliver(List<? extends Runnable> deliveries) {
        synchronized (lock) {
            if (!closed) {
                arrived.addAll(deliveries);
                lock.notifyAll();
            }
        }
    }

    /** Joins head and body into the frame that the receiver gets, and enforces the size limit like a real transport. */
    private Bytes joined(Bytes head, Bytes body) {
        long bytes = (long) head.length() + body.length();
        if (bytes > frameBytesMax) {
            throw new IllegalArgumentException(
                    "a frame of " + bytes + " bytes is larger than the limit of " + frameBytesMax);
        }
        byte[] frame = Arrays.copyOf(head.toArray(), head.length() + body.length());
        System.arraycopy(body.array(), body.offset(), frame, head.length(), body.length());
        return Bytes.wrap(frame);
    }

    private void run() {
        List<Runnable> taken = new ArrayList<>();
        List<Integer> peers = new ArrayList<>();
        List<Integer> ended = new ArrayList<>();
        List<LocalRequest> open = new ArrayList<>();
        while (true) {
            synchronized (lock) {
                if (arrived.isEmpty() && bulk.isEmpty() && !closed) {
                    try {
                        lock.wait(RECONNECT_MILLIS);
                    } catch (InterruptedException e) {
                        return;
                    }
                }
                if (closed) {
                    break;
                }
                taken.addAll(arrived);
                arrived.clear();
                if (!bulk.isEmpty()) { // Take one per iteration, so that ordinary frames can overtake bulk frames.
                    taken.add(bulk.remove());
                }
                peers.addAll(wanted);
                ended.addAll(unwanted);
                unwanted.clear();
                open.addAll(requests);
            }
            ended.forEach(this::dropLink);
            ended.clear();
            peers.forEach(this::ensureConnected);
            peers.clear();
            forget(open.stream().filter(LocalRequest::poll).toList());
            open.clear();
            taken.forEach(Runnable::run);
            if (!taken.isEmpty()) {
                receiver().onBurstEnd();
            }
            taken.clear();
        }
        requests.forEach(request -> request.fail("the transport of node " + node + " was closed"));
    }

    private void forget(List<LocalRequest> over) {
        synchronized (lock) {
            requests.removeAll(over);
        }
    }

    private void dropLink(int peer) {
        links.remove(peer);
        if (connected.remove(peer) != null) {
            receiver().onPeerDisconnected(peer);
        }
    }

    private void ensureConnected(int peer) {
        LocalTransport target = network.find(numbers.getOrDefault(peer, peer));
        if (connected.get(peer) == target) {
            return;
        }
        dropLink(peer);
        if (target == null || network.isCut(node, target.node)) {
            return;
        }
        Verdict ours = handshake(peer, target);
        if (ours == null) {
            return;
        }
        if (ours.refusal() != null) {
            LOG.debug("no link from node {} to node {}: {}", node, peer, ours.refusal());
            return;
        }
        links.put(peer, target);
        connected.put(peer, target);
        receiver().onPeerConnected(peer);
    }

    /**
     * Performs the handshake. Returns null if the peer has closed. The network's lock keeps both transports from
     * closing during the handshake, because a closed transport must not call its {@code Receiver}.
     */
    private @Nullable Verdict handshake(int peer, LocalTransport target) {
        synchronized (network) {
            if (network.find(target.node) != target) {
                return null;
            }
            Verdict theirs =
                    target.receiver().onHello(0, "local-" + node, receiver().hello(peer));
            if (theirs.refusal() != null && theirs.answer().length() == 0) {
                return theirs;
            }
            id = theirs.node() == 0 ? id : theirs.node();
            Bytes response = theirs.refusal() != null
                    ? theirs.answer()
                    : target.receiver().hello(0);
            return receiver().onHello(peer, "local-" + peer, response);
        }
    }

    /**
     * Connects a client.
     *
     * @param hello the client's handshake frame
     * @param frames receives the node's frames, on this transport's thread
     * @return the connection id
     * @throws IllegalStateException if the node rejects the client
     */
    long connectClient(Bytes hello, Consumer<Bytes> frames) {
        Verdict verdict = receiver().onHello(0, "a client", hello);
        if (verdict.refusal() != null) {
            throw new IllegalStateException(verdict.refusal());
        }
        return admitClient(frames, () -> {});
    }

    /** Checks a client's handshake and returns the verdict, or null if this transport has closed. */
    @Nullable
    Verdict checkClient(String remote, Bytes hello) {
        synchronized (network) {
            return network.find(node) == this ? receiver().onHello(0, remote, hello) : null;
        }
    }

    /** Connects a client whose handshake was accepted, and returns the connection id. */
    long admitClient(Consumer<Bytes> frames, Runnable closedByNode) {
        long connection = network.nextConnection();
        clients.put(connection, new Client(frames, closedByNode));
        return connection;
    }

    /** Sends a client's frame. */
    void fromClient(long connection, Bytes frame) {
        deliver(List.of(() -> receiver().onClient(connection, frame)));
    }

    @Override
    public void close() {
        network.down(this);
        synchronized (lock) {
            closed = true;
            lock.notifyAll();
        }
        if (thread != Thread.currentThread()) {
            Threads.join(thread);
        }
        links.clear();
        clients.clear();
    }
}
