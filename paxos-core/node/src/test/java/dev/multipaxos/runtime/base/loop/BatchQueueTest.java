package dev.multipaxos.runtime.base.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BatchQueueTest {
    private final BatchQueue<String> batchQueue = new BatchQueue<>();
    private final List<String> taken = new ArrayList<>();

    private boolean take(long waitMillis) {
        boolean more = batchQueue.await(waitMillis);
        batchQueue.poll(taken);
        return more;
    }

    /**
     * Calls {@link #take} on another thread, and returns the future result once that thread is in an untimed wait.
     */
    private CompletableFuture<Boolean> waiting() {
        CompletableFuture<Boolean> more = new CompletableFuture<>();
        Thread other = new Thread(() -> more.complete(take(0)));
        other.setDaemon(true);
        other.start();
        while (other.getState() != Thread.State.WAITING && !more.isDone()) {
            Thread.onSpinWait();
        }
        assertThat(more).isNotDone();
        return more;
    }

    @Test
    void added_items_reach_the_consumer_when_they_are_pushed() throws Exception {
        assertThat(batchQueue.hasNoUnpublished()).isTrue();
        batchQueue.add("a");
        batchQueue.add("b");
        assertThat(batchQueue.hasNoUnpublished()).isFalse();
        CompletableFuture<Boolean> more = waiting();
        batchQueue.push();
        assertThat(more.get()).isTrue();
        assertThat(taken).containsExactly("a", "b");
    }

    @Test
    void a_lazily_added_item_is_delivered_with_the_next_regular_item_or_when_marked_urgent() {
        batchQueue.addLazily("a");
        batchQueue.push();
        assertThat(batchQueue.isEmpty()).isTrue();
        batchQueue.add("b");
        batchQueue.push();
        batchQueue.addLazily("c");
        batchQueue.push();
        batchQueue.poll(taken);
        assertThat(taken).containsExactly("a", "b");
        batchQueue.markUrgent();
        batchQueue.push();
        batchQueue.poll(taken);
        assertThat(taken).containsExactly("a", "b", "c");
    }

    @Test
    void a_wakeup_ends_one_wait_and_finish_ends_all_waits() throws Exception {
        batchQueue.wakeUp();
        assertThat(batchQueue.await(0)).isTrue();
        CompletableFuture<Boolean> rung = waiting();
        batchQueue.wakeUp();
        assertThat(rung.get()).isTrue();
        CompletableFuture<Boolean> more = waiting();
        batchQueue.finish();
        assertThat(more.get()).isFalse();
        assertThat(batchQueue.await(0)).isFalse();
    }

    @Test
    void a_wait_with_a_timeout_returns_even_if_no_item_arrives() {
        assertThat(take(1)).isTrue();
        assertThat(taken).isEmpty();
    }
}
