package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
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
        private long takes;

        @Override
        protected void doWrite(ChannelOutboundBuffer queue) {
            while (takes > 0 && queue.current() instanceof ByteBuf first) {
                long taken = Math.min(takes, first.readableBytes());
                takes -= taken;
                queue.removeBytes(taken);
            }
        }

        void take(long bytes) {
            takes = bytes;
            flush();
        }
    }

    /** An outbound connection that accepts any handshake. */
    private static final class Dialler extends Connection {

        Dialler() {
            super(PING, PING);
        }

        @Override
        void onHello(ChannelHandlerContext context, Bytes hello, byte kind) {
            admit(1_000);
            ping();
        }

        @Override
        void onRefused(String reason) {}

        @Override
        void onData(Bytes frame) {}

        @Override
        void onBurstEnd() {}

        @Override
        void onClosed(Channel channel, boolean wasAdmitted) {}

        @Override
        void complain(String message) {}
    }

    private final Socket socket = new Socket();

    ConnectionTest() {
        socket.freezeTime();
        new Dialler().installDialling(socket, null);
        socket.pipeline().fireChannelActive();
        hear(Frame.HELLO);
    }

    private void hear(byte kind) {
        socket.writeInbound(Frame.encode(socket.alloc(), kind, Bytes.EMPTY));
    }

    private void pass(Duration time) {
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
            socket.take(1_000);
            pass(PING);
            hear(Frame.PONG);
        }
        assertThat(socket.isOpen()).isTrue();
    }

    @Test
    void a_peer_that_slowly_drains_the_write_queue_stays_connected_without_responding_to_pings() {
        send(100_000_000);
        for (int i = 0; i < 100; i++) {
            socket.take(1_000);
            pass(PING);
        }
        assertThat(socket.isOpen()).isTrue();
    }

    @Test
    void a_pause_of_the_local_process_does_not_time_out_the_peer() {
        hear(Frame.PONG);
        pass(PING.multipliedBy(100));
        assertThat(socket.isOpen()).isTrue();
    }

    @Test
    void a_peer_that_stops_draining_the_write_queue_is_disconnected() {
        send(100_000_000);
        socket.take(1_000_000);
        for (int i = 0; i < 5; i++) {
            pass(PING);
        }
        assertThat(socket.isOpen()).isFalse();
    }

    @Test
    void small_writes_that_fit_into_the_socket_buffer_do_not_keep_a_silent_peer_connected() {
        for (int i = 0; i < 5; i++) {
            send(100);
            socket.take(10_000);
            pass(PING);
        }
        assertThat(socket.isOpen()).isFalse();
    }
}
