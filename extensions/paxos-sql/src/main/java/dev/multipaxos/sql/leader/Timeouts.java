package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.store.Readers;
import java.time.Duration;

/**
 * The leader's time limits.
 *
 * @param lock the longest wait for the write lock, unless the caller sets another
 * @param idle the longest pause between two requests of a transaction that holds the write lock, while another
 *     transaction waits for it
 * @param statement the longest running time of a statement, unless the caller sets another limit. It does not apply to
 *     schema changes
 */
public record Timeouts(Duration lock, Duration idle, Duration statement) {
    public static final Timeouts DEFAULTS =
            new Timeouts(Duration.ofSeconds(30), Duration.ofSeconds(10), Duration.ofSeconds(60));

    /**
     * {@return the longest pause of the lock's holder while no transaction waits} The holder still keeps the leader
     * from storing slots, and thus from trimming its log, and SQLite's write-ahead log from shrinking.
     */
    Duration idleAlone() {
        Duration limit = Duration.ofNanos(Readers.IDLE_NANOS);
        return idle.compareTo(limit) > 0 ? idle : limit;
    }
}
