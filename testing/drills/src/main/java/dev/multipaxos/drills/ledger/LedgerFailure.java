package dev.multipaxos.drills.ledger;

/** Signals that a check failed or that the ledger cannot continue. The message is shown to the user. */
final class LedgerFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    LedgerFailure(String message) {
        super(message);
    }
}
