package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.spi.Transport.Receiver;
import dev.multipaxos.spi.Transport.Verdict;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import org.jspecify.annotations.Nullable;

/**
 * An inbound connection. It either receives frames from a peer (all of them, or one kind), or serves a client's
 * requests and carries the responses.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
final class AcceptedConnection extends Connection {

    private static final Bytes KINDS = Bytes.wrap(new byte[] {Frame.LONG_HELLO});

    private final Accepted accepted;
    private final Channel channel;
    private final Receiver receiver;
    private final int frameBytesMax;
    private final WriteQueue writeQueue;

    private Accepted.@Nullable Sender sender; // null for a client, and before the handshake completes
    private long client;
    private Caller caller = Caller.ANYBODY; // the client's identity, set when it is admitted

    AcceptedConnection(Accepted accepted, Channel channel, NettyOptions options, Receiver receiver, int frameBytesMax) {
        super(options.handshakeDeadline(), options.pingInterval());
        this.accepted = accepted;
        this.channel = channel;
        this.receiver = receiver;
        this.frameBytesMax = frameBytesMax;
        this.writeQueue = new WriteQueue(options.clientOutboundBytesMax());
    }

    @Override
    void onTlsTrouble(String what) {
        complain(remote() + " was not admitted: " + what);
    }

    @Override
    void onHello(ChannelHandlerContext context, Bytes hello, byte kind) throws FrameException {
        // Authenticate first, because the receiver records the hello that it checks.
        String unproved = unproved(Greetings.node(hello));
        if (unproved != null) {
            turnAway(context, unproved, Bytes.EMPTY);
            return;
        }
        Verdict verdict = receiver.onHello(0, remote(), hello);
        if (verdict.refusal() != null) {
            turnAway(context, verdict.refusal(), verdict.answer());
            return;
        }
        unproved = unproved(verdict.node());
        if (unproved != null) {
            turnAway(context, unproved, Bytes.EMPTY);
            return;
        }
        Bytes answer = receiver.hello(0);
        if (verdict.node() != 0) {
            sender = new Accepted.Sender(verdict.node(), kind);
            accepted.admitPeer(sender, this);
        } else if (kind != Frame.HELLO) {
            throw new FrameException("identified as a client, but sent a hello that only nodes may send");
        } else {
            client = accepted.admitClient(this);
            if (client == 0) {
                turnAway(context, accepted.clientsFull(), Bytes.EMPTY);
                return;
            }
            caller = accepted.caller(names());
            writeQueue.connected(channel);
        }
        admit(frameBytesMax);
        send(context, Frame.HELLO, answer);
        if (sender != null) {
            send(context, Frame.PONG, KINDS);
        }
    }

    /** {@return why the remote side fails authentication as this node (0 means a client), or null if it passes} */
    private @Nullable String unproved(int node) {
        CertificateNames names = names();
        if (names == null) {
            return accepted.plainProblem();
        }
        return node == 0 ? names.stranger() : names.problem(node);
    }

    private void turnAway(ChannelHandlerContext context, String why, Bytes answer) {
        accepted.complainOfRefusal(channel, remote(), "was refused", why);
        if (answer.length() > 0) {
            refuse(context, answer);
        } else {
            refuse(context, why);
        }
    }

    /** {@return the queue of responses to this client} */
    WriteQueue writeQueue() {
        return writeQueue;
    }

    /** Closes the connection after all previously queued writes. May be called from any thread. */
    void closeAfterAnswers() {
        channel.eventLoop().execute(() -> closeAfterWrites(channel));
    }

    /**
     * Closes the connection immediately. No frame is delivered after the event loop has run the close. May be called
     * from any thread.
     */
    void drop() {
        channel.eventLoop().execute(() -> closeNow(channel));
    }

    @Override
    void onRefused(String reason) {
        accepted.complainOfRefusal(channel, remote(), "closed its connection", reason);
    }

    @Override
    void onData(Bytes frame) {
        Accepted.Sender from = sender;
        if (from == null) {
            receiver.onClient(client, caller, frame);
        } else if (from.hello() == Frame.BULK_HELLO) {
            receiver.onBulk(from.node(), frame);
        } else {
            receiver.onPeer(from.node(), frame);
        }
    }

    @Override
    void onBurstEnd() {
        receiver.onBurstEnd();
    }

    @Override
    void onClosed(Channel closed, boolean wasAdmitted) {
        if (!wasAdmitted) {
            accepted.closedUnadmitted();
        } else if (sender != null) {
            accepted.peerClosed(sender, this);
        } else {
            writeQueue.disconnected(closed);
            accepted.clientClosed(client);
            receiver.onClientClosed(client);
        }
    }

    @Override
    void complain(String message) {
        accepted.complain(channel, remote(), message);
    }
}
