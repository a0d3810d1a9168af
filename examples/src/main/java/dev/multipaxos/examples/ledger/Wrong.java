package dev.multipaxos.examples.ledger;

/** Signals that a check failed or that the ledger cannot continue. The message is shown to the user. */
final class Wrong extends RuntimeException {
    private static final long serialVersionUID = 1;

    Wrong(String message) {
        super(message);
    }
}
