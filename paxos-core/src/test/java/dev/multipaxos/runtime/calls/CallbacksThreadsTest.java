package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.loop.Job;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** On which threads callbacks run. */
@Timeout(60)
class CallbacksThreadsTest {
    private static final Job NO_JOB = () -> false;

    private final Callbacks callbacks = new Callbacks(NO_JOB, NO_JOB);

    @Test
    void without_threads_a_callback_runs_at_once() {
        List<Thread> ran = new ArrayList<>();
        callbacks.execute(() -> ran.add(Thread.currentThread()));
        assertThat(ran).containsExactly(Thread.currentThread());
    }

    @Test
    void a_callback_that_waits_holds_up_neither_whoever_brings_it_nor_the_next_one() {
        callbacks.begin(Thread::new);
        CompletableFuture<Thread> second = new CompletableFuture<>();
        CompletableFuture<Thread> first = new CompletableFuture<>();
        callbacks.execute(() -> {
            assertThat(second.join()).isNotNull();
            first.complete(Thread.currentThread());
        });
        callbacks.execute(() -> second.complete(Thread.currentThread()));
        assertThat(List.of(first.join(), second.join(), Thread.currentThread())).doesNotHaveDuplicates();
        callbacks.finish();
    }
}
