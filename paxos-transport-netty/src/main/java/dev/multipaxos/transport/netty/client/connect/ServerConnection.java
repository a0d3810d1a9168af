package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.connection.Connection;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.FrameException;
import dev.multipaxos.transport.netty.tls.PeerIdentity;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import org.jspecify.annotations.Nullable;

/** A client's connection to a member. */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
public final class ServerConnection extends Connection {

    /** Receives the connection's events on its event loop. */
    public interface Listener {
        default void onAdmitted(ServerConnection connection, Hello.Member member) {}

        default void onMessage(ClientMessage message) {}

        default void onBurstEnd() {}

        /** Called repeatedly while a frame crosses the connection slowly, in either direction. */
        default void onTransfer() {}

        /** Reports a problem with this server as human-readable text. */
        void onError(String what);

        /** Reports that this server appears not to support TLS. Returns whether the client reconnects in plaintext. */
        default boolean fallsBackToPlaintext() {
            return false;
        }

        void onClosed(ServerConnection connection);
    }

    private final Channel channel;
    private final ClientSettings settings;
    private final int requestedMember;
    private final @Nullable ConnectionUser link; // null if a member of any cluster will do
    private Listener listener;
    private boolean isRelayed;
    private boolean wasRefused;
    private ErrorCode errorCode = ErrorCode.OTHER;

    /** Creates a connection that asks for a member, or for the member at the address if the id is 0. */
    public ServerConnection(
            int requestedMember, Channel channel, Dialer dialer, @Nullable ConnectionUser link, Listener listener) {
        super(dialer.handshakeDeadline().get(), NettyOptions.defaults().pingInterval());
        this.requestedMember = requestedMember;
        this.channel = channel;
        this.settings = dialer.settings();
        this.link = link;
        this.listener = listener;
    }

    public Channel channel() {
        return channel;
    }

    /** Passes all further events to another listener. */
    public void listen(Listener successor) {
        listener = successor;
    }

    /** {@return whether the server has announced that it relays the connection to the requested member} */
    boolean isRelayed() {
        return isRelayed;
    }

    /** {@return why either side has refused the connection} The code is set before {@link Listener#onError}. */
    public ErrorCode errorCode() {
        return errorCode;
    }

    /** {@return whether the server has closed the connection with a reason} */
    public boolean wasRefused() {
        return wasRefused;
    }

    /** Closes the connection immediately. {@link Listener#onClosed} follows. */
    public void disconnect() {
        closeNow(channel);
    }

    @Override
    public boolean fallsBackToPlaintext() {
        return listener.fallsBackToPlaintext();
    }

    @Override
    public void onOpen(ChannelHandlerContext context) {
        PeerIdentity names = names();
        String stranger = names == null ? null : names.noNode();
        if (stranger != null) {
            listener.onError(stranger);
            refuse(context, stranger);
            return;
        }
        long cluster = link == null ? 0 : link.cluster();
        Hello.Client hello =
                new Hello.Client(Hello.PROTOCOL_VERSION, cluster, settings.group()).forMember(requestedMember);
        Bytes encoded = HelloCodec.encode(link != null && link.operates() ? hello.operating() : hello);
        context.writeAndFlush(frame(context.channel(), Frame.HELLO, encoded));
    }

    @Override
    public void onHello(ChannelHandlerContext context, Bytes bytes, byte kind) throws FrameException {
        Hello hello;
        try {
            hello = HelloCodec.decode(bytes);
        } catch (WireException e) {
            throw new FrameException("sent a malformed hello: " + e.getMessage());
        }
        if (!(hello instanceof Hello.Member member)) {
            throw new FrameException("is not a member: it responded with " + hello);
        }
        String wrong = problem(member);
        if (wrong != null) {
            listener.onError(wrong);
            refuse(context, wrong);
            return;
        }
        admit(settings.frameBytesMax());
        ping();
        listener.onAdmitted(this, member);
    }

    private @Nullable String problem(Hello.Member member) {
        PeerIdentity names = names();
        if (isRelayed && member.from() != requestedMember) {
            return "it relayed the connection to node " + member.from() + " instead of node " + requestedMember;
        }
        // A relay has shown a member's certificate, and has checked the certificate of the requested member.
        if (!isRelayed && names != null && names.problem(member.from()) != null) {
            return names.problem(member.from());
        }
        if (member.version() != Hello.PROTOCOL_VERSION) {
            return "it uses protocol version " + member.version() + ", but this client uses version "
                    + Hello.PROTOCOL_VERSION + ": use a client of the server's version";
        }
        if (member.levels().peerProblem() != null) {
            return "it " + member.levels().peerProblem();
        }
        if (member.group() != settings.group()) {
            return "it serves group " + member.group() + ", but this client is configured for group "
                    + settings.group();
        }
        if (link != null && link.cluster() != 0 && member.cluster() != link.cluster()) {
            errorCode = ErrorCode.OTHER_CLUSTER;
            return "it belongs to a different cluster than the previous servers: check the servers' addresses";
        }
        String problem = link == null ? null : link.instanceProblem(member.instanceId());
        if (problem != null && InstanceId.isKnown(member.instanceId())) {
            errorCode = ErrorCode.OTHER_CLUSTER;
        }
        return problem;
    }

    @Override
    public void onRelay(Bytes body) throws FrameException {
        if (requestedMember == 0) {
            super.onRelay(body);
        }
        isRelayed = true;
    }

    @Override
    public void onRefused(String reason) {
        wasRefused = true;
        errorCode = RefusalTexts.codeOfConnection(reason);
        if (errorCode != ErrorCode.SHUTTING_DOWN) {
            listener.onError("it refused the connection: " + reason);
        }
    }

    @Override
    public void onData(Bytes frame) throws FrameException {
        try {
            listener.onMessage(ClientCodec.decode(frame));
        } catch (WireException e) {
            throw new FrameException("sent a malformed message: " + e.getMessage());
        }
    }

    @Override
    public void onBurstEnd() {
        listener.onBurstEnd();
    }

    @Override
    public void onSlowFrame(ChannelHandlerContext context) {
        listener.onTransfer();
    }

    @Override
    public void onSlowFrameAcknowledged() {
        listener.onTransfer();
    }

    @Override
    public void onClosed(Channel closed, boolean wasAdmitted) {
        listener.onClosed(this);
    }

    @Override
    public void logWarning(String message) {
        listener.onError(message);
    }
}
