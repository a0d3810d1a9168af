package dev.multipaxos.runtime.state.store;

import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.ManagedStateMachine;
import dev.multipaxos.StateMachine;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Closes a {@link ManagedStateMachine} or {@link DirectoryStateMachine} after the last task that uses it (a user) has
 * finished. Closing a native database while another thread uses it would crash the process. Thread-safe.
 */
public final class StoreLifecycle {
    private @Nullable AutoCloseable machine; // All fields are guarded by this.
    private int users = 1; // The member itself counts as a user until close is called.
    private boolean isClosing;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    /**
     * Takes responsibility for closing a state machine, if it is {@link #closeable}. The caller must be
     * registered as a user.
     */
    public synchronized void manage(StateMachine<?, ?> candidate) {
        machine = closeable(candidate);
    }

    /** {@return the state machine if the library must close it; otherwise null} */
    public static @Nullable AutoCloseable closeable(StateMachine<?, ?> machine) {
        return machine instanceof ManagedStateMachine || machine instanceof DirectoryStateMachine
                ? (AutoCloseable) machine
                : null;
    }

    /** Registers a user, which must call {@link #leave}. Returns false if the state machine is already closed. */
    public synchronized boolean enter() {
        if (users == 0) {
            return false;
        }
        users++;
        return true;
    }

    /** Unregisters a user. The last user closes the state machine. */
    public void leave() {
        AutoCloseable last;
        synchronized (this) {
            if (--users > 0) {
                return;
            }
            last = machine;
            machine = null;
        }
        if (last != null) {
            Resources.close(last, "the state machine");
        }
        closed.complete(true);
    }

    /** Closes the state machine now, or when its last user leaves. Further calls have no effect. */
    public void close() {
        synchronized (this) {
            if (isClosing) {
                return;
            }
            isClosing = true;
        }
        leave();
    }

    /** Runs an action, on any thread, after the state machine is closed. */
    public void whenClosed(Runnable action) {
        CompletableFuture<Void> unused = closed.thenRun(action);
    }
}
