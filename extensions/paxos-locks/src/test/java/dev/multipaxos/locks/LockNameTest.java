package dev.multipaxos.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LockNameTest {
    private static final String NAME = "printer\nERROR forged";

    @Test
    void a_name_with_a_line_break_works_but_starts_no_log_line() throws Exception {
        try (Warnings warnings = new Warnings();
                Cluster cluster = new Cluster(1).startAll()) {
            try (Locks locks = Locks.on(cluster.node(1))
                    .sessionTimeout(Duration.ofSeconds(2))
                    .start()) {
                FencedLock lock = locks.acquire(NAME);
                GroupChannel other = new GroupChannel(cluster.node(1));
                UUID claim =
                        other.send(LockRequest.of(Kind.HOLDER, NAME)).join().claim();
                other.send(LockRequest.of(Kind.RELEASE, NAME, claim)).join();
                lock.lost().join();
            }

            assertThat(warnings.await("lost lock 'printer")).contains("'printer?ERROR forged'");
        }
    }

    @Test
    void the_thread_of_an_election_and_its_exception_start_no_log_line() {
        CompletableFuture<String> thread = new CompletableFuture<>();
        try (Warnings warnings = new Warnings();
                Cluster cluster = new Cluster(1).startAll();
                Locks locks = Locks.on(cluster.node(1)).start()) {
            locks.elect(NAME, lock -> {
                thread.complete(Thread.currentThread().getName());
                throw new IllegalStateException("cannot use " + NAME);
            });

            assertThat(thread.join()).isEqualTo("paxos-locks-election-printer?ERROR forged");
            assertThat(warnings.awaitWithException("cannot use printer")).doesNotContain(NAME);
        }
    }
}
