package dev.multipaxos.runtime.loop;

/**
 * An event that another thread sends to the event loop.
 * @param <L> the loop interface that handles the events of this event's package
 */
public interface LoopEvent<L> {

    /** Calls the handler for this kind of event, on the loop's thread. */
    void deliverTo(L loop);
}
