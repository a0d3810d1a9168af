package dev.multipaxos.runtime.host.workers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The test's thread acts as the pool's one usual thread. It is always runnable, like one that waits for I/O. */
class PoolThreadsTest {
    private static final long TICK_NANOS = 10_000_000;

    private final List<Integer> started = new ArrayList<>();
    private long nowNanos;

    private boolean tick(PoolThreads threads, int ticks, int queued) {
        boolean mustShrink = false;
        for (int i = 0; i < ticks; i++) {
            nowNanos += TICK_NANOS;
            mustShrink = threads.onTick(queued, nowNanos);
        }
        return mustShrink;
    }

    @Test
    void a_long_queue_of_short_tasks_adds_no_thread() {
        PoolThreads threads = new PoolThreads(1, 8, started::add);
        for (int task = 0; task < 100; task++) {
            threads.setHasTask(true);
            tick(threads, 3, 1_000);
        }
        assertThat(started).isEmpty();
    }

    @Test
    void a_long_task_adds_threads_only_for_queued_work_and_they_end_afterwards() {
        PoolThreads threads = new PoolThreads(1, 8, started::add);
        threads.setHasTask(true);
        tick(threads, 50, 0);
        assertThat(started).isEmpty();

        tick(threads, 1, 1);
        assertThat(started).containsExactly(2);

        threads.setHasTask(false);
        assertThat(tick(threads, 50, 0)).isFalse();
        assertThat(tick(threads, 51, 0)).isTrue();
        assertThat(List.of(threads.dismisses(), threads.dismisses())).containsExactly(true, false);
    }

    @Test
    void the_limit_holds() {
        PoolThreads threads = new PoolThreads(1, 2, started::add);
        threads.setHasTask(true);
        tick(threads, 50, 1_000);
        assertThat(started).containsExactly(2);
    }

    @Test
    void a_thread_that_cannot_start_lowers_the_limit_and_stops_nothing() {
        PoolThreads threads = new PoolThreads(1, 8, number -> {
            started.add(number);
            throw new OutOfMemoryError("unable to create native thread");
        });
        threads.setHasTask(true);
        tick(threads, 50, 1_000);

        assertThat(started).hasSize(1);
        assertThat(threads.limit()).isOne();
    }
}
