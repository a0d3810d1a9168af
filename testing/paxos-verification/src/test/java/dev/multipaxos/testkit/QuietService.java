package dev.multipaxos.testkit;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.testkit.sim.Quiet;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Runs three members and clients over TCP, with requests that succeed, fail and time out. {@code RealNodesLeakTest}
 * runs this class.
 */
final class QuietService {

    private static final class Failing extends Counter {
        @Override
        public Long query(Long fails) {
            if (fails > 0) {
                throw new IllegalArgumentException("no such thing");
            }
            return sum;
        }
    }

    private static final int CALLS = 300;

    void all_resources_are_released() throws IOException {
        try (Service<Long, Long> service = new Service<>(Failing::new, id -> Codec.int64(), Codec.int64())) {
            work(service);
            service.without(1, () -> {});
            work(service);
            Quiet.await("the client", service.client);
            service.client.close();
            for (PaxosNode<Long, Long> node : service.nodes) {
                Quiet.await("node " + node.status().node(), node);
            }
        }
    }

    /** Sends many requests. Some succeed, some fail and some time out. */
    private static void work(Service<Long, Long> service) {
        List<CompletableFuture<?>> calls = new ArrayList<>();
        try (PaxosClient<Long, Long> passing = service.newClient()) {
            for (int i = 0; i < CALLS; i++) {
                Duration deadline = i % 10 == 0 ? Duration.ofMillis(1) : Duration.ofSeconds(30);
                PaxosNode<Long, Long> node = service.node(1 + i % 3);
                calls.add(service.client.propose(1L, deadline));
                calls.add(passing.propose(1L, deadline));
                calls.add(node.propose(1L, deadline));
                calls.add(service.client.read(Consistency.LINEARIZABLE, i % 7 == 0 ? 1L : 0L, deadline));
                calls.add(node.reader(Failing.class).read(Consistency.LINEARIZABLE, counter -> counter.sum, deadline));
            }
        } // Closing the client fails its pending requests.
        for (CompletableFuture<?> call : calls) {
            call.handle((answer, thrown) -> answer).join();
        }
    }
}
