package dev.multipaxos.core;

/**
 * Thrown when a protocol invariant is violated. The cause is a faulty disk, another node that uses this node's id, or a
 * bug. The group must stop on this node, since it cannot continue safely.
 */
public final class InvariantViolation extends RuntimeException {
    private static final long serialVersionUID = 1;

    /**
     * Creates an exception for a violation.
     *
     * @param message describes the slot, the ballots and the two conflicting values
     */
    public InvariantViolation(String message) {
        super(message);
    }
}
