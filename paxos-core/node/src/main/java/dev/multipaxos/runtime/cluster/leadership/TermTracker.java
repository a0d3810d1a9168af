package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.core.Ballot;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Publishes the fencing token of this member's current term as leader. The token is a number that is higher for each
 * later leader. Thread-safe; the event loop updates it.
 */
public final class TermTracker {
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile long token;

    /**
     * {@return a number that is ordered like the ballot} The ballot's round alone would not do, because two members can
     * lead in the same round.
     */
    public static long tokenOf(Ballot ballot) {
        return (ballot.round() << (Integer.SIZE - 1)) | ballot.node();
    }

    /** {@return the token of the current term; 0 if this member does not lead} */
    public long token() {
        return token;
    }

    /** Adds a listener that runs on the event loop after each change, and returns the action that removes it. */
    public Runnable subscribe(Runnable listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    void update(long current) {
        if (token != current) {
            token = current;
            listeners.forEach(Runnable::run);
        }
    }
}
