package dev.multipaxos.spi;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Carries frames between the nodes of a cluster, and between them and clients. A frame arrives whole, unchanged and once, or not
 * at all; between two nodes frames may be lost, but while a connection lasts they keep their order.
 *
 * <p>Two beats, as in {@link DurableStorage}: {@link #send} says many things, {@link #flush} pushes them once.
 *
 * <p>The greeting is opaque here: the first frame in each direction of a connection is a <i>hello</i>, made and judged by the
 * {@link Receiver}. The transport sees to its deadline, and lets nothing else through before both sides were admitted.
 *
 * <p>What is large and can wait, parts of snapshots, goes as <i>bulk</i>: on a connection of its own, or in some other way that
 * lets other frames to the same node pass it, and with a queue of its own. Bulk frames keep their order among themselves.
 *
 * <p><b>Threads.</b> {@link #send}, {@link #sendToClient} and {@link #flush} are called by one thread, {@link #sendBulk} by one
 * that may be another; none of them blocks. A frame that finds a queue full is dropped (to a node) or closes the connection (to a
 * client). The receiver is called by the transport's own threads, one at a time for each connection, and never blocks.
 */
public interface Transport extends AutoCloseable {

    /** The node behind the transport. */
    interface Receiver {
        /**
         * Makes the first frame of a connection.
         *
         * @param node the node that is dialled, or 0 in answer to someone who dialled us
         * @return the greeting
         */
        Bytes hello(int node);

        /**
         * Judges the other side's first frame.
         *
         * @param dialled the node that was dialled, or 0 if the other side dialled
         * @param remote where it comes from, for messages to people
         * @param hello its greeting
         * @return whether it may stay
         */
        Verdict onHello(int dialled, String remote, Bytes hello);

        /**
         * A frame from a node that was admitted.
         *
         * @param node the node
         * @param frame the head and the body that were sent, one after the other; may be kept
         */
        void onPeer(int node, Bytes frame);

        /**
         * A frame from a node that was admitted, sent as bulk. It may come at the same time as {@link #onPeer} of that node.
         *
         * @param node the node
         * @param frame the head and the body that were sent, one after the other; may be kept
         */
        void onBulk(int node, Bytes frame);

        /**
         * A frame from a client that was admitted.
         *
         * @param connection names the connection, never 0, never used again
         * @param frame the frame; may be kept
         */
        void onClient(long connection, Bytes frame);

        /**
         * A frame from a client that was admitted, and of whom the transport knows who it is or what it may do. A
         * transport that knows neither calls the method above, and its clients may do everything.
         *
         * <p>Unless overridden it calls the method above.
         *
         * @param connection names the connection, never 0, never used again
         * @param caller the client, the same with each frame of a connection
         * @param frame the frame; may be kept
         */
        default void onClient(long connection, Caller caller, Bytes frame) {
            onClient(connection, frame);
        }

        /** The frames that were there to be read have been handed over; more may follow. Called once a burst. */
        void onBurstEnd();

        /**
         * A client's connection is closed.
         *
         * @param connection the connection
         */
        void onClientClosed(long connection);

        /**
         * A node can now be reached.
         *
         * @param node the node
         */
        void onPeerConnected(int node);

        /**
         * A node cannot be reached any more; the transport dials again by itself.
         *
         * @param node the node
         */
        void onPeerDisconnected(int node);
    }

    /**
     * Whether a connection may stay.
     *
     * @param node the node at the other side; 0 for a client
     * @param refusal null if it may stay; else why not, for people: it is logged here, and sent to the other side before the
     *     connection is closed, so that it is logged there too
     * @param answer of a refusal: what the other side's {@link Receiver#onHello} is to judge in place of a greeting; empty if the
     *     text says all. It is delivered if the other side dialled
     */
    record Verdict(int node, @Nullable String refusal, Bytes answer) {

        /**
         * Lets a node in.
         *
         * @param node the node
         * @return the verdict
         */
        public static Verdict peer(int node) {
            return new Verdict(node, null, Bytes.EMPTY);
        }

        /**
         * Lets a client in.
         *
         * @return the verdict
         */
        public static Verdict client() {
            return new Verdict(0, null, Bytes.EMPTY);
        }

        /**
         * Refuses.
         *
         * @param why for people, what is wrong and what to do
         * @return the verdict
         */
        public static Verdict refused(String why) {
            return new Verdict(0, why, Bytes.EMPTY);
        }

        /**
         * Adds what the other side is to judge.
         *
         * @param hello in place of a greeting
         * @return the same verdict with it
         */
        public Verdict withAnswer(Bytes hello) {
            return new Verdict(node, refusal, hello);
        }
    }

    /**
     * Finds out whether this transport can run in this process. Called before the node touches its storage, so that a library that
     * is missing, or has another version, leaves nothing behind. Does nothing unless overridden.
     *
     * @throws IOException if it cannot; the message names what is missing, and what to do
     */
    default void check() throws IOException {}

    /**
     * Binds and listens. Nothing is dialled yet.
     *
     * <p>Whatever this throws, an unchecked exception or an error too, it holds nothing then that it took, for {@link
     * #close} is not called; and whoever has started the transport before goes on and notices nothing.
     *
     * @param bind where to listen, {@code host:port}; port 0 for any free one
     * @param frameBytesMax the largest frame that is sent or accepted, checked before anything is allocated
     * @param receiver gets what arrives
     * @return the port that is listened on
     * @throws IOException if the address cannot be bound; the message names it
     */
    int start(String bind, int frameBytesMax, Receiver receiver) throws IOException;

    /**
     * Keeps a connection to a node from now on: dials, and dials again with back-off when it is lost. The name is resolved
     * at every dial.
     *
     * <p>Called again with another address, the node is dialled there from now on, and a connection to the old address
     * is closed. A transport that finds nodes by their numbers may ignore addresses.
     *
     * @param node the node
     * @param address {@code host:port}
     */
    void connect(int node, String address);

    /**
     * Ends what {@link #connect} began: the node is not dialled any more, and what is queued for it is dropped. If it
     * was connected, {@link Receiver#onPeerDisconnected} follows, on a thread of the transport. The connections that
     * the node itself has dialled stay as long as it wishes, so it may still be heard. After another {@code connect}
     * everything begins anew. Nothing happens if the node was not dialled.
     *
     * <p>Does nothing unless overridden: the node is dialled on, and refuses or does not answer.
     *
     * @param node the node
     */
    default void disconnect(int node) {}

    /**
     * What becomes of a question. Exactly one of the two methods is called, once. It throws nothing, and never blocks.
     */
    interface Answer {
        /**
         * The other side has answered.
         *
         * @param frame the first frame that came back, the head and the body that were sent, one after the other; may
         *     be kept
         */
        void answered(Bytes frame);

        /**
         * There is no answer. Whether the question has arrived is not known.
         *
         * @param why for people: whom it concerns, and what went wrong; a refusal of the other side with its text
         */
        void failed(String why);
    }

    /**
     * Asks somebody of whom only the address is known, as a client does: dials, greets, sends one frame, hands over the
     * first frame that comes back, and closes the connection. Returns at once. The answer, or the failure, comes on a
     * thread of the transport, within a time that the transport states; a transport that is closed meanwhile calls
     * {@link Answer#failed} before {@link #close} returns. Nothing is tried twice. Called after {@link #start} only.
     *
     * <p>Unless overridden it calls {@link Answer#failed} at once, on the caller's thread, and says that this transport
     * cannot ask.
     *
     * @param address {@code host:port}
     * @param hello the greeting of a client, which the other side's {@link Receiver#onHello} judges. Its own greeting
     *     is not judged
     * @param question the frame, head and body, no larger than the largest one
     * @param answer is told what comes of it. It is told nothing if this method throws, which it does for a caller's
     *     mistake: an address that makes no sense, a question that is too large, a transport that is not running
     */
    default void ask(String address, Bytes hello, Bytes question, Answer answer) {
        answer.failed(address + " was not asked: " + getClass().getName()
                + " cannot ask somebody whose node is not known; it would have to override Transport.ask");
    }

    /**
     * Queues a frame for a node. A short frame may overtake a long one; frames of one sort arrive in the order in which they were
     * sent, if they arrive.
     *
     * @param node the node
     * @param head the first part
     * @param body the second part, shared with other frames and the journal
     * @return false if the frame was dropped: not connected, or the queue is full
     */
    boolean send(int node, Bytes head, Bytes body);

    /**
     * Sends a frame that is large and can wait to a node; no {@link #flush} is needed. Ordinary frames to the node do not wait for
     * it. What it needs is made when it is first used after a while, so that the first frames may be refused though the node can be
     * reached; of its coming and going the receiver is told nothing.
     *
     * @param node the node
     * @param head the first part
     * @param body the second part, not changed afterwards
     * @return false if the frame was not taken: not connected, or not yet, or as many wait as may. Try again a little later
     */
    boolean sendBulk(int node, Bytes head, Bytes body);

    /**
     * Queues a frame for a client.
     *
     * @param connection the connection
     * @param head the first part
     * @param body the second part
     * @return false if the connection is closed
     */
    boolean sendToClient(long connection, Bytes head, Bytes body);

    /**
     * Closes a client's connection, after what was queued for it.
     *
     * @param connection the connection
     */
    void closeClient(long connection);

    /** Pushes everything that was queued. */
    void flush();

    /** A thread of the transport's. Thread-safe. */
    interface Host {
        /**
         * Has a task run on the thread, after those that it was given before; soon, and in between what the thread has to do for
         * connections. Nothing happens when the transport is closed.
         *
         * @param task the task, which throws nothing
         */
        void execute(Runnable task);

        /**
         * Has a task run over and over, until the transport is closed.
         *
         * @param task the task, which throws nothing
         * @param everyNanos the time from one run to the next, in nanoseconds
         * @return ends that
         */
        Runnable repeat(Runnable task, long everyNanos);

        /** {@return whether the transport is closed, and no task will run any more} */
        boolean isOver();
    }

    /**
     * A thread of the transport's own on which the node may work, between what arrives there and what leaves there, so that
     * neither is handed to another thread. Asked for once, after {@link #start}. What the node does on it is short and never blocks.
     * {@link #close} comes after the last of it, and from another thread.
     *
     * @return the thread; null if the node is to have one of its own
     */
    default @Nullable Host host() {
        return null;
    }

    /**
     * Reports the certificates that new connections need, so that the node can warn before they expire. Any thread may
     * call it, often, also before {@link #start} and after {@link #close}. It returns from memory and does not block.
     *
     * @return the certificates; {@link CertificateStatus#NONE} unless overridden
     */
    default CertificateStatus certificateStatus() {
        return CertificateStatus.NONE;
    }

    /** Closes every connection and joins every thread of the transport. */
    @Override
    void close();
}
