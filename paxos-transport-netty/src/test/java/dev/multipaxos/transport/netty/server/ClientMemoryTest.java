package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.MemoryNetwork;
import dev.multipaxos.transport.netty.io.MemorySocket;
import dev.multipaxos.transport.netty.io.WriteQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;

@SuppressWarnings("FutureReturnValueIgnored") // Closing and registering cannot fail.
class ClientMemoryTest {
    private static final int BOUND = 1 << 20;

    private final ClientMemory memory = new ClientMemory(BOUND);

    @Test
    void the_connection_that_holds_the_most_is_closed_and_no_longer_counts() {
        List<String> evicted = new ArrayList<>();
        LongConsumer large = memory.open(bytes -> evicted.add("large"));
        LongConsumer small = memory.open(bytes -> evicted.add("small"));
        large.accept(BOUND - 100);
        small.accept(100);
        assertThat(evicted).isEmpty();

        small.accept(1);
        assertThat(evicted).containsExactly("large");

        large.accept(100 - BOUND);
        small.accept(BOUND - 101);
        assertThat(evicted).containsExactly("large");
        small.accept(1);
        assertThat(evicted).containsExactly("large", "small");
    }

    @Test
    void clients_that_do_not_read_share_one_bound_and_a_client_that_reads_stays_connected() {
        try (MemoryNetwork network = new MemoryNetwork()) {
            List<WriteQueue> queues = new ArrayList<>();
            List<MemorySocket> sockets = new ArrayList<>();
            for (int client = 0; client < 50; client++) {
                MemorySocket socket = network.socket(frame -> {});
                network.loop.register(socket);
                if (client > 0) {
                    socket.stall();
                }
                WriteQueue queue = new WriteQueue(8 << 20, memory.open(bytes -> socket.reset()));
                queue.connected(socket);
                queues.add(queue);
                sockets.add(socket);
            }

            for (int round = 0; round < 100; round++) {
                for (WriteQueue queue : queues) {
                    queue.offer(Bytes.wrap(new byte[10_000]), Bytes.EMPTY);
                    queue.flush();
                }
                network.loop.runFor(ofMillis(1));
                assertThat(queues.stream().mapToLong(WriteQueue::queuedBytes).sum())
                        .isLessThanOrEqualTo(BOUND);
            }

            assertThat(sockets.get(0).isOpen()).isTrue();
            network.resetAll();
        }
    }
}
