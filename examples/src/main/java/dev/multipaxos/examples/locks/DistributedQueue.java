package dev.multipaxos.examples.locks;

import dev.multipaxos.Watch;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A queue shared between processes. After a consumer takes an item, the consumer holds that item until it calls {@link
 * #done}. If the consumer's client is closed or dies before that call, the item returns to the head of the queue.
 * Delivery is therefore at least once: an item may be processed twice but is never lost.
 *
 * <p>Thread-safe.
 *
 * @deprecated This class needs {@link LockService}. Keep the queue in your own state machine instead.
 */
@Deprecated
public final class DistributedQueue {

    /**
     * An item that was taken from the queue.
     *
     * @param number the item's number, which is higher for later items
     * @param content the content that was passed to {@link DistributedQueue#put}
     */
    public record Item(long number, String content) {}

    private final PaxosClient<Request, Reply> client;
    private final String name;

    /**
     * Creates a handle for a queue.
     *
     * @param client a client of a cluster that runs {@link LockService}
     * @param name the queue's name
     */
    public DistributedQueue(PaxosClient<Request, Reply> client, String name) {
        this.client = client;
        this.name = "queue/" + name;
    }

    /**
     * Appends an item to the queue.
     *
     * @param content the item's content
     * @return a future that completes with the item's number once the item is enqueued
     */
    public CompletableFuture<Long> put(String content) {
        return client.propose(new Request(Request.Kind.PUT, name, 0, content)).thenApply(Reply::number);
    }

    /**
     * Takes the first item that no consumer holds, and waits if no such item exists yet.
     *
     * @param patience the maximum time to wait
     * @return the item, or empty if none became available in time
     * @throws InterruptedException if the thread is interrupted, in which case no item is held
     * @throws java.util.concurrent.CompletionException if the client rejects the request or is closed
     */
    // If an item arrives after the wait has ended, it is put back into the queue asynchronously.
    @SuppressWarnings("FutureReturnValueIgnored")
    public Optional<Item> take(Duration patience) throws InterruptedException {
        WaitDeadline left = new WaitDeadline(patience);
        do {
            CompletableFuture<Reply> asked = client.propose(Request.of(Request.Kind.TAKE, name), Place.NO_TIMEOUT);
            Reply taken = Reply.NONE;
            try {
                taken = left.await(asked, Reply.NONE).checked();
            } finally {
                if (taken.number() == 0) {
                    asked.thenAccept(this::giveBack); // Put the item back if it arrives after the wait has ended.
                }
            }
            if (taken.number() != 0) {
                return Optional.of(new Item(taken.number(), taken.item()));
            }
            awaitNext(left);
        } while (!left.isOver());
        return Optional.empty();
    }

    private void awaitNext(WaitDeadline left) throws InterruptedException {
        CompletableFuture<Boolean> there = new CompletableFuture<>();
        Request next = Request.of(Request.Kind.NEXT, name);
        Watch watch = client.watch(next, free -> {
            if (free.number() != 0) {
                there.complete(true);
            }
        });
        try (watch) {
            left.await(there, false);
        }
    }

    // If this request fails, the item returns to the queue when the session ends.
    @SuppressWarnings("FutureReturnValueIgnored")
    private void giveBack(Reply late) {
        if (late.number() > 0) {
            client.propose(Request.of(Request.Kind.RETURN, name, late.number()), Place.NO_TIMEOUT);
        }
    }

    /**
     * Acknowledges that an item has been processed.
     *
     * @param item an item that {@link #take} returned
     * @return a future that completes with true if the item was still held. It completes with false if the client's
     *     session had already ended. In that case, the item is delivered again
     */
    public CompletableFuture<Boolean> done(Item item) {
        return client.propose(Request.of(Request.Kind.REMOVE, name, item.number()), Place.NO_TIMEOUT)
                .thenApply(removed -> removed.number() != 0);
    }
}
