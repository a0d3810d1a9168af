package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.File;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that {@code System.exit} ends the process when it is called from any callback of a node or a client. This must
 * work even though shutdown hooks close the node and the client.
 */
@Timeout(120)
@SuppressWarnings("FutureReturnValueIgnored") // The test checks only the effects of the callbacks.
@Tag("extended")
class ExitTest {

    /** The callback that calls {@code System.exit}. */
    enum Place {
        APPLY,
        QUERY,
        CAPTURE,
        WRITE_TO,
        ANSWER,
        FAILURE,
        LEADER_CHANGED,
        SNAPSHOT_TAKEN,
        STOPPED,
        CLIENT_ANSWER,
        CLIENT_FAILURE
    }

    @ParameterizedTest
    @EnumSource(Place.class)
    void exit_from_a_callback_ends_the_process_and_closes_the_node_and_the_client(Place place) {
        String output = Launcher.java(Application.class)
                .options(Launcher.NO_VERIFICATION)
                .options(Launcher.SHORT_RUN)
                .classPath(System.getProperty("jdk.module.path", "")
                        + File.pathSeparator
                        + System.getProperty("java.class.path"))
                .arguments(place.name())
                .timeout(Duration.ofSeconds(100))
                .run()
                .assertCode(3);
        assertThat(output).contains("the node is closed", "the client is closed");
    }

    /** The child process. */
    static final class Application implements StateMachine<Long, Long>, NodeListener {
        private final Place place;

        private Application(Place place) {
            this.place = place;
        }

        private void at(Place here) {
            if (here == place) {
                System.exit(3);
            }
        }

        @Override
        public Long apply(Context at, Long command) {
            if (command > 0) {
                at(Place.APPLY);
            }
            if (command > 0 && place == Place.STOPPED) {
                throw new IllegalStateException("a mistake");
            }
            return command;
        }

        @Override
        public Long query(Long query) {
            at(Place.QUERY);
            return query;
        }

        @Override
        public Snapshot snapshot() {
            at(Place.CAPTURE);
            return out -> at(Place.WRITE_TO);
        }

        @Override
        public void restore(InputStream in) {}

        @Override
        public void leaderChanged(int leader) {
            at(Place.LEADER_CHANGED);
        }

        @Override
        public void snapshotTaken(long slot, long bytes) {
            at(Place.SNAPSHOT_TAKEN);
        }

        @Override
        public void stopped(Throwable cause) {
            at(Place.STOPPED);
        }

        public static void main(String[] arguments) {
            Application application = new Application(Place.valueOf(arguments[0]));
            CompletableFuture<PaxosNode<Long, Long>> node = new CompletableFuture<>();
            CompletableFuture<PaxosClient<Long, Long>> client = new CompletableFuture<>();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                node.join().close();
                System.out.println("the node is closed");
            }));
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                client.join().close();
                System.out.println("the client is closed");
            }));
            node.complete(PaxosNode.builder(application, Codec.int64(), Codec.int64())
                    .member(1, Membership.of("1=127.0.0.1:1"))
                    .bind("127.0.0.1:0")
                    .storage(new MemoryStorage())
                    .transport(NettyTransport.tcp())
                    .listener(application)
                    .start());
            client.complete(PaxosClient.builder(Codec.int64(), Codec.int64())
                    .servers("127.0.0.1:" + node.join().status().port())
                    .start());
            application.use(node.join(), client.join());
        }

        private void use(PaxosNode<Long, Long> node, PaxosClient<Long, Long> client) {
            client.propose(0L).join();
            client.propose(0L).thenRun(() -> at(Place.CLIENT_ANSWER)).join();
            client.propose(0L, Duration.ofNanos(1))
                    .handle((answer, failure) -> {
                        at(Place.CLIENT_FAILURE);
                        return 0L;
                    })
                    .join();
            node.propose(0L).thenRun(() -> at(Place.ANSWER)).join();
            node.propose(0L, Duration.ofNanos(1))
                    .handle((answer, failure) -> {
                        at(Place.FAILURE);
                        return 0L;
                    })
                    .join();
            if (place == Place.CAPTURE || place == Place.WRITE_TO || place == Place.SNAPSHOT_TAKEN) {
                node.snapshot();
                return;
            }
            client.read(Consistency.LOCAL, 1L);
            node.propose(1L);
        }
    }
}
