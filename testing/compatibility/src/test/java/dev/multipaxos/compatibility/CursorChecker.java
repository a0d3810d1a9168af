package dev.multipaxos.compatibility;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.ChangeFeed.Change;
import dev.multipaxos.ChangeFeed.Cursor;
import dev.multipaxos.ChangeFeed.Page;
import dev.multipaxos.ChangeFeed.Position;
import dev.multipaxos.PaxosException;
import dev.multipaxos.compatibility.JsonMessage.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Follows one lane in the change feed. The cursor lags behind the writes, so an upgraded member must serve the log that
 * the earlier version retained for the cursor. Only the thread of its lane uses a checker.
 */
final class CursorChecker {

    /** The lag exceeds the number of writes for which a test waits between a snapshot and a kill. */
    private static final int LAG_WRITES = 8;

    /** This limit is not the default, so that its loss is detected. */
    private static final long RETAINED_BYTES = 100 << 20;

    private final ChangeFeed<JsonMessage> feed;
    private final String lane;
    private Cursor cursor;
    private long numberAtCursor = 1;

    /** Creates the cursor. The lane must have no writes yet. */
    CursorChecker(ChangeFeed<JsonMessage> feed, String lane) {
        this.feed = feed;
        this.lane = lane;
        cursor = request(() -> feed.withRetainedBytes(RETAINED_BYTES).openCursor(lane));
    }

    /** Checks that the stored cursor is unchanged and that each later write appears once. Then advances the cursor. */
    void check(long lastNumber) {
        Service.checkEqual("the stored cursor", request(() -> feed.openCursor(lane)), cursor);

        List<Long> numbers = new ArrayList<>();
        List<Position> positions = new ArrayList<>();
        Position end = request(() -> feed.end());
        for (Position next = cursor.position(); next.compareTo(end) < 0; ) {
            Position from = next;
            Page<JsonMessage> page = request(() -> feed.read(from, Duration.ofSeconds(1)));
            for (Change<JsonMessage> change : page.changes()) {
                if (change.command() instanceof Step step && step.lane().equals(lane)) {
                    step.checkIntact();
                    numbers.add(step.number());
                    positions.add(change.position());
                }
            }
            next = page.next();
        }
        Service.checkEqual(
                "the feed after " + cursor,
                numbers,
                LongStream.rangeClosed(numberAtCursor, lastNumber).boxed().toList());

        int consumed = Math.max(0, numbers.size() - LAG_WRITES);
        cursor = request(() -> feed.commit(cursor, positions.get(consumed)));
        numberAtCursor += consumed;
    }

    /** Repeats a request that a failover has interrupted, as every consumer of the feed must. */
    private static <T> T request(Supplier<CompletableFuture<T>> call) {
        long startNanos = System.nanoTime();
        while (true) {
            try {
                return call.get().join();
            } catch (CompletionException e) {
                boolean isTemporary = e.getCause() instanceof PaxosException.Unavailable
                        || e.getCause() instanceof PaxosException.OutcomeUnknown;
                if (!isTemporary || System.nanoTime() - startNanos > Service.DEADLINE.toNanos()) {
                    throw e;
                }
            }
        }
    }
}
