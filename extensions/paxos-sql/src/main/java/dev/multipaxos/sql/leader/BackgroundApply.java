package dev.multipaxos.sql.leader;

/**
 * The leader's view of the work that its member does before a batch takes effect. A member applies the chunks of a
 * batch on a background thread, in a SQLite transaction that only the batch's last command commits. Thread-safe.
 */
public interface BackgroundApply {

    /** {@return whether a batch that took this long to execute must be sent in chunks, whatever its size} */
    boolean isSlow(long workNanos);

    /** {@return whether a batch that took this long to execute is so quick that reads may wait while it is applied} */
    boolean isQuick(long workNanos);

    /**
     * Blocks until this member has applied that many chunks of a batch, or has stopped applying them. It also waits for
     * slower followers, for a limited time.
     */
    void awaitChunks(long id, int chunks);

    /** Blocks until this member has committed the chunked batch that it has just applied. */
    void awaitCommit();

    /**
     * Reports that this member leads, and has no batch open or in flight. Any chunks thus belong to a batch that has
     * failed, or to an earlier leader. This method does not block.
     *
     * @param needsDatabase whether a transaction waits, so that the background thread must give up the database
     */
    void onLeaderIdle(boolean needsDatabase);
}
