package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the examples of {@code docs/guide/errors.md}. */
@Timeout(60)
class ErrorsTest {

    private static final Duration SHORT = Duration.ofMillis(50);
    private static final Duration LONG = Duration.ofSeconds(30);

    private final MemoryStorage disk = new MemoryStorage();
    private final PaxosNode<String, Long> node = PaxosNode.builder(new Orders(), Codec.utf8(), Codec.int64())
            .member(1, Membership.of("1=local:1"))
            .storage(disk)
            .transport(new LocalNetwork(1).transport(1))
            .limits(Limits.defaults().withPendingCalls(1_000))
            .start();

    @AfterEach
    void close() {
        disk.release();
        node.close();
    }

    /** Proposes an idempotent command until it succeeds, making at most {@code tries} attempts. */
    static <R> R propose(Supplier<CompletableFuture<R>> proposal, int tries) {
        CompletionException unknown = null; // an attempt that may still be executed, even if later ones fail
        for (int left = tries - 1; ; left--) {
            try {
                return proposal.get().join();
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof PaxosException failure) || failure.mayHaveBeenApplied()) {
                    unknown = e;
                }
                if (left == 0 || !isWorthAnotherTry(e.getCause())) {
                    throw unknown == null ? e : unknown;
                }
            }
        }
    }

    /** {@return whether the command can be retried immediately} */
    private static boolean isWorthAnotherTry(Throwable failure) {
        return failure instanceof PaxosException.Unavailable
                || failure instanceof PaxosException.OutcomeUnknown
                || failure instanceof PaxosException.SessionExpired;
    }

    private int count() {
        return node.reader(Orders.class)
                .read(Consistency.LINEARIZABLE, Orders::count)
                .join();
    }

    /**
     * Makes two attempts to order pens, and returns the resulting failure. If the event loop gets no CPU time before
     * the deadline, both attempts time out before they are sent. In that case, the method retries with a longer
     * deadline.
     */
    private Throwable failureOfPens(Duration deadline) {
        Throwable failure = catchThrowable(() -> propose(() -> node.propose("pens", deadline), 2));
        boolean hasNotLeft = failure.getCause() instanceof PaxosException.Unavailable;
        return hasNotLeft && deadline.compareTo(LONG) < 0 ? failureOfPens(deadline.multipliedBy(2)) : failure;
    }

    @Test
    void an_order_retried_after_an_unknown_outcome_gets_only_one_number() {
        assertThat(propose(() -> node.propose("books", LONG), 1)).isEqualTo(1);
        disk.hold();
        assertThat(failureOfPens(SHORT)).hasCauseInstanceOf(PaxosException.OutcomeUnknown.class);
        disk.release();
        long number = propose(() -> node.propose("pens", Duration.ofSeconds(90)), 3);
        assertThat(number).isEqualTo(2);
        assertThat(count()).isEqualTo(2);
    }

    @Test
    void an_unknown_outcome_is_reported_even_if_a_later_attempt_fails_definitely() {
        PaxosException unknown = new PaxosException.OutcomeUnknown("the first try");
        Iterator<PaxosException> failures = List.of(unknown, new PaxosException.Unavailable("the second try"))
                .iterator();
        assertThatThrownBy(() -> propose(() -> CompletableFuture.failedFuture(failures.next()), 2))
                .hasCause(unknown);
        assertThat(failures.hasNext()).isFalse();
    }

    @Test
    void a_semaphore_keeps_pending_calls_within_the_limit_of_the_node() throws InterruptedException {
        List<String> orders =
                IntStream.range(0, 5_000).mapToObj(i -> "order " + i).toList();
        Semaphore open = new Semaphore(1_000);
        List<CompletableFuture<Long>> placed = new ArrayList<>();
        for (String order : orders) {
            open.acquire(); // blocks while 1,000 calls are pending
            placed.add(node.propose(order).whenComplete((number, failure) -> open.release()));
        }
        assertThat(placed).allSatisfy(order -> assertThat(order.join()).isPositive());
        assertThat(count()).isEqualTo(orders.size());
    }
}
