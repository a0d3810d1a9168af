package dev.multipaxos.sql.store;

/** A hook that is called at each point where a crash may occur, so that tests can inject one there. */
@FunctionalInterface
public interface CrashPoints {
    CrashPoints NONE = moment -> {};

    /**
     * Reports that a step has just completed.
     * @param moment the name of the step
     */
    void reached(String moment);
}
