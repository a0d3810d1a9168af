package dev.multipaxos.runtime;

import dev.multipaxos.runtime.loop.Job;

/** A loop that works in turns, none of which waits: so they can be taken on a thread of the transport ({@link HostedLoop}). */
public interface Turns extends Job {

    /** Lets everything happen that has arrived, and what is due. */
    void turn();

    /** {@return whether no further turn is to be taken} */
    boolean isStopping();
}
