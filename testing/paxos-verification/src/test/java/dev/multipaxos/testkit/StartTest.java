package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException.InvalidConfiguration;
import dev.multipaxos.PaxosException.StartFailed;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a failed start does not disturb other nodes and can be retried, and that application code runs with the
 * right class loader during startup.
 */
@Timeout(120)
class StartTest {

    private static final Membership ALONE = Membership.of("1=127.0.0.1:7001");

    @TempDir
    Path directory;

    private static PaxosNode.Builder<Long, Long> node(StateMachine<Long, Long> machine) {
        return PaxosNode.builder(machine, Codec.int64(), Codec.int64())
                .member(1, ALONE)
                .bind("127.0.0.1:0")
                .transport(NettyTransport.tcp());
    }

    private PaxosNode.Builder<Long, Long> node() {
        return node(new Counter()).storage(FileStorage.at(directory));
    }

    private static void assertServes(PaxosNode<Long, Long> node, long sum) {
        assertThat(node.propose(1L).join()).isEqualTo(sum);
    }

    /**
     * Runs a node to write the given number of commands to its journal. The next start replays these commands, except
     * possibly the last, which the journal might not yet mark as chosen.
     */
    private void serve(int commands) {
        try (PaxosNode<Long, Long> node = node().start()) {
            for (int i = 1; i <= commands; i++) {
                assertServes(node, i);
            }
        }
    }

    // ---- resources of a running node

    @Test
    void a_start_that_reuses_a_resource_of_a_running_node_fails_and_does_not_disturb_that_node() {
        Counter machine = new Counter();
        FileStorage storage = FileStorage.at(directory);
        Transport transport = NettyTransport.tcp();
        PaxosNode.Builder<Long, Long> builder = node(machine).storage(storage).transport(transport);
        try (PaxosNode<Long, Long> first = builder.start()) {
            assertServes(first, 1);
            assertThatThrownBy(builder::start)
                    .isInstanceOf(InvalidConfiguration.class)
                    .hasMessageContaining("Counter, is in use by node 1, which runs in this process");
            assertThatThrownBy(() -> node().storage(storage).start())
                    .isInstanceOf(StartFailed.class)
                    .hasMessageContaining("IN_USE")
                    .hasMessageContaining("Close that process or node first");
            assertThatThrownBy(() -> node().start())
                    .isInstanceOf(StartFailed.class)
                    .hasMessageContaining("IN_USE");
            assertThatThrownBy(() -> node().storage(new MemoryStorage())
                            .transport(transport)
                            .start())
                    .isInstanceOf(StartFailed.class)
                    .hasMessageContaining("started already");
            assertServes(first, 2);
        }
        try (PaxosNode<Long, Long> next = node().start()) {
            assertServes(next, 3);
        }
    }

    @Test
    void a_change_to_the_builder_does_not_affect_the_running_node() {
        PaxosNode.Builder<Long, Long> builder = node().version(1);
        try (PaxosNode<Long, Long> node = builder.start()) {
            builder.version(2);
            assertServes(node, 1);
            assertThat(node.status().membership().ownVersion()).isEqualTo(1);
        }
    }

    // ---- retries

    /**
     * Also checks that a retry needs a new state machine, because the failed start has already replayed the journal
     * into the first one.
     */
    @Test
    void an_occupied_port_fails_the_start_with_advice() throws Exception {
        serve(3);
        Counter machine = new Counter();
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + taken.getLocalPort();
            assertThatThrownBy(() -> node(machine)
                            .storage(FileStorage.at(directory))
                            .bind(address)
                            .start())
                    .isInstanceOf(StartFailed.class)
                    .hasMessageContaining(address)
                    .hasMessageContaining("an unclosed node listens there, stop it")
                    .hasMessageContaining("bind(");
        }
        assertThat(machine.sum).isPositive();
        assertThatThrownBy(
                        () -> node(machine).storage(FileStorage.at(directory)).start())
                .isInstanceOf(InvalidConfiguration.class)
                .hasMessageContaining("would be executed twice: pass a new instance to each start()");
        try (PaxosNode<Long, Long> next = node().start()) {
            assertServes(next, 4);
        }
    }

    @Test
    void the_unused_resources_of_a_failed_start_can_be_reused() {
        Counter machine = new Counter();
        PaxosNode.Builder<Long, Long> builder = node(machine).storage(FileStorage.at(directory));
        try (PaxosNode<Long, Long> first = node().start()) {
            assertServes(first, 1);
            for (int i = 0; i < 3; i++) {
                assertThatThrownBy(builder::start).isInstanceOf(StartFailed.class);
            }
        }
        try (PaxosNode<Long, Long> next = builder.start()) {
            assertServes(next, 2);
        }
    }

    @Test
    void a_durable_state_machine_can_be_reused_after_its_node_is_closed() {
        StoredSum machine = new StoredSum() {
            @Override
            public void install(long slot, List<Entry> entries, InputStream in) {
                throw new AssertionError("a single node has no peer that could send a snapshot");
            }
        };
        MemoryStorage disk = new MemoryStorage();
        for (int life = 1; life <= 3; life++) {
            try (PaxosNode<Long, Long> node = node(machine).storage(disk).start()) {
                assertServes(node, life);
                assertThatThrownBy(
                                () -> node(machine).storage(new MemoryStorage()).start())
                        .isInstanceOf(InvalidConfiguration.class)
                        .hasMessageContaining("in use by node 1");
            }
        }
    }

    // ---- the starting thread

    /** Leaves the interrupt flag set, and records the context class loader. */
    private static final class Interrupting extends Counter {
        private final List<ClassLoader> loaders = new CopyOnWriteArrayList<>();

        @Override
        public Long apply(Context at, Long delta) {
            loaders.add(Thread.currentThread().getContextClassLoader());
            Thread.currentThread().interrupt();
            return super.apply(at, delta);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            loaders.add(Thread.currentThread().getContextClassLoader());
            Thread.currentThread().interrupt();
            super.restore(in);
        }
    }

    @Test
    void a_pending_interrupt_does_not_abort_the_start_and_is_preserved() {
        Thread.currentThread().interrupt();
        PaxosNode<Long, Long> node = node().start();
        assertThat(Thread.interrupted()).isTrue();
        try (node) {
            assertServes(node, 1);
        }
    }

    @Test
    void replay_uses_the_class_loader_of_the_application_and_tolerates_interrupts() throws Exception {
        serve(3);
        Interrupting machine = new Interrupting();
        Thread caller = Thread.currentThread();
        ClassLoader before = caller.getContextClassLoader();
        try (URLClassLoader other = new URLClassLoader(new URL[0], null)) {
            caller.setContextClassLoader(other);
            try (PaxosNode<Long, Long> node =
                    node(machine).storage(FileStorage.at(directory)).start()) {
                assertThat(caller.getContextClassLoader()).isSameAs(other);
                assertThat(caller.isInterrupted()).isFalse();
                assertThat(machine.loaders).isNotEmpty().containsOnly(Interrupting.class.getClassLoader());
                assertThat(node.status().failure()).isNull();
            }
        } finally {
            caller.setContextClassLoader(before);
        }
    }
}
