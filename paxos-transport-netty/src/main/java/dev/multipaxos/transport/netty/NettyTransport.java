package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.ClientCodec;
import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.Hello;
import dev.multipaxos.wire.HelloCodec;
import dev.multipaxos.wire.WireException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transport over TCP. Each pair of nodes has two connections: a node sends on the one that it dialled, and receives
 * on the one that the other dialled; while it sends long frames, or bulk, it dials another for each. Clients dial the
 * same port, and are answered on their connection.
 *
 * <p>A frame is refused before anything is allocated for it if its length is over the limit, and a connection is closed at the
 * first frame whose checksum is wrong. Until both sides are admitted the limit is 64 KiB, whatever the frames' limit is. A
 * connection that is silent for three ping intervals is closed. The layout is described in {@code docs/internals/transport.md}.
 *
 * <p><b>Threads.</b> {@link NettyOptions#eventLoopThreads} threads named {@code paxos-netty-N}, and one for looking names up,
 * {@code paxos-netty-resolver}, which exists while there are names to look up. The methods may be called by any thread and do
 * not block, {@link #start} and {@link #close} apart, which these threads must not call.
 *
 * <p>A transport is used once: it is started, and closed.
 */
@SuppressWarnings("FutureReturnValueIgnored") // what fails closes the channel, and that is heard
public final class NettyTransport implements Transport {

    private static final Logger LOG = LoggerFactory.getLogger(NettyTransport.class);

    private final NettyOptions options;
    private final @Nullable Tls tls;
    private final @Nullable Authorizer authorizer; // null: clients may do everything
    private final Complaints complaints = new Complaints(LOG);
    private final ConcurrentHashMap<Integer, Peer> peers = new ConcurrentHashMap<>();
    private final Set<Question> questions = ConcurrentHashMap.newKeySet(); // open; added to while `sending` is held

    /** Guards the write queues and their list, so that a close at any time loses no buffer. Never contended in normal use. */
    private final Object sending = new Object();

    private final List<WriteQueue> unflushed = new ArrayList<>();
    private volatile int frameBytesMax;
    private boolean closed;
    private volatile @Nullable Certificates certificates; // null: without TLS, or not read yet; written under this

    private volatile @Nullable Running running;

    private NettyTransport(NettyOptions options, @Nullable Tls tls, @Nullable Authorizer authorizer) {
        this.options = options;
        this.tls = tls;
        this.authorizer = authorizer;
    }

    /** {@return a transport with the default options, to be started by the node} */
    public static NettyTransport tcp() {
        return tcp(NettyOptions.defaults());
    }

    /**
     * Makes a transport.
     *
     * @param options how it behaves
     * @return the transport, to be started by the node
     */
    public static NettyTransport tcp(NettyOptions options) {
        return new NettyTransport(options, null, null);
    }

    /**
     * Makes a transport with TLS and the default options.
     *
     * @param tls who this node is, and whom it believes
     * @return the transport, to be started by the node
     */
    public static NettyTransport tls(Tls tls) {
        return tls(tls, NettyOptions.defaults());
    }

    /**
     * Makes a transport with TLS. Both sides of each connection show a certificate.
     *
     * @param tls who this node is, and whom it believes
     * @param options how it behaves
     * @return the transport, to be started by the node
     */
    public static NettyTransport tls(Tls tls, NettyOptions options) {
        return new NettyTransport(options, Objects.requireNonNull(tls, "tls"), null);
    }

    /**
     * Says what clients may do. Unless called, they may do everything. Called before the transport is given to a node.
     *
     * @param authorizer judges them. Without TLS it is told no names
     * @return another transport, to be started in place of this one
     */
    public NettyTransport withAuthorizer(Authorizer authorizer) {
        return new NettyTransport(options, tls, Objects.requireNonNull(authorizer, "authorizer"));
    }

    @Override
    public void check() throws IOException {
        NettyVersion.check();
        loadCertificates();
    }

    @Override
    public CertificateStatus certificateStatus() {
        Certificates loaded = certificates;
        return loaded == null ? CertificateStatus.NONE : loaded.status();
    }

    /** {@return the certificates, which are read when they are needed first; null without TLS} */
    synchronized @Nullable Certificates loadCertificates() throws IOException {
        if (certificates == null && tls != null) {
            certificates = new Certificates(tls, "paxos-netty-tls");
        }
        return certificates;
    }

    /**
     * {@inheritDoc}
     *
     * @throws IllegalArgumentException if the address is malformed, or the largest frame does not fit the options
     * @throws IllegalStateException if it was started or closed before
     */
    @Override
    public synchronized int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
        HostPort address = HostPort.parse(bind);
        checkLimits(frameBytesMax);
        synchronized (sending) {
            if (closed || running != null) {
                throw new IllegalStateException("a transport is started once, and this one was "
                        + (closed ? "closed" : "started already") + ": make another");
            }
            this.frameBytesMax = frameBytesMax;
        }
        Certificates certificates = loadCertificates();
        Accepted accepted = new Accepted(
                options, receiver, frameBytesMax, complaints, certificates, authorizer, this::onPeerAdmitted);
        Running started = Running.start(address, options, receiver, accepted, certificates);
        running = started;
        if (certificates != null) {
            certificates.checkPeersWith(
                    new ReconnectProbe(this::connectedPeers, (peer, done) -> probe(receiver, peer, done)));
        }
        return started.port();
    }

    private Map<Integer, String> connectedPeers() {
        Map<Integer, String> addresses = new HashMap<>();
        peers.forEach((node, peer) -> {
            HostPort address = peer.connectedAddress();
            if (address != null) {
                addresses.put(node, address.toString());
            }
        });
        return addresses;
    }

    /** Requests the member list as a client does, which needs no permission and disturbs no connection of the node. */
    private void probe(Receiver receiver, String address, Consumer<String> done) {
        try {
            if (HelloCodec.decode(receiver.hello(0)) instanceof Hello.Member own) {
                Bytes hello = HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, own.cluster(), own.group()));
                ask(address, hello, ClientCodec.head(new ClientMessage.Describe(1)), new Answer() {
                    @Override
                    public void answered(Bytes frame) {
                        done.accept("");
                    }

                    @Override
                    public void failed(String why) {
                        done.accept(why);
                    }
                });
            }
        } catch (WireException | IllegalStateException e) {
            done.accept(""); // the receiver is not a node of this library, or the transport is closing
        }
    }

    private void checkLimits(int frameBytesMax) {
        List<String> wrong = new ArrayList<>();
        if (frameBytesMax < 1 || frameBytesMax > 1 << 30) {
            wrong.add("frameBytesMax " + frameBytesMax + " must be 1 to " + (1 << 30));
        } else {
            int wireBytes = Frame.wireBytes(frameBytesMax);
            if (options.peerOutboundBytesMax() < wireBytes) {
                wrong.add("NettyOptions.peerOutboundBytesMax " + options.peerOutboundBytesMax()
                        + " must hold the largest frame (Limits.frameBytes), " + wireBytes + " bytes");
            }
            if (options.clientOutboundBytesMax() < wireBytes) {
                wrong.add("NettyOptions.clientOutboundBytesMax " + options.clientOutboundBytesMax()
                        + " must hold the largest frame (Limits.frameBytes), " + wireBytes + " bytes");
            }
        }
        if (!wrong.isEmpty()) {
            throw new IllegalArgumentException("the transport's limits: " + String.join("; ", wrong));
        }
    }

    private Running running() {
        Running now = running;
        if (now == null) {
            throw notRunning();
        }
        return now;
    }

    private static IllegalStateException notRunning() {
        return new IllegalStateException("the transport is not running: it was not started, or was closed");
    }

    private void onPeerAdmitted(int node) {
        Peer peer = peers.get(node);
        if (peer != null) {
            peer.nudge();
        }
    }

    /**
     * {@inheritDoc}
     *
     * <p>Called again with another address, the node is dialled there from now on.
     *
     * @throws IllegalArgumentException if the address is malformed
     * @throws IllegalStateException if the transport is not running
     */
    @Override
    public void connect(int node, String address) {
        HostPort remote = HostPort.parseRemote(address);
        PeerLink.Shared shared = running().links();
        peers.compute(node, (id, known) -> {
            if (known != null) {
                known.moveTo(remote);
            }
            Peer peer = known != null ? known : new Peer(shared, id, remote, frameBytesMax);
            peer.start();
            return peer;
        });
    }

    @Override
    public void disconnect(int node) {
        if (running != null) {
            peers.computeIfPresent(node, (id, peer) -> {
                peer.end();
                synchronized (sending) {
                    peer.discard();
                }
                return peer;
            });
        }
    }

    /** {@return a node that is to be connected; null if this one is not} */
    private @Nullable Peer peer(int node) {
        Peer peer = peers.get(node);
        return peer != null && peer.isWanted() ? peer : null;
    }

    /**
     * {@inheritDoc}
     *
     * <p>An answer, or the failure, comes within twice {@link NettyOptions#handshakeDeadline}.
     *
     * @throws IllegalArgumentException if the address is malformed, or the question larger than the limit
     * @throws IllegalStateException if the transport is not running
     */
    @Override
    public void ask(String address, Bytes hello, Bytes question, Answer answer) {
        HostPort remote = HostPort.parseRemote(address);
        PeerLink.Shared shared = running().links();
        checkFrame(question, Bytes.EMPTY);
        Question asked = new Question(shared, remote, hello, question, frameBytesMax, answer, questions::remove);
        synchronized (sending) {
            if (closed) {
                throw notRunning();
            }
            questions.add(asked);
            asked.ask();
        }
    }

    /**
     * {@inheritDoc}
     *
     * @throws IllegalArgumentException if the frame is larger than the limit
     */
    @Override
    public boolean send(int node, Bytes head, Bytes body) {
        Peer peer = peer(node);
        if (peer == null) {
            return false;
        }
        checkFrame(head, body);
        synchronized (sending) {
            return offer(peer.writeQueue(head.length() + body.length()), head, body) == WriteQueue.Offer.QUEUED;
        }
    }

    /**
     * {@inheritDoc}
     *
     * @throws IllegalArgumentException if the frame is larger than the limit
     */
    @Override
    public boolean sendBulk(int node, Bytes head, Bytes body) {
        Peer peer = peer(node);
        if (peer == null) {
            return false;
        }
        checkFrame(head, body);
        return peer.sendBulk(head, body);
    }

    /**
     * {@inheritDoc}
     *
     * @throws IllegalArgumentException if the frame is larger than the limit
     */
    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        AcceptedConnection client = client(connection);
        if (client == null) {
            return false;
        }
        checkFrame(head, body);
        WriteQueue writeQueue = client.writeQueue();
        synchronized (sending) {
            WriteQueue.Offer offer = offer(writeQueue, head, body);
            if (offer == WriteQueue.Offer.FULL) {
                running().accepted().forgetClient(connection);
                writeQueue.discard();
                client.drop();
                client.complain("client " + client.remote() + " reads too slowly: " + writeQueue.queuedBytes()
                        + " bytes wait for it (option clientOutboundBytesMax); closed");
            }
            return offer == WriteQueue.Offer.QUEUED;
        }
    }

    private void checkFrame(Bytes head, Bytes body) {
        long bytes = (long) head.length() + body.length();
        if (bytes > frameBytesMax) {
            throw new IllegalArgumentException(
                    "a frame of " + bytes + " bytes is larger than the limit of " + frameBytesMax);
        }
    }

    private WriteQueue.Offer offer(WriteQueue writeQueue, Bytes head, Bytes body) {
        if (closed) {
            return WriteQueue.Offer.NOT_CONNECTED;
        }
        boolean first = !writeQueue.hasPending();
        WriteQueue.Offer offer = writeQueue.offer(head, body);
        if (first && offer == WriteQueue.Offer.QUEUED) {
            unflushed.add(writeQueue);
        }
        return offer;
    }

    private @Nullable AcceptedConnection client(long connection) {
        Running now = running;
        return now == null ? null : now.accepted().client(connection);
    }

    @Override
    public void closeClient(long connection) {
        Running now = running;
        AcceptedConnection client = now == null ? null : now.accepted().forgetClient(connection);
        if (client != null) {
            synchronized (sending) {
                client.writeQueue().flush();
            }
            client.closeAfterAnswers();
        }
    }

    @Override
    public void flush() {
        synchronized (sending) {
            for (int i = 0; i < unflushed.size(); i++) {
                unflushed.get(i).flush();
            }
            unflushed.clear();
        }
    }

    /** {@inheritDoc} It is the first of those that serve connections, if {@link NettyOptions#sharesThread}. */
    @Override
    public @Nullable Host host() {
        return options.sharesThread() ? running().loops().host() : null;
    }

    /**
     * Pushes what was queued as far as the sockets take it, closes every connection and joins every thread. While it runs the
     * receiver may still be called; afterwards it is not. Does nothing when called again.
     *
     * @throws IllegalStateException if it is called by one of the transport's own threads
     */
    @Override
    public void close() {
        Running now = running;
        if (now != null) {
            now.loops().checkOutside(); // before anything is waited for: another thread that closes waits for this one
        }
        closeOutside();
    }

    private synchronized void closeOutside() {
        Running now = running;
        synchronized (sending) {
            flush();
            closed = true;
        }
        if (now != null) {
            now.listening().close().awaitUninterruptibly();
            peers.values().forEach(Peer::close);
            questions.forEach(Question::close);
            now.close();
            running = null;
        }
    }
}
