package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.Timing;
import dev.multipaxos.transport.netty.ManualClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a client whose own reads keep a member busy for longer than the client's retry interval. */
class ReadBacklogTest {
    private static final int READS = 300;
    private static final Duration QUERY_TIME = ofMillis(20);

    @ParameterizedTest
    @CsvSource({"PAXOS_CLIENT,LINEARIZABLE", "PAXOS_CLIENT,QUORUM", "HOST_CLIENT,LINEARIZABLE", "HOST_CLIENT,QUORUM"})
    void reads_that_are_served_in_order_are_not_sent_again(ManualClient.Kind kind, Consistency consistency)
            throws Exception {
        var setup = new MemoryCluster.Setup(3, 0, Timing.defaults());
        try (MemoryCluster<?> cluster = MemoryCluster.start(kind == ManualClient.Kind.HOST_CLIENT, setup)) {
            MemoryCaller caller = MemoryCaller.through(kind, cluster);
            cluster.await("the first command", ofSeconds(10), caller.propose("x")::isDone);
            cluster.members.forEach(member -> member.applyNanos = QUERY_TIME.toNanos());

            List<? extends CompletableFuture<?>> reads =
                    Stream.generate(() -> caller.read(consistency)).limit(READS).toList();

            Duration limit = QUERY_TIME.multipliedBy(READS).plusSeconds(1);
            cluster.await("the reads", limit, () -> reads.stream().allMatch(CompletableFuture::isDone));
            assertThat(reads).noneMatch(CompletableFuture::isCompletedExceptionally);
        }
    }
}
