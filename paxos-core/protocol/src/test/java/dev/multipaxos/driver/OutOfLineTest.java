package dev.multipaxos.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the helper that runs a piece of code (a step) without letting the JIT compiler inline it. */
class OutOfLineTest {

    @Test
    void a_step_runs_once_and_on_the_callers_thread() {
        List<Thread> ran = new ArrayList<>();
        OutOfLine.run(() -> ran.add(Thread.currentThread()));
        assertThat(ran).containsExactly(Thread.currentThread());
    }

    @Test
    void an_error_from_the_step_propagates_unchanged() {
        Error error = new OutOfMemoryError("of the test");
        assertThatThrownBy(() -> OutOfLine.run(() -> {
                    throw error;
                }))
                .isSameAs(error);
        assertThatThrownBy(() -> OutOfLine.get(() -> {
                    throw error;
                }))
                .isSameAs(error);
    }

    @Test
    void a_step_returns_its_result() {
        assertThat(OutOfLine.get(Thread::currentThread)).isSameAs(Thread.currentThread());
    }
}
