package dev.multipaxos.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TlsThreadsTest {
    @Test
    void the_newest_task_runs_first_and_that_of_a_failed_handshake_is_skipped() throws InterruptedException {
        List<String> run = new CopyOnWriteArrayList<>();
        List<CompletableFuture<Boolean>> releases = List.of(new CompletableFuture<>(), new CompletableFuture<>());
        CountDownLatch blocked = new CountDownLatch(TlsThreads.COUNT);
        CountDownLatch finished = new CountDownLatch(1);
        AtomicBoolean hasFailed = new AtomicBoolean();
        try (TlsThreads threads = new TlsThreads("test-tls")) {
            releases.forEach(release -> threads.execute(() -> {
                blocked.countDown();
                release.join();
            }));
            blocked.await();
            threads.execute(finished::countDown);
            threads.unless(() -> false).execute(() -> run.add("older"));
            threads.unless(hasFailed::get).execute(() -> run.add("failed"));
            threads.unless(() -> false).execute(() -> run.add("newer"));
            hasFailed.set(true);

            releases.get(0).complete(true);
            finished.await();
            releases.get(1).complete(true);
        }

        assertThat(run).containsExactly("newer", "older");
    }
}
