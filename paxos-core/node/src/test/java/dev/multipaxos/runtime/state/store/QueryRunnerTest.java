package dev.multipaxos.runtime.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.StoreFailedException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class QueryRunnerTest {
    private final ArrayDeque<Runnable> workers = new ArrayDeque<>();
    private final StoreLifecycle lifecycle = new StoreLifecycle();
    private final List<Throwable> stops = new ArrayList<>();
    private final QueryRunner runner = new QueryRunner(2, workers::add, lifecycle, stops::add);
    private int openViews;
    private boolean holdsLease = true;

    private CompletableFuture<String> submit(Supplier<String> query) {
        return submit(1, query);
    }

    private CompletableFuture<String> submit(long caller, Supplier<String> query) {
        CompletableFuture<String> result = new CompletableFuture<>();
        openViews++;
        assertThat(runner.submit(
                        caller,
                        () -> new ViewQuery<>(() -> openViews--, query),
                        () -> holdsLease,
                        new QueryRunner.Receiver<>(result::isDone, result::complete, result::completeExceptionally)))
                .isEqualTo(holdsLease);
        return result;
    }

    private void work() {
        while (!workers.isEmpty()) {
            workers.remove().run();
        }
    }

    /**
     * A view is an immutable image of the state, on which a query runs. Here the view is opened after the leader's
     * lease has expired, so the view could be stale.
     */
    @Test
    void a_view_that_was_opened_without_the_lease_is_not_read() {
        holdsLease = false;
        CompletableFuture<String> result = submit(() -> "stale");
        work();
        assertThat(result).isNotDone();
        assertThat(openViews).isZero();
    }

    @Test
    void expired_queries_do_not_pile_up_while_the_threads_are_busy() {
        for (int i = 0; i < 10_000; i++) {
            submit(() -> "late").cancel(false);
        }
        assertThat(workers).hasSize(2);
        assertThat(openViews).isLessThan(300);
    }

    @Test
    void a_query_does_not_wait_for_the_backlog_of_another_caller() {
        List<String> order = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            CompletableFuture<Void> unused = submit(1, () -> "report").thenAccept(order::add);
        }
        CompletableFuture<Void> unused = submit(2, () -> "lookup").thenAccept(order::add);
        work();
        assertThat(order).hasSize(101).startsWith("report", "lookup");
    }

    @Test
    void only_a_failure_of_the_store_stops_the_member() {
        StoreFailedException corrupt = new StoreFailedException("corrupt", null);
        CompletableFuture<String> mistake = submit(() -> {
            throw new StackOverflowError();
        });
        CompletableFuture<String> unlucky = submit(() -> {
            throw new IllegalStateException(corrupt);
        });
        work();
        assertThat(mistake).isCompletedExceptionally();
        assertThat(unlucky).isNotDone();
        assertThat(stops).containsExactly(corrupt);
        assertThat(openViews).isZero();
    }

    @Test
    void the_store_is_closed_after_its_last_view() {
        List<Integer> viewsAtClose = new ArrayList<>();
        lifecycle.whenClosed(() -> viewsAtClose.add(openViews));
        CompletableFuture<String> result = submit(() -> "found");
        lifecycle.close();
        lifecycle.close();
        work();
        assertThat(result).isCompletedWithValue("found");
        assertThat(viewsAtClose).containsExactly(0);
        assertThat(lifecycle.enter()).isFalse();
    }
}
