package dev.multipaxos.testkit;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.NettyTransport;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a process whose heap stays full notifies the listener of its node or host. */
@Tag("extended")
class FullHeapTest {
    private static final int NOTIFIED = 42;

    @ParameterizedTest
    @CsvSource({"node, apply", "host, apply", "node, application", "host, application"})
    void the_listener_is_notified(String kind, String filler) {
        Launcher.java(Server.class)
                .options("-Xmx32m", "-XX:+UseG1GC", "-XX:TieredStopAtLevel=1")
                .arguments(kind, filler, Ports.freeAddresses(1).get(0))
                .timeout(Duration.ofMinutes(2))
                .run()
                .assertCode(NOTIFIED);
    }

    static final class Server extends Counter implements NodeListener, HostListener {
        private static final Runtime RUNTIME = Runtime.getRuntime();
        static Object[] retained = {};

        public static void main(String[] args) throws Exception {
            Class.forName("java.lang.Shutdown"); // Otherwise halt() would need memory.
            Server server = new Server();
            GroupHandle<Long, Long> group = server.start(args[0], Membership.of("1=" + args[2]));
            group.propose(args[1].equals("apply") ? 1L : 0L, Duration.ofMinutes(1))
                    .join();
            while (true) {
                try {
                    fillHeap();
                } catch (OutOfMemoryError e) {
                    // Keep allocating, so that any memory that the library releases is used up again.
                }
            }
        }

        private GroupHandle<Long, Long> start(String kind, Membership members) {
            if (kind.equals("node")) {
                return PaxosNode.builder(this, Codec.int64(), Codec.int64())
                        .member(1, members)
                        .storage(new MemoryStorage())
                        .transport(NettyTransport.tcp())
                        .listener(this)
                        .start();
            }
            GroupType<Server, Long, Long> type =
                    GroupType.of("filler", name -> new Server(), Codec.int64(), Codec.int64());
            return PaxosHost.builder()
                    .member(1, members)
                    .types(type)
                    .timing(Timing.defaults().withCallDeadline(Duration.ofMinutes(1)))
                    .storage(new MemoryStorage())
                    .transport(NettyTransport.tcp())
                    .listener(this)
                    .start()
                    .create(type, "filler", 1)
                    .join();
        }

        private static void fillHeap() {
            while (true) {
                retained = new Object[] {retained, new byte[1_024]};
            }
        }

        @Override
        public Long apply(Context at, Long fills) {
            if (fills != 0) {
                fillHeap();
            }
            return fills;
        }

        @Override
        public void stopped(Throwable cause) {
            RUNTIME.halt(NOTIFIED);
        }
    }
}
