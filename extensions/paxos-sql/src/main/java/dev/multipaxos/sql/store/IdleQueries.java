package dev.multipaxos.sql.store;

import dev.multipaxos.sql.sqlite.Prepared;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/** The latest short queries of one connection, which stay prepared. Owned by the connection's user. */
final class IdleQueries {
    // These limits keep the statements small beside the connection's page cache.
    private static final int KEPT = 32;
    private static final int CHARS_MAX = 2_000;

    private final SequencedMap<String, Prepared> idle = new LinkedHashMap<>();

    /** {@return a query, which no other cursor gets until it is given back; null if there is none} */
    @Nullable
    Prepared take(String sql) {
        return idle.remove(sql);
    }

    /** Keeps or closes a query. */
    void giveBack(String sql, Prepared query) throws SQLException {
        if (sql.length() > CHARS_MAX || idle.containsKey(sql) || !query.recycle()) {
            query.close();
            return;
        }
        idle.putLast(sql, query);
        if (idle.size() > KEPT) {
            idle.pollFirstEntry().getValue().close();
        }
    }

    void clear() throws SQLException {
        while (!idle.isEmpty()) {
            idle.pollFirstEntry().getValue().close();
        }
    }
}
