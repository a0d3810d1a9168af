package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the examples of {@code docs/guide/threads-and-callbacks.md}. */
@Timeout(120)
class CallbacksGuideTest {

    @Test
    void a_blocking_callback_fails_and_composed_or_async_callbacks_succeed() {
        MemoryStorage disk = new MemoryStorage();
        try (PaxosNode<Stock.Command, Long> node = PaxosNode.builder(new Stock(), Stock.COMMANDS, Codec.int64())
                .member(1, Membership.of("1=local:1"))
                .storage(disk)
                .transport(new LocalNetwork(1).transport(1))
                .start()) {
            Stock.Command first = new Stock.Put("box", 1);
            Stock.Command second = new Stock.Put("shelf", 1);
            assertThat(node.propose(first).join()).isEqualTo(1);
            disk.hold(); // Delays the results until the callbacks are attached.

            // Wrong: the callback blocks the thread that must execute the second command.
            CompletableFuture<Void> waiting = node.propose(first)
                    .thenAccept(answer -> node.propose(second).join());

            // Right: no thread blocks.
            CompletableFuture<Long> composed = node.propose(first).thenCompose(answer -> node.propose(second));

            // Also right, but blocks a pool thread while it waits.
            CompletableFuture<Void> elsewhere = node.propose(first)
                    .thenAcceptAsync(answer -> node.propose(second).join());

            disk.release();
            assertThatThrownBy(waiting::join).hasCauseInstanceOf(IllegalStateException.class);
            assertThat(composed.join()).isPositive();
            elsewhere.join();
        }
    }
}
