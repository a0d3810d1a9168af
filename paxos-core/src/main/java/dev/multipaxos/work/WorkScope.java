package dev.multipaxos.work;

import dev.multipaxos.PaxosException;
import dev.multipaxos.util.Delays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What one piece of background work depends on: a node, a group on a host, a leader's term or a client. Thread-safe,
 * and no method blocks.
 */
public interface WorkScope {

    /** Whether the work can run. */
    enum State {
        READY,
        /** The member has not started yet, or the group has no running replica on this host. */
        WAITING,
        /** The group does not exist yet. */
        MISSING
    }

    /**
     * {@return whether the work can run now}
     *
     * @throws PaxosException if the work can never run again
     */
    State check();

    /** {@return where the member's health finds the work's problems; null on a client, and until the member starts} */
    default @Nullable WorkProblems problems() {
        return null;
    }

    /** {@return the name of the group on a host; empty otherwise} */
    default String group() {
        return "";
    }

    /** {@return whether the calls go through a client} A client has no health, and follows moves by itself. */
    default boolean isRemote() {
        return false;
    }

    /** {@return whether the work belongs to a leader's term} */
    default boolean isTerm() {
        return false;
    }

    /** {@return false once the work's term has ended} */
    default boolean isActive() {
        return true;
    }

    /** Closes the work when its term ends, if it has a term. */
    default void adopt(Supervisor work) {}

    /** Called when the work has stopped permanently because of a failure. */
    default void onFailed(Throwable cause) {}

    /** {@return what the work knows about cursors} All terms of a registration share one instance. */
    default KnownCursors knownCursors() {
        return new KnownCursors();
    }

    /** Runs a task later. The task must not block. The simulator overrides this method. */
    default void schedule(long delayMillis, Runnable task) {
        Delays.executor(delayMillis, TimeUnit.MILLISECONDS, Runnable::run).execute(task);
    }

    /** Runs a task on a new daemon thread. The simulator overrides this method. */
    default void startThread(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }

    /** {@return the scope of a client} The action throws a {@link PaxosException} once the client is useless. */
    static WorkScope remote(Runnable checkUsable) {
        return new WorkScope() {
            @Override
            public State check() {
                checkUsable.run();
                return State.READY;
            }

            @Override
            public boolean isRemote() {
                return true;
            }
        };
    }
}
