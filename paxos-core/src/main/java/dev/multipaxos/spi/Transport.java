package dev.multipaxos.spi;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Carries frames (messages, as bytes) between the nodes of a cluster, and between nodes and clients. A frame is
 * delivered complete, unchanged and at most once. Frames may be lost, but the frames on one connection keep their
 * order.
 *
 * <p>Sending has two steps, like writing in {@link DurableStorage}: {@link #send} queues frames, and {@link #flush}
 * sends all queued frames. The sender passes each frame in two parts, a head and a body. The receiver gets the two
 * parts concatenated.
 *
 * <p>The handshake is opaque to the transport. The first frame in each direction is a <i>hello</i>, which the {@link
 * Receiver} creates and validates. The transport enforces the handshake timeout, and delivers no other frame until both
 * sides are admitted.
 *
 * <p>Large frames that are not urgent, such as parts of snapshots, are sent as <i>bulk</i> frames. Bulk frames have
 * their own queue and must not delay other frames to the same node. A transport can achieve this with a separate
 * connection, for example. Bulk frames keep their order among themselves.
 *
 * <p><b>Threads.</b> One thread calls {@link #send}, {@link #sendToClient} and {@link #flush}, and one thread calls
 * {@link #sendBulk}. These may be different threads. None of these methods blocks. If the queue for a node is full, the
 * frame is dropped. If the queue for a client is full, the client's connection is closed. The transport's threads call
 * the receiver, and the calls for one connection never overlap. The receiver never blocks.
 */
public interface Transport extends AutoCloseable {

    /** The node's callbacks for connections and frames. */
    interface Receiver {
        /**
         * Creates the first frame of a connection.
         *
         * @param node the peer of an outbound connection, or 0 for an inbound connection
         */
        Bytes hello(int node);

        /**
         * Validates the first frame that arrives from the other side of a connection.
         *
         * @param dialled the peer of an outbound connection, or 0 for an inbound connection
         * @param remote the remote address, for use in log and error messages
         * @param hello the other side's hello
         * @return whether the connection is admitted
         */
        Verdict onHello(int dialled, String remote, Bytes hello);

        /**
         * Receives a frame from an admitted node.
         *
         * @param node the sender
         * @param frame the head followed by the body; the receiver may retain it
         */
        void onPeer(int node, Bytes frame);

        /**
         * Receives a bulk frame from an admitted node. The call may be concurrent with {@link #onPeer} for the same
         * node.
         *
         * @param node the sender
         * @param frame the head followed by the body; the receiver may retain it
         */
        void onBulk(int node, Bytes frame);

        /**
         * Receives a frame from an admitted client.
         *
         * @param connection the id of the connection, which is never 0 and never reused
         * @param frame the frame; the receiver may retain it
         */
        void onClient(long connection, Bytes frame);

        /**
         * Receives a frame from an admitted client, if the transport knows the client's identity or permissions. If a
         * transport knows neither the identity nor the permissions, it calls {@link #onClient(long, Bytes)} instead,
         * and its clients have all permissions.
         *
         * <p>The default implementation calls {@link #onClient(long, Bytes)}.
         *
         * @param connection the id of the connection, which is never 0 and never reused
         * @param caller the client; it is the same for all frames of a connection
         * @param frame the frame; the receiver may retain it
         */
        default void onClient(long connection, Caller caller, Bytes frame) {
            onClient(connection, frame);
        }

        /** Reports that the transport has delivered all frames that were ready to be read. More may follow later. */
        void onBurstEnd();

        /**
         * Reports that a client's connection has closed.
         *
         * @param connection the id of the connection
         */
        void onClientClosed(long connection);

        /**
         * Reports that a node has become reachable.
         *
         * @param node the id of the node
         */
        void onPeerConnected(int node);

        /**
         * Reports that a node is no longer reachable. The transport reconnects automatically.
         *
         * @param node the id of the node
         */
        void onPeerDisconnected(int node);

        /**
         * Reports that frames to a reachable node may have been lost, because one of the connections to that node has
         * failed. The node then sends them again without first probing the link. A transport need not make this call,
         * and a wrong report is safe.
         *
         * @param node the id of the node
         * @param wasSilent whether the connection stopped carrying data without being closed; health then reports it
         */
        default void onFramesLost(int node, boolean wasSilent) {}

        /**
         * Reports that the process of a node appears to have ended: its connection was closed, and its address rejected
         * the next attempt to connect. If that node was the leader, the other members elect a new leader without
         * waiting for the election timeout. A transport need not make this call, and a wrong report is safe.
         *
         * @param node the id of the node, for which {@link #onPeerDisconnected} has already been called
         */
        default void onPeerExited(int node) {}

        /**
         * Reports that the transport has run out of heap or direct memory. A node or host then stops. The default
         * implementation does nothing.
         *
         * @param error the error that a thread of the transport has caught
         */
        default void onOutOfMemory(OutOfMemoryError error) {}
    }

    /**
     * The result of validating a hello.
     *
     * @param node the node on the other side; 0 for a client
     * @param refusal null if the connection is admitted. Otherwise a human-readable reason. The reason is logged, and
     *     is sent to the other side before the connection is closed, so that the other side can log it too
     * @param answer for a refusal, a frame that the other side's {@link Receiver#onHello} receives in place of a hello;
     *     empty if the reason suffices. The frame is delivered only if the other side opened the connection
     */
    record Verdict(int node, @Nullable String refusal, Bytes answer) {

        /**
         * Admits a node.
         *
         * @param node the id of the node
         */
        public static Verdict peer(int node) {
            return new Verdict(node, null, Bytes.EMPTY);
        }

        /** Admits a client. */
        public static Verdict client() {
            return new Verdict(0, null, Bytes.EMPTY);
        }

        /**
         * Refuses the connection.
         *
         * @param why a human-readable cause, with advice
         */
        public static Verdict refused(String why) {
            return new Verdict(0, why, Bytes.EMPTY);
        }

        /**
         * Attaches a frame to a refusal. The frame is delivered to the other side's receiver.
         *
         * @param hello the frame that is sent in place of a hello
         * @return a copy of this verdict with the frame
         */
        public Verdict withAnswer(Bytes hello) {
            return new Verdict(node, refusal, hello);
        }
    }

    /**
     * Checks that this transport can run in this process. The node calls this method before accessing its storage, so
     * that no files are created if a library is missing or incompatible. The default implementation does nothing.
     *
     * @throws IOException if the transport cannot run; the message identifies the missing component, and gives advice
     */
    default void check() throws IOException {}

    /**
     * Binds the port and starts listening. No outbound connection is opened yet.
     *
     * <p>If this method throws, including an unchecked exception or an error, it must release everything that it has
     * acquired, because {@link #close} is not called. If the transport was already started, the failed call must not
     * affect the running transport.
     *
     * @param bind the {@code host:port} to listen on; port 0 selects any free port
     * @param frameBytesMax the size of the largest frame that is sent or accepted; a frame's size is checked before any
     *     memory is allocated for the frame
     * @param receiver receives connections and frames
     * @return the bound port
     * @throws IOException if the address cannot be bound; the message includes the address
     */
    int start(String bind, int frameBytesMax, Receiver receiver) throws IOException;

    /**
     * Connects to a node, and reconnects with back-off whenever the connection is lost. The host name is resolved at
     * every attempt.
     *
     * <p>A later call with another address closes the connection to the old address and uses the new address. A
     * transport that locates nodes by id may ignore addresses.
     *
     * @param node the id of the node
     * @param address {@code host:port}
     */
    void connect(int node, String address);

    /**
     * Reverses {@link #connect}: stops connecting to the node, and drops the frames that are queued for it. If the node
     * was connected, {@link Receiver#onPeerDisconnected} follows on a thread of the transport. Inbound connections from
     * the node stay open, so its frames may still arrive. A later {@code connect} starts from scratch. The call has no
     * effect if {@code connect} was not called for the node.
     *
     * <p>The default implementation does nothing, so the transport keeps connecting to the node.
     *
     * @param node the id of the node
     */
    default void disconnect(int node) {}

    /**
     * Receives the outcome of {@link Transport#ask}. Exactly one of the two methods is called, and it is called once.
     * The methods do not throw or block.
     */
    interface Answer {
        /**
         * Receives the response.
         *
         * @param frame the first frame from the other side, which consists of the head followed by the body; the frame
         *     may be retained
         */
        void answered(Bytes frame);

        /**
         * Reports that there is no response. The request may or may not have arrived.
         *
         * @param why a human-readable message with the address and the cause, including the text of a refusal
         */
        void failed(String why);
    }

    /**
     * Sends one request to an address, as a client does: connects, performs the handshake, sends one frame, delivers
     * the first response frame, and closes the connection. The method returns immediately and does not retry. The
     * response or failure is delivered on a thread of the transport, within a timeout that the transport documents. If
     * the transport is closed while the request is pending, it calls {@link Answer#failed} before {@link #close}
     * returns. This method is called only after {@link #start}.
     *
     * <p>The default implementation calls {@link Answer#failed} immediately, on the caller's thread.
     *
     * @param address {@code host:port}
     * @param hello a client's hello for the other side's {@link Receiver#onHello}; the hello that comes back is not
     *     validated
     * @param request the request, which consists of a head and a body and must not exceed the maximum frame size
     * @param answer receives the outcome. It is not called if this method throws. This method throws if the address is
     *     invalid, the request is too large, or the transport is not running
     */
    default void ask(String address, Bytes hello, Bytes request, Answer answer) {
        answer.failed("cannot send a request to " + address + ": " + getClass().getName()
                + " does not support requests to an address with an unknown node id; it must override"
                + " Transport.ask");
    }

    /** A connection that was opened with {@link Transport#openLink}. Thread-safe. */
    interface Link {
        /**
         * Sends a frame as soon as the handshake is complete. The frame is dropped if the link has closed. The caller
         * limits the number of frames that await a response.
         *
         * @param frame a head and a body, which together must not exceed the maximum frame size
         */
        void send(Bytes frame);
    }

    /** Receives the events of a {@link Link}, on a thread of the transport. The methods do not throw or block. */
    interface LinkListener {
        /**
         * Receives a frame from the other side.
         *
         * @param frame the head followed by the body; the frame may be retained
         */
        void onFrame(Bytes frame);

        /**
         * Reports that the link could not be opened or has closed. This is the last call.
         *
         * @param why a human-readable message, as for {@link Answer#failed}
         */
        void onClosed(String why);
    }

    /**
     * Connects to an address like {@link #ask}, but keeps the connection open for any number of requests and responses.
     * The link does not reconnect, and it is closed with the transport. An {@link dev.multipaxos.operator.Operator}
     * uses one link for its requests to all groups of a host.
     *
     * <p>The default implementation returns null. The operator then calls {@link #ask} for each request.
     *
     * @param address {@code host:port}
     * @param hello a client's hello, as for {@link #ask}
     * @param listener receives the responses. It is not called if this method throws, which it does if the address is
     *     invalid or the transport is not running
     * @return the link; null if the transport does not support links
     */
    default @Nullable Link openLink(String address, Bytes hello, LinkListener listener) {
        return null;
    }

    /**
     * Queues a frame for a node. A transport may send long frames (over 16 KiB) on a separate connection, so that they
     * do not delay heartbeats and votes. A short frame may therefore overtake a long frame, and long frames may
     * overtake each other while that connection opens or closes. Otherwise frames arrive in the order in which they
     * were sent. The node relies on this order to tell a lost frame from a delayed one, but not for safety.
     *
     * @param node the id of the node
     * @param head the first part of the frame
     * @param body the second part, which is shared with other frames and the journal
     * @return false if the frame was dropped, because the node is not connected or the queue is full
     */
    boolean send(int node, Bytes head, Bytes body);

    /**
     * Sends a bulk frame to a node, without a {@link #flush}. Ordinary frames to the node do not wait for the bulk
     * frame. The bulk channel is opened on demand, so the first frames may be refused although the node is reachable.
     * The receiver is not notified when that channel opens or closes.
     *
     * @param node the id of the node
     * @param head the first part of the frame
     * @param body the second part, which is not modified afterwards
     * @return false if the channel is not connected or its queue is full; the caller should retry shortly
     */
    boolean sendBulk(int node, Bytes head, Bytes body);

    /**
     * Queues a frame for a client.
     *
     * @param head the first part
     * @param body the second part
     * @return false if the connection is closed
     */
    boolean sendToClient(long connection, Bytes head, Bytes body);

    /**
     * Closes a client's connection after its queued frames have been sent.
     *
     * @param connection the id of the connection
     */
    void closeClient(long connection);

    /** Sends all queued frames. */
    void flush();

    /** An executor for one thread of the transport. Thread-safe. */
    interface Host {
        /**
         * Runs a task on the thread soon, after the tasks submitted earlier and interleaved with I/O. The call has no
         * effect if the transport is closed.
         *
         * @param task the task, which must not throw
         */
        void execute(Runnable task);

        /**
         * Runs a task after the thread has next polled its connections, so that a series of long tasks does not starve
         * the connections. The default implementation calls {@link #execute}.
         *
         * @param task the task, which must not throw
         */
        default void executeAfterIo(Runnable task) {
            execute(task);
        }

        /**
         * Runs a task periodically until the transport is closed. The node calls this method on the thread, and
         * cancels the task whenever the time of its next turn changes, which can be once per tick.
         *
         * @param task the task, which must not throw
         * @param everyNanos the interval between runs, in nanoseconds
         * @return an action that cancels the task
         */
        Runnable repeat(Runnable task, long everyNanos);

        /** {@return whether the transport is closed, so that no further task will run} */
        boolean isOver();
    }

    /**
     * Offers one of the transport's I/O threads to run the node's event loop. Sharing the thread avoids thread switches
     * between receiving and sending. The node calls this method once, after {@link #start}. The node's tasks on the
     * thread are short and never block. After the last task has finished, another thread calls {@link #close}.
     *
     * @return the thread; null if the node should use its own thread
     */
    default @Nullable Host host() {
        return null;
    }

    /**
     * Reports the certificates that new connections need, so that the node can warn before they expire. This method may
     * be called often and from any thread, even before {@link #start} and after {@link #close}. It uses only data in
     * memory and does not block.
     *
     * @return the certificates; the default is {@link CertificateStatus#NONE}
     */
    default CertificateStatus certificateStatus() {
        return CertificateStatus.NONE;
    }

    /**
     * Reports how many clients are connected, so that the node can warn before the limit is reached. Like {@link
     * #certificateStatus}, this method may be called at any time and does not block.
     *
     * @return the connections and their limit; the default is {@link ClientConnections#NONE}
     */
    default ClientConnections clientConnections() {
        return ClientConnections.NONE;
    }

    /**
     * Finds the node id in this transport's own certificate. This method may be called before or after {@link #start}.
     *
     * @return the node id; 0 without a certificate, or if the certificate names no node id or several
     * @throws IOException if the certificate cannot be loaded
     */
    default int certifiedNode() throws IOException {
        return 0;
    }

    /** Closes every connection and joins every thread of the transport. */
    @Override
    void close();
}
