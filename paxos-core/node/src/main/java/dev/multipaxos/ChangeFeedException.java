package dev.multipaxos;

/** A request to a {@link ChangeFeed} failed, and a retry would fail too. */
public final class ChangeFeedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** The kind of failure. Later versions may add constants. */
    public enum Reason {
        /** No member has the log at the position any more, so the consumer has missed changes. */
        TRUNCATED,
        /** The position is after the end of the log, for example because the cluster was restored from a backup. */
        AFTER_END,
        /** The cursor was deleted. */
        CURSOR_DELETED,
        /** The group has the maximum number of cursors. */
        TOO_MANY_CURSORS
    }

    /** The kind of failure. */
    private final Reason reason;

    ChangeFeedException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    /** {@return the kind of failure} */
    public Reason reason() {
        return reason;
    }
}
