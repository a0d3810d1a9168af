package dev.multipaxos.compatibility;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.ChangeFeed.Cursor;
import dev.multipaxos.ChangeFeed.Page;
import dev.multipaxos.ChangeFeed.Position;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A node with a cursor in its change feed. The state includes the log that the cursor retains. */
final class FeedApplication extends NodeApplication {

    private final ChangeFeed<String> feed = node.changeFeed().withRetainedBytes(100 << 20);

    FeedApplication(Setup setup) {
        this(new History(), setup);
    }

    private FeedApplication(History history, Setup setup) {
        super(history, history::lines, setup);
    }

    @Override
    public void setUp() {
        Cursor cursor = feed.openCursor("consumer").join();
        write(0);
        feed.commit(cursor, feed.end().join()).join();
    }

    @Override
    public List<String> state() {
        List<String> lines = new ArrayList<>(super.state());
        Position end = feed.end().join();
        for (Cursor cursor : feed.cursors().join()) {
            lines.add("cursor " + cursor.name() + " with id " + cursor.id() + " at " + text(cursor.position())
                    + " retains up to " + cursor.retainedBytesMax());
            for (Position next = cursor.position(); next.compareTo(end) < 0; ) {
                Page<String> page = feed.read(next, Duration.ofSeconds(1)).join();
                page.changes()
                        .forEach(change -> lines.add("change " + text(change.position()) + ": "
                                + change.command().strip()));
                next = page.next();
            }
        }
        return lines;
    }

    private static String text(Position position) {
        return position.slot() + "." + position.index();
    }
}
