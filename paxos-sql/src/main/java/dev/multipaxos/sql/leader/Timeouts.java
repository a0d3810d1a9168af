package dev.multipaxos.sql.leader;

import java.time.Duration;

/**
 * The leader's time limits.
 *
 * @param lock the longest wait for the write lock, unless the caller sets another
 * @param idle the longest pause between two requests of a transaction that holds the write lock
 * @param statement the longest running time of a statement, unless the caller sets another limit. It does not apply to
 *     schema changes
 */
public record Timeouts(Duration lock, Duration idle, Duration statement) {
    public static final Timeouts DEFAULTS =
            new Timeouts(Duration.ofSeconds(30), Duration.ofSeconds(10), Duration.ofSeconds(60));
}
