package dev.multipaxos.runtime.base.loop;

/**
 * An event that carries a response frame for a client. The frame waits in the {@link Mailbox} until the event loop's
 * next turn.
 *
 * @param <L> the loop interface that handles the event
 */
public interface ResponseEvent<L> extends LoopEvent<L> {

    /** {@return the client's connection} */
    long connection();

    /** {@return the size of the frame in bytes} */
    int bytes();
}
