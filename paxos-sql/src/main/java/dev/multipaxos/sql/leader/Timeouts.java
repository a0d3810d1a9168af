package dev.multipaxos.sql.leader;

import java.time.Duration;

/**
 * The leader's time limits.
 *
 * @param lock the longest wait for the write lock, unless the caller sets another
 * @param idle the longest pause between the steps of a transaction that holds the write lock
 * @param statement the longest run of a statement, unless the caller sets another or the statement changes the schema
 */
public record Timeouts(Duration lock, Duration idle, Duration statement) {
    public static final Timeouts DEFAULTS =
            new Timeouts(Duration.ofSeconds(30), Duration.ofSeconds(10), Duration.ofSeconds(60));
}
