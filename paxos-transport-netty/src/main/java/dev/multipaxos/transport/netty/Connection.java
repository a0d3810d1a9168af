package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.PeerText;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection, from its greeting to its end; what the accepting and the dialling side have in common. Everything runs on the
 * connection's event loop.
 *
 * <p>Until {@link #admit} only a hello, or its refusal, is let through, and only for so long. Whatever goes wrong, an exception
 * of the layer above included, ends this connection and nothing else.
 */
@SuppressWarnings("FutureReturnValueIgnored") // what fails closes the channel, and that is heard
abstract class Connection extends ChannelInboundHandlerAdapter {

    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);
    /** A connection is given up when nothing has arrived for so many ping intervals. */
    private static final int SILENT_INTERVALS_MAX = 3;

    private final FrameDecoder decoder = new FrameDecoder();
    private final Duration handshakeDeadline;
    private final Duration pingInterval;

    private String remote = "?";
    private boolean admitted;
    private boolean closing;
    private boolean delivered;
    private @Nullable ScheduledFuture<?> deadline;
    private @Nullable ScheduledFuture<?> intervals;
    private boolean asks;
    private int silentIntervals;
    private @Nullable Object waiting; // what the socket was to take next an interval ago
    private long waitingProgress; // how many bytes of it were taken then
    private @Nullable Certificates certificates; // null: the connection begins without TLS
    private boolean dialsWithTls;
    private @Nullable CertificateNames names; // in the certificate that the other side has shown; null: none

    Connection(Duration handshakeDeadline, Duration pingInterval) {
        this.handshakeDeadline = handshakeDeadline;
        this.pingInterval = pingInterval;
    }

    /** The connection is there, and TLS if it begins with that. Whoever dialled greets. */
    void onOpen(ChannelHandlerContext context) {}

    /** The other side seems to speak no TLS. {@return whether that is no trouble, as it is dialled again without} */
    boolean goesWithoutTls() {
        return false;
    }

    /** There is no TLS with the other side, for people. */
    void onTlsTrouble(String what) {
        complain(remote + ": " + what);
    }

    /**
     * The other side's first frame. Calls {@link #admit} or {@link #refuse}.
     *
     * @param kind the kind of the frame, which tells what the connection is for
     */
    abstract void onHello(ChannelHandlerContext context, Bytes hello, byte kind) throws FrameException;

    /**
     * The other side is there.
     *
     * @param kind the last kind of frames that it takes, in a byte; empty unless it says so
     */
    void onPong(Bytes kind) {}

    /** The other side closes the connection, and says why. */
    abstract void onRefused(String reason);

    /** A frame, after both sides were admitted. */
    abstract void onData(Bytes frame) throws FrameException;

    /** The frames that were there have been handed over. */
    abstract void onBurstEnd();

    /**
     * The connection is closed. Called once, if it was ever open.
     *
     * @param wasAdmitted whether it had been admitted
     */
    abstract void onClosed(Channel channel, boolean wasAdmitted);

    /** Tells people about bad behaviour of the other side. */
    abstract void complain(String message);

    /** {@return where the other side is, for messages to people} */
    final String remote() {
        return remote;
    }

    /** Puts the handlers of this connection on a channel that dials, with TLS unless there are no certificates. */
    final void installDialling(Channel channel, @Nullable Certificates tls) {
        if (tls != null) {
            certificates = tls;
            dialsWithTls = true;
            channel.pipeline().addLast(tls.dialling(channel.alloc()));
        }
        channel.pipeline().addLast(decoder, this);
    }

    /** Puts the handlers of this connection on a channel that was accepted. */
    final void installAccepted(Channel channel, @Nullable Certificates tls) {
        if (tls != null) {
            certificates = tls;
            channel.pipeline().addLast(new FirstBytes(tls));
        }
        channel.pipeline().addLast(decoder, this);
    }

    /** {@return whom the certificate names that the other side has shown; null without TLS} */
    final @Nullable CertificateNames names() {
        return names;
    }

    /** Lets frames of full size through from now on. */
    final void admit(int frameBytesMax) {
        admitted = true;
        cancel(deadline);
        decoder.bodyBytesMax(frameBytesMax);
    }

    /** Says why, and closes. Whatever else arrives is ignored. */
    final void refuse(ChannelHandlerContext context, String reason) {
        closing(context.channel());
        ChannelFuture said =
                context.writeAndFlush(Frame.encode(context.alloc(), Frame.REFUSED, Bytes.utf8(clipped(reason))));
        if (!dialsWithTls) { // else the other side may be at TLS still, and a close would have it drop what it has
            said.addListener(ChannelFutureListener.CLOSE);
        }
    }

    /** Refuses with something that the other side is to judge, and closes. Whatever else arrives is ignored. */
    final void refuse(ChannelHandlerContext context, Bytes answer) {
        closing(context.channel());
        context.writeAndFlush(Frame.encode(context.alloc(), Frame.HELLO, answer))
                .addListener(ChannelFutureListener.CLOSE);
    }

    /** Closes after everything that was handed over before is written. Whatever else arrives is ignored. */
    final void closeAfterWrites(Channel channel) {
        closing(channel);
        channel.writeAndFlush(channel.alloc().buffer(0)).addListener(ChannelFutureListener.CLOSE);
    }

    /** The last words may take as long as the greeting: whoever does not read them is not waited for. */
    private void closing(Channel channel) {
        closing = true;
        cancel(deadline);
        deadline = channel.eventLoop()
                .schedule(() -> closeNow(channel), handshakeDeadline.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Closes at once. Whatever else arrives is ignored. */
    final void closeNow(Channel channel) {
        closing = true;
        channel.close();
    }

    /** From now on the other side is asked again and again whether it is still there. */
    final void ping() {
        asks = true;
    }

    /** Once in a ping interval. */
    private void onInterval(ChannelHandlerContext context) {
        boolean heard = decoder.hasHeard();
        boolean isThere = !admitted // until then the greeting has a deadline
                || heard
                || (asks && isBeingRead(context.channel()));
        silentIntervals = isThere ? 0 : silentIntervals + 1;
        if (silentIntervals == SILENT_INTERVALS_MAX) {
            if (admitted && !closing) {
                complain(remote + " has been silent for " + SILENT_INTERVALS_MAX * pingInterval.toMillis()
                        + " ms; closed");
            }
            closeNow(context.channel());
        } else if (asks) {
            send(context, Frame.PING, Bytes.EMPTY);
        }
    }

    /**
     * Whether more of what waits was taken since this was asked last. Then the other side reads, however slowly, and
     * its answer is not to be expected before it has read the question. A half-open connection soon takes nothing.
     */
    private boolean isBeingRead(Channel channel) {
        ChannelOutboundBuffer queue = channel.unsafe().outboundBuffer();
        Object first = queue == null ? null : queue.current();
        long progress = queue == null ? 0 : queue.currentProgress();
        boolean moved = first != null && waiting != null && (first != waiting || progress != waitingProgress);
        waiting = first;
        waitingProgress = progress;
        return moved;
    }

    static void send(ChannelHandlerContext context, byte kind, Bytes body) {
        context.writeAndFlush(Frame.encode(context.alloc(), kind, body), context.voidPromise());
    }

    private static String clipped(String reason) {
        int charsMax = Frame.HELLO_BYTES_MAX / 4;
        return reason.length() <= charsMax ? reason : reason.substring(0, charsMax);
    }

    /** {@return a refusal without this end's port, which the other side names, and which is another one each time} */
    static String alike(@Nullable Channel dialled, String reason) {
        return dialled != null && dialled.localAddress() instanceof InetSocketAddress own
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
                            complain(remote + " was not admitted within " + handshakeDeadline.toMillis()
                                    + " ms; closed");
                            closeNow(context.channel());
                        },
                        handshakeDeadline.toMillis(),
                        TimeUnit.MILLISECONDS);
        long millis = pingInterval.toMillis();
        intervals = context.executor() // by delay: a pause of this process is one interval, however long
                .scheduleWithFixedDelay(() -> onInterval(context), millis, millis, TimeUnit.MILLISECONDS);
        if (certificates == null) {
            onOpen(context);
        }
    }

    /** TLS is agreed on, or not. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws SSLException {
        if (event instanceof SslHandshakeCompletionEvent tls && certificates != null) {
            if (tls.isSuccess()) {
                SSLEngine engine = context.pipeline().get(SslHandler.class).engine();
                names = certificates.names(engine.getSession());
                onOpen(context);
            } else {
                withoutTls(context, tls.cause());
            }
        }
    }

    private void withoutTls(ChannelHandlerContext context, Throwable why) {
        Certificates own = certificates;
        if (own != null && !closing && !(TlsTrouble.isPlain(why) && goesWithoutTls())) {
            onTlsTrouble(PeerText.oneLine(TlsTrouble.text(why, own.own())));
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
                    throw new FrameException("greeted twice");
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
                    throw new FrameException("sent data before its greeting was answered");
                }
                delivered = true;
                onData(frame.body());
            }
            case Frame.PING -> {
                if (!admitted) {
                    throw new FrameException("sent a ping before its greeting");
                }
                if (context.channel().isWritable()) { // else what waits tells as much
                    send(context, Frame.PONG, Bytes.EMPTY);
                }
            }
            case Frame.PONG -> onPong(frame.body());
            default -> throw new FrameException("sent a frame of unknown kind " + frame.kind());
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (delivered) {
            delivered = false;
            onBurstEnd();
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
            complain(remote + " " + cause.getMessage() + "; closed");
            if ((admitted || frame.isTold()) && !closing) {
                refuse(context, "you " + cause.getMessage());
                return;
            }
        } else if (cause instanceof SSLException) {
            withoutTls(context, cause);
            return;
        } else if (cause instanceof IOException
                || cause instanceof NotYetConnectedException) { // it never came about, with epoll
            LOG.debug("connection with {} broke: {}", remote, cause.toString());
        } else {
            LOG.error("what {} sent could not be handled; its connection is closed", remote, cause);
        }
        closeNow(context.channel());
    }
}
