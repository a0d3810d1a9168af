package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a node behaves the same whether its event loop runs on the transport's thread or on its own thread. */
@Timeout(120)
@Isolated("inspects all threads")
@Tag("oldest-libraries")
class SharedThreadTest {

    private static NettyTransport transport(boolean shares) {
        return NettyTransport.tcp(NettyOptions.defaults().withSharesThread(shares));
    }

    private static PaxosNode<Long, Long> start(Transport transport, CompletableFuture<Throwable> stopped) {
        return PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=127.0.0.1:1"))
                .bind("127.0.0.1:0")
                .storage(new MemoryStorage())
                .transport(transport)
                .listener(new NodeListener() {
                    @Override
                    public void stopped(Throwable cause) {
                        stopped.complete(cause);
                    }
                })
                .start();
    }

    private static void assertNoThreadsLeft() {
        assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .noneMatch(name -> (name.startsWith("paxos-1-") && !name.equals("paxos-1-close"))
                        || name.startsWith("paxos-netty"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void commands_are_executed_and_close_stops_all_threads(boolean shares) {
        EventLoopHook eventLoopHook = new EventLoopHook(transport(shares));
        CompletableFuture<String> thread = new CompletableFuture<>();
        try (PaxosNode<Long, Long> node = start(eventLoopHook.transport(), new CompletableFuture<>())) {
            for (long i = 1; i <= 100; i++) {
                assertThat(node.propose(1L).join()).isEqualTo(i);
            }
            eventLoopHook.runOnLoop(() -> thread.complete(Thread.currentThread().getName()));
            assertThat(thread.join()).startsWith(shares ? "paxos-netty-" : "paxos-1-loop");
        }
        assertNoThreadsLeft();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void close_on_the_event_loop_starts_the_shutdown_and_returns(boolean shares) {
        EventLoopHook eventLoopHook = new EventLoopHook(transport(shares));
        CompletableFuture<Void> returned = new CompletableFuture<>();
        PaxosNode<Long, Long> node = start(eventLoopHook.transport(), new CompletableFuture<>());
        eventLoopHook.runOnLoop(() -> {
            node.close();
            returned.complete(null);
        });
        returned.join();
        assertThatThrownBy(() -> node.propose(1L).join()).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        node.close(); // Waits for the shutdown to finish.
        assertNoThreadsLeft();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void an_error_on_the_event_loop_stops_the_node(boolean shares) {
        EventLoopHook eventLoopHook = new EventLoopHook(transport(shares));
        CompletableFuture<Throwable> stopped = new CompletableFuture<>();
        Error broken = new AssertionError("broken");
        PaxosNode<Long, Long> node = start(eventLoopHook.transport(), stopped);
        eventLoopHook.runOnLoop(() -> {
            throw broken;
        });

        assertThat(stopped.join()).isSameAs(broken);
        assertThatThrownBy(() -> node.propose(1L).join()).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        node.close();
        assertNoThreadsLeft();
    }

    /** The order of resources in a try-with-resources statement can cause a transport to be closed before its node. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_node_shuts_down_even_if_the_application_closes_its_transport_first(boolean shares) {
        CompletableFuture<Throwable> stopped = new CompletableFuture<>();
        NettyTransport transport = transport(shares);
        PaxosNode<Long, Long> node = start(transport, stopped);
        assertThat(node.propose(1L).join()).isEqualTo(1);

        transport.close();
        if (shares) { // The event loop has lost its thread.
            assertThat(stopped.join()).hasMessageContaining("closed before its node");
        }
        node.close();
        assertNoThreadsLeft();
    }
}
