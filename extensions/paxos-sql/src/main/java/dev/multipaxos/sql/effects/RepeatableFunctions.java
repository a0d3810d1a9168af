package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.sqlite.SqlFunctions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;

/**
 * Provides {@code new_id()}, CURRENT_TIMESTAMP, CURRENT_DATE and CURRENT_TIME on one connection, through a
 * transaction's {@link DrawnValues}. As in SQLite, the time is UTC and stands still during a statement. The thread that
 * uses the connection owns the instance.
 */
final class RepeatableFunctions {
    private static final DateTimeFormatter TIMESTAMP =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final LongSupplier clockMillis;
    private DrawnValues values = new DrawnValues();
    private @Nullable String timestamp; // null until the running statement asks for it

    RepeatableFunctions(Connection connection, LongSupplier clockMillis) throws SQLException {
        this.clockMillis = clockMillis;
        LongSupplier ids = SqlFunctions.newIds();
        SqlFunctions.add(connection, SqlFunctions.NEW_ID, () -> values.next(ids));
        addPartOfTimestamp(connection, "current_timestamp", 0, 19);
        addPartOfTimestamp(connection, "current_date", 0, 10);
        addPartOfTimestamp(connection, "current_time", 11, 19);
    }

    private void addPartOfTimestamp(Connection connection, String name, int from, int to) throws SQLException {
        Function function = new Function() {
            @Override
            protected void xFunc() throws SQLException {
                if (timestamp == null) {
                    timestamp = TIMESTAMP.format(Instant.ofEpochMilli(values.next(clockMillis)));
                }
                result(timestamp.substring(from, to));
            }
        };
        Function.create(connection, name, function, 0, 0);
    }

    void drawFrom(DrawnValues ofTransaction) {
        values = ofTransaction;
    }

    void beginStatement() {
        timestamp = null;
    }
}
