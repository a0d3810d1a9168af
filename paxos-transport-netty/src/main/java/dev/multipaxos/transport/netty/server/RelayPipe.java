package dev.multipaxos.transport.netty.server;

import dev.multipaxos.transport.netty.io.WriteQueue;
import dev.multipaxos.util.OneLineLog;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * Copies the bytes of two channels to each other, without decoding them. A channel is read only while the other one
 * accepts data, so the pipe buffers little, and each end sees the speed of the other. Owned by the channels' event
 * loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
final class RelayPipe {
    private static final OneLineLog LOG = OneLineLog.of(RelayPipe.class);

    /** The client's pings pass through the pipe, so a healthy pipe is never idle for this many ping intervals. */
    private static final int IDLE_INTERVALS_MAX = 4;

    private final Channel client;
    private final Channel member;
    private final LongConsumer memory;
    private int idleIntervals;

    /** Creates a pipe that reports each change in the size of its buffers to {@code memory}. */
    RelayPipe(Channel client, Channel member, Duration pingInterval, LongConsumer memory) {
        this.memory = memory;
        this.client = client;
        this.member = member;
        long millis = AcceptedConnection.expectedPingInterval(pingInterval).toMillis();
        ScheduledFuture<?> checks =
                client.eventLoop().scheduleWithFixedDelay(this::onInterval, millis, millis, TimeUnit.MILLISECONDS);
        client.closeFuture().addListener(first -> member.closeFuture().addListener(second -> checks.cancel(false)));
    }

    /** {@return the handler for the client's channel} */
    ChannelHandler clientEnd() {
        return new End(member);
    }

    /** {@return the handler for the member's channel} */
    ChannelHandler memberEnd() {
        return new End(client);
    }

    private void onInterval() {
        if (++idleIntervals >= IDLE_INTERVALS_MAX) {
            client.close();
            member.close();
        }
    }

    private final class End extends ChannelInboundHandlerAdapter {
        private final Channel other;

        End(Channel other) {
            this.other = other;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            if (!other.isActive()) {
                ReferenceCountUtil.release(bytes);
                return;
            }
            idleIntervals = 0;
            WriteQueue.write(other, (ByteBuf) bytes, memory).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
            if (other.isActive() && !other.isWritable()) {
                context.channel().config().setAutoRead(false);
            }
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            if (context.channel().isWritable()) {
                other.config().setAutoRead(true);
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            other.config().setAutoRead(true); // A peer that is blocked in a write would never read the remaining data.
            other.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            LOG.debug(
                    "the relayed connection with {} broke: {}",
                    context.channel().remoteAddress(),
                    cause.toString());
            context.close();
        }
    }
}
