package dev.multipaxos.ranges;

/** A {@code require} or {@code add} of a transaction has failed. Nothing was written. */
public final class CheckFailedException extends RuntimeException {

    private static final long serialVersionUID = 1;

    /** Why the transaction failed. */
    public enum Reason {
        /** The value was below the required minimum. */
        TOO_LOW,
        /** The sum does not fit into a {@code long}. */
        OVERFLOW,
        /** The stored value does not have eight bytes. */
        NOT_A_NUMBER
    }

    /** The cause of the failure. */
    private final Reason reason;

    /**
     * Reports a failed {@code require} or {@code add}.
     *
     * @param reason the cause
     * @param message a message that includes the key and its value
     */
    public CheckFailedException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    /** {@return why the transaction failed} */
    public Reason reason() {
        return reason;
    }
}
