package dev.multipaxos.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DelaysTest {

    @Test
    void a_delayed_task_runs_while_the_application_blocks_the_common_pool() throws InterruptedException {
        int threads = ForkJoinPool.getCommonPoolParallelism();
        CountDownLatch blocked = new CountDownLatch(threads);
        Semaphore release = new Semaphore(0);
        try {
            for (int i = 0; i < threads; i++) {
                ForkJoinPool.commonPool().execute(() -> {
                    blocked.countDown();
                    release.acquireUninterruptibly();
                });
            }
            blocked.await();

            assertThat(CompletableFuture.runAsync(() -> {}, Delays.executor(1, TimeUnit.MILLISECONDS)))
                    .succeedsWithin(Duration.ofMinutes(1));
        } finally {
            release.release(threads);
        }
    }
}
