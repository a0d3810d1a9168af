package dev.multipaxos.sqlclients;

/**
 * How a transaction of {@link LedgerMain} has ended.
 *
 * @param entry the account and the number, separated by a slash
 * @param error the SQLSTATE and the message; empty if the commit was acknowledged
 */
record LedgerOutcome(String entry, long startMillis, long endMillis, String error) {

    static LedgerOutcome parse(String line) {
        String[] parts = line.split(" ", 4);
        return new LedgerOutcome(parts[0], Long.parseLong(parts[1]), Long.parseLong(parts[2]), parts[3]);
    }

    String toLine() {
        return entry + " " + startMillis + " " + endMillis + " " + error;
    }

    boolean isAcknowledged() {
        return error.isEmpty();
    }

    /** {@return whether the driver has promised that the transaction had no effect} */
    boolean isRolledBack() {
        return error.startsWith("40") || error.startsWith("08006");
    }
}
