package dev.multipaxos.transport.netty.server;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.connection.Connection;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.FrameException;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.tls.PeerIdentity;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects a client to the member that it has asked for (decision 0082).
 *
 * <ol>
 *   <li>The relay tells the client that its connection is relayed, and connects to the member.
 *   <li>It sends the client's hello without the member's id, so the connection cannot be relayed a second time.
 *   <li>When the member has responded, the relay vouches for the client, and passes the member's hello to the client.
 *   <li>A {@link RelayPipe} takes over both channels.
 * </ol>
 *
 * <p>The second connection uses TLS exactly if the client's connection does, so the member applies its own rule for
 * plaintext. Owned by the event loop of the client's channel.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
final class Relay {
    private final PeerLink.Shared shared;
    private final Connection client;
    private final ChannelHandlerContext toClient;
    private final Hello.Client hello;
    private final HostPort address;
    private final RelayedCaller caller;
    private final LongConsumer memory;
    private final boolean usesTls;
    private final Set<InetSocketAddress> tried = new HashSet<>();
    private @Nullable Channel toMember;
    private boolean isPiped;

    Relay(
            PeerLink.Shared shared,
            Connection client,
            ChannelHandlerContext toClient,
            Hello.Client hello,
            HostPort address,
            RelayedCaller caller,
            LongConsumer memory) {
        this.memory = memory;
        this.shared = shared;
        this.client = client;
        this.toClient = toClient;
        this.hello = hello;
        this.address = address;
        this.caller = caller;
        this.usesTls = client.names() != null;
    }

    void start() {
        toClient.channel().closeFuture().addListener(closed -> {
            if (!isPiped && toMember != null) {
                toMember.close();
            }
        });
        resolveAndConnect("");
    }

    private boolean isAbandoned() {
        return client.isClosing() || !toClient.channel().isActive();
    }

    private void resolveAndConnect(String lastError) {
        shared.resolver().resolve(address, tried.size(), toClient.channel().eventLoop(), (resolved, problem) -> {
            if (resolved == null) {
                refuseAsUnreachable(problem);
            } else if (!tried.add(resolved)) {
                refuseAsUnreachable(lastError);
            } else if (!isAbandoned()) {
                connect(resolved);
            }
        });
    }

    private void connect(InetSocketAddress resolved) {
        ChannelInitializer<Channel> initializer = new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel outbound) {
                toMember = outbound;
                new MemberConnection().installOutbound(outbound, usesTls ? shared.tlsContext() : null);
            }
        };
        EventLoop loop = toClient.channel().eventLoop();
        shared.loops().connect(loop, resolved, shared.options().handshakeDeadline(), initializer, cause -> {
            if (!isAbandoned()) {
                resolveAndConnect(FileErrors.explain(cause));
            }
        });
    }

    private String member() {
        return "member " + hello.member() + " at " + address;
    }

    private void refuseAsUnreachable(String why) {
        refuseClient(RefusalTexts.UNREACHABLE + member() + ": " + why);
    }

    private void refuseClient(String reason) {
        if (!isAbandoned()) {
            client.refuse(toClient, reason);
        }
    }

    /** The connection to the member, until its handshake is complete. */
    private final class MemberConnection extends Connection {
        MemberConnection() {
            super(shared.options().handshakeDeadline(), shared.options().pingInterval());
        }

        @Override
        public void onOpen(ChannelHandlerContext context) {
            PeerIdentity names = names();
            String problem = names == null ? null : names.problem(hello.member());
            if (problem != null) {
                giveUp(context, problem);
            } else {
                send(context, Frame.HELLO, HelloCodec.encode(hello.asRelayed()));
            }
        }

        @Override
        public void onHello(ChannelHandlerContext context, Bytes theirs, byte kind) throws FrameException {
            Hello response;
            try {
                response = HelloCodec.decode(theirs);
            } catch (WireException e) {
                throw new FrameException("sent a malformed hello: " + e.getMessage());
            }
            // An anonymous, unrestricted client needs no statement.
            boolean sendsCaller = usesTls || caller.isRestricted();
            if (response instanceof Hello.Refusal refusal) {
                giveUp(context, refusal.reason());
            } else if (!(response instanceof Hello.Member member) || member.from() != hello.member()) {
                giveUp(context, "another process responds at that address");
            } else if (!isAbandoned()) {
                // The member accepts one statement per connection, so the client cannot add its own.
                if (sendsCaller) {
                    send(context, Frame.RELAY, caller.encode());
                }
                send(toClient, Frame.HELLO, theirs);
                pipe(context.channel());
            }
        }

        private void pipe(Channel channel) {
            if (isAbandoned() || !channel.isActive()) { // A write has failed.
                closeNow(channel);
                return;
            }
            isPiped = true;
            RelayPipe pipe =
                    new RelayPipe(toClient.channel(), channel, shared.options().pingInterval(), memory);
            client.replaceHandler(toClient.channel(), pipe.clientEnd());
            replaceHandler(channel, pipe.memberEnd());
        }

        private void giveUp(ChannelHandlerContext context, String why) {
            onRefused(why);
            closeNow(context.channel());
        }

        @Override
        public void onRefused(String reason) {
            refuseClient("cannot relay the connection to " + member() + ": " + reason);
        }

        @Override
        public void onData(Bytes frame) {}

        @Override
        public void onBurstEnd() {}

        @Override
        public void onClosed(Channel closed, boolean wasAdmitted) {
            refuseAsUnreachable("it closed the connection");
        }

        @Override
        public void logWarning(String message) {
            refuseAsUnreachable(message);
        }
    }
}
