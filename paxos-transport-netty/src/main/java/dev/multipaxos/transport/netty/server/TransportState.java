package dev.multipaxos.transport.netty.server;

import dev.multipaxos.spi.Transport.Receiver;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.io.DirectMemoryLimit;
import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.HandshakeIdentity;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.tls.TlsContext;
import dev.multipaxos.util.OneLineLog;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * The state of a transport between start and close.
 *
 * @param listening the server channel
 * @param links the resources shared by the outbound connections
 */
public record TransportState(Channel listening, InboundConnections inboundConnections, PeerLink.Shared links) {

    private static final OneLineLog LOG = OneLineLog.of("dev.multipaxos.transport.netty.NettyTransport");

    /**
     * Starts listening on an address. Connections wait in the backlog of the kernel until {@link #accept} is called.
     *
     * @param inboundConnections handles inbound connections
     * @param tlsContext the TLS context, or null for plaintext
     * @param isLoopbackOnly whether outbound connections may go only to loopback addresses
     * @throws IOException if listening fails; the message includes the address, and all resources are released
     */
    public static TransportState start(
            HostPort address,
            NettyOptions options,
            Receiver receiver,
            InboundConnections inboundConnections,
            @Nullable TlsContext tlsContext,
            boolean isLoopbackOnly)
            throws IOException {
        InetSocketAddress local = new InetSocketAddress(address.host(), address.port());
        if (local.isUnresolved()) {
            throw new IOException("cannot listen on " + address + ": its name cannot be resolved");
        }
        boolean usesHeap = DirectMemoryLimit.isTooLow(options);
        if (usesHeap) {
            warnOfDirectMemory(options);
        }
        EventLoops loops =
                new EventLoops(options.eventLoopThreads(), options.nativeEpoll(), usesHeap, "paxos-netty", Level.INFO);
        ChannelFuture bound = loops.server(inboundConnections)
                .option(ChannelOption.AUTO_READ, false)
                .bind(local)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            loops.close();
            throw new IOException(
                    "cannot listen on " + address + ": " + bound.cause().getMessage(), bound.cause());
        }
        if (tlsContext != null) {
            try {
                tlsContext.begin(() -> HandshakeIdentity.node(receiver.hello(0)));
            } catch (Throwable failure) { // for example, a thread cannot be created
                loops.close();
                tlsContext.close();
                throw failure;
            }
        }
        Resolver resolver = new Resolver("paxos-netty-resolver", isLoopbackOnly);
        PeerLink.Shared links = new PeerLink.Shared(options, loops, resolver, receiver, tlsContext);
        inboundConnections.relayWith(links);
        return new TransportState(bound.channel(), inboundConnections, links);
    }

    private static void warnOfDirectMemory(NettyOptions options) {
        LOG.warn(
                "the limit of {} bytes of direct memory is below what the transport's settings need, so its buffers"
                        + " are in the heap, which is slower. Start Java with -XX:MaxDirectMemorySize={}m, and allow"
                        + " for that in the container's memory",
                DirectMemoryLimit.bytes(),
                (DirectMemoryLimit.neededBytes(options) + (1 << 20) - 1) >> 20);
    }

    /** Begins to accept connections. */
    public void accept() {
        listening.config().setAutoRead(true);
    }

    /** {@return the listening port} */
    public int port() {
        return ((InetSocketAddress) listening.localAddress()).getPort();
    }

    public EventLoops loops() {
        return links.loops();
    }

    /** Joins all threads. Outbound connections and requests must already have been stopped. */
    public void close() {
        inboundConnections.closeAll();
        links.resolver().close();
        loops().close();
        TlsContext tlsContext = links.tlsContext();
        if (tlsContext != null) {
            tlsContext.close();
        }
    }
}
