package dev.multipaxos.runtime.execution;

/** Those who wait for what is executed. Called by the thread that executes. */
public interface Awaiting extends Outcomes {

    /** What is told from now on ended in this slot. */
    void executes(long slot);

    /** Slots are skipped, as a snapshot stands for them: how the commands in them have ended is not told. */
    void skipped();

    /** Nothing more comes for the moment: what was gathered is to leave. */
    void flush();

    /** {@return the last slot of which somebody has been told an outcome; any thread} */
    long answeredUpTo();
}
