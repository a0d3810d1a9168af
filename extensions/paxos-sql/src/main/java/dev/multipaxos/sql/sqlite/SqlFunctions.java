package dev.multipaxos.sql.sqlite;

import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.LongSupplier;
import org.sqlite.Function;

/** The SQL functions that the library adds to SQLite. */
public final class SqlFunctions {
    public static final String NEW_ID = "new_id";
    private static final int RANDOM_BITS = 20;
    private static final long YEAR_2026_MILLIS = 1_767_225_600_000L;

    private SqlFunctions() {}

    /** Adds or replaces a function without arguments. */
    public static void add(Connection connection, String name, LongSupplier value) throws SQLException {
        Function.create(
                connection,
                name,
                new Function() {
                    @Override
                    protected void xFunc() throws SQLException {
                        result(value.getAsLong());
                    }
                },
                0,
                0);
    }

    /**
     * Adds {@code new_id()}, which generates primary keys. Each key is greater than the previous one from this member,
     * and is very unlikely to collide with a key from another member.
     */
    public static void addNewId(Connection connection) throws SQLException {
        add(connection, NEW_ID, newIds());
    }

    /** {@return a source of the values of {@code new_id()}} One thread at a time may use it. */
    public static LongSupplier newIds() {
        SecureRandom random = new SecureRandom();
        return new LongSupplier() {
            private long last;

            @Override
            public long getAsLong() {
                long millis = Math.max(0, System.currentTimeMillis() - YEAR_2026_MILLIS);
                last = Math.max(last + 1, (millis << RANDOM_BITS) + random.nextInt(1 << RANDOM_BITS));
                return last;
            }
        };
    }
}
