package dev.multipaxos.ranges.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RetriedTaskTest {

    private final RetriedTask retriedTask = new RetriedTask("the chore");
    private final List<CompletableFuture<?>> attempts = new ArrayList<>();

    private CompletableFuture<?> attempt() {
        CompletableFuture<?> attempt = new CompletableFuture<>();
        attempts.add(attempt);
        return attempt;
    }

    @Test
    void a_task_that_keeps_failing_is_retried_at_the_next_tick_and_attempts_never_overlap() {
        for (int failures = 0; failures < 300; failures++) {
            retriedTask.run(this::attempt);
            retriedTask.run(this::attempt);
            assertThat(attempts).hasSize(failures + 1);

            attempts.get(failures).completeExceptionally(new PaxosException.Unavailable("no leader"));
            retriedTask.run(() -> {
                throw new PaxosException.Unavailable("still no leader");
            });
        }
    }
}
