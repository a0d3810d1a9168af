package dev.multipaxos.storage.io;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class BackgroundThreadTest {

    @Test
    void close_waits_for_the_task_and_the_thread_even_if_the_caller_is_interrupted() {
        Thread caller = Thread.currentThread();
        AtomicBoolean closed = new AtomicBoolean();
        AtomicReference<Thread> worker = new AtomicReference<>();
        BackgroundThread background = new BackgroundThread("work");
        background.execute(() -> {
            while (caller.getState() != Thread.State.TIMED_WAITING && !closed.get()) {
                Thread.onSpinWait();
            }
            worker.set(Thread.currentThread());
        });

        caller.interrupt();
        background.close();
        Thread ended = worker.get();
        closed.set(true);

        assertThat(Thread.interrupted()).isTrue();
        assertThat(requireNonNull(ended).isAlive()).isFalse();
    }
}
