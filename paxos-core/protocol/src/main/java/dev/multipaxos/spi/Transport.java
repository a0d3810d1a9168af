package dev.multipaxos.spi;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Carries frames (messages, as bytes) between nodes, and between nodes and clients. A frame may be lost. Otherwise it
 * arrives once, unchanged, and in order on its connection. The sender passes a head and a body, which may be shared and
 * must not be modified. The receiver gets them concatenated, and may retain them. Addresses are {@code host:port}.
 *
 * <p>The required methods come first. {@code docs/guide/contracts.md} lists what needs each optional method. To wrap a
 * transport, extend {@link ForwardingTransport}.
 *
 * <p><b>Handshake.</b> The first frame in each direction is an opaque <i>hello</i>, which the {@link Receiver} creates
 * and validates. The transport delivers no other frame until both sides are admitted, and closes a connection whose
 * handshake takes too long.
 *
 * <p><b>Threads.</b> Calls of {@link #send}, {@link #sendToClient} and {@link #flush} never overlap, but their thread
 * changes. While a node waits for its cluster, it calls {@code sendToClient}, {@link #closeClient} and {@code flush}
 * from within {@link Receiver#onClient}. Later its event loop makes the calls. One thread calls {@link #sendBulk},
 * possibly concurrently with them. None of these methods may block.
 */
public interface Transport extends AutoCloseable {

    /**
     * Starts listening, and opens no outbound connection yet. A call that throws anything must release what it has
     * acquired, because {@link #close} is not called, and must not disturb a transport that already runs.
     *
     * @param bind the address; port 0 selects a free port
     * @param frameBytesMax the largest frame that is sent or accepted; check it before allocating memory for a frame
     * @return the bound port
     * @throws IOException if the address cannot be bound; the message includes the address
     */
    int start(String bind, int frameBytesMax, Receiver receiver) throws IOException;

    /**
     * Connects to a node, and reconnects with backoff, resolving the host name each time. A later call with another
     * address replaces the connection. A transport that locates nodes by id may ignore the address.
     */
    void connect(int node, String address);

    /**
     * Queues a frame for a node until {@link #flush}. Frames keep their order, except that those over 16 KiB may use a
     * separate connection. The node uses the order to detect losses, but not for safety.
     *
     * @return false if the frame was dropped, because the node is not connected or its bounded queue is full
     */
    boolean send(int node, Bytes head, Bytes body);

    /**
     * Sends a <i>bulk</i> frame, such as a part of a snapshot, without a {@link #flush}. Bulk frames keep their order
     * among themselves, and must not delay other frames, so they have their own queue or connection. That channel may
     * be opened on demand, and the receiver is not told when it opens or closes.
     *
     * @return false if the channel is not connected or its queue is full; the caller retries
     */
    boolean sendBulk(int node, Bytes head, Bytes body);

    /**
     * Queues a frame for a client until {@link #flush}. If the client's queue is full, its connection is closed.
     *
     * @return false if the connection is closed
     */
    boolean sendToClient(long connection, Bytes head, Bytes body);

    /** Closes a client's connection after its queued frames have been sent. */
    void closeClient(long connection);

    /** Sends all queued frames. */
    void flush();

    /** Closes every connection and joins every thread of the transport. */
    @Override
    void close();

    // ---- optional: every member should have this

    /**
     * Sends one request as a client: connects, performs the handshake, sends one frame, delivers the first response and
     * closes the connection. Any thread may call this after {@link #start}. It returns at once and does not retry. The
     * outcome follows on a thread of the transport, within a timeout, and at the latest before {@link #close} returns.
     * The default calls {@link Answer#failed} at once.
     *
     * <p>The method throws an unchecked exception, and does not call {@code answer}, if the address is invalid, the
     * request is too large, or the transport is not running.
     *
     * @param hello the hello to send; the one that comes back is not validated
     */
    default void ask(String address, Bytes hello, Bytes request, Answer answer) {
        answer.failed("cannot send a request to " + address + ": " + getClass().getName()
                + " does not support requests to an address with an unknown node id; it must override"
                + " Transport.ask");
    }

    // ---- optional

    /**
     * Reverses {@link #connect}, if it was called: stops connecting and drops the queued frames. If the node was
     * connected, {@link Receiver#onPeerDisconnected} follows on a thread of the transport. Inbound connections stay
     * open, and a later {@code connect} starts from scratch. By default the transport keeps connecting.
     */
    default void disconnect(int node) {}

    /**
     * Connects and throws like {@link #ask}, but keeps the connection for any number of requests. The link does not
     * reconnect, and closes with the transport.
     *
     * @return the link; the default, null, makes the caller use {@code ask}
     */
    default @Nullable Link openLink(String address, Bytes hello, LinkListener listener) {
        return null;
    }

    /**
     * Checks that the transport can run, before the node creates any file. The default checks nothing.
     *
     * @throws IOException if it cannot, for example because a library is missing
     */
    default void check() throws IOException {}

    /**
     * Checks that the transport may be used with an address. A member calls this when it starts, for its bind address
     * and for every address in its settings and its stored membership. The default accepts all addresses.
     *
     * @throws IOException if the member must not start, for example because its data would cross a network unprotected
     */
    default void checkAddress(String address) throws IOException {}

    /**
     * {@return whether frames never leave this process; false by default} The members of such a transport are local
     * whatever their addresses are, so they found a cluster without {@code paxos init}.
     */
    default boolean isInProcess() {
        return false;
    }

    /**
     * Offers an I/O thread for the node's event loop, which saves thread switches. It is called once, after {@link
     * #start}. The node's tasks are short and never block. After the last one, another thread calls {@link #close}. If
     * that thread delivers more frames of clients than the node can queue, the node runs its event loop within {@link
     * Receiver#onClient}.
     *
     * @return the thread; the default, null, makes the node use its own
     */
    default @Nullable Host host() {
        return null;
    }

    /**
     * {@return the certificates that new connections need; none by default} Any thread may call this often, even before
     * {@link #start} and after {@link #close}. It must not block.
     */
    default CertificateStatus certificateStatus() {
        return CertificateStatus.NONE;
    }

    /** {@return the connected clients and their limit; none by default} Called like {@link #certificateStatus}. */
    default ClientConnections clientConnections() {
        return ClientConnections.NONE;
    }

    /**
     * {@return the node id in the transport's own certificate; 0 unless there is exactly one} It may be called before
     * {@link #start}.
     *
     * @throws IOException if the certificate cannot be loaded
     */
    default int certifiedNode() throws IOException {
        return 0;
    }

    /**
     * The node's callbacks. The transport calls them on its own threads, and calls for one connection never overlap.
     * They do not block, except that a node that waits for its cluster reads its storage in {@link #onClient}. A
     * transport need not call the methods that have a default.
     */
    interface Receiver {
        /**
         * Creates the first frame of a connection. Call it for each connection, because the hello changes.
         *
         * @param node the peer of an outbound connection, or 0 for an inbound one
         */
        Bytes hello(int node);

        /**
         * Decides whether to admit a connection, given the other side's hello.
         *
         * @param dialled the peer of an outbound connection, or 0 for an inbound one
         * @param remote the remote address, for messages
         */
        Verdict onHello(int dialled, String remote, Bytes hello);

        /** Receives a frame from an admitted node. */
        void onPeer(int node, Bytes frame);

        /** Receives a bulk frame from an admitted node, possibly concurrently with {@link #onPeer}. */
        void onBulk(int node, Bytes frame);

        /**
         * Receives a frame from an admitted client, which has all permissions.
         *
         * @param connection an id that is never 0 and never reused
         */
        void onClient(long connection, Bytes frame);

        /**
         * Wakes the node. It must follow the delivery of all frames that were ready, including bulk frames and the
         * frames of clients. Until then, the node may leave them queued.
         */
        void onBurstEnd();

        /** Reports that a client's connection has closed. */
        void onClientClosed(long connection);

        /** Reports that a node has become reachable. */
        void onPeerConnected(int node);

        /** Reports that a node is no longer reachable. The transport keeps reconnecting. */
        void onPeerDisconnected(int node);

        /**
         * Replaces {@link #onClient(long, Bytes)} if the transport knows the client's identity or permissions. The
         * default ignores them, so a wrapper around a receiver must forward this method.
         *
         * @param caller the same for all frames of a connection
         */
        default void onClient(long connection, Caller caller, Bytes frame) {
            onClient(connection, frame);
        }

        /**
         * Reports that one of the connections to a reachable node has failed, so that the node resends at once. A wrong
         * report is safe.
         *
         * @param wasSilent whether the connection stopped carrying data without being closed
         */
        default void onFramesLost(int node, boolean wasSilent) {}

        /**
         * Reports, after {@link #onPeerDisconnected}, that a node's address rejects connections, so that an election
         * need not wait for its timeout. A wrong report is safe.
         */
        default void onPeerExited(int node) {}

        /** Reports that the transport has run out of heap or direct memory. The node then stops. */
        default void onOutOfMemory(OutOfMemoryError error) {}
    }

    /**
     * The result of validating a hello.
     *
     * @param node the node on the other side; 0 for a client
     * @param refusal null if the connection is admitted. Otherwise the transport logs this reason, sends it to the
     *     other side to be logged there too, and closes the connection
     * @param answer empty, or a frame that accompanies a refusal. If the other side opened the connection, its {@link
     *     Receiver#onHello} receives this frame in place of a hello
     */
    record Verdict(int node, @Nullable String refusal, Bytes answer) {

        /** Admits a node. */
        public static Verdict peer(int node) {
            return new Verdict(node, null, Bytes.EMPTY);
        }

        /** Admits a client. */
        public static Verdict client() {
            return new Verdict(0, null, Bytes.EMPTY);
        }

        /** Refuses the connection for a human-readable reason. */
        public static Verdict refused(String why) {
            return new Verdict(0, why, Bytes.EMPTY);
        }

        /** {@return a copy of this refusal with an {@link #answer}} */
        public Verdict withAnswer(Bytes hello) {
            return new Verdict(node, refusal, hello);
        }
    }

    /** Receives the outcome of {@link Transport#ask} in exactly one call, which does not throw or block. */
    interface Answer {
        /** Receives the response. */
        void answered(Bytes frame);

        /**
         * Reports that there is no response. The request may have arrived.
         *
         * @param why the address and the cause, including the text of a refusal
         */
        void failed(String why);
    }

    /** A connection of {@link Transport#openLink}. Thread-safe. */
    interface Link {
        /**
         * Sends a frame after the handshake, or drops it if the link has closed. The caller limits the size and the
         * number of frames that await a response.
         */
        void send(Bytes frame);
    }

    /** Receives the events of a {@link Link}, on a thread of the transport. The methods do not throw or block. */
    interface LinkListener {
        /** Receives a frame. */
        void onFrame(Bytes frame);

        /** Reports, like {@link Answer#failed}, that the link could not be opened or has closed. No call follows. */
        void onClosed(String why);
    }

    /** An executor for one thread of the transport. Its tasks do not throw. Thread-safe. */
    interface Host {
        /** Runs a task soon, after earlier tasks and interleaved with I/O, unless the transport is closed. */
        void execute(Runnable task);

        /** Runs a task after the next poll of the connections, so that they do not starve. The default executes it. */
        default void executeAfterIo(Runnable task) {
            execute(task);
        }

        /**
         * Runs a task periodically until the transport is closed. The node calls this on the thread, and may replace
         * the task once per tick.
         *
         * @return an action that cancels the task
         */
        Runnable repeat(Runnable task, long everyNanos);

        /** {@return whether the transport is closed, so that no further task will run} */
        boolean isOver();
    }
}
