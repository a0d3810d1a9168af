package dev.multipaxos.runtime.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.StoreReporter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class StoreFileCheckTest implements StoreReporter {
    private static final long SECOND_NANOS = 1_000_000_000;

    private final Queue<Runnable> background = new ArrayDeque<>();
    private final List<Boolean> answers = new ArrayList<>();
    private Supplier<String> loss = () -> "";
    private long nowNanos;
    private final StoreFileCheck check =
            new StoreFileCheck(() -> List.of(List.of(this)), background::add, () -> nowNanos);

    @Override
    public String checkStoreFiles() {
        return loss.get();
    }

    private void ask() {
        check.checkThen(() -> answers.add(check.pollDamaged()));
    }

    @Test
    void questions_during_a_check_share_the_next_one() {
        ask();
        ask();
        ask();
        background.remove().run();
        loss = () -> "a file is lost";
        background.remove().run();

        assertThat(answers).containsExactly(false, true, true);
        assertThat(background).isEmpty();
    }

    @Test
    void a_status_starts_the_check_that_is_due_and_an_exception_counts_as_a_loss() {
        loss = () -> {
            throw new IllegalStateException("broken");
        };
        nowNanos += SECOND_NANOS;
        assertThat(check.pollDamaged()).isFalse();
        background.remove().run();

        assertThat(check.pollDamaged()).isTrue();
        assertThat(background).isEmpty();
    }

    @Test
    void a_hanging_check_counts_as_a_loss_and_does_not_hold_up_later_questions() {
        ask();
        nowNanos += 2 * SECOND_NANOS;
        ask();

        assertThat(answers).containsExactly(true);
        assertThat(background).hasSize(1);
    }
}
