package dev.multipaxos.runtime.state.execution;

/** A read or a watched query. Those of different callers take turns on the apply thread. */
public interface CallerQuery {
    /** The caller of the application's reads and watches in this process. */
    long APPLICATION = Long.MIN_VALUE;

    /** The caller of the library's own reads in this process, such as those of locks and the change feed. */
    long LIBRARY = Long.MIN_VALUE + 1;

    /** {@return the id of a client's connection, {@link #APPLICATION} or {@link #LIBRARY}} */
    default long caller() {
        return APPLICATION;
    }
}
