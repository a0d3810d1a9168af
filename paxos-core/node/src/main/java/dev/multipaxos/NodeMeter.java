package dev.multipaxos;

/**
 * Receives a node's operation counts and latencies. Register a meter with {@link PaxosNode#addMeter}. The {@code
 * paxos-micrometer} module provides an implementation for Micrometer.
 *
 * <p>A meter also receives all {@link NodeListener} events, on the listener thread and before the application's own
 * listener. The methods declared here, in contrast, are called from several threads, up to thousands of times per
 * second. These methods must record the measurement and return immediately. If one of these methods blocks, it stalls
 * the state machine, just as a blocking callback on the future of a command does. Exceptions that these methods throw
 * are ignored, and only the first exception is logged.
 *
 * <p>If a node has no meter, it does not read the clock or allocate memory for these measurements.
 */
public interface NodeMeter extends NodeListener {

    /**
     * Called when a command proposed on this node has completed with a result. Commands from a {@code PaxosClient} are
     * not included.
     *
     * @param nanos the time since the call to {@link PaxosNode#propose}
     */
    default void commandAnswered(long nanos) {}

    /**
     * Called when a read by this node's application has completed with a result.
     *
     * @param consistency the consistency level of the read
     * @param nanos the time since the call to {@link PaxosNode#read}
     */
    default void readAnswered(Consistency consistency, long nanos) {}

    /**
     * Called when a request of any kind by this node's application has failed or was rejected. This method can run on
     * the node's threads or on the application's threads.
     *
     * @param cause the exception that the caller receives: a {@link PaxosException}, or an exception that a query threw
     */
    default void callFailed(Throwable cause) {}

    /**
     * Called when this node has applied a slot that contains commands.
     *
     * @param commands the number of commands, including those that maintain sessions
     * @param bytes the total size of the commands
     * @param nanos the time taken, mostly by {@link StateMachine#apply} and by callbacks chained to the results
     */
    default void slotExecuted(long slot, int commands, int bytes, long nanos) {}

    /**
     * Reports an fsync of the journal (write-ahead log) that an operation was waiting for. This method is not called
     * immediately after the fsync, but the next time that the node applies a slot.
     *
     * @param nanos the duration of the fsync
     */
    default void journalForced(long nanos) {}

    /**
     * Called when this node has written a snapshot of its state machine and the snapshot is durable.
     *
     * @param bytes the size of the snapshot
     * @param nanos the time taken by {@link Snapshot#writeTo} and the disk
     */
    default void snapshotWritten(long bytes, long nanos) {}
}
