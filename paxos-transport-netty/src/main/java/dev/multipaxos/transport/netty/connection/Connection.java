package dev.multipaxos.transport.netty.connection;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.FrameDecoder;
import dev.multipaxos.transport.netty.io.FrameException;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.tls.PeerIdentity;
import dev.multipaxos.transport.netty.tls.TlsContext;
import dev.multipaxos.transport.netty.tls.TlsDetector;
import dev.multipaxos.transport.netty.tls.TlsDiagnostics;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.PeerText;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.NotYetConnectedException;
import java.time.Duration;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The base class of inbound and outbound connections. It manages a connection from the handshake until the connection
 * is closed. All methods run on the connection's event loop.
 *
 * Until {@link #admit} is called, only a hello or a refusal is accepted, and the handshake deadline applies. Any error,
 * including an exception from the layer above, closes only this connection.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
public abstract class Connection extends ChannelInboundHandlerAdapter {

    private static final OneLineLog LOG = OneLineLog.of(Connection.class);
    /** The number of ping intervals without inbound data after which the connection is closed. */
    private static final int SILENT_INTERVALS_MAX = 3;

    private final FrameDecoder decoder = new FrameDecoder();
    private final Duration handshakeDeadline;
    private final Duration pingInterval;

    private String remote = "?";
    private boolean admitted;
    private boolean closing;
    private boolean hasHandshakeTimedOut;
    private boolean delivered;
    private @Nullable ScheduledFuture<?> deadline;
    private @Nullable ScheduledFuture<?> intervals;
    private boolean sendsPings;
    private boolean awaitsPong;
    private int silentIntervals;
    private @Nullable Object waiting; // the head of the outbound buffer one interval ago
    private long waitingProgress; // how many bytes of `waiting` had been written by then
    private @Nullable TlsContext tlsContext; // null if the connection starts in plaintext
    private boolean isOutboundTls;
    private @Nullable PeerIdentity names; // null without TLS

    public Connection(Duration handshakeDeadline, Duration pingInterval) {
        this.handshakeDeadline = handshakeDeadline;
        this.pingInterval = pingInterval;
    }

    /**
     * Called when the connection is open and any TLS handshake is complete. The connecting side then sends its hello.
     */
    public void onOpen(ChannelHandlerContext context) {}

    /**
     * Called when the peer appears not to use TLS. Returns true if the next attempt will use plaintext. In that case
     * the failure is not reported as an error.
     */
    public boolean fallsBackToPlaintext() {
        return false;
    }

    /** Reports that TLS with the peer failed, with a human-readable reason. */
    public void onTlsFailure(String what) {
        logWarning(remote + ": " + what);
    }

    /**
     * Handles the peer's first frame. Must call {@link #admit} or {@link #refuse}.
     *
     * @param kind the frame kind, which identifies the purpose of the connection
     */
    public abstract void onHello(ChannelHandlerContext context, Bytes hello, byte kind) throws FrameException;

    /**
     * Handles a pong, which shows that the peer is alive.
     *
     * @param kind empty in the response to a ping. Otherwise the first byte is the highest frame kind that the peer
     *     accepts, and a second byte states that the peer repeats this pong while it receives data
     */
    public void onPong(Bytes kind) {}

    /** Called repeatedly while a frame from the peer arrives slowly. */
    public void onSlowFrame(ChannelHandlerContext context) {}

    /** Called for an empty pong that responds to no ping. The peer reports that it is slowly receiving a frame. */
    public void onSlowFrameAcknowledged() {}

    /** Handles a {@link Frame#RELAY} frame, which only some connections expect. */
    public void onRelay(Bytes body) throws FrameException {
        throw new FrameException("sent a relay frame on a connection that is not relayed");
    }

    /** Called when the peer closes the connection with a reason. */
    public abstract void onRefused(String reason);

    /** Handles a data frame. Called only after the handshake. */
    public abstract void onData(Bytes frame) throws FrameException;

    /** Called after all available frames have been delivered. */
    public abstract void onBurstEnd();

    /**
     * Called once when the connection is closed, if it was ever open.
     *
     * @param wasAdmitted whether the connection had been admitted
     */
    public abstract void onClosed(Channel channel, boolean wasAdmitted);

    /** Logs a warning about the peer's misbehaviour. */
    public abstract void logWarning(String message);

    /** {@return the peer's address, for messages} */
    public final String remote() {
        return remote;
    }

    /** Installs this connection's handlers on an outbound channel, with TLS unless the context is null. */
    public final void installOutbound(Channel channel, @Nullable TlsContext tls) {
        if (tls != null) {
            tlsContext = tls;
            isOutboundTls = true;
            channel.pipeline().addLast(tls.outboundHandler());
        }
        channel.pipeline().addLast(decoder, this);
    }

    /** Installs this connection's handlers on an inbound channel. */
    public final void installAccepted(Channel channel, @Nullable TlsContext tls) {
        if (tls != null) {
            tlsContext = tls;
            channel.pipeline().addLast(new TlsDetector(tls));
        }
        channel.pipeline().addLast(decoder, this);
    }

    /** {@return the peer's identity; null without TLS} */
    public final @Nullable PeerIdentity names() {
        return names;
    }

    /** Completes the handshake and accepts full-size frames from now on. */
    public final void admit(int frameBytesMax) {
        admitted = true;
        cancel(deadline);
        decoder.bodyBytesMax(frameBytesMax);
    }

    /**
     * Passes the channel to a handler that receives the undecoded bytes from now on. This object gets no further
     * events, not even {@link #onClosed}.
     */
    public final void replaceHandler(Channel channel, ChannelHandler successor) {
        cancel(deadline);
        cancel(intervals);
        channel.pipeline().replace(this, null, successor);
        channel.pipeline().remove(decoder);
    }

    /** {@return the size of the buffer that holds an incomplete inbound frame} */
    public final int inboundBufferBytes() {
        return decoder.bufferBytes();
    }

    /** {@return whether this side has begun to close the connection} */
    public final boolean isClosing() {
        return closing;
    }

    /** Sends the reason for a refusal and closes. Further inbound frames are ignored. */
    public final void refuse(ChannelHandlerContext context, String reason) {
        closing(context.channel());
        ChannelFuture written =
                context.writeAndFlush(frame(context.channel(), Frame.REFUSED, Bytes.utf8(clipped(reason))));
        // Do not close an outbound TLS connection here. The peer may still be in its TLS handshake, and could discard
        // the refusal if the connection closes at that point.
        if (!isOutboundTls) {
            written.addListener(ChannelFutureListener.CLOSE);
        }
    }

    /**
     * Refuses the connection by sending a hello instead of a textual reason, so that the peer can evaluate the hello
     * itself. Then closes the connection. Further inbound frames are ignored.
     */
    public final void refuse(ChannelHandlerContext context, Bytes response) {
        closing(context.channel());
        context.writeAndFlush(frame(context.channel(), Frame.HELLO, response)).addListener(ChannelFutureListener.CLOSE);
    }

    /** Closes after all queued data is written. Further inbound frames are ignored. */
    public final void closeAfterWrites(Channel channel) {
        closing(channel);
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }

    /**
     * Gives the final writes a timeout, which is as long as the handshake timeout. Otherwise a peer that does not read
     * could delay the close indefinitely.
     */
    private void closing(Channel channel) {
        closing = true;
        cancel(deadline);
        deadline = channel.eventLoop()
                .schedule(() -> closeNow(channel), handshakeDeadline.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Closes immediately. Further inbound frames are ignored. */
    public final void closeNow(Channel channel) {
        closing = true;
        channel.close();
    }

    /** {@return whether this side has closed the connection because the peer was silent} */
    public final boolean hasTimedOut() {
        return silentIntervals >= SILENT_INTERVALS_MAX;
    }

    /** {@return whether this side has closed the connection because the handshake took too long} */
    public final boolean hasHandshakeTimedOut() {
        return hasHandshakeTimedOut;
    }

    /** Starts pinging the peer periodically. */
    public final void ping() {
        sendsPings = true;
    }

    /** Runs once per ping interval. */
    private void onInterval(ChannelHandlerContext context) {
        boolean heard = decoder.hasReceived();
        boolean isThere = !admitted // Before admission, the handshake deadline applies instead.
                || heard
                || (sendsPings && isBeingRead(context.channel()));
        silentIntervals = isThere ? 0 : silentIntervals + 1;
        if (silentIntervals == SILENT_INTERVALS_MAX) {
            if (admitted && !closing) {
                logWarning(remote + " has been silent for " + SILENT_INTERVALS_MAX * pingInterval.toMillis()
                        + " ms; closed");
            }
            closeNow(context.channel());
        } else if (sendsPings) {
            awaitsPong = true;
            send(context, Frame.PING, Bytes.EMPTY);
        }
    }

    /**
     * Returns whether queued outbound data has made progress since the last call. Progress shows that the peer is alive
     * and reading, however slowly. Such a peer cannot send a pong until it has read the data that was queued before the
     * ping. A half-open connection soon stops making progress.
     */
    @SuppressWarnings("ReferenceEquality")
    private boolean isBeingRead(Channel channel) {
        ChannelOutboundBuffer queue = channel.unsafe().outboundBuffer();
        Object first = queue == null ? null : queue.current();
        long progress = queue == null ? 0 : queue.currentProgress();
        boolean moved = first != null && waiting != null && (first != waiting || progress != waitingProgress);
        waiting = first;
        waitingProgress = progress;
        return moved;
    }

    /** {@return an encoded frame} If there is no memory for it, the connection fails, and the result is empty. */
    protected static ByteBuf frame(Channel channel, byte kind, Bytes body) {
        try {
            return Frame.encode(channel.alloc(), kind, body);
        } catch (OutOfMemoryError e) {
            channel.pipeline().fireExceptionCaught(e);
            return Unpooled.EMPTY_BUFFER;
        }
    }

    public static void send(ChannelHandlerContext context, byte kind, Bytes body) {
        context.writeAndFlush(frame(context.channel(), kind, body), context.voidPromise());
    }

    private static String clipped(String reason) {
        int charsMax = Frame.HELLO_BYTES_MAX / 4;
        return reason.length() <= charsMax ? reason : reason.substring(0, charsMax);
    }

    /**
     * {@return the refusal reason without the local port} The peer includes this port in the reason, and the port
     * differs on each attempt. Without the port, a repeated refusal can be recognized and is logged only once.
     */
    public static String withoutLocalPort(@Nullable Channel outbound, String reason) {
        return outbound != null && outbound.localAddress() instanceof InetSocketAddress own
                ? reason.replace(":" + own.getPort() + ":", ":")
                : reason;
    }

    private static void cancel(@Nullable ScheduledFuture<?> task) {
        if (task != null) {
            task.cancel(false);
        }
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        SocketAddress address = context.channel().remoteAddress();
        remote = address instanceof InetSocketAddress inet
                ? new HostPort(inet.getAddress().getHostAddress(), inet.getPort()).toString()
                : String.valueOf(address);
        deadline = context.executor()
                .schedule(
                        () -> {
                            hasHandshakeTimedOut = true;
                            logWarning(remote + " was not admitted within " + handshakeDeadline.toMillis()
                                    + " ms; closed");
                            closeNow(context.channel());
                        },
                        handshakeDeadline.toMillis(),
                        TimeUnit.MILLISECONDS);
        long millis = pingInterval.toMillis();
        // Use a fixed delay, not a fixed rate, so that a process pause of any length counts as one interval.
        intervals = context.executor()
                .scheduleWithFixedDelay(() -> onInterval(context), millis, millis, TimeUnit.MILLISECONDS);
        if (tlsContext == null) {
            onOpen(context);
        }
    }

    /** Handles the success or failure of the TLS handshake. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws SSLException {
        if (event instanceof SslHandshakeCompletionEvent tls && tlsContext != null) {
            if (tls.isSuccess()) {
                SSLEngine engine = context.pipeline().get(SslHandler.class).engine();
                names = tlsContext.names(engine.getSession());
                onOpen(context);
            } else {
                withoutTls(context, tls.cause());
            }
        }
    }

    private void withoutTls(ChannelHandlerContext context, Throwable why) {
        TlsContext own = tlsContext;
        if (own != null && !closing && !(TlsDiagnostics.isPlain(why) && fallsBackToPlaintext())) {
            onTlsFailure(PeerText.oneLine(TlsDiagnostics.text(why, own)));
        }
        closeNow(context.channel());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws FrameException {
        if (closing) {
            return;
        }
        Frame frame = (Frame) message;
        switch (frame.kind()) {
            case Frame.HELLO, Frame.BULK_HELLO, Frame.LONG_HELLO -> {
                if (admitted) {
                    throw new FrameException("sent a second hello");
                }
                onHello(context, frame.body(), frame.kind());
            }
            case Frame.REFUSED -> {
                closing = true;
                onRefused(PeerText.oneLine(clipped(frame.body().toUtf8())));
                context.close();
            }
            case Frame.DATA -> {
                if (!admitted) {
                    throw new FrameException("sent data before the handshake completed");
                }
                delivered = true;
                onData(frame.body());
            }
            case Frame.PING -> {
                if (!admitted) {
                    throw new FrameException("sent a ping before the handshake completed");
                }
                if (context.channel().isWritable()) { // If data is queued, that data serves as the sign of life.
                    send(context, Frame.PONG, Bytes.EMPTY);
                }
            }
            case Frame.PONG -> {
                if (!awaitsPong && frame.body().length() == 0) {
                    onSlowFrameAcknowledged();
                }
                awaitsPong = false;
                onPong(frame.body());
            }
            case Frame.RELAY -> onRelay(frame.body());
            default -> throw new FrameException("sent a frame of unknown kind " + frame.kind());
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (delivered) {
            delivered = false;
            onBurstEnd();
        }
        if (admitted && !closing && decoder.isReceivingSlowly()) {
            onSlowFrame(context);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        cancel(deadline);
        cancel(intervals);
        onClosed(context.channel(), admitted);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable thrown) {
        Throwable cause = thrown instanceof DecoderException && thrown.getCause() != null ? thrown.getCause() : thrown;
        if (cause instanceof FrameException frame) {
            logWarning(remote + " " + cause.getMessage() + "; closed");
            if ((admitted || frame.isSentToPeer()) && !closing) {
                refuse(context, "you " + cause.getMessage());
                return;
            }
        } else if (cause instanceof SSLException) {
            withoutTls(context, cause);
            return;
        } else if (cause instanceof IOException
                || cause instanceof NotYetConnectedException) { // With epoll, this means that the connect failed.
            LOG.debug("connection with {} broke: {}", remote, cause.toString());
        } else if (cause instanceof OutOfMemoryError) { // The member notices by itself if the heap stays full.
            LOG.error("closing the connection with {}: {}", remote, FileErrors.explain(cause), cause);
        } else {
            LOG.error("failed to handle data from {}; closing its connection", remote, cause);
        }
        closeNow(context.channel());
    }
}
