package dev.multipaxos.testkit.history;

import dev.multipaxos.PaxosException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records a {@link History} during a run. All methods may be called on any thread.
 *
 * <p>Every event gets a unique time, and the times increase in the order of the calls to this recorder. An event gets
 * the clock's current time if that is later than the time of the previous event. Otherwise it gets the time of the
 * previous event plus one. The recorded order of events therefore does not depend on the clock's resolution. Call
 * {@link #invoked} before you send a request, and record the outcome after you receive the response.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public final class Recorder<C, R extends @Nullable Object> {

    private final LongSupplier clock;
    private final List<Operation<C, R>> operations = new ArrayList<>(); // by id
    private long last = -1; // the time of the previous event

    /** Creates a recorder that has no clock. It numbers the events and uses those numbers as times. */
    public Recorder() {
        this(() -> 0);
    }

    /**
     * Creates a recorder whose times come from a clock, which makes reports easier to read.
     *
     * @param clock a clock that starts at 0 and may use any unit. It is called by one thread at a time.
     */
    public Recorder(LongSupplier clock) {
        this.clock = clock;
    }

    /** {@return a time after all past events and before all future ones} */
    public synchronized long time() {
        last = Math.max(last + 1, clock.getAsLong());
        return last;
    }

    /**
     * Records that a client is about to make a call.
     *
     * @param command the requested command
     * @return the id of the operation: 0, 1, 2 …
     */
    public synchronized long invoked(int client, C command) {
        long id = operations.size();
        operations.add(new Operation<>(id, client, command, time(), Operation.NEVER, new Outcome.Unknown<>()));
        return id;
    }

    /**
     * Records that the client received the result.
     *
     * @param id the id returned by {@link #invoked}
     * @param answer the result
     */
    public void answered(long id, R answer) {
        ended(id, new Outcome.Answered<>(answer));
    }

    /**
     * Records that the command was executed, but that the client does not know its result.
     *
     * @param id the id returned by {@link #invoked}
     */
    public void executed(long id) {
        ended(id, new Outcome.Executed<>());
    }

    /**
     * Records that the command was not executed and never will be.
     *
     * @param id the id returned by {@link #invoked}
     */
    public void notExecuted(long id) {
        ended(id, new Outcome.NotExecuted<>());
    }

    /**
     * Records that the client gave up waiting. The command may still take effect. An operation for which no outcome is
     * recorded also has an unknown outcome.
     *
     * @param id the id returned by {@link #invoked}
     */
    public void unknown(long id) {
        ended(id, new Outcome.Unknown<>());
    }

    private synchronized void ended(long id, Outcome<R> outcome) {
        if (id < 0 || id >= operations.size()) {
            throw new IllegalArgumentException("no operation has the id " + id
                    + ": call invoked() before each request and use the id that it returns; operations so far: "
                    + operations.size());
        }
        Operation<C, R> open = operations.get(Math.toIntExact(id));
        if (open.returnedAt() != Operation.NEVER) {
            throw new IllegalStateException("the operation has already returned: " + open);
        }
        operations.set(
                Math.toIntExact(id),
                new Operation<>(id, open.client(), open.command(), open.invokedAt(), time(), outcome));
    }

    /**
     * Makes a call and records it. If the future fails with a {@link PaxosException}, the recorded outcome depends on
     * whether the exception reports that the command may have been executed. For any other failure, and for an
     * exception thrown by {@code call}, the outcome is unknown.
     *
     * @param command the requested command
     * @param call makes the call, for instance {@code () -> node.propose(command)}
     * @return the call's future, which completes after the outcome has been recorded
     */
    public CompletableFuture<R> record(int client, C command, Supplier<? extends CompletableFuture<R>> call) {
        long id = invoked(client, command);
        return call.get().whenComplete((result, failure) -> {
            if (failure == null) {
                answered(id, result);
            } else if (failure instanceof PaxosException reported && !reported.mayHaveBeenApplied()) {
                notExecuted(id);
            } else {
                unknown(id);
            }
        });
    }

    /** {@return the history so far, in which pending calls have an unknown outcome} */
    public synchronized History<C, R> history() {
        return History.of(operations);
    }
}
