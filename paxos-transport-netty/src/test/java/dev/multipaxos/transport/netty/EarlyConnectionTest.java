package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.RawSocket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests a client that connects after the transport has bound its port, but before {@code start} has returned. */
@Timeout(60)
class EarlyConnectionTest extends LeakChecked {
    /** The longest stall of the start. A correct transport passes with any length. */
    private static final long STALL_MILLIS = 300;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void the_receiver_can_respond_to_the_first_request(boolean epoll) throws Exception {
        try (FakeNode node = new FakeNode(1, NettyOptions.defaults().withNativeEpoll(epoll))) {
            node.port = StablePorts.next();
            CompletableFuture<Boolean> responded = new CompletableFuture<>();
            node.failsOn = request -> {
                responded.complete(node.transport.sendToClient(node.clients().get(0), request, Bytes.EMPTY));
                node.transport.flush();
                return false;
            };
            CompletableFuture<RawSocket> connected = new CompletableFuture<>();

            startAndStall(node, () -> {
                RawSocket socket = RawSocket.connectTo(node);
                connected.complete(socket);
                socket.send(RawSocket.frame(Frame.HELLO, "0"));
                socket.send(RawSocket.frame(Frame.DATA, "early"));
                responded
                        .copy()
                        .completeOnTimeout(false, STALL_MILLIS, TimeUnit.MILLISECONDS)
                        .join();
            });

            assertThat(connected).isCompleted();
            try (RawSocket client = connected.join()) {
                assertThat(responded.get()).isTrue();
                assertThat(client.readFrame().kind()).isEqualTo(Frame.HELLO);
                Frame next = client.readFrame();
                while (next.kind() != Frame.DATA) {
                    next = client.readFrame();
                }
                assertThat(next.body().toUtf8()).isEqualTo("early");
            }
        }
    }

    private interface Stall {
        void run() throws Exception;
    }

    /** Runs the stall inside the line about plaintext, which the transport logs after it has bound its port. */
    private static void startAndStall(FakeNode node, Stall stall) throws Exception {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                try {
                    if (event.getFormattedMessage().contains("has all rights")) {
                        stall.run();
                    }
                } catch (Exception e) {
                    throw new AssertionError(e);
                }
            }
        };
        Logger logger = (Logger) LoggerFactory.getLogger(NettyTransport.class);
        appender.start();
        logger.addAppender(appender);
        try {
            node.transport.checkAddress(node.address());
            node.transport.start(node.address(), 1 << 20, node);
        } finally {
            logger.detachAppender(appender);
        }
    }
}
