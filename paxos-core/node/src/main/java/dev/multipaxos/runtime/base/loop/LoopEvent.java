package dev.multipaxos.runtime.base.loop;

/**
 * An event that another thread sends to the event loop.
 * @param <L> the interface that declares the loop's handler for this event; each package has such an interface
 */
public interface LoopEvent<L> {

    /** Calls the handler for this kind of event, on the loop's thread. */
    void deliverTo(L loop);
}
