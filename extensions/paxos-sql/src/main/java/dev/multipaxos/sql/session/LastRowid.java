package dev.multipaxos.sql.session;

/**
 * The value of {@code last_insert_rowid()} after an INSERT. If the leader loses the transaction, the transaction is
 * replayed, and the INSERT might get another rowid. The value is allowed to change in this way until the application
 * has read it. One thread at a time may use a session and its rowids.
 */
public final class LastRowid {
    private long value;
    private boolean read;

    LastRowid(long value) {
        this.value = value;
    }

    /** {@return the value} From now on, a replay that gives another value is a conflict. */
    public long read() {
        read = true;
        return value;
    }

    boolean isRead() {
        return read;
    }

    /**
     * {@return the value, without marking it as read} A replay may still change it, so it must not reach the
     * application.
     */
    long peek() {
        return value;
    }

    void replayed(long newValue) {
        value = newValue;
    }
}
