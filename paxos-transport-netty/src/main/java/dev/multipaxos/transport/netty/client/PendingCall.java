package dev.multipaxos.transport.netty.client;

import dev.multipaxos.PaxosException;

/** A call of any kind, from its submission until its future is completed. */
public interface PendingCall {

    /** {@return whether the call may still take effect if it fails now} */
    boolean mayTakeEffect();

    /** Ends the call, unless it has already ended. {@link Callbacks} completes the future later. */
    void fail(Throwable why);

    /** Completes the future of a call that has ended, which runs the callbacks chained to it. */
    void completeFuture();

    /** Fails the call because the client is closed. Returns true, so that it can be passed to {@code removeIf}. */
    default boolean failClosed() {
        fail(closedException(mayTakeEffect()));
        return true;
    }

    static PaxosException closedException(boolean mayHaveBeenApplied) {
        return new PaxosException.NodeStopped("the client was closed", null, mayHaveBeenApplied);
    }
}
