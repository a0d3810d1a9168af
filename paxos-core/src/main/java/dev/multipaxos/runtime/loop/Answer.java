package dev.multipaxos.runtime.loop;

/**
 * An event that carries an encoded frame for a client. The frame stays in the mailbox until the event loop drains the
 * mailbox.
 *
 * @param <L> the loop interface that handles the event
 */
public interface Answer<L> extends LoopEvent<L> {

    /** {@return the client's connection} */
    long connection();

    /** {@return the size of the frame in bytes} */
    int bytes();
}
