package dev.multipaxos.transport.netty.io;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.event.Level;

@Timeout(60)
class EventLoopsTest {

    @Test
    void close_closes_the_sockets_of_a_loop_that_is_running_a_task() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            EventLoops loops = new EventLoops(1, false, "closing", Level.DEBUG);
            EventLoop loop = loops.next();
            Channel socket = loops.client(loop, Duration.ofSeconds(30), new ChannelInboundHandlerAdapter())
                    .connect(server.getLocalSocketAddress())
                    .syncUninterruptibly()
                    .channel();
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
}
