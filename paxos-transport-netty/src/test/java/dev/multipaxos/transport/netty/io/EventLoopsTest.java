package dev.multipaxos.transport.netty.io;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.event.Level;

@Timeout(60)
class EventLoopsTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    @Test
    void close_closes_the_sockets_of_a_loop_that_is_running_a_task() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            EventLoops loops = new EventLoops(1, false, false, "closing", Level.DEBUG);
            EventLoop loop = loops.next();
            Channel socket =
                    connect(loops, loop, server.getLocalSocketAddress()).join();
            CompletableFuture<Boolean> running = new CompletableFuture<>();
            loop.execute(() -> {
                running.complete(true);
                while (!loop.isShuttingDown()) {
                    Thread.onSpinWait();
                }
            });
            running.join();

            loops.close();

            assertThat(socket.isOpen()).isFalse();
        }
    }

    @Test
    void a_socket_that_cannot_be_created_is_reported_on_the_loop_with_its_cause() {
        try (EventLoops threads = new EventLoops(1, false, false, "no-socket", Level.DEBUG)) {
            EventLoop loop = threads.next();
            ChannelFactory<Channel> exhausted = () -> {
                throw new ChannelException("Unable to create Channel", new IOException("Too many open files"));
            };
            CompletableFuture<String> reported = new CompletableFuture<>();

            new EventLoops(loop, exhausted, System::nanoTime)
                    .connect(
                            loop,
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
                            DEADLINE,
                            new ChannelInboundHandlerAdapter(),
                            cause -> reported.complete(loop.inEventLoop() + " " + cause.getMessage()));

            assertThat(reported.join()).startsWith("true ").contains("Too many open files", "ulimit -n");
        }
    }

    @Test
    void heap_sockets_deliver_more_than_fits_into_a_socket_without_a_direct_buffer() {
        byte[] sent = new byte[8 << 20];
        new SplittableRandom(1).nextBytes(sent);
        ByteArrayOutputStream received = new ByteArrayOutputStream();
        CompletableFuture<Boolean> closed = new CompletableFuture<>();
        try (EventLoops loops = new EventLoops(1, true, true, "heap", Level.DEBUG)) {
            Channel listener = loops.server(new SimpleChannelInboundHandler<ByteBuf>() {
                        @Override
                        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) throws IOException {
                            if (!bytes.isDirect() && context.channel() instanceof HeapSocket) {
                                bytes.readBytes(received, bytes.readableBytes());
                            }
                        }

                        @Override
                        public void channelInactive(ChannelHandlerContext context) {
                            closed.complete(true);
                        }

                        @Override
                        public boolean isSharable() {
                            return true;
                        }
                    })
                    .bind(InetAddress.getLoopbackAddress(), 0)
                    .syncUninterruptibly()
                    .channel();
            Channel socket =
                    connect(loops, loops.next(), listener.localAddress()).join();
            ByteBuf buffer = socket.alloc().directBuffer(sent.length).writeBytes(sent);
            assertThat(buffer.isDirect()).isFalse();

            socket.writeAndFlush(buffer).syncUninterruptibly();
            socket.close().syncUninterruptibly();
            closed.join();
            listener.close().syncUninterruptibly();
        }

        assertThat(Arrays.mismatch(received.toByteArray(), sent)).isEqualTo(-1);
    }

    /** Netty enables the option by default on most platforms, so this also passes if the library does not set it. */
    @Test
    void both_ends_of_a_connection_have_tcp_nodelay() {
        CompletableFuture<Channel> accepted = new CompletableFuture<>();
        try (EventLoops loops = new EventLoops(1, false, false, "no-delay", Level.DEBUG)) {
            Channel listener = loops.server(new ChannelInboundHandlerAdapter() {
                        @Override
                        public void channelActive(ChannelHandlerContext context) {
                            accepted.complete(context.channel());
                        }
                    })
                    .bind(InetAddress.getLoopbackAddress(), 0)
                    .syncUninterruptibly()
                    .channel();
            Channel dialled =
                    connect(loops, loops.next(), listener.localAddress()).join();

            assertThat(dialled.config().getOption(ChannelOption.TCP_NODELAY)).isTrue();
            assertThat(accepted.join().config().getOption(ChannelOption.TCP_NODELAY))
                    .isTrue();
        }
    }

    /** A busy member has few turns, and after a failover all clients connect at once. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void one_turn_accepts_many_waiting_connections(boolean nativeEpoll) throws IOException {
        int waiting = 8;
        CompletableFuture<Integer> firstTurn = new CompletableFuture<>();
        CompletableFuture<Boolean> busy = new CompletableFuture<>();
        CompletableFuture<Boolean> dialled = new CompletableFuture<>();
        try (EventLoops loops = new EventLoops(1, nativeEpoll, false, "accepting", Level.DEBUG)) {
            Channel listener = loops.server(new ChannelInboundHandlerAdapter())
                    .handler(new ChannelInboundHandlerAdapter() {
                        private int accepted;

                        @Override
                        public void channelRead(ChannelHandlerContext context, Object connection) {
                            accepted++;
                            ((Channel) connection).unsafe().closeForcibly();
                        }

                        @Override
                        public void channelReadComplete(ChannelHandlerContext context) {
                            firstTurn.complete(accepted);
                        }
                    })
                    .bind(InetAddress.getLoopbackAddress(), 0)
                    .syncUninterruptibly()
                    .channel();
            listener.eventLoop().execute(() -> {
                busy.complete(true);
                dialled.join();
            });
            busy.join();
            try {
                int port = ((InetSocketAddress) listener.localAddress()).getPort();
                for (int i = 0; i < waiting; i++) {
                    new Socket(InetAddress.getLoopbackAddress(), port).close();
                }
            } finally {
                dialled.complete(true);
            }

            assertThat(firstTurn.join()).isEqualTo(waiting);
        }
    }

    private static CompletableFuture<Channel> connect(EventLoops loops, EventLoop loop, SocketAddress address) {
        CompletableFuture<Channel> connected = new CompletableFuture<>();
        ChannelInboundHandlerAdapter handler = new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext context) {
                connected.complete(context.channel());
            }
        };
        loops.connect(loop, address, DEADLINE, handler, connected::completeExceptionally);
        return connected;
    }
}
