package dev.multipaxos.examples.ledger;

/** The ledger has found something wrong, or cannot go on. The message is for its user. */
final class Wrong extends RuntimeException {
    private static final long serialVersionUID = 1;

    Wrong(String message) {
        super(message);
    }
}
