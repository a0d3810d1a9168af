package dev.multipaxos.transport.netty.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.Frame;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the detection of unresponsive peers, with a manual clock. */
@SuppressWarnings("FutureReturnValueIgnored") // All operations on the embedded channel are synchronous.
class ConnectionTest {

    private static final Duration PING = Duration.ofSeconds(5);

    /** A socket that accepts only a given number of bytes. */
    private static final class Socket extends EmbeddedChannel {
        private long writableBytes;

        @Override
        protected void doWrite(ChannelOutboundBuffer queue) {
            while (writableBytes > 0 && queue.current() instanceof ByteBuf first) {
                long taken = Math.min(writableBytes, first.readableBytes());
                writableBytes -= taken;
                queue.removeBytes(taken);
            }
        }

        void acceptBytes(long bytes) {
            writableBytes = bytes;
            flush();
        }
    }

    /** An outbound connection that accepts any handshake. */
    private static final class OutboundTestConnection extends Connection {

        OutboundTestConnection() {
            super(PING, PING);
        }

        @Override
        public void onHello(ChannelHandlerContext context, Bytes hello, byte kind) {
            admit(1_000);
            ping();
        }

        @Override
        public void onRefused(String reason) {}

        @Override
        public void onData(Bytes frame) {}

        @Override
        public void onBurstEnd() {}

        @Override
        public void onClosed(Channel channel, boolean wasAdmitted) {}

        @Override
        public void logWarning(String message) {}
    }

    private final Socket socket = new Socket();

    ConnectionTest() {
        socket.freezeTime();
        new OutboundTestConnection().installOutbound(socket, null);
        socket.pipeline().fireChannelActive();
        receive(Frame.HELLO);
    }

    private void receive(byte kind) {
        socket.writeInbound(Frame.encode(socket.alloc(), kind, Bytes.EMPTY));
    }

    private void advanceClock(Duration time) {
        socket.advanceTimeBy(time.toNanos(), TimeUnit.NANOSECONDS);
        socket.runPendingTasks();
    }

    private void send(int bytes) {
        socket.writeAndFlush(socket.alloc().buffer(bytes).writeZero(bytes));
    }

    @AfterEach
    void close() {
        socket.close();
    }

    @Test
    void a_peer_that_responds_to_pings_stays_connected() {
        for (int i = 0; i < 100; i++) {
            socket.acceptBytes(1_000);
            advanceClock(PING);
            receive(Frame.PONG);
        }
        assertThat(socket.isOpen()).isTrue();
    }

    @Test
    void a_peer_that_slowly_drains_the_write_queue_stays_connected_without_responding_to_pings() {
        send(100_000_000);
        for (int i = 0; i < 100; i++) {
            socket.acceptBytes(1_000);
            advanceClock(PING);
        }
        assertThat(socket.isOpen()).isTrue();
    }

    @Test
    void a_pause_of_the_local_process_does_not_time_out_the_peer() {
        receive(Frame.PONG);
        advanceClock(PING.multipliedBy(100));
        assertThat(socket.isOpen()).isTrue();
    }

    @Test
    void a_peer_that_stops_draining_the_write_queue_is_disconnected() {
        send(100_000_000);
        socket.acceptBytes(1_000_000);
        for (int i = 0; i < 5; i++) {
            advanceClock(PING);
        }
        assertThat(socket.isOpen()).isFalse();
    }

    @Test
    void small_writes_that_fit_into_the_socket_buffer_do_not_keep_a_silent_peer_connected() {
        for (int i = 0; i < 5; i++) {
            send(100);
            socket.acceptBytes(10_000);
            advanceClock(PING);
        }
        assertThat(socket.isOpen()).isFalse();
    }
}
