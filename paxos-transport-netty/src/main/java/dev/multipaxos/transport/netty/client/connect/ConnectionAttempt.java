package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.tls.TlsContext;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.peer.Hello;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to open a connection and to complete its handshake. If plaintext is allowed and the server has no TLS,
 * the attempt continues in plaintext. Owned by one event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
public final class ConnectionAttempt implements ServerConnection.Listener {

    /** Receives the outcome of an attempt, unless the attempt was cancelled. */
    public interface Owner {
        /** Called when the handshake is complete. The owner must adopt the connection or cancel the attempt. */
        void onAdmitted(ConnectionAttempt attempt);

        /** Called when the attempt has failed, or when its connection was closed before anybody adopted it. */
        void onFailed(ConnectionAttempt attempt);

        /** Reports an error that deserves a warning. {@link #onFailed} follows. */
        default void onProblem(ConnectionAttempt attempt) {}
    }

    private final Dialer dialer;
    private final HostPort server;
    private final int member;
    private final ConnectionUser link;
    private final Owner owner;
    private @Nullable InetSocketAddress address;
    private @Nullable ServerConnection connection;
    private Hello.@Nullable Member hello;
    private long startNanos;
    private long handshakeNanos;
    private boolean usesTls;
    private boolean retriesInPlaintext;
    private boolean ended;
    private String error = "the connection was closed during the handshake";

    /**
     * Creates an attempt without starting it.
     *
     * @param member the member to ask for; 0 for the one that responds
     * @param link the link whose cluster the server must belong to
     */
    ConnectionAttempt(Dialer dialer, HostPort server, int member, ConnectionUser link, Owner owner) {
        this.dialer = dialer;
        this.server = server;
        this.member = member;
        this.link = link;
        this.owner = owner;
        this.usesTls = dialer.settings().tlsContext() != null;
    }

    /** Resolves the server's name and connects. {@code turn} selects among several addresses of the name. */
    void start(int turn) {
        dialer.resolve(server, turn, (resolved, problem) -> {
            if (resolved != null) {
                start(resolved);
            } else if (!ended) {
                onError(problem);
                fail();
            }
        });
    }

    void start(InetSocketAddress resolved) {
        if (ended) {
            return;
        }
        address = resolved;
        startNanos = dialer.nanoTime();
        dialer.connect(
                resolved,
                channel -> {
                    ServerConnection made = new ServerConnection(member, channel, dialer, link, this);
                    connection = made;
                    made.installOutbound(channel, usesTls ? dialer.settings().tlsContext() : null);
                },
                cause -> {
                    error = FileErrors.explain(cause);
                    fail();
                });
    }

    /** Ends the attempt and closes its connection. */
    public void cancel() {
        ended = true;
        if (connection != null) {
            connection.disconnect();
        }
    }

    /** Ends a successful attempt, and passes its connection to a new listener. */
    public ServerConnection adopt(ServerConnection.Listener listener) {
        ended = true;
        ServerConnection made = Objects.requireNonNull(connection);
        made.listen(listener);
        return made;
    }

    private void fail() {
        if (!ended) {
            ended = true;
            if (hello != null || isRelayed()) {
                dialer.reachability().onResponse(server, address());
            } else {
                dialer.reachability().onFailure(server);
            }
            owner.onFailed(this);
        }
    }

    public HostPort server() {
        return server;
    }

    InetSocketAddress address() {
        return Objects.requireNonNull(address);
    }

    /** {@return the hello of the member that has admitted the client} */
    public Hello.Member hello() {
        return Objects.requireNonNull(hello);
    }

    /** {@return the time that it took to connect and to complete the handshake} */
    public long handshakeNanos() {
        return handshakeNanos;
    }

    String error() {
        return error;
    }

    ErrorCode errorCode() {
        return connection == null ? ErrorCode.OTHER : connection.errorCode();
    }

    @Nullable
    Channel channel() {
        return connection == null ? null : connection.channel();
    }

    /** {@return whether the server has announced that it is not the requested member, and acts as a relay} */
    public boolean isRelayed() {
        return connection != null && connection.isRelayed();
    }

    /** {@return whether something has accepted the TCP connection} */
    boolean isAccepted() {
        return connection != null && connection.channel().isActive();
    }

    /** {@return whether a relay has reported that the requested member does not respond} */
    boolean isMemberUnreachable() {
        return isRelayed() && errorCode() == ErrorCode.MEMBER_UNREACHABLE;
    }

    @Override
    public void onAdmitted(ServerConnection admitted, Hello.Member theirs) {
        if (!isRelayed() && server.toString().equalsIgnoreCase(theirs.address())) {
            dialer.onMemberReached(server, address(), admitted.channel());
        }
        hello = theirs;
        handshakeNanos = dialer.nanoTime() - startNanos;
        dialer.reachability().onResponse(server, address());
        owner.onAdmitted(this);
    }

    @Override
    public void onError(String what) {
        if (!ended) {
            error = PeerText.oneLine(what);
            owner.onProblem(this);
        }
    }

    @Override
    public boolean fallsBackToPlaintext() {
        TlsContext tlsContext = dialer.settings().tlsContext();
        retriesInPlaintext = tlsContext != null && tlsContext.plainToo();
        return retriesInPlaintext;
    }

    @Override
    public void onClosed(ServerConnection closed) {
        if (usesTls && closed.hasHandshakeTimedOut()) {
            dialer.handshakeDeadline().onTimeout();
        }
        if (retriesInPlaintext) {
            retriesInPlaintext = false;
            usesTls = false;
            start(address());
        } else {
            fail();
        }
    }
}
