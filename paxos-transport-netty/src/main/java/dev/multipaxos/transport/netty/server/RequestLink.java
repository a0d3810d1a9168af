package dev.multipaxos.transport.netty.server;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport.Link;
import dev.multipaxos.spi.Transport.LinkListener;
import dev.multipaxos.transport.netty.connection.Connection;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.FrameException;
import dev.multipaxos.transport.netty.io.HandshakeIdentity;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.tls.PeerIdentity;
import dev.multipaxos.transport.netty.tls.TlsContext;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A connection that a node or an operator opens as a client, in order to send requests. If a name resolves to several
 * addresses, each is tried until one accepts the connection.
 *
 * <p>Owned by one event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
public final class RequestLink implements Link {

    private final PeerLink.Shared shared;
    private final HostPort to;
    private final Bytes hello;
    private final Hello.@Nullable Client requested; // the hello, if it asks for a particular member
    private final boolean isOneShot;
    private final int frameBytesMax;
    private final LinkListener listener;
    private final List<Bytes> unsent = new ArrayList<>();
    private final Consumer<RequestLink> onEnd;
    private final EventLoop loop;

    private @Nullable InetSocketAddress first; // the first address that was tried
    private @Nullable Channel channel;
    private @Nullable ChannelHandlerContext admitted; // set when the handshake is complete
    private @Nullable ScheduledFuture<?> limit;
    private boolean ended;
    private boolean withoutTls; // applies to the next attempt

    /**
     * Creates the link without connecting.
     *
     * @param shared the resources shared with the peer connections
     * @param to the destination
     * @param hello the handshake message
     * @param request the only request, whose response closes the link; null for a link that stays open
     * @param frameBytesMax the maximum size of a response
     * @param listener is called on the event loop. If there is only one request, the listener is not notified when the
     *     link closes after the response
     * @param onEnd is called just before the last call of the listener
     */
    public RequestLink(
            PeerLink.Shared shared,
            HostPort to,
            Bytes hello,
            @Nullable Bytes request,
            int frameBytesMax,
            LinkListener listener,
            Consumer<RequestLink> onEnd) {
        this.shared = shared;
        this.to = to;
        this.hello = hello;
        this.requested = HandshakeIdentity.forMember(hello);
        this.isOneShot = request != null;
        if (request != null) {
            unsent.add(request);
        }
        this.frameBytesMax = frameBytesMax;
        this.listener = listener;
        this.onEnd = onEnd;
        this.loop = shared.loops().next();
    }

    /**
     * Starts connecting. The time limit is the connect timeout plus the handshake timeout. If there is only one
     * request, its response must also arrive within this limit, which starts again while a slow frame makes progress.
     * May be called from any thread.
     */
    public void open() {
        loop.execute(() -> {
            startLimit();
            resolveAndConnect(0, "");
        });
    }

    private void startLimit() {
        long millis = 2 * shared.options().handshakeDeadline().toMillis();
        limit = loop.schedule(() -> giveUp("no response within " + millis + " ms"), millis, TimeUnit.MILLISECONDS);
    }

    private void onTransfer() {
        if (isOneShot && !ended && limit != null) {
            limit.cancel(false);
            startLimit();
        }
    }

    @Override
    public void send(Bytes frame) {
        try {
            loop.execute(() -> {
                if (!ended) {
                    unsent.add(frame);
                    flush();
                }
            });
        } catch (RejectedExecutionException e) {
            // The transport is closed, and has already notified the listener.
        }
    }

    private void flush() {
        ChannelHandlerContext context = admitted;
        if (context != null) {
            List<Bytes> frames = List.copyOf(unsent);
            unsent.clear();
            frames.forEach(frame -> Connection.send(context, Frame.DATA, frame));
        }
    }

    /** Ends the link because the transport is closing. May be called from any thread. */
    public void close() {
        loop.execute(() -> giveUp("this node's transport was closed before a response arrived"));
    }

    private void resolveAndConnect(int attempt, String lastError) {
        shared.resolver().resolve(to, attempt, loop, (address, problem) -> {
            if (address == null) {
                giveUp(problem);
            } else if (address.equals(first)) {
                giveUp("it cannot be reached: " + lastError);
            } else if (!ended) {
                first = first == null ? address : first;
                connect(address, attempt);
            }
        });
    }

