package dev.multipaxos.work;

import dev.multipaxos.ChangeFeed;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The cursors that one registration of leader work has used, or whose deletion it has seen. Its subscriptions must not
 * create such a cursor, because they would skip the changes since the deletion. Thread-safe.
 */
public final class KnownCursors {
    private static final int DELETED_MAX = 256;

    private final Map<String, ChangeFeed.Cursor> used = new HashMap<>(); // guarded by this
    private final Set<String> deleted = new LinkedHashSet<>(); // guarded by this

    public synchronized void onUsed(ChangeFeed.Cursor cursor) {
        used.put(cursor.name(), cursor);
    }

    public synchronized void onDeleted(String name) {
        deleted.remove(name);
        deleted.add(name);
        if (deleted.size() > DELETED_MAX) {
            deleted.remove(deleted.iterator().next());
        }
    }

    /** Allows the cursor to be created again, because the work itself has deleted it. */
    public synchronized void forget(String name) {
        used.remove(name);
        deleted.remove(name);
    }

    /** {@return the cursor of that name that a subscription has used; null if there is none} */
    public synchronized ChangeFeed.@Nullable Cursor used(String name) {
        return used.get(name);
    }

    public synchronized boolean wasDeleted(String name) {
        return deleted.contains(name);
    }
}
