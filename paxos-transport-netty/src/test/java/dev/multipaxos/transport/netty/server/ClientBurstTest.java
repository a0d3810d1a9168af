package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException.Overloaded;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.transport.netty.ManualClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests clients that together send more than the leader's mailbox holds. */
class ClientBurstTest {
    private static final Limits LIMITS = Limits.defaults().withMemoryBytes(120 << 20);
    private static final String COMMAND = "x".repeat(15_000);

    @ParameterizedTest
    @EnumSource
    void a_frame_that_does_not_fit_is_sent_again_before_any_timeout(ManualClient.Kind kind) throws Exception {
        boolean hasHosts = kind == ManualClient.Kind.HOST_CLIENT;
        var setup = new MemoryCluster.Setup(3, 0, Timing.defaults(), LIMITS, Retention.defaults());
        try (MemoryCluster<?> cluster = MemoryCluster.start(hasHosts, setup)) {
            List<MemoryCaller> clients = new ArrayList<>();
            for (int i = 0; i < 48; i++) {
                MemoryCaller client = MemoryCaller.through(kind, cluster);
                cluster.await("the session", ofSeconds(3), client.propose("x")::isDone);
                clients.add(client);
            }

            MemoryServer leader = cluster.leader();
            leader.isPaused = true; // It then reads all frames at once.
            List<CompletableFuture<?>> commands = new ArrayList<>();
            for (MemoryCaller client : clients) {
                for (int i = 0; i < 8; i++) {
                    commands.add(client.propose(COMMAND));
                }
            }
            cluster.runFor(ofMillis(100));
            leader.isPaused = false;

            cluster.await("the commands", ofMillis(500), () -> commands.stream().allMatch(CompletableFuture::isDone));
            // One group gets only a part of its host's budget.
            assertThat(commands.stream().filter(CompletableFuture::isCompletedExceptionally))
                    .hasSizeLessThanOrEqualTo(hasHosts ? commands.size() / 3 : 0)
                    .allSatisfy(failed -> assertThatThrownBy(failed::join).hasCauseInstanceOf(Overloaded.class));
        }
    }
}
