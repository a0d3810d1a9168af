package peerbench;

import java.util.List;

/** A database that keeps accounts, on one node or on several. */
interface Bank extends AutoCloseable {

    /** Whether there was enough money, and how often a conflict with other transfers made this one begin again. */
    record Outcome(boolean paid, int conflicts) {}

    /** Starts all nodes on an empty folder, opens the accounts with the same balance each, and connects the clients. */
    void open(int accounts, long balance, int clients) throws Exception;

    /**
     * Moves money in one transaction, which reads both accounts, and changes both or none. After a conflict it runs
     * again. Each client, a number from 0, makes one call at a time.
     */
    Outcome transfer(int client, int from, int to, long amount) throws Exception;

    /** Whether clients are to move money between these two accounts. Each account must have a partner. */
    default boolean pairs(int from, int to) {
        return true;
    }

    /** What the accounts hold, node by node, once each node has executed all that was acknowledged. */
    List<long[]> balances() throws Exception;

    /** Whether {@link Outcome#conflicts} is known. */
    default boolean countsConflicts() {
        return true;
    }

    String version() throws Exception;
}
