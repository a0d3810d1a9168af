package dev.multipaxos.work;

import dev.multipaxos.PaxosException;

/**
 * Limits the long waits of one node, host or client: a client's watches, the observed locks, and the reads that wait at
 * the end of a change feed. Their requests do not count as calls, so they never take the place of one. Thread-safe.
 */
public final class LongWaits {
    // All fields are guarded by this.
    private int countMax = Integer.MAX_VALUE;
    private long bytesMax = Long.MAX_VALUE;
    private String setting = "";
    private int count;
    private long bytes;

    LongWaits() {}

    /** Sets the limits, and the name of their setting. */
    public synchronized void limit(int waits, long queryBytes, String nameOfSetting) {
        countMax = waits;
        bytesMax = queryBytes;
        setting = nameOfSetting;
    }

    /**
     * Counts a wait until {@link #leave} is called.
     *
     * @throws PaxosException.Overloaded if a limit is reached
     */
    public synchronized void enter(int queryBytes) {
        if (count >= countMax || queryBytes > bytesMax - bytes) {
            throw new PaxosException.Overloaded("the watches, observed locks and waiting reads of the change feed have"
                    + " reached their limit: " + count + " of " + countMax + " are open, with " + bytes + " of "
                    + bytesMax + " bytes of queries. Close some, or raise " + setting);
        }
        count++;
        bytes += queryBytes;
    }

    public synchronized void leave(int queryBytes) {
        count--;
        bytes -= queryBytes;
    }
}
