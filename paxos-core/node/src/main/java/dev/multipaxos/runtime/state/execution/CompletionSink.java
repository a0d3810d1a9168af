package dev.multipaxos.runtime.state.execution;

/** Delivers the results of executed commands to their callers. Called by the apply thread. */
public interface CompletionSink extends ResultSink {

    /** Sets the slot to which the following results belong. */
    void executes(long slot);

    /**
     * Reports that some slots were skipped because a snapshot was restored. The results of the commands in those slots
     * are not delivered.
     */
    void skipped();

    /** Sends the batched results, because no more are expected for now. */
    void flush();

    /** Requests a {@link #flush} after the next result, because the slot takes long. Any thread may call this. */
    default void hurry() {}

    /** {@return the last slot for which a result was delivered to a caller} Any thread may call this. */
    long respondedUpTo();
}
