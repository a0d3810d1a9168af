package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.loop.Job;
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

    @Test
    void threads_end_when_nothing_waits_and_later_callbacks_are_watched_again() throws Exception {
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
    void one_thread_runs_callbacks_and_one_watches_it_however_many_are_brought() throws Exception {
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
            assertThat(left.getCount()).as("whoever brings them runs none").isEqualTo(3);
        } finally {
            mayRun.release(Integer.MAX_VALUE);
        }
        left.await();
        callbacks.finish();
    }

    @Test
    void whoever_finds_no_room_for_a_thread_runs_the_callback_and_later_ones_are_watched_again() throws Exception {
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