    private void connect(InetSocketAddress address, int attempt) {
        ChannelInitializer<Channel> initializer = new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel outbound) {
                channel = outbound;
                new RequestConnection(address, attempt)
                        .installOutbound(outbound, withoutTls ? null : shared.tlsContext());
            }
        };
        shared.loops().connect(loop, address, shared.options().handshakeDeadline(), initializer, cause -> {
            if (!ended) {
                resolveAndConnect(attempt + 1, FileErrors.explain(cause));
            }
        });
    }

    /** Marks the link as closed. Returns whether it was still open. */
    private boolean end() {
        if (ended) {
            return false;
        }
        ended = true;
        if (limit != null) {
            limit.cancel(false);
        }
        onEnd.accept(this);
        return true;
    }

    /** Reports a failure. The caller is responsible for closing the connection. */
    private void fail(String why) {
        if (end()) {
            listener.onClosed(to + ": " + why);
        }
    }

    private void giveUp(String why) {
        if (end()) {
            closeConnection();
            listener.onClosed(to + ": " + why);
        }
    }

    private void closeConnection() {
        Channel outbound = channel;
        if (outbound != null) {
            outbound.close();
        }
    }

    /** The connection that carries the requests. */
    private final class RequestConnection extends Connection {

        private final InetSocketAddress address;
        private final int attempt;
        private boolean retriesInPlaintext;
        private boolean isRelayed;

        RequestConnection(InetSocketAddress address, int attempt) {
            super(shared.options().handshakeDeadline(), shared.options().pingInterval());
            this.address = address;
            this.attempt = attempt;
        }

        @Override
        public boolean fallsBackToPlaintext() {
            TlsContext tlsContext = shared.tlsContext();
            retriesInPlaintext = tlsContext != null && tlsContext.plainToo();
            withoutTls = retriesInPlaintext;
            return retriesInPlaintext;
        }

        @Override
        public void onOpen(ChannelHandlerContext context) {
            PeerIdentity names = names();
            String problem = names == null ? null : names.noNode();
            if (problem != null) {
                fail(problem);
                refuse(context, problem);
                return;
            }
            send(context, Frame.HELLO, hello);
        }

        @Override
        public void onHello(ChannelHandlerContext context, Bytes theirs, byte kind) {
            int claimedNode = HandshakeIdentity.node(theirs);
            PeerIdentity names = names();
            // A relaying member has checked the certificate of the member whose hello it passes on.
            String certificateError =
                    names == null || claimedNode == 0 || isRelayed ? null : names.problem(claimedNode);
            if (certificateError != null) {
                fail(certificateError);
                refuse(context, certificateError);
                return;
            }
            String refusal = refusal(theirs);
            if (refusal != null) {
                onRefused(refusal);
                closeNow(context.channel());
                return;
            }
            if (requested != null && requested.member() != claimedNode) {
                fail("node " + claimedNode + " responded instead of node " + requested.member()
                        + ", and its library version cannot relay connections");
                closeNow(context.channel());
                return;
            }
            admit(frameBytesMax);
            ping();
            admitted = context;
            if (!isOneShot && limit != null) {
                limit.cancel(false);
            }
            flush();
        }

        @Override
        public void onRelay(Bytes body) throws FrameException {
            if (requested == null) {
                super.onRelay(body);
            }
            isRelayed = true;
        }

        /** {@return the reason if the member's hello is a refusal, otherwise null} */
        private @Nullable String refusal(Bytes theirs) {
            try {
                return HelloCodec.decode(theirs) instanceof Hello.Refusal refusal ? refusal.reason() : null;
            } catch (WireException e) {
                // A hello that cannot be decoded does not count as a refusal.
                return null;
            }
        }

        @Override
        public void onRefused(String reason) {
            fail("it refused the connection: " + reason);
        }

        @Override
        public void onData(Bytes frame) {
            if (ended) {
                return;
            } else if (isOneShot) {
                end();
                closeConnection();
            }
            listener.onFrame(frame);
        }

        @Override
        public void onBurstEnd() {}

        @Override
        public void onSlowFrame(ChannelHandlerContext context) {
            onTransfer();
        }

        @Override
        public void onSlowFrameAcknowledged() {
            onTransfer();
        }

        @Override
        public void onClosed(Channel closed, boolean wasAdmitted) {
            if (retriesInPlaintext && !ended) {
                connect(address, attempt);
            } else {
                fail("it closed the connection before responding");
            }
        }

        @Override
        public void logWarning(String message) {
            fail(message);
        }
    }
}
