package dev.multipaxos.sql.session;

import dev.multipaxos.sql.text.SqlText;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers the first queries of the transactions that went on to write. The leader learns the same, but a new leader
 * needs to be told. Thread-safe.
 */
final class OpeningQueries {
    private static final int QUERIES_MAX = 4_096;
    private static final List<String> MIGRATION_TABLES =
            List.of("sqlite_master", "sqlite_schema", "flyway_schema_history", "databasechangeloglock");

    private final Set<Long> ledToWrites = ConcurrentHashMap.newKeySet();

    void onWrite(String openingQuery) {
        if (ledToWrites.size() >= QUERIES_MAX) {
            ledToWrites.clear();
        }
        ledToWrites.add(SqlText.fingerprint(openingQuery));
    }

    /**
     * {@return whether a transaction that begins with a query is likely to write} Migration tools begin by reading the
     * schema or their own table. They rely on the lock to keep their other instances out, even in their first run.
     */
    boolean expectsWrite(String openingQuery) {
        return ledToWrites.contains(SqlText.fingerprint(openingQuery))
                || MIGRATION_TABLES.stream().anyMatch(SqlText.folded(openingQuery)::contains);
    }
}
