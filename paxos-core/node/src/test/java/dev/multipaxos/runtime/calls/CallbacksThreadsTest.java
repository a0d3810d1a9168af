package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.base.loop.Job;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests which threads run callbacks. */
@Timeout(60)
class CallbacksThreadsTest {
    private static final Job NO_JOB = () -> false;

    private final Callbacks callbacks = new Callbacks(NO_JOB, NO_JOB);

    @Test
    void without_threads_a_callback_runs_on_the_calling_thread() {
        List<Thread> ran = new ArrayList<>();
        callbacks.execute(() -> ran.add(Thread.currentThread()));
        assertThat(ran).containsExactly(Thread.currentThread());
    }

    @Test
    void a_blocked_callback_delays_neither_its_submitter_nor_the_next_callback() {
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

    @Test
    void idle_threads_end_and_a_later_blocked_callback_is_still_detected() throws Exception {
        List<Thread> threads = new CopyOnWriteArrayList<>();
        callbacks.begin(work -> {
            Thread thread = new Thread(work);
            threads.add(thread);
            return thread;
        });
        callbacks.finish();
        callbacks.execute(() -> {});
        for (Thread thread : threads) {
            thread.join();
        }
        Semaphore blocked = new Semaphore(0);
        CountDownLatch behind = new CountDownLatch(1);
        callbacks.execute(blocked::acquireUninterruptibly);
        callbacks.execute(behind::countDown);
        try {
            behind.await();
        } finally {
            blocked.release();
        }
    }

    @Test
    void any_number_of_callbacks_use_one_worker_thread_and_one_watchdog_thread() throws Exception {
        Semaphore mayRun = new Semaphore(0);
        AtomicInteger threads = new AtomicInteger();
        callbacks.begin(work -> {
            threads.incrementAndGet();
            return new Thread(() -> {
                mayRun.acquireUninterruptibly();
                work.run();
            });
        });
        CountDownLatch left = new CountDownLatch(3);
        try {
            for (int i = 0; i < 3; i++) {
                callbacks.execute(left::countDown);
                assertThat(threads).hasValue(2);
            }
            assertThat(left.getCount())
                    .as("the submitting thread runs no callback")
                    .isEqualTo(3);
        } finally {
            mayRun.release(Integer.MAX_VALUE);
        }
        left.await();
        callbacks.finish();
    }

    @Test
    void the_submitter_runs_the_callback_if_no_thread_can_start_and_later_callbacks_use_threads() throws Exception {
        AtomicBoolean hasRoom = new AtomicBoolean();
        callbacks.begin(work -> {
            if (!hasRoom.get()) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return new Thread(work);
        });
        List<Thread> ran = new ArrayList<>();
        callbacks.execute(() -> ran.add(Thread.currentThread()));
        assertThat(ran).containsExactly(Thread.currentThread());

        hasRoom.set(true);
        Semaphore blocked = new Semaphore(0);
        CountDownLatch behind = new CountDownLatch(1);
        callbacks.execute(blocked::acquireUninterruptibly);
        callbacks.execute(behind::countDown);
        try {
            behind.await();
        } finally {
            blocked.release();
        }
        callbacks.finish();
    }
}
