package dev.multipaxos.testkit.sim;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.ChangeFeed.Cursor;
import dev.multipaxos.ChangeFeed.Page;
import dev.multipaxos.ChangeFeed.Position;
import dev.multipaxos.PaxosException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the change feed from a cursor, and checks each change against the history. The consumer makes the requests that
 * {@link ChangeFeed#subscribe} makes, but needs no thread. Its cursor must be opened before the first job is proposed.
 */
final class JobConsumer {
    private static final Duration WAIT = Duration.ofMillis(200);

    private final String name;
    private final JobHistory history;
    private final SplittableRandom random;
    private final Map<Position, Integer> indexes = new HashMap<>(); // of the next job, for each position ever reached
    private @Nullable Cursor cursor; // null until the consumer has looked up where to resume
    private Position position = new Position(1, 0);
    private Position committed = position;
    private int index;
    private int request; // the number of the request whose response is awaited
    private BooleanSupplier isWaiting = () -> false;

    JobConsumer(String name, JobHistory history, SplittableRandom random) {
        this.name = name;
        this.history = history;
        this.random = random;
    }

    boolean hasCursor() {
        return cursor != null;
    }

    /** {@return the number of jobs before the consumer's position} */
    int consumed() {
        return index;
    }

    /** Forgets the uncommitted progress, as a consumer does that starts again elsewhere. */
    void restart() {
        cursor = null;
        request++;
        isWaiting = () -> false;
    }

    /** Sends the next request through a process, unless a running process has yet to respond to the last one. */
    void step(JobProcess at, ChangeFeed<Job> feed) {
        Cursor open = cursor;
        if (isWaiting.getAsBoolean()) {
            return;
        } else if (open == null) {
            await(at, feed.openCursor(name), this::resume);
        } else if (position.compareTo(committed) > 0 && random.nextInt(4) == 0) {
            await(at, feed.commit(open, position), moved -> committed = moved.position());
        } else {
            await(at, feed.read(position, WAIT), this::consume);
        }
    }

    private <T> void await(JobProcess at, CompletableFuture<T> call, Consumer<T> then) {
        int sent = ++request;
        isWaiting = () -> at.isRunning() && !call.isDone();
        CompletableFuture<?> unused = call.whenComplete((response, failure) -> {
            if (failure != null) {
                history.check(
                        JobHistory.cause(failure) instanceof PaxosException,
                        () -> "feed: " + this + " fails at " + at.config.address() + ": " + JobHistory.cause(failure));
            } else if (sent == request) {
                then.accept(response);
            }
        });
    }

    private void resume(Cursor found) {
        if (indexes.isEmpty()) {
            indexes.put(found.position(), 0);
        }
        history.check(
                indexes.containsKey(found.position()) && found.position().compareTo(committed) >= 0,
                () -> "feed: " + this + " has committed " + committed + ", but finds " + found);
        cursor = found;
        position = found.position();
        committed = position;
        index = indexes.getOrDefault(position, 0);
    }

    private void consume(Page<Job> page) {
        page.changes().forEach(change -> history.delivered(index++, change));
        position = page.next();
        indexes.put(position, index);
    }

    @Override
    public String toString() {
        return "consumer \"" + name + "\" at " + position + " (job " + index + " of " + history.size() + ")";
    }
}
