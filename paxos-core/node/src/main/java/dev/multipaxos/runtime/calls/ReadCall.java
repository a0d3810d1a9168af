package dev.multipaxos.runtime.calls;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Freshness;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.state.execution.ReadTask;
import dev.multipaxos.runtime.state.store.QueryRunner;
import dev.multipaxos.runtime.state.store.ViewQuery;
import dev.multipaxos.wire.client.ReadTerms;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A read by the local application.
 *
 * @param <T> the result type
 */
public final class ReadCall<T> extends Call<T> implements ReadTask {

    private final Freshness freshness;
    private final ReadTerms terms;
    private final BiPredicate<StateMachine.Context, BooleanSupplier> execution;
    private long caller = APPLICATION;
    private volatile boolean hasView;

    /** Creates a read that runs on the apply thread. */
    public ReadCall(
            RequestBudget requestBudget,
            Freshness freshness,
            Function<StateMachine.Context, T> query,
            long deadlineNanos) {
        super(requestBudget, 0, deadlineNanos);
        this.freshness = freshness;
        this.terms = terms(freshness);
        this.execution = (at, mayRespond) -> runNow(query, at, mayRespond);
    }

    /** Creates a read that opens a view on the apply thread, and then queries the view on a separate thread. */
    public ReadCall(
            RequestBudget requestBudget,
            Freshness freshness,
            QueryRunner runner,
            Supplier<ViewQuery<T>> open,
            long deadlineNanos) {
        super(requestBudget, 0, deadlineNanos);
        this.freshness = freshness;
        this.terms = terms(freshness);
        this.execution = (at, mayRespond) -> {
            hasView = runner.submit(
                    caller,
                    open,
                    mayRespond,
                    new QueryRunner.Receiver<>(this::isDone, found -> succeedAt(at, found), this::fail));
            return hasView;
        };
    }

    private static ReadTerms terms(Freshness freshness) {
        return ReadTerms.of(freshness.consistency().name(), freshness.afterSlot(), freshness.ageNanos());
    }

    /** Marks a read of the library. Must be invoked before other threads can see this call. */
    public ReadCall<T> ofLibrary() {
        caller = LIBRARY;
        return this;
    }

    @Override
    public long caller() {
        return caller;
    }

    @Override
    public ReadTerms terms() {
        return terms;
    }

    @Override
    public void deliverTo(CallEvents loop) {
        loop.onRead(this);
    }

    @Override
    public boolean run(StateMachine.Context at, BooleanSupplier mayRespond) {
        return isDone() || execution.test(at, mayRespond);
    }

    /** An exception from the query fails the call. Only a failure of the state machine's own store stops the node. */
    private boolean runNow(
            Function<StateMachine.Context, T> query, StateMachine.Context at, BooleanSupplier mayRespond) {
        T found;
        try {
            found = query.apply(at);
        } catch (StoreFailedException e) {
            throw e;
        } catch (Throwable thrown) {
            if (mayRespond.getAsBoolean()) {
                fail(thrown);
            }
            return isDone();
        }
        if (mayRespond.getAsBoolean()) {
            succeedAt(at, found);
        }
        return isDone();
    }

    private void succeedAt(StateMachine.Context at, T found) {
        Bookmark bookmark = freshness.bookmark();
        if (bookmark != null) {
            bookmark.raise(at.slot());
        }
        succeed(found);
    }

    @Override
    void recordLatency(NodeMeter meter, long nanos) {
        meter.readAnswered(freshness.consistency(), nanos);
    }

    @Override
    public void expire() {
        expire("the node was busy with other calls");
    }

    @Override
    public void expire(String why) {
        fail(new PaxosException.Unavailable(
                hasView
                        ? "the deadline passed while the query was running or waiting for other queries (ViewStateMachine.concurrentQueries)"
                        : "the deadline passed before the read could run: " + why));
    }
}
