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

    /** {@return the node, host or client that closes the work} */
    WorkOwner owner();

    /** {@return where the member's health finds the work's problems; null on a client, and until the member starts} */
    default @Nullable WorkProblems problems() {
        return null;
    }

    /** {@return the name of the group; empty for a standalone cluster} */
    default String group() {
        return "";
    }

    /** {@return a value that is equal for all handles of one owner that reach the same group} */
    default Object groupKey() {
        return group();
    }

    /** {@return whether the calls go through a client} A client has no health, and follows moves by itself. */
    default boolean isRemote() {
        return false;
    }

    /** {@return the run of leader work to whose term the work belongs; null if there is none} */
    default @Nullable Attempt term() {
        return null;
    }

    /** Closes the work when its term ends, or else when its owner is closed. */
    default void adopt(Supervisor work) {
        owner().adopt(work);
    }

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
    static WorkScope remote(WorkOwner owner, String group, Runnable checkUsable) {
        return new WorkScope() {
            @Override
            public WorkOwner owner() {
                return owner;
            }

            @Override
            public String group() {
                return group;
            }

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
