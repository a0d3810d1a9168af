package peerbench;

import java.util.List;

/** A database of accounts, on one or more nodes. */
interface Bank extends AutoCloseable {

    /** The result of a transfer: whether the funds were sufficient, and how many times a conflict forced a retry. */
    record Outcome(boolean paid, int conflicts) {}

    /** Starts all nodes in an empty directory, creates the accounts with equal balances, and connects the clients. */
    void open(int accounts, long balance, int clients) throws Exception;

    /**
     * Moves money in one transaction, which reads both accounts and changes both or neither. The transaction is retried
     * after a conflict. Clients are numbered from 0, and each client makes one call at a time.
     */
    Outcome transfer(int client, int from, int to, long amount) throws Exception;

    /**
     * Returns whether clients may transfer between these two accounts. For each account, this method must return true
     * for at least one other account.
     */
    default boolean pairs(int from, int to) {
        return true;
    }

    /** Prepares the bank for a step (one measurement), for example by moving leadership to the intended node. */
    default void beforeStep() throws Exception {}

    /** Waits until each node has executed all acknowledged transfers, and returns the balances on each node. */
    List<long[]> balances() throws Exception;

    /** Returns whether this system reports {@link Outcome#conflicts}. */
    default boolean countsConflicts() {
        return true;
    }

    String version() throws Exception;
}
