package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.WAIT;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BacklogTest {
    private final Backlog backlog = new Backlog();

    /** The listener is the slower side on any machine: it returns once the publisher waits or is far ahead. */
    @Test
    void theDeliveryEndsInOrderAlthoughThePublisherNeverPauses() {
        List<Integer> delivered = new ArrayList<>();
        AtomicInteger published = new AtomicInteger();
        AtomicInteger finished = new AtomicInteger();
        CompletableFuture<Void> begun = new CompletableFuture<>();
        Thread publisher = new Thread(() -> {
            Thread self = Thread.currentThread();
            while (published.get() < 10_000) {
                int event = published.get();
                if (event == 20) {
                    begun.join();
                }
                while (event > 30 + 10 * finished.get() && !backlog.isDrained()) {
                    Thread.onSpinWait(); // This bounds the growth while a stalled machine makes a delivery overdue.
                }
                if (!backlog.offer(() -> {
                    begun.complete(null);
                    while (self.isAlive()
                            && self.getState() != Thread.State.TIMED_WAITING
                            && published.get() <= 30 + 10 * finished.get()) {
                        LockSupport.parkNanos(100_000);
                    }
                    delivered.add(event);
                    finished.incrementAndGet();
                })) {
                    return;
                }
                published.incrementAndGet();
            }
        });
        publisher.start();
        WAIT.until(() -> published.get() == 20);

        backlog.drain();

        WAIT.until(() -> !publisher.isAlive());
        assertThat(published).hasValueLessThan(10_000);
        assertThat(delivered)
                .isEqualTo(IntStream.range(0, published.get()).boxed().toList());
    }

    @Test
    void aDeliveryMayWaitForThePublisher() {
        List<String> delivered = new CopyOnWriteArrayList<>();
        backlog.offer(() -> {
            Thread publisher = new Thread(() -> backlog.offer(() -> delivered.add("second")));
            publisher.start();
            WAIT.until(() -> !publisher.isAlive());
            delivered.add("first");
        });

        backlog.drain();

        assertThat(delivered).containsExactly("first", "second");
    }
}
