package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.host.workers.PooledGroup;
import dev.multipaxos.runtime.host.workers.WorkerPool;
import dev.multipaxos.spi.Caller;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.event.Level;

/**
 * Runs authorization checks on the threads that validate commands, because the application's authorizer must not delay
 * the host's event loop. Owned by the loop.
 */
final class AuthorizerCalls implements PooledGroup {

    private static final int PENDING_MAX = 16_384;

    private final HostAssembly host;
    private int pending;

    AuthorizerCalls(HostAssembly host) {
        this.host = host;
    }

    /**
     * Like {@link #run}, but completes immediately if the caller has all permissions.
     *
     * @param unrestricted the result for such a caller
     */
    <T> boolean check(Caller caller, T unrestricted, Supplier<T> work, Consumer<T> then) {
        if (caller.hasAllPermissions()) {
            then.accept(unrestricted);
            return true;
        }
        return run(work, then);
    }

    /**
     * Runs the work on another thread, and passes its result to the consumer on the loop.
     *
     * @return false if nothing is run because too much work is pending
     */
    <T> boolean run(Supplier<T> work, Consumer<T> then) {
        if (pending == PENDING_MAX) {
            return false;
        }
        pending++;
        host.workerPools()
                .check()
                .task(this, () -> {
                    T result = work.get();
                    host.mailbox().add(loop -> {
                        pending--;
                        then.accept(result);
                    });
                })
                .scheduleAfterPush();
        return true;
    }

    /** Stops the host. An authorizer's exception only denies a request, so this failure is a bug in the library. */
    @Override
    public void failed(Throwable cause) {
        host.mailbox().add(loop -> loop.stop(cause));
    }

    @Override
    public void requestTurn() {
        host.mailbox().poke();
    }

    @Override
    public WorkerPool snapshotPool() {
        return host.workerPools().smallSnapshots();
    }

    @Override
    public String prefix() {
        return "";
    }

    @Override
    public Level level(Level wanted) {
        return wanted;
    }
}
